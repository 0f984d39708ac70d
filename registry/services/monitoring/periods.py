"""The calls of an integration between two times, from its health history."""

from dataclasses import dataclass
from datetime import timedelta

from django.db.models import Q
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import HealthPoint, Integration, Release
from registry.models.monitoring.health_points import RETENTION_BY_STEP
from registry.services.monitoring.health_history import compute_traffic
from registry.services.monitoring.service_levels import Performance
from registry.telemetry.current import SDK
from registry.telemetry.wording import format_period

LENGTH_BY_STEP = {60: timedelta(minutes=30), 900: timedelta(hours=6), 7_200: timedelta(days=1)}
"""How long before and after a release the calls are compared."""


@dataclass(frozen=True, slots=True)
class Period:
    first: HealthPoint
    last: HealthPoint
    is_uncertain: bool

    @property
    def source(self) -> str:
        return self.last.source or SDK

    @property
    def length(self) -> str:
        return format_period((self.last.sampled_at - self.first.sampled_at).total_seconds())

    @property
    def calls(self) -> int:
        return (self.last.calls or 0) - (self.first.calls or 0)

    @property
    def failed_calls(self) -> int | None:
        if self.is_uncertain:
            return None
        return (self.last.failed or 0) - (self.first.failed or 0)

    @property
    def traffic(self) -> dict[str, float | None]:
        traffic = compute_traffic(self.last, self.first)
        if self.is_uncertain:
            traffic["error_percent"] = None
        return traffic

    @property
    def latency_bounds(self) -> dict[str, int | None]:
        """The upper ends of the percentiles' buckets. Telemetry has other buckets, so a value within one is a guess."""
        percentiles = {name: ms for name in ("p50_ms", "p99_ms") if (ms := self.traffic.get(name)) is not None}
        return {
            name: next((limit for limit in LATENCY_BUCKETS_MS if limit >= ms), None) for name, ms in percentiles.items()
        }

    @property
    def performance(self) -> Performance:
        p50_ms, p99_ms = (
            None if (ms := self.traffic.get(name)) is None else round(ms) for name in ("p50_ms", "p99_ms")
        )
        if self.is_uncertain:
            return Performance(0, 0, p50_ms, p99_ms)
        return Performance(self.last.month_calls or 0, self.last.month_failed or 0, p50_ms, p99_ms)


def load_observed(integration: Integration, length: timedelta) -> dict[int, Period]:
    """Return the last period in each environment whose calls currently come from telemetry. One query."""
    now = timezone.now()
    points = HealthPoint.objects.filter(integration=integration, step_seconds=60, sampled_at__gte=now - length)
    by_environment: dict[int, list[HealthPoint]] = {}
    for point in points.exclude(calls=None).order_by("starts_at"):
        by_environment.setdefault(point.environment_id, []).append(point)
    periods = {key: _span(history) for key, history in by_environment.items() if history[-1].source}
    return {
        key: period for key, period in periods.items() if period and period.last.sampled_at > now - timedelta(minutes=5)
    }


def load_around(release: Release) -> tuple[Period | None, Period | None]:
    """Return the periods before and after a release. They don't reach beyond the releases next to it."""
    at = release.released_at
    age = timezone.now() - at
    step = next(
        (step for step, length in LENGTH_BY_STEP.items() if age + length < RETENTION_BY_STEP[step]), max(LENGTH_BY_STEP)
    )
    place = Q(integration=release.integration_id, environment=release.environment_id)
    neighbors = Release.objects.filter(place, released_at__range=(at - LENGTH_BY_STEP[step], at + LENGTH_BY_STEP[step]))
    times = list(neighbors.values_list("released_at", flat=True))
    start = max((time for time in times if time < at), default=at - LENGTH_BY_STEP[step])
    end = min((time for time in times if time > at), default=at + LENGTH_BY_STEP[step])
    history = HealthPoint.objects.filter(place, step_seconds=step, sampled_at__range=(start, end), calls__isnull=False)
    points = list(history.order_by("starts_at"))
    before = [point for point in points if point.sampled_at <= at]
    after = [point for point in points if point.sampled_at > at]
    return _span(before), _span(after)


def _span(points: list[HealthPoint]) -> Period | None:
    """SDKs replace telemetry while they report, and the totals of the two don't continue each other."""
    alike = [point for point in points if bool(point.source) == bool(points[-1].source)]
    return Period(alike[0], alike[-1], any(point.is_uncertain for point in alike[1:])) if len(alike) > 1 else None
