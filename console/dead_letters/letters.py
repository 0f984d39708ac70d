"""Lists of dead letters: the sources, their causes and messages, and actions on several messages."""

from collections.abc import Callable, Iterable, Mapping
from datetime import timedelta
from http import HTTPStatus
from typing import Any

from django.contrib import messages
from django.db.models import OuterRef, Subquery
from django.db.models.functions import Coalesce
from django.http import HttpResponse
from django.http.response import HttpResponseBase
from django.shortcuts import get_object_or_404, redirect, render
from django.urls import reverse
from django.utils import timezone
from django.views.decorators.cache import never_cache
from django.views.decorators.http import require_http_methods

from console import charts
from console.dead_letters import letter_filters, letters_export
from console.dead_letters.letter_filters import LetterFilters
from console.error_pages import problems_of, status_of
from console.listings import MAX_CURSOR_LENGTH, plain
from console.numbers import number
from console.people import signed_in
from console.requests import PageRequest
from registry import permissions
from registry.dead_letters import actions, edits, guarantees, reading_modes, trends
from registry.dead_letters.redrives.route import Clause, Route, load_route
from registry.errors import DomainError, Invalid, NotAllowed
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Page, Person, count_capped, paginate
from registry.models.letters import UNDECIDED, select_undecided
from registry.record.findings import Problem

MAX_SOURCES = 200
COUNTED_UP_TO = 1_000
GROUPS_SHOWN = 25
HOUR, DAY, WEEK = timedelta(hours=1), timedelta(days=1), timedelta(weeks=1)
AGES = (
    ("Under an hour", HOUR, None),
    ("Under a day", DAY, HOUR),
    ("Under a week", WEEK, DAY),
    ("Older", None, WEEK),
)
State = DeadLetter.State
LIST = "console/dead_letters/letters.html"
Act = Callable[[DeadLetterSource, Iterable[int], str, Person], int]
ACTS: Mapping[str, tuple[str, Act]] = {
    "park": ("parked", lambda source, keys, why, by: actions.park(source, keys, reason=why, by=by)),
    "reopen": ("open again", lambda source, keys, why, by: actions.reopen(source, keys, reason=why, by=by)),
    "archive": ("archived", lambda source, keys, why, by: actions.archive(source, keys, reason=why, by=by)),
    "take": ("assigned to you", lambda source, keys, why, by: actions.assign(source, keys, to=by, by=by)),
    "leave": ("assigned to no one", lambda source, keys, why, by: actions.assign(source, keys, to=None, by=by)),
}


def dead_letters(request: PageRequest) -> HttpResponse:
    """List all sources, those with the oldest messages first."""
    signed_in(request)
    found = placed().annotate(opened=count_capped(select_undecided("source"), up_to=COUNTED_UP_TO))
    # If the broker does not report the age of its oldest message, the age recorded in the registry is used.
    rows = list(found.order_by(Coalesce("oldest_at", "open_since").asc(nulls_last=True), "pk")[: MAX_SOURCES + 1])
    context = {
        "sources": rows[:MAX_SOURCES],
        "charts": {key: charts.day(counts) for key, counts in trends.load_depths(each.pk for each in rows).items()},
        "is_cut": len(rows) > MAX_SOURCES,
        "counted_up_to": COUNTED_UP_TO,
    }
    return render(request, "console/dead_letters/sources.html", context)


def source(request: PageRequest, source: int) -> HttpResponse:
    """Show one source: how it is read, its number of messages, their causes, and its redrives."""
    by, held = signed_in(request), get_object_or_404(placed(), pk=source)
    cursor = plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH)
    newest = DeadLetter.objects.filter(group=OuterRef("pk"), state=State.OPEN).order_by("-died_at", "-pk").values("pk")
    seen: Any = DeadLetterGroup.objects.filter(source=held)
    groups = seen.annotate(
        opened=count_capped(select_undecided("group"), up_to=COUNTED_UP_TO), newest=Subquery(newest[:1])
    )
    page = paginate(groups, order="-last_at", cursor=cursor, size=GROUPS_SHOWN)
    route, levels = load_route(held), trends.load_source_levels(held)
    states, ages = _counted(held)
    most = max(count for _, count in ages)
    context = {
        "source": held,
        "risk": reading_modes.describe_risk(held, held.mode),
        "grade": guarantees.get_redrive_guarantee(route),
        "depths": charts.depths(levels),
        "oldest": charts.ages(levels),
        "ages": [(name, count, charts.share(count, most)) for name, count in ages] if most else [],
        "page": page,
        "trends": {
            key: charts.trend(each) for key, each in trends.load_group_trends(row.pk for row in page.rows).items()
        },
        "silence": route.no_clause_reason,
        "clauses": _clauses(route, [each.newest for each in page.rows if each.newest]),
        "states": states,
        "counted_up_to": COUNTED_UP_TO,
        "redrives": held.redrives.select_related("requested_by").order_by("-requested_at", "-pk")[:5],
        "may_read": permissions.may_read_messages(by, held.pk),
        "may_keep": permissions.may_manage_sources(by, held.integration),
        "may_redrive": permissions.may_redrive(by),
    }
    return render(request, "console/dead_letters/source.html", context)


