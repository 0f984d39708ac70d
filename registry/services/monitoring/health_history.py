"""Samples the health of all integrations, and reads it back as series. Reading costs the same for any fleet."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from decimal import Decimal

from django.db import connection
from django.db.models import Count, F, QuerySet, Sum
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import Environment, HealthPoint, Integration, TrafficMinute
from registry.models.live.instances import SILENT_AFTER
from registry.models.monitoring.health_points import RETENTION_BY_STEP
from registry.services.monitoring.service_levels import WINDOW, Performance, estimate_percentile
from registry.services.monitoring.waiting_letters import WAITING
from registry.telemetry.current import SDK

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
Values = dict[str, float | None]


@dataclass(frozen=True, slots=True)
class History:
    values_by_time: dict[datetime, Values]
    sources: list[str]
    """Where the calls come from."""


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

_UPDATE_TRAFFIC = ", ".join(
    f"{column} = CASE point.source WHEN '' THEN coalesce(excluded.{column}, point.{column}) ELSE point.{column} END"
    for column in ("sampled_at", "calls", "failed", "latency", "month_calls", "month_failed")
)
"""A point whose calls were read from telemetry keeps them."""
_SAMPLE = f"""
    WITH reporting AS (
        SELECT integration_id, environment_id, CASE WHEN count(breaker.key) > 0 THEN count(DISTINCT report.id)
            FILTER (WHERE breaker.value ->> 'state' IN ('open', 'forced_open', 'half_open')) END AS open_breakers
        FROM registry_instancereport report LEFT JOIN LATERAL jsonb_each(report.breakers) breaker ON true
        WHERE reported_at >= %(reported_since)s GROUP BY 1, 2
    ), traffic AS (
        SELECT integration_id, environment_id,
            sum(total.calls + total.rejected) AS calls, sum(total.failures + total.rejected) AS failed,
            sum(total.calls + total.rejected - coalesce(before.calls + before.rejected, 0)) AS month_calls,
            sum(total.failures + total.rejected - coalesce(before.failures + before.rejected, 0)) AS month_failed
        FROM reporting JOIN registry_traffictotal total USING (integration_id, environment_id)
        LEFT JOIN LATERAL (
            SELECT * FROM registry_trafficsnapshot WHERE total_id = total.id AND at <= %(month_ago)s
            ORDER BY at DESC LIMIT 1
        ) before ON true
        GROUP BY 1, 2
    ), latencies AS (
        SELECT integration_id, environment_id, array_agg(calls ORDER BY bucket) AS latency FROM (
            SELECT integration_id, environment_id, bucket, sum(counted.calls)::bigint AS calls
            FROM reporting JOIN registry_traffictotal total USING (integration_id, environment_id),
                unnest(total.latency) WITH ORDINALITY AS counted (calls, bucket)
            GROUP BY 1, 2, 3
        ) buckets GROUP BY 1, 2
    ), lags AS (
        SELECT integration.id AS integration_id, broker.environment_id, sum(lag.messages) AS consumer_lag
        FROM registry_consumerlag lag JOIN registry_broker broker ON broker.id = lag.broker_id
        JOIN registry_indexedtopic topic ON topic.name = lag.topic AND topic.broker = broker.slug
            AND lag.consumer_group = ANY(topic.consumer_groups)
        JOIN registry_integration integration ON integration.in_force_id = topic.revision_id
        GROUP BY 1, 2
    ), letters AS (
        SELECT source.integration_id, broker.environment_id, sum({WAITING}) AS dead_letters
        FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id
        WHERE source.is_active AND broker.is_active AND source.integration_id IS NOT NULL GROUP BY 1, 2
    )
    INSERT INTO registry_healthpoint AS point (
        integration_id, environment_id, step_seconds, starts_at, sampled_at, calls, failed, latency,
        month_calls, month_failed, open_breakers, consumer_lag, dead_letters
    )
    SELECT integration_id, environment_id, step, date_bin(step * interval '1 second', %(now)s, 'epoch'), %(now)s,
        calls, failed, latency, month_calls, month_failed, open_breakers, consumer_lag, dead_letters
    FROM reporting LEFT JOIN traffic USING (integration_id, environment_id)
    LEFT JOIN latencies USING (integration_id, environment_id)
    FULL JOIN lags USING (integration_id, environment_id) FULL JOIN letters USING (integration_id, environment_id)
    CROSS JOIN unnest(%(steps)s::integer[]) step
    ORDER BY 1, 2, 3
    ON CONFLICT (integration_id, environment_id, step_seconds, starts_at) DO UPDATE SET
        {_UPDATE_TRAFFIC},
        open_breakers = greatest(excluded.open_breakers, point.open_breakers),
        consumer_lag = greatest(excluded.consumer_lag, point.consumer_lag),
        dead_letters = greatest(excluded.dead_letters, point.dead_letters)
    WHERE excluded.sampled_at > point.sampled_at
