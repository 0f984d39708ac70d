"""Problems: one list of what is wrong now, the worst first. Each source can be seen alone, page by page."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, get_args

from django.db.models import Count, Q, QuerySet
from django.http import HttpResponse
from django.shortcuts import redirect, render
from django.urls import reverse
from django.views.decorators.http import require_safe

from console.action_rows import ActionRow
from console.current_user import get_user
from console.listings import clean_param, read_cursor
from console.numbers import parse_number
from console.problems import coverage, rows
from console.requests import PageRequest
from registry.access import permissions
from registry.dead_letters import waiting_sources
from registry.design.record.findings import Severity
from registry.design.record.overview import Criticality
from registry.design.rules import RULES
from registry.models import Alert, Environment, Observation, Override, Page, SurveyFinding, System, Team, paginate
from registry.services.live import troubles
from registry.telemetry.names import is_nameless

MAX_OF_SOURCE = 10
"""How many rows of one source the list of all has."""
PAGE_SIZE = 50
MAX_TEAMS = 500
State = Observation.State


@dataclass(frozen=True, slots=True)
class Results:
    rows: list[ActionRow]
    has_more: bool
    page: Page[Any] | None = None


class Sources:
    """Reads the problems of each source."""

    def __init__(self, request: PageRequest, *, size: int) -> None:
        self.by = get_user(request)
        self.size = size
        self.cursor = read_cursor(request.GET)
        self.filters = {name: clean_param(request.GET.get(name, "")) for name in ("rule", "severity", "environment")}

    def read_outages(self) -> Results:
        return self._cut(rows.describe_outages(troubles.list_outages(limit=self.size + 1)))

    def read_alerts(self) -> Results:
        return self._page(select_alerts().firing(), "started_at", rows.describe_alerts)

    def read_dead_letters(self) -> Results:
        return self._cut(rows.describe_dead_letters(waiting_sources.list_longest_waiting(self.by, limit=self.size + 1)))

    def read_overrides(self) -> Results:
        overrides = Override.objects.select_related("integration", "environment", "begun_by")
        return self._page(overrides.filter(Q(ended_at=None) | Q(reviewed_at=None)), "-id", rows.describe_overrides)

    def read_instances(self) -> Results:
        lags = rows.describe_lags(troubles.list_lags(limit=PAGE_SIZE + 1))
        return self._cut([*lags, *rows.describe_silent_places(troubles.list_silent_places(limit=self.size + 1))])

    def read_differences(self) -> Results:
        entries = self.select_observations(State.DIFFERENT, State.SILENT).with_other_traffic()
        may_edit = permissions.may_edit(self.by)
        return self._page(entries, "-calls_per_minute", lambda page: rows.describe_differences(page, may_edit=may_edit))

    def read_undesigned(self) -> Results:
        def describe(entries: list[Observation]) -> Iterable[ActionRow]:
            slugs = {side for entry in entries for side in (entry.consumer, entry.provider)}
            names = dict(System.objects.filter(slug__in=slugs).values_list("slug", "name"))
            return rows.describe_undesigned(entries, names=names)

        return self._page(self.select_observations(State.UNDESIGNED), "-calls_per_minute", describe)

    def read_findings(self) -> Results:
        findings = SurveyFinding.objects.listing(rule=self.filters["rule"], severity=self.filters["severity"])
        return self._page(findings, "id", rows.describe_findings)

    def read_gaps(self) -> Results:
        return self._page(self.select_observations(State.NOT_OBSERVED), "-calls_per_minute", lambda _: ())

    def read_ended_alerts(self) -> Results:
        return self._page(select_alerts().ended(), "-started_at", lambda _: ())

    def select_observations(self, *states: str) -> Any:
        entries = Observation.objects.unaccepted().filter(state__in=states).with_related()
        environment = self.filters["environment"]
        return entries.filter(environment__slug=environment) if environment else entries

    def _cut(self, all_rows: Iterable[ActionRow]) -> Results:
        listed = list(all_rows)
        return Results(listed[: self.size], len(listed) > self.size)

    def _page(self, queryset: QuerySet[Any], order: str, describe: Callable[[Any], Iterable[ActionRow]]) -> Results:
        page = paginate(queryset, order=order, cursor=self.cursor, size=self.size)
        return Results(list(describe(page.rows)), bool(page.next), page)


SOURCES: dict[str, tuple[str, Callable[[Sources], Results]]] = {
    "outages": ("Outages", Sources.read_outages),
    "alerts": ("Alerts", Sources.read_alerts),
    "dead-letters": ("Dead letters", Sources.read_dead_letters),
    "overrides": ("Overrides", Sources.read_overrides),
    "instances": ("Instances", Sources.read_instances),
    "differences": ("Differs from its design", Sources.read_differences),
    "undesigned": ("Without a design", Sources.read_undesigned),
    "findings": ("Findings", Sources.read_findings),
}
SIDE_LISTS = {
    "not-observed": ("Not observed", Sources.read_gaps),
    "ended-alerts": ("Alerts that ended", Sources.read_ended_alerts),
}
"""Lists that belong here, although their rows aren't problems."""


