"""The page of one queue: its causes, the matching messages, and a place for one of them."""

from http import HTTPStatus
from typing import Any

from django.db.models import OuterRef, Subquery
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, render
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from console.current_user import get_user
from console.dead_letters import (
    design_links,
    letter_filters,
    mask_warnings,
    queue_cards,
    queue_causes,
    queue_matches,
    queue_rows,
    stale_causes,
)
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import MAX_COUNT, find_clauses, get_readable_source, list_refusals
from console.error_pages import get_status
from console.forms.action_forms import ActionForm, NumberListField, TextField
from console.forms.numbers import parse_number
from console.lists.listings import read_cursor
from console.monitoring.charts import small_charts
from console.requests import PageRequest
from registry.access import permissions
from registry.audit import letter_reasons
from registry.dead_letters import destinations, trends
from registry.dead_letters.collection import first_look, reading_modes
from registry.dead_letters.content import search_terms
from registry.dead_letters.redrives.route import load_route
from registry.dead_letters.redrives.selector import MAX_COUNTED
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    Person,
    count_capped,
)
from registry.models.dead_letters.letters import select_undecided
from registry.monitoring import queue_states
from registry.support.errors import DomainError
from registry.support.shortening import shorten

MAX_REDRIVES = 5
MAX_CAUSES = 10
MAX_COMPARED = 200
"""How many messages of other causes are read to find what is typical of one cause."""
MENU_FILTERS = ("state", "age", "assignee")
State = DeadLetter.State


class SelectionForm(ActionForm):
    letter = NumberListField()
    why = TextField()


@never_cache
@require_safe
def queue(request: PageRequest, source: int) -> HttpResponse:
    if request.htmx and "cards" in request.GET:
        return _render_cards(request, get_readable_source(source, get_user(request)))
    letter_source = get_object_or_404(DeadLetterSource.objects.with_related(), pk=source)
    if request.htmx and "head" in request.GET:
        return render(request, "console/dead_letters/queue/update.html", _describe_head(letter_source))
    return render_page(request, letter_source)


def render_page(request: PageRequest, source: DeadLetterSource, refusal: DomainError | None = None) -> HttpResponse:
    by, typed = get_user(request), SelectionForm.read(request)
    may_read = permissions.may_read_messages(by, source.pk)
    may_keep = permissions.may_manage_sources(by, source.owner)
    context = _describe_source(source, by)
    context |= {
        "may_read": may_read,
        "may_keep": may_keep,
        "mask_warning": mask_warnings.describe_unmatched(source, by) if may_keep or source.team_id else "",
        "lacks_destination": may_keep and source.integration_id is None and not source.destinations.exists(),
        "offered_topics": design_links.list_offered_topics(source) if may_keep else [],
        "may_redrive": permissions.may_redrive(by),
        "refused": list_refusals(refusal) if refusal else [],
        "marked": typed["letter"],
        "reason": typed["why"],
    }
    if may_read:
        context |= _describe_matches(request, source)
    if not context.get("table"):
        if (
            may_read
            and refusal is None
            and (all_causes := stale_causes.lead_to_queue(request, source, context["filters"]))
        ):
            return all_causes
        context |= _describe_causes(source)
    # Otherwise this page doesn't ask the broker, so that it opens while the broker is down.
    if "added" in request.GET and may_keep:
        context["proposed_queues"] = destinations.propose(source)
    status = get_status(refusal) if refusal else HTTPStatus.OK
    return render(request, "console/dead_letters/queue/page.html", context, status=status)


def _describe_head(source: DeadLetterSource) -> dict[str, Any]:
    return {
        "source": source,
        "queue_state": queue_states.load(source),
        "trend": small_charts.draw_trend(trends.load_source_trend(source)) if source.harvested else "",
    }


def _describe_source(source: DeadLetterSource, by: Person) -> dict[str, Any]:
    levels = trends.load_source_levels(source)
    all_redrives = source.redrives.listing().with_failure_counts().order_by("-requested_at", "-pk")
    redrives = shorten(all_redrives, MAX_REDRIVES, "redrives")
    letter_reasons.hide_in_redrives(redrives, by)
    return _describe_head(source) | {
        "risk": reading_modes.describe_risk(source, source.mode),
        "depths": small_charts.draw_depths(levels),
        "oldest": small_charts.draw_ages(levels),
        "redrives": redrives,
        "can_look": first_look.can_look(source),
    }


