"""The calls of an integration in any period, whichever source counted them. The cost is the same for any fleet."""

import math
from collections import defaultdict
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import chain, product

from django.db.models import Exists, F, FloatField, OuterRef, Q, QuerySet
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.telemetry.current import SDK
from registry.telemetry.percentiles import estimate_percentile
from registry.telemetry.reported import read_minutes
from registry.telemetry.summary import Range
from registry.telemetry.wording import format_percentile, format_period

from ..authoring.integrations import Integration
from ..catalog import Environment
from ..releases.releases import Release
from ..sql import Sql
from . import minutes
from .health import SAMPLED_WITHIN
from .health_points import RETENTION_BY_STEP, HealthPoint, round_down

LENGTH_BY_STEP = {60: timedelta(minutes=30), 900: timedelta(hours=6), 7_200: timedelta(days=1)}
"""How long before and after a release the calls are compared."""
LAG_LASTS = timedelta(minutes=5)
MEASURES = (
    "calls",
    "error_percent",
    "p50_ms",
    "p99_ms",
    "budget_percent",
    "open_breakers",
    "consumer_lag",
    "dead_letters",
)
PERCENTILES = {"p50_ms": 50, "p99_ms": 99}
Values = dict[str, float | None]
Figures = dict[str, float | str | None]
"""Values with the percentiles in words."""
# SDKs report their slowest success. Of failures, and of reports without `whole_calls`, only the bucket is known.
_SLOWEST_OF_DAYS = f"""
    SELECT max(greatest(slowest_success_ms, longest_open_ms, (
        SELECT max(coalesce(high, 'Infinity'))
        FROM unnest(ARRAY{list(LATENCY_BUCKETS_MS)}::float[], failure_latency,
            days.latency[:{len(LATENCY_BUCKETS_MS) + 1}]) AS bucket (high, failed, older)
        WHERE bucket.failed > 0 OR older > 0
    )))
    FROM registry_trafficday days WHERE days.integration_id = {{}} AND days.environment_id = {{}}
        AND day BETWEEN ({{}} AT TIME ZONE 'UTC')::date AND ({{}} AT TIME ZONE 'UTC')::date
"""  # noqa: S608


@dataclass(frozen=True, slots=True)
class History:
    values_by_time: dict[datetime, Values]
    sources: list[str]
    """Where the calls come from."""
    ranges_by_time: dict[datetime, dict[str, str]]
    """The range of each latency percentile as text, because the single values are only estimates."""


@dataclass(frozen=True, slots=True)
class Period:
    label: str
    length: timedelta
    step_seconds: int


PERIODS = {
    "hour": Period("Hour", timedelta(hours=1), 60),
    "day": Period("Day", timedelta(days=1), 900),
    "week": Period("Week", timedelta(days=7), 7_200),
    "month": Period("30 days", timedelta(days=30), 7_200),
}


@dataclass(frozen=True, slots=True)
class Calls:
    """The calls between two samples."""

    source: str
    seconds: float
    count: int
    failed: int | None
    """None if calls may have failed unseen."""
    buckets: list[int]
    sum_ms: int = 0
    slowest_ms: float = math.inf
    """No call of those days took longer."""

    @property
    def length(self) -> str:
        return format_period(self.seconds)

    @property
    def traffic(self) -> Values:
        error_percent = None
        if self.count and self.failed is not None:
            # The totals of telemetry are rounded, so that failures can be one ahead.
            error_percent = round(100 * min(self.failed, self.count) / self.count, 2)
        values: Values = {"calls": round(60 * self.count / self.seconds, 1), "error_percent": error_percent}
        estimates = {name: round(percentile.likely) for name, percentile in self.percentiles.items()}
        return values | {name: estimates.get(name) for name in PERCENTILES}

    @property
    def percentiles(self) -> dict[str, Range]:
        percentiles = {}
        for name, percent in PERCENTILES.items():
            if estimate := estimate_percentile(LATENCY_BUCKETS_MS, self.buckets, percent, self.sum_ms, self.slowest_ms):
                percentiles[name] = estimate
        return percentiles

    @property
    def latency_ranges(self) -> dict[str, str]:
        """The percentiles in words. Telemetry has other buckets, so of its calls only the upper bound is known."""
        ranges = {}
        for name, percentile in self.percentiles.items():
            low = percentile.low if self.source == SDK or percentile.high == math.inf else 0
            ranges[name] = format_percentile(Range(low=low, likely=percentile.likely, high=percentile.high))
        return ranges


