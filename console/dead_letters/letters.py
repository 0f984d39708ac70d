"""Lists of dead letters: the sources, their causes and messages, and actions on several messages."""

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from datetime import timedelta
from functools import wraps
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.db.models import OuterRef, Q, Subquery
from django.db.models.functions import Coalesce
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_POST, require_safe
from django_htmx.http import HttpResponseClientRefresh

from console.charts import small_charts
from console.current_user import get_user
from console.dead_letters import grouping, letter_filters, letters_export, statuses
from console.dead_letters.letter_filters import LetterFilters
from console.error_pages import get_status, list_problems
from console.forms.action_forms import ActionForm, NumberListField, TextField
from console.forms.numbers import parse_number
from console.lists.listings import read_cursor
from console.requests import PageRequest, View
from registry.access import permissions
from registry.dead_letters import actions, destinations, edits, trends
from registry.dead_letters.collection import first_look, reading_modes
from registry.dead_letters.content import content_search
from registry.dead_letters.content.excerpts import load_excerpts
from registry.dead_letters.redrives.route import Clause, Route, load_route
from registry.dead_letters.redrives.selector import MAX_COUNTED
from registry.design.record.findings import Problem
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    LetterSearch,
    Page,
    Person,
    count_capped,
    paginate,
)
from registry.models.dead_letters.letters import IS_UNDECIDED, select_undecided
from registry.support.errors import DomainError, Invalid, NotAllowed
from registry.support.shortening import shorten

MAX_SOURCES = 200
MAX_REDRIVES = 5
MAX_COUNT = 1_000
GROUPS_PER_PAGE = 25
HOUR = timedelta(hours=1)
DAY = timedelta(days=1)
WEEK = timedelta(weeks=1)
AGES = (
    ("Under an hour", HOUR, None),
    ("Under a day", DAY, HOUR),
    ("Under a week", WEEK, DAY),
    ("Older", None, WEEK),
)
State = DeadLetter.State
LIST_TEMPLATE = "console/dead_letters/letters.html"
Action = Callable[[DeadLetterSource, Iterable[int], str, Person], int]
ACTIONS: Mapping[str, tuple[str, Action]] = {
    "park": ("set aside", lambda source, keys, reason, by: actions.park(source, keys, reason=reason, by=by)),
    "reopen": ("open again", lambda source, keys, reason, by: actions.reopen(source, keys, reason=reason, by=by)),
    "archive": ("set aside", lambda source, keys, reason, by: actions.archive(source, keys, reason=reason, by=by)),
    "done": ("done", lambda source, keys, reason, by: actions.mark_done(source, keys, reason=reason, by=by)),
    "take": ("assigned to you", lambda source, keys, reason, by: actions.assign(source, keys, to=by, by=by)),
    "leave": ("assigned to no one", lambda source, keys, reason, by: actions.assign(source, keys, to=None, by=by)),
}


@dataclass(frozen=True, slots=True)
class Listing:
    """A page of matching messages with what wasn't searched, or the reasons why a filter is invalid."""

    page: Page[DeadLetter]
    search: LetterSearch | None = None
    unindexed_count: int = 0
    problems: list[Problem] = field(default_factory=list)


class SelectionForm(ActionForm):
    letter = NumberListField()
    why = TextField()


def dead_letters(request: PageRequest) -> HttpResponse:
    """List all sources, those with the oldest messages first."""
    get_user(request)
    queryset = select_sources().annotate(opened=count_capped(select_undecided("source"), up_to=MAX_COUNT))
    # If the broker does not report the age of its oldest message, the age recorded in the registry is used.
    rows = shorten(
        queryset.order_by(Coalesce("oldest_at", "open_since").asc(nulls_last=True), "pk"), MAX_SOURCES, "sources"
    )
    context = {
        "sources": rows,
        "charts": {
            key: small_charts.draw_day(counts) for key, counts in trends.load_depths(row.pk for row in rows).items()
        },
        "counted_up_to": MAX_COUNT,
    }
    return render(request, "console/dead_letters/sources.html", context)


