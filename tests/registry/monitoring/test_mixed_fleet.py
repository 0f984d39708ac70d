"""Ten instances make 100 calls a minute each. Telemetry sees them all, and only some have the SDK."""

from datetime import timedelta
from decimal import Decimal

import pytest
from django.utils import timezone

from registry.models.monitoring import history
from registry.monitoring import sampling
from registry.monitoring.promises.situation import Situation, load_row
from registry.releases.instances import Counters
from tests.reporting import send_report
from tests.telemetry import Calls, observe


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("sdk_count", "sdk_failures", "all_failures", "calls", "error_percent"),
    [(1, 0, 30, 1_000, 3), (1, 50, 400, 1_000, 40), (1, 30, 30, 100, 30), (9, 3, 30, 900, 3)],
    ids=["healthy SDK", "all fail", "only the SDK fails", "most have the SDK"],
)
def test_heading_chart_and_budget_agree(
    approved, catalog, monkeypatch, sdk_count, sdk_failures, all_failures, calls, error_percent
):
    production = catalog.environments["production"]
    start = timezone.now().replace(minute=20, second=20) + timedelta(hours=1)
    for minute in range(8):
        monkeypatch.setattr(timezone, "now", lambda minute=minute: start + timedelta(minutes=minute))
        counters = {"payments-api": Counters(100 * minute, sdk_failures * minute)}
        for number in range(sdk_count):
            send_report(f"pod-{number}", started_at=start, counters=counters)
        sampling.sample()
        if minute != 5:  # The worker may miss a minute.
            observe(Calls(per_minute=1_000, failure_share=all_failures / 1_000))

    [reading] = Situation(load_row(approved, production)).readings
    chart = history.load(approved, production, history.PERIODS["hour"], None)
    latest = list(chart.values_by_time.values())[-3:]
    assert {(point["calls"], point["error_percent"]) for point in latest} - {(None, None)} == {(calls, error_percent)}
    assert (reading.calls_per_minute, 100 * reading.share) == pytest.approx((calls, error_percent), rel=0.1)
    assert history.load_budgets(approved, Decimal("0.1")) == {production.pk: 100 - all_failures}