def load_calls(integration_id: int, start: datetime, end: datetime, step_seconds: int = 60) -> dict[int, Calls | None]:
    """Return the calls by the ID of their environment. One query."""
    counted = _select_points(integration_id, step_seconds).filter(sampled_at__range=(start, end), calls__isnull=False)
    points_by_environment = defaultdict(list)
    for point in counted:
        if vars(point)["is_first"] and not point.source and point.starts_at >= start:
            # Any earlier point has no calls.
            points_by_environment[point.environment_id] = [_build_zero_before(point)]
        points_by_environment[point.environment_id].append(point)
    return {environment_id: _subtract(points) for environment_id, points in points_by_environment.items()}


def load_around(release: Release) -> tuple[Calls | None, Calls | None]:
    """Return the calls before and after a release. They don't reach beyond the releases next to it."""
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
    before = load_calls(release.integration_id, start, at, step)
    after = load_calls(release.integration_id, at, end, step)
    return before.get(release.environment_id), after.get(release.environment_id)


@dataclass(frozen=True, slots=True)
class Achievement:
    """The measured failures and durations that service levels are compared with."""

    source: str
    sampled_at: datetime
    month_calls: int
    month_failed: int
    is_uncertain: bool
    last_day: Calls | None
    counted_since: datetime

    def compute_budget_left(self, allowed_share: Decimal) -> int | None:
        month = HealthPoint(
            month_calls=self.month_calls, month_failed=self.month_failed, is_uncertain=self.is_uncertain
        )
        return month.compute_budget_left(allowed_share)


_ENDS = """
    WITH point AS NOT MATERIALIZED (
        SELECT * FROM registry_healthpoint WHERE environment_id = %(environment)s AND calls IS NOT NULL),
    day AS (SELECT * FROM point WHERE integration_id = ANY(%(keys)s) AND step_seconds = %(step)s)
    (SELECT DISTINCT ON (integration_id, source) * FROM day ORDER BY integration_id, source, starts_at)
    UNION (SELECT DISTINCT ON (integration_id, source) * FROM day ORDER BY integration_id, source, starts_at DESC)
    UNION SELECT oldest.* FROM unnest(%(keys)s::bigint[]) key, unnest(%(other_steps)s::int[]) step, LATERAL (
        SELECT * FROM point WHERE (integration_id, step_seconds) = (key, step) ORDER BY starts_at LIMIT 1) oldest
    ORDER BY sampled_at, starts_at"""
"""The first and last points of the last day for each source, and the oldest of the other steps."""


def load_achievements(integration_ids: Collection[int], environment: Environment) -> dict[int, Achievement]:
    """Return the failures of 30 days and the durations of about one, by the ID of the integration. One query."""
    step = PERIODS["day"].step_seconds
    place = {"keys": list(integration_ids), "environment": environment.pk}
    points_by_id = defaultdict(list)
    counted_since: dict[int, datetime] = {}
    for point in HealthPoint.objects.raw(
        _ENDS, {**place, "step": step, "other_steps": [*RETENTION_BY_STEP.keys() - {step}]}
    ):
        counted_since.setdefault(point.integration_id, point.sampled_at)
        if point.step_seconds == step:
            vars(point)["slowest_ms"] = None
            points_by_id[point.integration_id].append(point)
    achievements = {}
    for key, own_points in points_by_id.items():
        last = own_points[-1]
        if len(own_points) == 1 and last.calls == last.month_calls:
            own_points.insert(0, _build_zero_before(last))
        month = last.month_calls or 0, last.month_failed or 0
        achievements[key] = Achievement(
            last.source or SDK, last.sampled_at, *month, last.is_uncertain, _subtract(own_points), counted_since[key]
        )
    return achievements