def source(request: PageRequest, source: int) -> HttpResponse:
    """Show one source: how it is read, its number of messages, their causes, and its redrives."""
    by = get_user(request)
    letter_source = get_object_or_404(select_sources(), pk=source)
    cursor = read_cursor(request.GET)
    column = request.GET.get("by", "")
    is_by_time = request.GET.get("sort") == "latest"
    newest = DeadLetter.objects.filter(group=OuterRef("pk"), state=State.OPEN).order_by("-died_at", "-pk").values("pk")
    all_groups: Any = DeadLetterGroup.objects.filter(source=letter_source, letters__gt=0)
    groups = all_groups.annotate(
        opened=count_capped(select_undecided("group"), up_to=MAX_COUNT), newest=Subquery(newest[:1])
    )
    page = paginate(groups, order="-last_at" if is_by_time else "-open_letters", cursor=cursor, size=GROUPS_PER_PAGE)
    route = load_route(letter_source)
    levels = trends.load_source_levels(letter_source)
    states, ages = _count_letters(letter_source)
    peak = max(count for _, count in ages)
    context = {
        "source": letter_source,
        "risk": reading_modes.describe_risk(letter_source, letter_source.mode),
        "depths": small_charts.draw_depths(levels),
        "oldest": small_charts.draw_ages(levels),
        "ages": [(name, count, small_charts.draw_share(count, peak)) for name, count in ages] if peak else [],
        "page": page,
        "is_by_time": is_by_time,
        "groupings": grouping.GROUPINGS,
        "breakdown": grouping.load_breakdown(letter_source, column) if column in grouping.GROUPINGS else None,
        "trends": {
            key: small_charts.draw_trend(trend)
            for key, trend in trends.load_group_trends(row.pk for row in page.rows).items()
        },
        "has_error_table": route.has_error_table,
        "clauses": find_clauses(route, [group.newest for group in page.rows if group.newest]),
        "states": states,
        "counted_up_to": MAX_COUNT,
        "redrives": shorten(
            letter_source.redrives.listing().with_failure_counts().order_by("-requested_at", "-pk"),
            MAX_REDRIVES,
            "redrives",
        ),
        "may_read": permissions.may_read_messages(by, letter_source.pk),
        "may_keep": permissions.may_manage_sources(by, letter_source.owner),
        "may_redrive": permissions.may_redrive(by),
        "can_look": first_look.can_look(letter_source),
        "may_design": letter_source.integration is None and permissions.may_edit(by),
    }
    # Otherwise this page doesn't ask the broker, so that it opens while the broker is down.
    if "added" in request.GET and context["may_keep"]:
        context["proposed_queues"] = destinations.propose(letter_source)
    return render(request, "console/dead_letters/source.html", context)


@never_cache
@require_safe
def letter_list(request: PageRequest, source: int) -> HttpResponse:
    """List the matching messages of a source, with the actions for selected ones."""
    return _render_list(request, get_readable_source(source, get_user(request)))


def _selection_action(action: Callable[[PageRequest, DeadLetterSource, list[int], str], HttpResponse]) -> View:
    """Give an action the keys of the selected messages and the reason, and show its refusal above the list."""

    @never_cache
    @require_POST
    @wraps(action)
    def view(request: PageRequest, source: int) -> HttpResponse:
        letter_source = get_readable_source(source, get_user(request))
        typed = SelectionForm.read(request)
        if not typed["letter"]:
            refusal = DomainError("No messages selected.", "Select messages, then choose an action.")
            return _render_list(request, letter_source, refusal)
        try:
            return action(request, letter_source, typed["letter"], typed["why"])
        except NotAllowed:
            raise
        except DomainError as error:
            return _render_list(request, letter_source, error)

    return view


@_selection_action
def retry_selected(request: PageRequest, letter_source: DeadLetterSource, keys: list[int], reason: str) -> HttpResponse:
    return redirect(reverse("redrive-new", args=[letter_source.pk], query={"letters": ",".join(map(str, keys))}))


@_selection_action
def discard_selected(
    request: PageRequest, letter_source: DeadLetterSource, keys: list[int], reason: str
) -> HttpResponse:
    """Discarding cannot be undone, so another page first shows its effect and the number of messages."""
    query = {"act": "discard", "letters": ",".join(map(str, keys)), "why": reason}
    return redirect(reverse("letters-all", args=[letter_source.pk], query=query))


def build_change_view(name: str) -> View:
    """Return the view that applies one of `ACTIONS` to the selected messages."""
    new_state, apply = ACTIONS[name]

    @_selection_action
    def change(request: PageRequest, letter_source: DeadLetterSource, keys: list[int], reason: str) -> HttpResponse:
        changed_count = apply(letter_source, keys, reason, get_user(request))
        messages.success(request, f"{changed_count:,} of {len(keys):,} {new_state}.")
        return redirect(request.get_full_path())

    return change


def _render_list(
    request: PageRequest, letter_source: DeadLetterSource, refusal: DomainError | None = None
) -> HttpResponse:
    by, typed = get_user(request), SelectionForm.read(request)
    filters = LetterFilters.from_query(request.GET, letter_source)
    cursor = read_cursor(request.GET)
    listing = _load_listing(letter_source, filters, by, cursor)
    group = None
    may_redrive = permissions.may_redrive(by)
    if key := parse_number(filters.texts["group"]):
        group = DeadLetterGroup.objects.filter(source=letter_source, pk=key).first()
    context = {
        "source": letter_source,
        "filters": filters,
        "chips": list(filters.chips(group)),
        "group": group,
        "problems": listing.problems,
        "page": listing.page,
        "excerpts": load_excerpts(letter_source, listing.page.rows),
        "search": listing.search,
        "unindexed_count": listing.unindexed_count,
        "max_counted": MAX_COUNTED,
        "menus": letter_filters.build_menus(letter_source, filters),
        "may_redrive": may_redrive,
        "has_sent_letters": letter_source.letters.of_state(State.PUBLISHED, State.UNCERTAIN).exists,
        "may_redrive_all": may_redrive and letter_source.reads and filters.state in ("", State.OPEN),
        "fixed": {edit.letter_id: edit for edit in edits.select_newest([row.pk for row in listing.page.rows])},
        "refused": list_problems(refusal) if refusal else [],
        "marked": typed["letter"],
        "reason": typed["why"],
    }
    return render(request, LIST_TEMPLATE, context, status=get_status(refusal) if refusal else HTTPStatus.OK)