def select_alerts() -> Any:
    return Alert.objects.select_related("integration", "environment")


@require_safe
def problems(request: PageRequest) -> HttpResponse:
    source = request.GET.get("source", "")
    lists = SOURCES | SIDE_LISTS
    context = _build_source_context(request, source) if source in lists else _build_overall_context(request)
    if request.htmx.target == "board":
        return render(request, "console/problems/rows.html", context)
    by = get_user(request)
    environments = list(Environment.objects.select_related("telemetry_server"))
    context |= {
        "sources": [(name, label) for name, (label, _) in SOURCES.items()],
        "environments": environments if source in ("differences", "undesigned", "not-observed") else [],
        "may_connect": permissions.may_manage_catalog(by),
        **coverage.describe(environments, by=by),
        **(_build_finding_menus() if source == "findings" else {}),
    }
    return render(request, "console/problems/page.html", context)


def _build_overall_context(request: PageRequest) -> dict[str, Any]:
    sources = Sources(request, size=MAX_OF_SOURCE)
    results = {name: read(sources) for name, (_, read) in SOURCES.items()}
    all_rows = [row for own in results.values() for row in own.rows]
    return {
        "source": "",
        "rows": sorted(all_rows, key=lambda row: row.urgency),
        "cut_sources": [(name, SOURCES[name][0]) for name, own in results.items() if own.has_more],
    }


def _build_source_context(request: PageRequest, source: str) -> dict[str, Any]:
    sources = Sources(request, size=PAGE_SIZE)
    label, read = (SOURCES | SIDE_LISTS)[source]
    results = read(sources)
    return {
        "source": source,
        "source_label": label,
        "rows": results.rows,
        "page": results.page,
        "is_cut": results.has_more and results.page is None,
        "filters": sources.filters,
        "is_filtered": any(sources.filters.values()),
        "may_decide": source == "undesigned" and permissions.may_edit_observations(sources.by),
        "may_edit": source == "undesigned" and permissions.may_edit(sources.by),
        "selected_keys": {parse_number(key) for key in request.GET.getlist("selected")},
        **(_build_adoption_menus(results.page.rows) if source == "undesigned" and results.page else {}),
    }


def _build_adoption_menus(entries: list[Observation]) -> dict[str, Any]:
    names = {name for entry in entries for name in entry.unknown_names}
    return {
        # Entries only learn of a system at the next comparison.
        "adopted_slugs": dict(System.objects.filter(name__in=names).values_list("name", "slug")),
        "nameless_keys": {entry.pk for entry in entries if any(map(is_nameless, entry.unknown_names))},
        "teams": Team.objects.values_list("name", flat=True)[:MAX_TEAMS],
        "criticalities": get_args(Criticality),
        "protocols": ("rest", "grpc", "graphql", "soap", "database", "other"),
    }


def _build_finding_menus() -> dict[str, Any]:
    counts = SurveyFinding.objects.values_list("code").annotate(count=Count("id")).order_by("code")
    rules = [(code, RULES[code].title if code in RULES else code, count) for code, count in counts]
    return {"rules": rules, "severities": list(Severity), "listed_count": sum(count for _, _, count in rules)}


@require_safe
def redirect_observations(request: PageRequest) -> HttpResponse:
    """Lead from the former lists of what was observed to their sources."""
    sources: dict[str, str] = {State.UNDESIGNED: "undesigned", State.NOT_OBSERVED: "not-observed"}
    query = {"source": sources.get(request.GET.get("state", ""), "differences")}
    if environment := request.GET.get("environment"):
        query["environment"] = environment
    return redirect(reverse("problems", query=query))