def load_budgets(integration: Integration, allowed_share: Decimal | None) -> dict[int, int | None]:
    """Return the percentage of the error budget that is left, by the ID of the environment."""
    points = HealthPoint.objects.filter(integration=integration, step_seconds=max(RETENTION_BY_STEP))
    latest = points.exclude(calls=None).order_by("environment_id", "-starts_at").distinct("environment_id")
    return {point.environment_id: point.compute_budget_left(allowed_share) for point in latest}


def load_last_hour(
    integration: Integration, allowed_shares: Mapping[str, Decimal | None]
) -> dict[Environment, Figures]:
    """Return the calls of the last hour and the latest other values, for all environments in their order."""
    now = timezone.now()
    environments = list(Environment.objects.all())
    budgets = {share: load_budgets(integration, share) for share in {*allowed_shares.values()}}
    start = now - timedelta(hours=1)
    sampled = load_calls(integration.pk, start, now)
    reported = minutes.load_many([integration.pk], [environment.pk for environment in environments], after=start)
    recent_points = list(_select_points(integration.pk, 60).filter(starts_at__gte=now - SAMPLED_WITHIN))
    values_by_environment = {}
    for environment in environments:
        values: Figures = {"budget_percent": budgets.get(allowed_shares.get(environment.slug), {}).get(environment.pk)}
        if calls := sampled.get(environment.pk):
            values |= calls.traffic | {"count": calls.count, "failed": calls.failed}
            values |= calls.latency_ranges
        last_hour = list(chain.from_iterable(reported[integration.pk, environment.pk].values()))
        if last_hour and (calls is None or calls.source == SDK):
            # Samples lack the first calls after a pause.
            reading = read_minutes(last_hour)
            values |= {"count": reading.calls, "failed": reading.failed}
        for point, name in product(recent_points, ("open_breakers", "consumer_lag", "dead_letters")):
            if point.environment_id == environment.pk and getattr(point, name) is not None:
                values[name] = getattr(point, name)
        values_by_environment[environment] = values
    return values_by_environment


