"""Stores past calls as if SDKs had reported them, for an integration with one contract and no history."""

from bisect import bisect_right
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from itertools import pairwise

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import HealthPoint, Release, TrafficDay, TrafficMinute, TrafficSnapshot, TrafficTotal
from registry.models.monitoring.days import find_first_day
from registry.models.monitoring.health_points import BUDGET_WINDOW, RETENTION_BY_STEP, round_down
from registry.models.releases.instances import TRAFFIC_RETENTION


@dataclass(frozen=True, slots=True)
class Sample:
    """The running totals at one time, and the breakers that were open since the previous sample."""

    at: datetime
    calls: int = 0
    failures: int = 0
    latency: tuple[int, ...] = (0,) * (len(LATENCY_BUCKETS_MS) + 2)
    open_breakers: int = 0
    retries: int = 0

    @property
    def totals(self) -> dict[str, int | list[int]]:
        return {"calls": self.calls, "failures": self.failures, "latency": list(self.latency)}


def has_reported_calls() -> bool:
    return TrafficTotal.objects.exists()


def store(release: Release, contract: str, samples: list[Sample], failure_times: list[datetime] | None) -> None:
    """`failure_times` are those of the dead letters, if the integration has any."""
    place = {"integration_id": release.integration_id, "environment_id": release.environment_id, "contract": contract}
    last = samples[-1]
    total = TrafficTotal.objects.create(**place, **last.totals, attempts=last.calls, failed_attempts=last.failures)
    HealthPoint.objects.bulk_create(_build_points(total, samples, failure_times))
    snapshots = []
    for sample in samples:
        if sample.at >= last.at - BUDGET_WINDOW - timedelta(days=1) and sample.at == round_down(sample.at, 3_600):
            snapshots.append(TrafficSnapshot(total=total, at=sample.at, rejected=0, **sample.totals))
    TrafficSnapshot.objects.bulk_create(snapshots)
    minutes = []
    for previous, sample in pairwise(samples):
        if previous.at >= last.at - TRAFFIC_RETENTION:
            calls = sample.calls - previous.calls
            failures = sample.failures - previous.failures
            minutes.append(TrafficMinute(**place, minute=previous.at, calls=calls, failures=failures))
    TrafficMinute.objects.bulk_create(minutes)
    TrafficDay.objects.bulk_create(_build_days(place, samples))


def _build_days(place: dict[str, object], samples: list[Sample]) -> list[TrafficDay]:
    intervals_by_day: dict[date, list[tuple[Sample, Sample]]] = {}
    for previous, sample in pairwise(samples):
        if previous.at.date() >= find_first_day(samples[-1].at):
            intervals_by_day.setdefault(previous.at.date(), []).append((previous, sample))
    days = []
    for day, intervals in intervals_by_day.items():
        first, last = intervals[0][0], intervals[-1][1]
        row = TrafficDay(**place, day=day, first_minute=first.at, last_minute=last.at)
        row.calls, row.failures = last.calls - first.calls, last.failures - first.failures
        row.retries = last.retries - first.retries
        _add_whole_calls(row, [new - old for new, old in zip(last.latency, first.latency, strict=True)][:-1])
        row.active_minutes = _count_minutes(first, last)
        row.busiest_minute_attempts = max((new.calls - old.calls) // _count_minutes(old, new) for old, new in intervals)
        days.append(row)
    return days


def _add_whole_calls(row: TrafficDay, buckets: list[int]) -> None:
    """The made-up failures are the slowest calls."""
    remaining = row.failures
    for calls in reversed(buckets):
        failed = min(calls, remaining)
        remaining -= failed
        row.failure_latency.insert(0, failed)
        row.success_latency.insert(0, calls - failed)
    used = [limit for limit, calls in zip(LATENCY_BUCKETS_MS, row.success_latency, strict=False) if calls]
    row.whole_calls, row.slowest_success_ms, row.rescued = row.calls, max(used, default=0), row.retries // 3


def _count_minutes(earlier: Sample, later: Sample) -> int:
    return max((later.at - earlier.at) // timedelta(minutes=1), 1)


def _build_points(
    total: TrafficTotal, samples: list[Sample], failure_times: list[datetime] | None
) -> list[HealthPoint]:
    times = [sample.at for sample in samples]
    points: dict[tuple[int, datetime], HealthPoint] = {}
    for sample in samples[1:]:
        month_ago = samples[max(bisect_right(times, sample.at - BUDGET_WINDOW) - 1, 0)]
        # A sample at the end of an interval still belongs to it.
        sampled_at = sample.at - timedelta(microseconds=1)
        for step_seconds, retention in RETENTION_BY_STEP.items():
            starts_at = round_down(sampled_at, step_seconds)
            if starts_at < times[-1] - retention:
                continue
            earlier = points.get((step_seconds, starts_at))
            points[step_seconds, starts_at] = HealthPoint(
                integration_id=total.integration_id,
                environment_id=total.environment_id,
                step_seconds=step_seconds,
                starts_at=starts_at,
                sampled_at=sampled_at,
                calls=sample.calls,
                failed=sample.failures,
                latency=list(sample.latency),
                month_calls=sample.calls - month_ago.calls,
                month_failed=sample.failures - month_ago.failures,
                open_breakers=max(sample.open_breakers, (earlier and earlier.open_breakers) or 0),
                consumer_lag=None if failure_times is None else 0,
                dead_letters=None if failure_times is None else bisect_right(failure_times, sample.at),
            )
    return list(points.values())
