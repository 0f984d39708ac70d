"""The charts of an integration's health: their data as JSON, and as a table for readers without JavaScript."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Any

from django.db.models import Q
from django.http import Http404, HttpResponse, JsonResponse
from django.shortcuts import render
from django.utils import timezone

from console.current_user import get_user
from console.integration import subject
from console.requests import PageRequest
from registry.design.alerts.listing import compute_allowed_share
from registry.design.alerts.titles import build_title
from registry.design.quantities.plurals import format_count, join_words
from registry.design.record import DesignRecord
from registry.design.record.policy import CircuitBreaker
from registry.design.record.sla import ServiceLevels
from registry.models import Alert, Environment, Integration, Release
from registry.models.monitoring import history
from registry.models.monitoring.health import Health
from registry.models.monitoring.history import MEASURES, PERIODS
from registry.services.live.safeguard import VERSION_CHANGING_KINDS
from registry.support.shortening import shorten
from registry.telemetry.current import FEW_CALLS, UNCOUNTED_ANSWERS, Doubt, Reading

MAX_MARKS = 50


@dataclass(frozen=True, slots=True)
class Chart:
    title: str
    unit: str
    lines: dict[str, str]
    """The label of each measure."""
    column: str
    """The column of health points that it is computed from."""
    current: str = ""
    detail: str = ""
    """`current` and `detail` are the heading, from the current reading. Without them, the last value is shown."""

    @property
    def measures(self) -> str:
        return " ".join(self.lines)


CHARTS = {
    "calls": Chart("Calls", "a minute", {"calls": "Calls"}, "calls"),
    "errors": Chart("Error rate", "%", {"error_percent": "Error rate"}, "calls"),
    "latency": Chart("Latency", "ms", {"p99_ms": "p99", "p50_ms": "p50"}, "latency"),
    "budget": Chart("Error budget left", "%", {"budget_percent": "Error budget left"}, "month_calls"),
    "breakers": Chart("Open breakers", "instances", {"open_breakers": "Open breakers"}, "open_breakers"),
    "lag": Chart("Consumer lag", "messages", {"consumer_lag": "Consumer lag"}, "consumer_lag"),
    "letters": Chart("Dead letters", "waiting", {"dead_letters": "Dead letters"}, "dead_letters"),
}


def choose_environment(request: PageRequest, environments: Iterable[Environment]) -> Environment | None:
    """Return the environment in the address, or else the one closest to production."""
    slug = request.GET.get("environment", "")
    return min(environments, key=lambda environment: (environment.slug != slug, environment.distance), default=None)


def build_context(
    request: PageRequest, integration: Integration, environment: Environment, record: DesignRecord, health: Health
) -> dict[str, Any]:
    """Return the charts that have data, and the titles of those that the design calls for and that have none."""
    period = _choose_period(request)
    measured = history.list_measured(integration, environment, PERIODS[period])
    if compute_allowed_share(record.sla) is None:
        measured.discard("month_calls")
    if record.has_only_files and record.sla.latency_p99_ms is None:
        measured.discard(CHARTS["latency"].column)
    if "breakers" not in _iter_expected(record) and not (health.total and health.total.open_breakers):
        measured.discard("open_breakers")  # The SDKs report a breaker that isn't designed as closed.
    reading = health.headline
    if reading and reading.calls:
        measured.add("calls")
    charts = {name: chart for name, chart in CHARTS.items() if chart.column in measured}
    headings = _build_headings(health)
    if "latency" in charts:
        headings["latency"] = _build_latency_heading(integration, environment, reading)
    missing = [name for name in _iter_expected(record) if CHARTS[name].column not in measured]
    return {
        "charts": [replace(chart, **headings.get(name, {})) for name, chart in charts.items()],
        "chart_names": " ".join(charts),
        "uncounted_answers": UNCOUNTED_ANSWERS if "errors" in charts and not record.has_only_files else "",
        "reading": reading,
        "unmeasured": join_words(CHARTS[name].title.lower() for name in missing),
        "lacks_reports": not {"lag", "letters"}.issuperset(missing),
        "lacks_broker": not {"lag", "letters"}.isdisjoint(missing),
        "periods": PERIODS,
        "period": period,
    }


def _build_headings(health: Health) -> dict[str, dict[str, Any]]:
    reading, total = health.headline, health.total
    if reading is None or total is None:
        return {
            name: {"current": "Not known", "detail": "Nothing reports now"} for name in ("calls", "errors", "breakers")
        }
    headings = {
        "calls": {"current": f"{total.calls_per_minute:,.0f} a minute"},
        "errors": {"current": reading.figure},
        "breakers": {"current": f"{total.open_breakers:,} of {total.breakers:,}" if total.breakers else "Not known"},
    }
    if total.doubt not in ("", Doubt.LABELS):
        headings["calls"] = {"current": "Not known"}
    elif total.calls < FEW_CALLS:
        headings["calls"] = {"current": format_count(total.calls, "call")}
    if reading.is_known and 0 < reading.calls < FEW_CALLS:
        headings["errors"]["detail"] = "calls failed"
    if reading.refused:
        headings["errors"]["detail"] = f"{reading.refused:,} refused"
    elif reading.refused is None and reading.calls >= FEW_CALLS:
        headings["errors"]["detail"] = "refusals not known"
    if reading.is_failing and not reading.is_refused and len(health.readings) > 1:
        headings["errors"]["detail"] = reading.contract
    if not reading.is_known:
        headings["budget"] = {"current": "Not known"}
    return headings


def _build_latency_heading(
    integration: Integration, environment: Environment, reading: Reading | None
) -> dict[str, Any]:
    """Return the latency of the current reading's period, which the page names above it, not of the last point."""
    if reading and reading.calls:
        # Samples are a minute apart, so this begins with the nearest one.
        start = reading.starts_at - timedelta(seconds=30)
        calls = history.load_calls(integration.pk, start, timezone.now()).get(environment.pk)
        if calls and any(calls.buckets):
            ranges = calls.latency_ranges
            return {"current": f"p99 {ranges['p99_ms']}", "detail": f"p50 {ranges['p50_ms']}"}
    return {"current": "Not known"}