def _describe_causes(source: DeadLetterSource) -> dict[str, Any]:
    """These figures cover all messages. They are for a page that lists none, also for lack of rights."""
    newest = DeadLetter.objects.filter(group=OuterRef("pk"), state=State.OPEN).order_by("-died_at", "-pk").values("pk")
    all_groups: Any = source.groups.filter(letters__gt=0).order_by("-open_letters", "-pk")
    opened = count_capped(select_undecided("group"), up_to=MAX_COUNT)
    groups = shorten(all_groups.annotate(opened=opened, newest=Subquery(newest[:1])), MAX_CAUSES, "causes")
    group_trends = trends.load_group_trends(group.pk for group in groups)
    route = load_route(source)
    return {
        "groups": groups,
        "trends": {key: small_charts.draw_trend(trend) for key, trend in group_trends.items()},
        "has_error_table": route.has_error_table,
        "clauses": find_clauses(route, [group.newest for group in groups if group.newest]),
        "counted_up_to": MAX_COUNT,
    }


def _load_matches(request: PageRequest, source: DeadLetterSource) -> tuple[LetterFilters, queue_matches.Matches]:
    filters = LetterFilters.from_query(request.GET, source)
    filters = filters.change(state=filters.state or "open")
    return filters, queue_matches.load(source, filters, get_user(request), read_cursor(request.GET))


def _render_cards(request: PageRequest, source: DeadLetterSource) -> HttpResponse:
    """The cards decrypt ten times as many messages as the list, so the page loads them afterwards."""
    filters, matches = _load_matches(request, source)
    context = {"filters": filters, "matches": matches} | _describe_fields(request, source, filters, matches)
    return render(request, "console/dead_letters/queue/fields.html", context)


def _describe_fields(
    request: PageRequest, source: DeadLetterSource, filters: LetterFilters, matches: queue_matches.Matches
) -> dict[str, Any]:
    cards = queue_cards.build(source, queue_matches.load_sample(matches.counted), filters)
    all_matches = _load_all_causes(request, source, filters, matches).counted
    others = [match for match in all_matches if match.group_id != filters.group_id] if filters.group_id else []
    typical_cards = []
    if others:
        typical_cards = queue_cards.find_typical(cards, source, queue_matches.load_sample(others[:MAX_COMPARED]))
    return {"field_cards": cards, "typical_cards": typical_cards}


def _load_all_causes(
    request: PageRequest, source: DeadLetterSource, filters: LetterFilters, matches: queue_matches.Matches
) -> queue_matches.Matches:
    """Return the matches without the filter by cause, so that the other causes stay in sight while one is chosen."""
    if filters.group_id is None:
        return matches
    return queue_matches.load(source, filters.change(group=""), get_user(request), None)


def _describe_pane(request: PageRequest, source: DeadLetterSource, rows: list[DeadLetter]) -> dict[str, int]:
    """Choose the open message, and the row at which stepping goes on if that message isn't in the list."""
    named_id = parse_number(request.GET.get("message", ""))
    place_id = named_id or parse_number(request.GET.get("near", ""))
    place = source.letters.filter(pk=place_id).values_list("died_at", "pk").first() if place_id else None
    if place is None:
        return {"message_id": rows[0].pk, "nearest_id": rows[0].pk}
    nearest = next((row for row in rows if (row.died_at, row.pk) <= place), rows[-1])
    return {"message_id": named_id or nearest.pk, "nearest_id": nearest.pk}


def _describe_matches(request: PageRequest, source: DeadLetterSource) -> dict[str, Any]:
    filters, matches = _load_matches(request, source)
    letters = matches.page.rows
    group = source.groups.filter(pk=filters.group_id).first() if filters.group_id else None
    context: dict[str, Any] = {
        "filters": filters,
        "group": group,
        "chips": list(filters.chips(group, without=(*MENU_FILTERS, "group") if letters else MENU_FILTERS)),
        "menus": letter_filters.build_menus(source, filters),
        "matches": matches,
        "page": matches.page,
        "problems": matches.problems,
        "search": matches.search,
        "max_counted": MAX_COUNTED,
        "any_term_query": filters.change(search=str(search_terms.join(filters.clauses, needs_all=False))).query,
    }
    if not letters:
        return context
    all_matches = _load_all_causes(request, source, filters, matches)
    if not all_matches.is_complete:
        all_matches = matches
    context |= {
        "all_matches": all_matches,
        "causes": queue_causes.build_causes(source, all_matches.counted, filters),
        "table": queue_rows.build_table(source, matches.page),
        "list_query": filters.query,
        **_describe_pane(request, source, letters),
        "has_sent_letters": any(letter.state in (State.PUBLISHED, State.UNCERTAIN) for letter in letters),
        "may_reopen": any(letter.state != State.OPEN and not letter.twin_id for letter in letters),
    }
    if "cards" in request.GET:
        context |= _describe_fields(request, source, filters, matches)
    return context
