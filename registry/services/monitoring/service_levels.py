"""How an integration performs, compared with its service levels: latency, and the error budget that is left."""

from collections import defaultdict
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from itertools import accumulate
from typing import Any

from django.db import connection
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import Integration, sql

WINDOW = timedelta(days=30)
HOURLY_RETENTION = timedelta(days=2)
"""Of older snapshots, only the first of each day is kept."""


@dataclass(frozen=True, slots=True)
class Performance:
    """The calls in one environment. Values that nothing reports are None."""

    attempted: int
    """Calls in the last 30 days, including rejected ones."""
    failed: int
    p50_ms: int | None
    p99_ms: int | None
    """Percentiles of the last one to two hours."""

    def compute_budget_left(self, allowed: Decimal | None) -> int | None:
        """Return the percentage of the error budget that is left. It is negative if too many calls failed.

        `allowed` is the share of calls that may fail. None if it isn't stated or there were no calls.
        """
        if not allowed or not self.attempted:
            return None
        return round(100 * (1 - Decimal(self.failed) / self.attempted / allowed))


_SNAPSHOT = """
    INSERT INTO registry_trafficsnapshot (total_id, at, calls, failures, rejected, latency)
    SELECT id, date_trunc('hour', %(now)s::timestamptz), calls, failures, rejected, latency FROM registry_traffictotal
    ON CONFLICT (total_id, at) DO NOTHING
"""
_PRUNE = """
    DELETE FROM registry_trafficsnapshot old WHERE at < %(oldest)s OR (at < %(hourly)s AND EXISTS (
        SELECT FROM registry_trafficsnapshot first
        WHERE first.total_id = old.total_id AND first.at < old.at AND first.at >= date_trunc('day', old.at, 'UTC')
    ))
"""
# A total without a snapshot from before the period began during it, at zero.
_PERFORMANCE = """
    SELECT total.environment_id, total.latency, coalesce(recent.latency, '{}') AS earlier_latency,
        total.calls + total.rejected - coalesce(before.calls + before.rejected, 0) AS attempted,
        total.failures + total.rejected - coalesce(before.failures + before.rejected, 0) AS failed
    FROM registry_traffictotal total
    LEFT JOIN LATERAL (
        SELECT * FROM registry_trafficsnapshot WHERE total_id = total.id AND at <= %(since)s ORDER BY at DESC LIMIT 1
    ) before ON true
    LEFT JOIN LATERAL (
        SELECT latency FROM registry_trafficsnapshot
        WHERE total_id = total.id AND at <= %(hour_ago)s ORDER BY at DESC LIMIT 1
    ) recent ON true
    WHERE total.integration_id = %(integration)s
"""


def take_snapshot(*, at: datetime | None = None) -> None:
    """Store the totals once an hour, and delete old ones."""
    now = at or timezone.now()
    with connection.cursor() as cursor:
        cursor.execute(_SNAPSHOT, {"now": now})
        cursor.execute(_PRUNE, {"oldest": now - WINDOW - timedelta(days=1), "hourly": now - HOURLY_RETENTION})


def load_by_environment(integration: Integration) -> dict[int, Performance]:
    """Return the performance in each environment with reports, by its key."""
    now = timezone.now()
    totals = sql.select(_PERFORMANCE, integration=integration.pk, since=now - WINDOW, hour_ago=now - timedelta(hours=1))
    by_environment = defaultdict(list)
    for total in totals:
        by_environment[total.environment_id].append(total)
    return {key: _add_up(environment_totals) for key, environment_totals in by_environment.items()}


def _add_up(totals: list[Any]) -> Performance:
    latencies = [_subtract_buckets(total.latency, total.earlier_latency) for total in totals if total.latency]
    buckets = [sum(counts) for counts in zip(*latencies, strict=True)][: len(LATENCY_BUCKETS_MS) + 1]
    attempted, failed = sum(total.attempted for total in totals), sum(total.failed for total in totals)
    return Performance(attempted, failed, estimate_percentile(buckets, 50), estimate_percentile(buckets, 99))


def estimate_percentile(buckets: list[int], percent: int) -> int | None:
    """Estimate a percentile as Prometheus does: calls are spread evenly within their bucket."""
    total = sum(buckets)
    if not total:
        return None
    rank = total * percent / 100
    limits = (0, *LATENCY_BUCKETS_MS)
    bucket = next(index for index, count in enumerate(accumulate(buckets)) if count >= rank)
    if bucket == len(LATENCY_BUCKETS_MS):
        return LATENCY_BUCKETS_MS[-1]
    faster_calls = sum(buckets[:bucket])
    return round(limits[bucket] + (limits[bucket + 1] - limits[bucket]) * (rank - faster_calls) / buckets[bucket])


def _subtract_buckets(current: list[int], previous: list[int]) -> list[int]:
    if not previous:
        return current
    return [new_count - old_count for new_count, old_count in zip(current, previous, strict=True)]