def _iter_expected(record: DesignRecord) -> Iterator[str]:
    if any(not contract.traits.is_indirect for contract in record.contracts):
        yield from ("calls", "errors", "latency")
    if any(contract.policy.circuit_breaker != CircuitBreaker() for contract in record.contracts):
        yield "breakers"
    if any(topic.consumer_groups for topic in record.topics):
        yield "lag"
    if any(topic.dead_letter for topic in record.topics):
        yield "letters"


def _choose_period(request: PageRequest) -> str:
    period = request.GET.get("period", "")
    return period if period in PERIODS else "hour"


def chart_data(request: PageRequest, slug: str) -> HttpResponse:
    by = get_user(request)
    integration = subject.find(slug)
    environment = choose_environment(request, Environment.objects.all())
    if environment is None:
        raise Http404("There is no environment.")
    period_name = _choose_period(request)
    period = PERIODS[period_name]
    sla = _get_service_levels(integration, environment)
    series = history.load(integration, environment, period, compute_allowed_share(sla))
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
                "levels": _get_levels(sla),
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
    context = subject.build_head_context(integration, by=by, tab="overview") | {
        "periods": PERIODS,
        "period": period_name,
        "environment": environment,
        "columns": columns.values(),
        "rows": [(at, cells) for at, cells in rows if any(cell is not None for cell in cells)],
        "marks": marks,
        "sources": series.sources,
    }
    return render(request, "console/monitoring/chart_table.html", context)


def _get_service_levels(integration: Integration, environment: Environment) -> ServiceLevels:
    for release in integration.served:
        if release["slug"] == environment.slug:
            return subject.get_version(integration, release["version"]).record.sla
    return integration.in_force.record.sla if integration.in_force else ServiceLevels()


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
        marks.append((release.released_at, "override" if release.override else "release", _label_release(release)))
    alerts = Alert.objects.filter(integration=integration, environment=environment, started_at__gte=since)
    starts = alerts.order_by("-started_at").values_list("started_at", "name", "summary")
    for started_at, name, summary in shorten(starts, MAX_MARKS, "marks"):
        marks.append((started_at, "alert", f"Alert: {build_title(name, summary)}"))
    return sorted(marks, reverse=True)


def _label_release(release: Release) -> str:
    if release.is_extension:
        return f"Override extended: {release.reason}"
    if release.override and release.kind == Release.Kind.OVERRIDDEN:
        return f"Override: {release.override.reason}"
    if release.kind == Release.Kind.ROLLED_BACK:
        return f"Rolled back to {release.revision.version}"
    if release.kind in VERSION_CHANGING_KINDS:
        return f"{release.revision.version} went live"
    return release.get_kind_display()