"""  # noqa: S608


def sample(*, at: datetime | None = None) -> None:
    """Store the current values of everything that reports, in one statement, and delete old points."""
    now = at or timezone.now()
    times = {"now": now, "reported_since": now - SILENT_AFTER, "month_ago": now - WINDOW}
    with connection.cursor() as cursor:
        cursor.execute(_SAMPLE, {**times, "steps": list(RETENTION_BY_STEP)})
    for step_seconds, retention in RETENTION_BY_STEP.items():
        HealthPoint.objects.filter(step_seconds=step_seconds, starts_at__lt=now - retention).delete()


def load(integration: Integration, environment: Environment, period: Period, allowed_share: Decimal | None) -> History:
    """Return the values of MEASURES for each interval of the period, the oldest first.

    `allowed_share` is the share of calls that may fail.
    """
    step = timedelta(seconds=period.step_seconds)
    now_seconds = int(timezone.now().timestamp())
    last_start = datetime.fromtimestamp(now_seconds - now_seconds % period.step_seconds, UTC)
    starts = [last_start - step * age for age in reversed(range(period.length // step))]
    points = _select_points(integration, environment, period).filter(starts_at__range=(starts[0] - step, last_start))
    points_by_start = {point.starts_at: point for point in points}
    values_by_time = {
        start: _compute_values(points_by_start.get(start), points_by_start.get(start - step), allowed_share)
        for start in starts
    }
    counted = sorted((point for point in points if point.calls is not None), key=lambda point: point.starts_at)
    if counted and counted[0].starts_at in values_by_time and _is_first(counted[0]):
        first = counted[0]
        zero = HealthPoint(sampled_at=first.sampled_at - step, calls=0, source=first.source)
        zero.latency = [0] * len(first.latency or ())
        values_by_time[first.starts_at] |= compute_traffic(first, zero)
    if period.step_seconds == 60:
        _fill_gaps_from_reports(values_by_time, integration, environment)
    return History(values_by_time, sorted({point.source or SDK for point in points if point.calls is not None}))


def load_traffic_since(integration: Integration, environment: Environment, start: datetime) -> Values:
    """Return the figures of all calls from the sample that is nearest to `start`."""
    recent = _select_points(integration, environment, PERIODS["hour"]).filter(
        sampled_at__gte=start - timedelta(seconds=30)
    )
    points = list(recent.exclude(calls=None).order_by("starts_at"))
    alike = [point for point in points if bool(point.source) == bool(points[-1].source)]
    if not alike:
        return {}
    first, last = alike[0], alike[-1]
    if first.sampled_at > start + timedelta(seconds=30) and _is_first(first):
        first = HealthPoint(sampled_at=start, calls=0, source=first.source, latency=[0] * len(last.latency or ()))
    if first is last:
        return {}
    return compute_traffic(last, first)


def _is_first(point: HealthPoint) -> bool:
    """Whether its totals began at zero in its interval. Older points of short intervals may have been deleted."""
    points = HealthPoint.objects.filter(integration=point.integration_id, environment=point.environment_id)
    return point.calls == point.month_calls and not points.filter(sampled_at__lt=point.starts_at, calls__gt=0).exists()


def _fill_gaps_from_reports(
    values_by_time: dict[datetime, Values], integration: Integration, environment: Environment
) -> None:
    """After a pause, as between the runs of a script, there is no earlier sample to subtract."""
    gaps = [start for start, values in values_by_time.items() if values["calls"] is None]
    last_start = max(values_by_time)
    if last_start - timedelta(minutes=1) not in gaps and last_start in gaps:
        gaps.remove(last_start)  # Its sample is still to come.
    minutes = TrafficMinute.objects.filter(integration=integration, environment=environment, minute__in=gaps)
    sums = {"attempted": Sum(F("calls") + F("rejected")), "failed": Sum(F("failures") + F("rejected"))}
    for minute, calls, failed in minutes.values_list("minute").annotate(**sums):
        values_by_time[minute] |= {"calls": float(calls), "error_percent": _compute_percent(failed, calls)}


def _compute_percent(failed: int, calls: int) -> float | None:
    """The totals of telemetry are rounded, so that failures can be one ahead."""
    return round(100 * min(failed, calls) / calls, 2) if calls else None


def list_measured(integration: Integration, environment: Environment, period: Period) -> set[str]:
    """Return the columns of health points that have a value in the period, without reading the points."""
    points = _select_points(integration, environment, period).filter(starts_at__gt=timezone.now() - period.length)
    columns = ("calls", "latency", "month_calls", "open_breakers", "consumer_lag", "dead_letters")
    counts = points.aggregate(**{f"{column}_count": Count(column) for column in columns})
    return {column for column in columns if counts[f"{column}_count"]}


def _select_points(integration: Integration, environment: Environment, period: Period) -> QuerySet[HealthPoint]:
    return HealthPoint.objects.filter(
        integration=integration, environment=environment, step_seconds=period.step_seconds
    )


def _compute_values(point: HealthPoint | None, previous: HealthPoint | None, allowed_share: Decimal | None) -> Values:
    values: Values = dict.fromkeys(MEASURES)
    if point is None:
        return values
    month = Performance(point.month_calls or 0, point.month_failed or 0, None, None)
    values |= {
        "budget_percent": None if point.is_uncertain else month.compute_budget_left(allowed_share),
        "open_breakers": point.open_breakers,
        "consumer_lag": point.consumer_lag,
        "dead_letters": point.dead_letters,
    }
    return values | compute_traffic(point, previous) if previous else values


def compute_traffic(point: HealthPoint, previous: HealthPoint) -> Values:
    if point.calls is None or previous.calls is None or point.calls < previous.calls:
        return {}
    if bool(point.source) != bool(previous.source):
        return {}
    calls, failed = point.calls - previous.calls, (point.failed or 0) - (previous.failed or 0)
    minutes = (point.sampled_at - previous.sampled_at) / timedelta(minutes=1)
    buckets = _subtract_buckets(point.latency or (), previous.latency or ())
    return {
        "calls": round(calls / minutes, 1),
        "error_percent": None if point.is_uncertain else _compute_percent(failed, calls),
        "p50_ms": estimate_percentile(buckets, 50),
        "p99_ms": estimate_percentile(buckets, 99),
    }


def _subtract_buckets(totals: Sequence[int], previous_totals: Sequence[int]) -> list[int]:
    """The last element of a total is the sum of the durations, and not a bucket."""
    pairs = zip(totals[: len(LATENCY_BUCKETS_MS) + 1], previous_totals, strict=False)
    return [max(total - previous_total, 0) for total, previous_total in pairs]
