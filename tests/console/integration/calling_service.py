"""A service of the tests that reports its calls, and reads its overview."""

from bisect import bisect_left
from collections import Counter
from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.monitoring import sampling
from registry.releases.instances import Counters
from tests import sample_data
from tests.console.browsing import sign_in
from tests.console.marks import read, read_figures
from tests.reporting import SLUG, send_report

OVERVIEW = f"/integrations/{SLUG}/"
LEVELS = {"availability_percent": 99, "error_rate_percent": 1, "latency_p99_ms": 500}


class Service:
    """Reports once a minute, and moves the clock."""

    def __init__(self, browser):
        self.browser = browser
        self.now = self.started_at = timezone.now().replace(second=0) + timedelta(minutes=1)
        self.totals: Counter[tuple[str, str, str | int]] = Counter()

    def run(
        self,
        good=0,
        failed=0,
        refused=0,
        blocked=0,
        *,
        not_found=0,
        duration_ms=40,
        environment="production",
        contracts=("payments-api",),
        counts_refusals=True,
    ):
        self.now += timedelta(minutes=1)
        sent = good + failed + refused + not_found
        counts = {"calls": sent, "failures": failed, "refused": refused, "not_found": not_found, "rejected": blocked}
        counters = {}
        for contract in contracts:
            for name, count in counts.items():
                self.totals[environment, contract, name] += count
            self.totals[environment, contract, bisect_left(LATENCY_BUCKETS_MS, duration_ms)] += sent
            totals: dict[str, Any] = {name: self.totals[environment, contract, name] for name in counts}
            if not counts_refusals:
                del totals["refused"], totals["not_found"]
            latency = tuple(self.totals[environment, contract, index] for index in range(len(LATENCY_BUCKETS_MS) + 2))
            counters[contract] = Counters(**totals, latency=latency)
        send_report(started_at=self.started_at, environment=environment, counters=counters)
        sampling.sample()

    def read_figures(self, environment="production"):
        return read_figures(self.browser.get(OVERVIEW, {"environment": environment}))

    def read_badge(self, environment="production"):
        return read(self.browser.get(OVERVIEW, {"environment": environment}), "#current-status .is-good")


@pytest.fixture
def design_document():
    return sample_data.build_document(sla=LEVELS)


@pytest.fixture
def service(approved, mallory, monkeypatch):
    service = Service(sign_in(mallory))
    monkeypatch.setattr(timezone, "now", lambda: service.now)
    return service
