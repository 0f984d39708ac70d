"""The charts of an integration's health: their page, with a table for readers without JavaScript, and their JSON."""

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import datetime

from django.db.models import Q
from django.http import Http404, HttpResponse, JsonResponse
from django.shortcuts import render

from console.current_user import get_user
from console.integration import subject
from console.integration.environment_menu import build_menu
from console.requests import PageRequest
from registry.design.alerts.listing import compute_allowed_share
from registry.design.alerts.titles import build_title
from registry.design.record import DesignRecord
from registry.design.record.policy import CircuitBreaker
from registry.design.record.sla import ServiceLevels
from registry.models import Alert, Environment, Integration, Release
from registry.models.monitoring import history
from registry.models.monitoring.history import MEASURES, PERIODS
from registry.releases.safeguard import VERSION_CHANGING_KINDS
from registry.support.shortening import shorten

MAX_MARKS = 50


@dataclass(frozen=True, slots=True)
class Chart:
    title: str
    unit: str
    lines: dict[str, str]
    """The label of each measure."""

    @property
    def measures(self) -> str:
        return " ".join(self.lines)


CHARTS = {
    "calls": Chart("Calls", "a minute", {"calls": "Calls"}),
    "errors": Chart("Error rate", "%", {"error_percent": "Error rate"}),
    "latency": Chart("Latency", "ms", {"p99_ms": "p99", "p50_ms": "p50"}),
    "budget": Chart("Error budget left", "%", {"budget_percent": "Error budget left"}),
    "breakers": Chart("Open breakers", "instances", {"open_breakers": "Open breakers"}),
    "lag": Chart("Consumer lag", "messages", {"consumer_lag": "Consumer lag"}),
    "letters": Chart("Dead letters", "waiting", {"dead_letters": "Dead letters"}),
}


def choose_environment(request: PageRequest, environments: Iterable[Environment]) -> Environment | None:
    """Return the environment in the address, or else the one closest to production."""
    slug = request.GET.get("environment", "")
    return min(environments, key=lambda environment: (environment.slug != slug, environment.distance), default=None)


def list_expected(record: DesignRecord) -> list[str]:
    """Return the names of the charts that the design calls for."""
    names = []
    if any(not contract.traits.is_indirect for contract in record.contracts):
        names += ["calls", "errors", "latency"]
    if any(contract.policy.circuit_breaker != CircuitBreaker() for contract in record.contracts):
        names.append("breakers")
    if any(topic.consumer_groups for topic in record.topics):
        names.append("lag")
    if any(topic.dead_letter for topic in record.topics):
        names.append("letters")
    return names


def _choose_charts(record: DesignRecord, series: history.History) -> dict[str, Chart]:
    """Return the charts that have values."""
    charts = {}
    for name, chart in CHARTS.items():
        values = [point[measure] for point in series.values_by_time.values() for measure in chart.lines]
        is_measured = any(value is not None for value in values)
        if name == "breakers" and name not in list_expected(record):
            is_measured = any(values)  # The SDKs report a breaker that isn't designed as closed.
        if name == "latency" and record.has_only_files and record.sla.latency_p99_ms is None:
            is_measured = False
        if is_measured:
            charts[name] = chart
    return charts


def choose_period(request: PageRequest) -> str:
    period = request.GET.get("period", "")
    return period if period in PERIODS else "hour"


def chart_data(request: PageRequest, slug: str) -> HttpResponse:
    by = get_user(request)
    integration = subject.find(slug)
    environments = list(Environment.objects.all())
    environment = choose_environment(request, environments)
    if environment is None:
        raise Http404("There is no environment.")
    period_name = choose_period(request)
    period = PERIODS[period_name]
    record = _get_record(integration, environment)
    series = history.load(integration, environment, period, compute_allowed_share(record.sla))
    values_by_time = series.values_by_time
    marks = _list_marks(integration, environment, since=min(values_by_time))
    if request.GET.get("format") == "json":
        return JsonResponse(
            {
                "times": [at.timestamp() for at in values_by_time],
                "step": period.step_seconds,
                "series": {name: [values[name] for values in values_by_time.values()] for name in MEASURES},
                "ranges": list(series.ranges_by_time.values()),
                "labels": {name: label for chart in CHARTS.values() for name, label in chart.lines.items()},
                "sources": series.sources,
                "levels": _get_levels(record.sla),
                "marks": [{"time": at.timestamp(), "kind": kind, "label": label} for at, kind, label in marks],
            }
        )
    measured = {name for values in values_by_time.values() for name, value in values.items() if value is not None}
    headings = {name: f"{label} ({chart.unit})" for chart in CHARTS.values() for name, label in chart.lines.items()}
    headings |= {name: f"Latency {label}" for name, label in CHARTS["latency"].lines.items()}
    columns = {name: heading for name, heading in headings.items() if name in measured}
    rows = []
    for at, values in reversed(values_by_time.items()):
        figures = values | series.ranges_by_time[at]
        rows.append((at, [figures[name] for name in columns]))
    context = subject.build_head_context(integration, by=by, tab="overview", environment=environment) | {
        "periods": PERIODS,
        "period": period_name,
        "environment": environment,
        "environment_menu": build_menu(integration, environments, environment, period=period_name),
        "charts": _choose_charts(record, series),
        "columns": columns.values(),
        "rows": [(at, cells) for at, cells in rows if any(cell is not None for cell in cells)],
        "marks": marks,
        "sources": series.sources,
    }
    return render(request, "console/monitoring/charts.html", context)


def _get_record(integration: Integration, environment: Environment) -> DesignRecord:
    for release in integration.served:
        if release["slug"] == environment.slug:
            return subject.get_version(integration, release["version"]).record
    return integration.in_force.record if integration.in_force else DesignRecord()


def _get_levels(sla: ServiceLevels) -> dict[str, float]:
    levels = {"error_percent": sla.error_rate_percent, "p99_ms": sla.latency_p99_ms}
    return {name: float(level) for name, level in levels.items() if level is not None}


def _list_marks(integration: Integration, environment: Environment, since: datetime) -> list[tuple[datetime, str, str]]:
    """Return the time, kind and label of the latest releases, overrides and alerts, newest first."""
    releases = Release.objects.filter(integration=integration, environment=environment).order_by("-number")
    earlier_override = Q(pk__in=releases.filter(released_at__lt=since).values("pk")[:1], override__isnull=False)
    releases = releases.filter(Q(released_at__gte=since) | earlier_override).select_related("revision", "override")
    marks = []
    for release in shorten(releases.defer("body", "revision__document"), MAX_MARKS, "marks"):
        marks.append((release.released_at, "override" if release.override else "release", label_release(release)))
    alerts = Alert.objects.filter(integration=integration, environment=environment, started_at__gte=since)
    starts = alerts.order_by("-started_at").values_list("started_at", "name", "summary")
    for started_at, name, summary in shorten(starts, MAX_MARKS, "marks"):
        marks.append((started_at, "alert", f"Alert: {build_title(name, summary)}"))
    return sorted(marks, reverse=True)


def label_release(release: Release) -> str:
    if release.is_extension:
        return f"Override extended: {release.reason}"
    if release.override and release.kind == Release.Kind.OVERRIDDEN:
        return f"Override: {release.override.reason}"
    if release.kind == Release.Kind.ROLLED_BACK:
        return f"Rolled back to {release.revision.version}"
    if release.kind in VERSION_CHANGING_KINDS:
        return f"{release.revision.version} went live"
    return release.get_kind_display()
