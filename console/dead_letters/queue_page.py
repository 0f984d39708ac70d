"""The page of one queue: the search, what the matching messages share, and the messages."""

from http import HTTPStatus
from typing import Any

from django.db.models import OuterRef, Subquery
from django.http import HttpResponse
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_safe

from console.charts import small_charts
from console.current_user import get_user
from console.dead_letters import letter_filters, queue_cards, queue_matches, queue_rows, statuses
from console.dead_letters.letter_filters import LetterFilters
from console.dead_letters.letters import MAX_COUNT, find_clauses, get_readable_source
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, NumberListField, TextField
from console.forms.numbers import parse_number
from console.lists.listings import read_cursor
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import destinations, trends
from registry.dead_letters.advice import STILL_FAILING
from registry.dead_letters.collection import first_look, reading_modes
from registry.dead_letters.content import search_terms, shared_values
from registry.dead_letters.redrives.route import load_route
from registry.dead_letters.redrives.selector import MAX_COUNTED
from registry.models import (
    DeadLetter,
    DeadLetterSource,
    count_capped,
)
from registry.models.dead_letters.letters import IS_POSSIBLE_DUPLICATE, select_undecided
from registry.support.errors import DomainError
from registry.support.shortening import shorten

MAX_REDRIVES = 5
MAX_CAUSES = 10
MAX_CARDS = 11
State = DeadLetter.State


class SelectionForm(ActionForm):
    letter = NumberListField()
    why = TextField()


@never_cache
@require_safe
def queue(request: PageRequest, source: int) -> HttpResponse:
    return render_page(request, get_object_or_404(DeadLetterSource.objects.with_related(), pk=source))


@require_safe
def redirect_list(request: PageRequest, source: int) -> HttpResponse:
    """The released list of messages had all states."""
    letter_source = get_readable_source(source, get_user(request))
    filters = LetterFilters.from_query(request.GET, letter_source)
    filters = filters.change(state=filters.state or statuses.ALL)
    return redirect(f"{reverse('source', args=[source])}?{filters.query}")


def render_page(request: PageRequest, source: DeadLetterSource, refusal: DomainError | None = None) -> HttpResponse:
    by, typed = get_user(request), SelectionForm.read(request)
    may_read = permissions.may_read_messages(by, source.pk)
    may_keep = permissions.may_manage_sources(by, source.owner)
    context = _describe_source(source) | _describe_causes(source)
    context |= {
        "may_read": may_read,
        "may_keep": may_keep,
        "lacks_destination": may_keep and source.integration_id is None and not source.destinations.exists(),
        "may_redrive": permissions.may_redrive(by),
        "refused": list_problems(refusal) if refusal else [],
        "marked": typed["letter"],
        "reason": typed["why"],
    }
    if may_read:
        context |= _describe_matches(request, source)
    # Otherwise this page doesn't ask the broker, so that it opens while the broker is down.
    if "added" in request.GET and may_keep:
        context["proposed_queues"] = destinations.propose(source)
    status = get_status(refusal) if refusal else HTTPStatus.OK
    return render(request, "console/dead_letters/queue/page.html", context, status=status)


def _describe_source(source: DeadLetterSource) -> dict[str, Any]:
    levels = trends.load_source_levels(source)
    last_at = source.groups.values_list("last_at", flat=True).first()
    redrives = source.redrives.listing().with_failure_counts().order_by("-requested_at", "-pk")
    return {
        "source": source,
        "last_at": last_at,
        "is_failing": last_at and timezone.now() - last_at < STILL_FAILING,
        "duplicate_count": source.letters.filter(IS_POSSIBLE_DUPLICATE).count(),
        "risk": reading_modes.describe_risk(source, source.mode),
        "depths": small_charts.draw_depths(levels),
        "oldest": small_charts.draw_ages(levels),
        "redrives": shorten(redrives, MAX_REDRIVES, "redrives"),
        "can_look": first_look.can_look(source),
    }


def _describe_causes(source: DeadLetterSource) -> dict[str, Any]:
    """These figures cover all messages, and are also for people who may not read them."""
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


def _describe_matches(request: PageRequest, source: DeadLetterSource) -> dict[str, Any]:
    filters = LetterFilters.from_query(request.GET, source)
    filters = filters.change(state=filters.state or "open")
    matches = queue_matches.load(source, filters, get_user(request), read_cursor(request.GET))
    fields = shared_values.read_fields(source, matches.sample).values()
    cards = [queue_cards.build_field_card(field, len(fields), filters) for field in shared_values.count(fields)]
    varied_cards = sorted((card for card in cards if not card.is_common), key=lambda card: card.has_one_value)
    common_cards = [card for card in cards if card.is_common]
    rows = queue_rows.build_rows(source, matches.page.rows, [card.path for card in varied_cards or common_cards])
    column_cards = queue_cards.build_column_cards(matches.sample, filters, cards)
    group_id = parse_number(filters.texts["group"])
    return {
        "filters": filters,
        "chips": list(filters.chips(source.groups.filter(pk=group_id).first() if group_id else None)),
        "menus": letter_filters.build_menus(source, filters),
        "matches": matches,
        "page": matches.page,
        "problems": matches.problems,
        "search": matches.search,
        "max_counted": MAX_COUNTED,
        "read_count": len(fields),
        "error_card": queue_cards.build_error_card(matches.sample, filters),
        "cards": shorten(
            sorted([*column_cards, *varied_cards], key=lambda card: card.has_one_value), MAX_CARDS, "fields"
        ),
        "common_cards": shorten(common_cards, MAX_CARDS, "fields"),
        "any_term_query": filters.change(search=str(search_terms.join(filters.clauses, needs_all=False))).query,
        "rows": rows,
        "has_notes": any(row.note for row in rows),
        "has_assignees": any(row.letter.assignee_id for row in rows),
        "has_sent_letters": any(row.letter.state in (State.PUBLISHED, State.UNCERTAIN) for row in rows),
        "may_reopen": any(row.letter.state != State.OPEN and not row.letter.twin_id for row in rows),
    }
