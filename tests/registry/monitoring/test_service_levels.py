"""Latency and the error budget, from snapshots of the traffic totals."""

from bisect import bisect_left
from datetime import datetime, timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS, Counters, WholeCalls
from registry.models import Integration, TrafficSnapshot, TrafficTotal
from registry.models.monitoring import history
from registry.monitoring import sampling
from tests.reporting import send_report
from tests.sample_data import Catalog

pytestmark = pytest.mark.quick

FAST, SLOW = LATENCY_BUCKETS_MS.index(100), LATENCY_BUCKETS_MS.index(1_000)


def build_latency(fast: int, slow: int) -> list[int]:
    """Return counts for calls that take up to 100 ms and up to 1,000 ms, and the sum of all durations."""
    counts = [0] * (len(LATENCY_BUCKETS_MS) + 1)
    counts[FAST], counts[SLOW] = fast, slow
    return [*counts, 75 * fast + 750 * slow]


def record_traffic(
    integration: Integration, catalog: Catalog, at: datetime, *, calls: int, failures: int, slow: int
) -> None:
    TrafficTotal.objects.update_or_create(
        integration=integration,
        environment=catalog.environments["production"],
        contract="payments-api",
        defaults={
            "calls": calls,
            "failures": failures,
            "rejected": 0,
            "latency": build_latency(calls - slow, slow),
        },
    )
    sampling.take_snapshot(at=at)
    send_report(at=at, started_at=at)
    sampling.sample(at=at)


def test_error_budget_covers_a_month_and_latency_the_last_hour(approved: Integration, catalog: Catalog) -> None:
    assert history.load_budgets(approved, None) == {}
    now = timezone.now()
    record_traffic(approved, catalog, now - timedelta(days=30, hours=2), calls=1_000, failures=900, slow=1_000)
    record_traffic(approved, catalog, now - timedelta(hours=1), calls=9_000, failures=905, slow=1_000)
    record_traffic(approved, catalog, now, calls=11_000, failures=910, slow=1_100)
    production_id = catalog.environments["production"].pk
    for allowed_share, budget_left in ((Decimal("0.005"), 80), (Decimal("0.0005"), -100), (None, None)):
        assert history.load_budgets(approved, allowed_share) == {production_id: budget_left}
    calls = history.load_calls(approved.pk, now - timedelta(hours=1), now)[production_id]
    # 1,900 of the last 2,000 calls took 50 to 100 ms, the others 500 to 1,000 ms.
    assert calls and (calls.traffic["p50_ms"], calls.traffic["p99_ms"]) == (76, 500)
    assert calls.latency_ranges == {"p50_ms": "50 to 100 ms", "p99_ms": "500 ms to 1 s"}


def test_hourly_snapshots_are_kept_for_two_days_and_daily_ones_for_a_month(
    approved: Integration, catalog: Catalog
) -> None:
    midnight = timezone.now().replace(hour=0, minute=5)
    record_traffic(approved, catalog, midnight - timedelta(days=40), calls=1, failures=0, slow=0)
    for hours in range(0, 24 * 5, 6):
        sampling.take_snapshot(at=midnight - timedelta(days=5) + timedelta(hours=hours))
        sampling.take_snapshot(at=midnight - timedelta(days=5) + timedelta(hours=hours, minutes=10))
    sampling.take_snapshot(at=midnight)
    snapshot_times = list(TrafficSnapshot.objects.order_by("at").values_list("at", flat=True))
    assert [taken_at.hour for taken_at in snapshot_times] == [0, 0, 0, 0, 6, 12, 18, 0, 6, 12, 18, 0][
        -len(snapshot_times) :
    ]
    assert len(snapshot_times) == 12


@pytest.mark.parametrize(
    ("ms", "has_failed", "p99"),
    [
        (3, False, "at most 3 ms"),
        (5_100, False, "about 5099 ms"),
        (12_000, False, "10 to 12 s"),
        (12_000, True, "10 to 30 s"),
        (45_000, True, "above 30 s"),
    ],
)
def test_a_percentile_ends_at_the_slowest_known_call(
    approved: Integration, ms: int, has_failed: bool, p99: str
) -> None:
    no_calls = [0] * (len(LATENCY_BUCKETS_MS) + 1)
    buckets = list(no_calls)
    buckets[bisect_left(LATENCY_BUCKETS_MS, ms)] = 100
    whole = WholeCalls(successes=buckets, failures=no_calls, slowest_success_ms=ms)
    if has_failed:
        whole = WholeCalls(successes=no_calls, failures=buckets)
    now = timezone.now()
    counters = Counters(100, 100 * has_failed, latency=(*buckets, 100 * ms), whole_calls=whole)
    send_report(at=now, started_at=now, counters={"payments-api": counters})
    sampling.sample(at=now)
    [calls] = history.load_calls(approved.pk, now - timedelta(minutes=5), now).values()
    assert calls and calls.latency_ranges["p99_ms"] == p99
    assert 0.9 * ms < calls.percentiles["p99_ms"].likely <= ms


def test_calls_are_read_that_began_after_a_sample_without_any(approved: Integration, catalog: Catalog) -> None:
    now = timezone.now()
    record_traffic(approved, catalog, now - timedelta(minutes=2), calls=0, failures=0, slow=0)
    record_traffic(approved, catalog, now, calls=100, failures=5, slow=0)
    [calls] = history.load_calls(approved.pk, now - timedelta(minutes=5), now).values()
    assert calls and (calls.count, calls.failed) == (100, 5)