@never_cache
@require_safe
def search(request: PageRequest, source: int) -> HttpResponse:
    """Report the progress of a search to the list."""
    return _handle_search(request, source)


@require_POST
def stop_search(request: PageRequest, source: int) -> HttpResponse:
    return _handle_search(request, source, is_running=False)


@require_POST
def continue_search(request: PageRequest, source: int) -> HttpResponse:
    return _handle_search(request, source, is_running=True)


def _handle_search(request: PageRequest, source: int, *, is_running: bool | None = None) -> HttpResponse:
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    letter_search = filters.build_selector(letter_source, by).find_search(letter_source)
    if letter_search and is_running is not None:
        content_search.set_running(letter_search, is_running, by=by)
    if not request.htmx:
        return redirect(f"{reverse('letters', args=[source])}?{filters.query}")
    if letter_search is None or letter_search.state != LetterSearch.State.RUNNING:
        return HttpResponseClientRefresh()
    context = {"source": letter_source, "filters": filters, "search": letter_search}
    return render(request, "console/dead_letters/search_progress.html", context)


def export(request: PageRequest, source: int, format: str) -> HttpResponseBase:  # noqa: A002 - the address's word
    """Export the matching messages as a file."""
    by = get_user(request)
    letter_source = get_readable_source(source, by)
    filters = LetterFilters.from_query(request.GET, letter_source)
    return letters_export.export(request, letter_source, filters.select_letters(letter_source, by), format)


def select_sources() -> Any:
    return DeadLetterSource.objects.with_related().defer("sealed_key")


def get_readable_source(source: int, by: Person) -> DeadLetterSource:
    """Return the source if the user may read its messages, or raise Http404."""
    letter_source: DeadLetterSource = get_object_or_404(
        select_sources() & permissions.select_readable_sources(by), pk=source
    )
    return letter_source


def find_clauses(route: Route, keys: list[int]) -> dict[int, Clause]:
    """Return the clauses of the design in force about the errors of these messages, where there are any."""
    letters: Any = DeadLetter.objects.filter(pk__in=keys)
    failed = letters.annotate(**route.build_failure_annotations())
    failures = failed.values_list("pk", "failed_status", "failed_code")
    return {key: clause for key, status, code in failures if (clause := route.find_clause(status, code))}


def _count_letters(letter_source: DeadLetterSource) -> tuple[list[tuple[str, int, int]], list[tuple[str, int]]]:
    """Count the messages by state, and the undecided ones by age.

    Counting stops above MAX_COUNT, so each state also has its number at the last consistency check.
    """
    now = timezone.now()
    of_source = DeadLetter.objects.filter(source=OuterRef("pk")).order_by()
    querysets = {status: of_source.filter(statuses.build_condition(status) or Q()) for status in statuses.LABELS}
    for name, since, until in AGES:
        aged = of_source.filter(IS_UNDECIDED)
        aged = aged.filter(died_at__gt=now - since) if since else aged
        querysets[name] = aged.filter(died_at__lte=now - until) if until else aged
    bounded = [count_capped(rows.values("pk"), up_to=MAX_COUNT) for rows in querysets.values()]
    counts = {f"count_{index}": count for index, count in enumerate(bounded)}
    rows = DeadLetterSource.objects.filter(pk=letter_source.pk).annotate(**counts)
    checked_states, *row = rows.values_list("books__states", *counts).get()
    totals, checked = dict(zip(querysets, row, strict=True)), statuses.add_up(checked_states or {})
    states = [(status, totals[status], checked[status]) for status in statuses.LABELS if totals[status]]
    return states, [(name, totals[name]) for name, _, _ in AGES]


def _load_listing(letter_source: DeadLetterSource, filters: LetterFilters, by: Person, cursor: str) -> Listing:
    try:
        selector = filters.build_selector(letter_source, by)
        letter_search = selector.find_search(letter_source)
        page = selector.load_page(
            letter_source, search=letter_search, states=statuses.build_condition(filters.state), cursor=cursor
        )
    except Invalid as error:
        if any(problem.path == "cursor" for problem in error.problems):
            raise
        return Listing(Page([]), problems=error.problems)
    return Listing(page, letter_search, selector.count_unindexed(letter_source))