@never_cache
@require_http_methods(["GET", "HEAD", "POST"])
def found(request: PageRequest, source: int) -> HttpResponse:
    """List the matching messages of a source, with the actions for selected ones."""
    by = signed_in(request)
    held = readable(source, by)
    refused: DomainError | None = None
    if request.method == "POST":
        try:
            return _act(request, held, by, back=request.get_full_path())
        except NotAllowed:
            raise
        except DomainError as problem:
            refused = problem
    asked = LetterFilters.of(request.GET, held)
    page, problems = _page(held, asked, by, plain(request.GET.get("cursor", ""), max_length=MAX_CURSOR_LENGTH))
    group, may_redrive = None, permissions.may_redrive(by)
    if key := number(asked.texts["group"]):
        group = DeadLetterGroup.objects.filter(source=held, pk=key).first()
    context = {
        "source": held,
        "asked": asked,
        "chips": list(asked.chips(group)),
        "group": group,
        "problems": problems,
        "page": page,
        "menus": letter_filters.menus(held, asked),
        "may_redrive": may_redrive,
        "may_redrive_all": may_redrive and held.reads and asked.state in ("", State.OPEN),
        "fixed": {each.letter_id: each for each in edits.select_newest([row.pk for row in page.rows])},
        "refused": problems_of(refused) if refused else [],
        "marked": _marked(request),
        "why": request.POST.get("why", ""),
    }
    return render(request, LIST, context, status=status_of(refused) if refused else HTTPStatus.OK)


def export(request: PageRequest, source: int, format: str) -> HttpResponseBase:  # noqa: A002 - the address's word
    """Export the matching messages as a file."""
    by = signed_in(request)
    held = readable(source, by)
    asked = LetterFilters.of(request.GET, held)
    return letters_export.letters(request, asked.letters(held, by), format)


def placed() -> Any:
    return DeadLetterSource.objects.with_related().defer("sealed_key")


def readable(source: int, by: Person) -> DeadLetterSource:
    """Return the source if the user may read its messages, or raise Http404."""
    found: DeadLetterSource = get_object_or_404(placed() & permissions.select_readable_sources(by), pk=source)
    return found


def _clauses(route: Route, keys: list[int]) -> dict[int, Clause]:
    """Return the clauses of the design in force about the errors of these messages, where there are any."""
    found: Any = DeadLetter.objects.filter(pk__in=keys)
    failed = found.annotate(**route.build_failure_annotations())
    said = failed.values_list("pk", "failed_status", "failed_code")
    return {key: clause for key, status, code in said if (clause := route.find_clause(status, code))}


def _counted(held: DeadLetterSource) -> tuple[list[tuple[DeadLetter.State, int]], list[tuple[str, int]]]:
    """Count the messages by state, and the undecided ones by age.

    Counting stops at `COUNTED_UP_TO + 1`, which means that there are more than `COUNTED_UP_TO`.
    """
    now = timezone.now()
    of_source = DeadLetter.objects.filter(source=OuterRef("pk")).order_by()
    asked = {str(each): of_source.filter(state=each) for each in State}
    for name, since, until in AGES:
        aged = of_source.filter(state__in=UNDECIDED)
        aged = aged.filter(died_at__gt=now - since) if since else aged
        asked[name] = aged.filter(died_at__lte=now - until) if until else aged
    bounded = [count_capped(rows.values("pk"), up_to=COUNTED_UP_TO) for rows in asked.values()]
    counts = {f"count_{place}": count for place, count in enumerate(bounded)}
    row = DeadLetterSource.objects.filter(pk=held.pk).annotate(**counts).values_list(*counts).get()
    found = dict(zip(asked, row, strict=True))
    return [(each, found[each]) for each in State if found[each]], [(name, found[name]) for name, _, _ in AGES]


def _page(
    held: DeadLetterSource, asked: LetterFilters, by: Person, cursor: str
) -> tuple[Page[DeadLetter], list[Problem]]:
    """Return the matching messages, or an empty page with the reasons if a filter is invalid."""
    try:
        return asked.selector(held, by).page(held, state=asked.state, cursor=cursor), []
    except Invalid as refused:
        if any(each.path == "cursor" for each in refused.problems):
            raise
        return Page([]), refused.problems


def _marked(request: PageRequest) -> list[int]:
    return [key for each in request.POST.getlist("letter") if (key := number(each))]


def _act(request: PageRequest, held: DeadLetterSource, by: Person, *, back: str) -> HttpResponse:
    """Apply the requested action to the selected messages and report their number. Raises DomainError."""
    keys, why = _marked(request), request.POST.get("why", "")
    act = request.POST.get("act", "")
    if not keys:
        raise DomainError("No messages selected.", "Select messages, then choose an action.")
    named = ",".join(map(str, keys))
    if act == "redrive":
        return redirect(reverse("redrive-new", args=[held.pk], query={"letters": named}))
    if act == "discard":
        # Discarding cannot be undone, so another page first shows its effect and the number of messages.
        return redirect(reverse("letters-all", args=[held.pk], query={"act": act, "letters": named, "why": why}))
    if act not in ACTS:
        return render(request, "400.html", status=HTTPStatus.BAD_REQUEST)
    became, do = ACTS[act]
    done = do(held, keys, why, by)
    messages.success(request, f"{done:,} of {len(keys):,} {became}.")
    return redirect(back)