def load(integration: Integration, environment: Environment, period: Period, allowed_share: Decimal | None) -> History:
    """Return the values of MEASURES for each interval of the period, the oldest first.

    `allowed_share` is the share of calls that may fail.
    """
    step = timedelta(seconds=period.step_seconds)
    last_start = round_down(timezone.now(), period.step_seconds)
    starts = [last_start - step * age for age in reversed(range(period.length // step))]
    points = _select_points(integration.pk, period.step_seconds).filter(environment=environment)
    points = points.filter(starts_at__range=(starts[0] - step, last_start))
    points_by_start = {point.starts_at: point for point in points}
    values_by_time, ranges_by_time = {}, {}
    for start in starts:
        point = points_by_start.get(start)
        calls = _find_calls(point, points_by_start.get(start - step)) if point else None
        values_by_time[start] = _compute_values(point, calls, allowed_share)
        ranges_by_time[start] = calls.latency_ranges if calls else {}
    sources_by_time = {point.starts_at: point.source or SDK for point in points if point.calls is not None}
    if period.step_seconds == 60:
        _fill_gaps(values_by_time, sources_by_time, minutes.load(integration.pk, environment.pk))
    return History(values_by_time, sorted(set(sources_by_time.values())), ranges_by_time)


def _fill_gaps(
    values_by_time: dict[datetime, Values], sources_by_time: dict[datetime, str], reported: minutes.MinutesByContract
) -> None:
    """Fill intervals without calls from the SDKs' minutes.

    After a pause of the SDKs, as between the runs of a script, there is no earlier sample to subtract.
    """
    minutes_by_start = defaultdict(list)
    for minute in chain.from_iterable(reported.values()):
        minutes_by_start[minute.starts_s].append(minute)
    starts = list(values_by_time)
    if values_by_time[starts[-2]]["calls"] is not None and starts[-1] not in sources_by_time:
        starts.pop()  # Its sample is still to come.
    source = next(iter(sources_by_time.values()), SDK)
    for start in starts:
        source = sources_by_time.get(start, source)
        if source == SDK and values_by_time[start]["calls"] is None and start.timestamp() in minutes_by_start:
            reading = read_minutes(minutes_by_start[start.timestamp()])
            values_by_time[start] |= Calls(SDK, 60, reading.calls, reading.failed, []).traffic


def load_latest_lag(integration_id: int, environment_id: int) -> HealthPoint | None:
    """Return the last count of the messages that wait for the consumers, if it is from the last minutes."""
    points = HealthPoint.objects.filter(integration=integration_id, environment=environment_id, step_seconds=60)
    recent = points.filter(starts_at__gt=timezone.now() - LAG_LASTS, consumer_lag__isnull=False)
    return recent.order_by("-starts_at").only("starts_at", "consumer_lag").first()


def _select_points(integration_id: int, step_seconds: int) -> QuerySet[HealthPoint]:
    """Add `is_first`: whether a point's totals began in its interval. Older short intervals may have been deleted."""
    points = HealthPoint.objects.filter(integration=integration_id)
    earlier = points.filter(environment=OuterRef("environment"), sampled_at__lt=OuterRef("starts_at"), calls__gt=0)
    is_first = Q(calls=F("month_calls"), calls__gt=0) & Q(~Exists(earlier))
    earliest = F("starts_at") - timedelta(seconds=step_seconds)
    slowest_ms = Sql(_SLOWEST_OF_DAYS, "integration", "environment", earliest, "sampled_at", output_field=FloatField())
    return (
        points.filter(step_seconds=step_seconds)
        .annotate(is_first=is_first, slowest_ms=slowest_ms)
        .order_by("starts_at")
    )


def _build_zero_before(point: HealthPoint) -> HealthPoint:
    sampled_at = point.sampled_at - timedelta(seconds=point.step_seconds)
    return HealthPoint(sampled_at=sampled_at, calls=0, source=point.source, latency=[0] * len(point.latency or ()))


def _find_calls(point: HealthPoint, previous: HealthPoint | None) -> Calls | None:
    if vars(point)["is_first"]:
        previous = _build_zero_before(point)
    return _subtract([previous, point]) if previous else None


def _compute_values(point: HealthPoint | None, calls: Calls | None, allowed_share: Decimal | None) -> Values:
    values: Values = dict.fromkeys(MEASURES)
    if point is None:
        return values
    if calls:
        values |= calls.traffic
    return values | {
        "budget_percent": point.compute_budget_left(allowed_share),
        "open_breakers": point.open_breakers,
        "consumer_lag": point.consumer_lag,
        "dead_letters": point.dead_letters,
    }


def _subtract(points: list[HealthPoint]) -> Calls | None:
    """Return the calls between the first and the last point, or None if they aren't known.

    The totals of SDKs and of telemetry don't continue each other, so only those of the last source count.
    """
    last = points[-1]
    first, *later = [point for point in points if bool(point.source) == bool(last.source)]
    if not later or first.calls is None or last.calls is None or last.calls < first.calls:
        return None
    failed = None
    if not any(point.is_uncertain for point in later):
        failed = (last.failed or 0) - (first.failed or 0)
    totals = zip(last.latency or [], first.latency or [], strict=False)
    growth = [max(total - earlier_total, 0) for total, earlier_total in totals]
    # After the buckets comes the sum of the durations.
    buckets, sum_ms = growth[: len(LATENCY_BUCKETS_MS) + 1], sum(growth[len(LATENCY_BUCKETS_MS) + 1 :])
    slowest_ms = math.inf if last.source else max(vars(point)["slowest_ms"] or math.inf for point in later)
    seconds = (last.sampled_at - first.sampled_at).total_seconds()
    return Calls(last.source or SDK, seconds, last.calls - first.calls, failed, buckets, sum_ms, slowest_ms)
