"""A model of a client calls a provider that hangs. The timeout that ended its attempts judges the outage."""

from bisect import bisect_left
from collections import Counter, defaultdict
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.delivery.reports import LATENCY_BUCKETS_MS, Counters, WholeCalls
from registry.design.record.durations import format_ms
from registry.models import Organisation, Override, Release
from registry.releases import overrides
from tests import sample_data, states
from tests.console.browsing import form, sign_in, text
from tests.reporting import SLUG, send_report

pytestmark = pytest.mark.long("monitoring")
CALLS = 20
RETRY = {
    "max_retries": 2,
    "jitter": "full",
    "retry_on_statuses": [503],
    "strategy": "fixed",
    "base_delay_ms": 10,
    "retry_on_network_errors": True,
}
POLICIES = {
    "total": {"timeouts": {"total_ms": 1_500}},
    "retried": {"timeouts": {"total_ms": 5_000}, "retry": RETRY},
    "read": {"timeouts": {"connect_ms": 300, "read_ms": 2_200, "total_ms": 20_000}, "retry": RETRY},
}


class Service:
    def __init__(self, browser):
        self.browser = browser
        self.now = self.started_at = timezone.now() + timedelta(minutes=2)
        self.totals: dict[str, Counter[str | int]] = defaultdict(Counter)

    def call(self, contract, own_ms, *, can_connect=True, judges_last_attempt=False):
        """Make calls, and return the sentence for the timeout that ended the first attempt of each."""
        settings = Release.objects.in_force().get(environment__slug="production").settings["contracts"][contract]
        limits = {name.removesuffix("_ms"): ms for name, ms in settings["timeouts"].items()} | {"service's own": own_ms}
        limits.pop("connect" if can_connect else "read", None)
        expired: list[str] = []
        elapsed_ms = 0
        while "total" not in expired and len(expired) <= settings.get("retry", {}).get("max_retries", 0):
            left = limits | {"total": limits["total"] - elapsed_ms}
            expired.append(min(left, key=left.__getitem__))
            elapsed_ms += left[expired[-1]] + 5
        is_own = "service's own" in (expired[-1:] if judges_last_attempt else expired)
        totals = self.totals[contract]
        totals.update(calls=CALLS, timeouts=CALLS * len(expired), own=CALLS * is_own)
        totals[bisect_left(LATENCY_BUCKETS_MS, elapsed_ms)] += CALLS
        totals["own_ms"] = own_ms
        return f"Calls hit the {expired[0]} timeout of {format_ms(limits[expired[0]])}."

    def report(self):
        """Return the text of *Problems* after a report."""
        self.now += timedelta(seconds=30)
        counters = {}
        for contract, totals in self.totals.items():
            failures = [totals[bucket] for bucket in range(len(LATENCY_BUCKETS_MS) + 1)]
            whole = WholeCalls(
                successes=[0] * len(failures),
                failures=failures,
                own_timeouts=totals["own"],
                own_timeout_ms=totals["own_ms"],
            )
            calls, timeouts = totals["calls"], totals["timeouts"]
            counters[contract] = Counters(calls, calls, timeouts - calls, 0, timeouts, whole_calls=whole)
        release = Release.objects.in_force().get(environment__slug="production")
        send_report("pod", started_at=self.started_at, release=release.number, counters=counters)
        return text(self.browser.get("/problems/"))

    def wait_longer(self, contract, seconds):
        url = f"/integrations/{SLUG}/live/wait-longer/"
        fields = form(self.browser.get(url), "") | {"contract": contract, "seconds": seconds}
        return text(self.browser.post(url, fields, follow=True))


@pytest.fixture
def design_document():
    contract = {
        "protocol": "rest",
        "consumer": "order-service",
        "provider": "payment-service",
        "idempotent_by_nature": True,
    }
    return sample_data.build_document(
        contracts=[contract | {"name": name, "policy": POLICIES[name]} for name in POLICIES]
    )


@pytest.fixture
def service(draft, ann, sign, oncall, monkeypatch):
    Organisation.objects.update_or_create(pk=1, defaults={"requires_completeness": False, "requires_details": False})
    sign(states.submit(draft, by=ann))
    service = Service(sign_in(oncall))
    monkeypatch.setattr(timezone, "now", lambda: service.now)
    return service


@pytest.mark.parametrize("judges_last_attempt", [False, True])
def test_each_contract_gets_its_timeout(service, judges_last_attempt):
    for own_timeouts_ms in ((1_000, 2_000, 60_000), (2_000, 60_000, 900), (60_000, 4_000, 3_000)):
        causes = [
            f"{contract}: {service.call(contract, own_ms, judges_last_attempt=judges_last_attempt)}"
            for contract, own_ms in zip(POLICIES, own_timeouts_ms, strict=True)
        ]
        page = service.report()
        assert [cause for cause in causes if cause not in page] == []
        assert page.count("Can't help") == str(causes).count("own timeout")


def test_a_connect_timeout_is_told_from_a_read_timeout(service):
    assert service.call("read", 60_000, can_connect=False) in service.report()


@pytest.mark.parametrize("own_ms", [3_000, 600_000])
def test_the_first_report_after_an_override_begins_or_ends_names_the_timeout(service, oncall, own_ms):
    assert service.call("total", own_ms) in service.report()
    assert ("still end at" in service.wait_longer("total", "10")) == (own_ms < 10_000)
    assert service.call("total", own_ms) in service.report()
    overrides.end(Override.objects.get(), by=oncall)
    assert service.call("total", own_ms) in service.report()
