"""The figures from SDK reports are true for the period that they name, whenever the instances report."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.monitoring.promises.situation import Situation, load_row
from registry.releases.instances import Counters
from tests.reporting import send_report

OUTAGE = range(400, 800)
"""Each instance calls once a second, and the calls in these seconds fail."""


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("offsets_s", [(0,), (29,), (3, 14, 25)])
def test_reports_every_30_seconds(approved, catalog, monkeypatch, offsets_s):
    start = timezone.now().replace(second=0, microsecond=0) - timedelta(minutes=30)
    for second in range(1_200):
        now = start + timedelta(seconds=second)
        if second % 30 in offsets_s:
            counters = Counters(second, len(range(OUTAGE.start, min(second, OUTAGE.stop))))
            send_report(f"at-{second % 30}", at=now, counters={"payments-api": counters})
        if second > OUTAGE.start and second % 13 == 0:
            monkeypatch.setattr(timezone, "now", lambda now=now: now)
            [reading] = Situation(load_row(approved, catalog.environments["production"])).readings
            period = range((reading.starts_at - start).seconds, (reading.ends_at - start).seconds)
            assert reading.calls == pytest.approx(len(period) * len(offsets_s), rel=0.1)
            assert reading.share == pytest.approx(len({*period} & {*OUTAGE}) / len(period), abs=0.05)
