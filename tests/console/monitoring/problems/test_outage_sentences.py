"""Four instances call a model of a provider with the served timeouts. Their calls judge each sentence of the row."""

import re
from collections import Counter
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import Override, Release
from registry.monitoring.gates import release_checks
from registry.releases.instances import Breaker, Counters
from tests import sample_data
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit
from tests.reporting import SLUG, send_report

pytestmark = pytest.mark.slow
LIVE = f"/integrations/{SLUG}/live/"
PODS = ("pod-a", "pod-b", "pod-c", "pod-d")


def get_release():
    return Release.objects.in_force().get(environment__slug="production")


def get_settings():
    return get_release().settings["contracts"]["payments-api"]


def find_limit_ms(policy):
    return min(policy["timeouts"]["read_ms"], policy["timeouts"]["total_ms"], policy["retry"]["attempt_timeout_ms"])


class Fleet:
    def __init__(self, browser):
        self.browser = browser
        self.now = self.started_at = timezone.now().replace(second=10) + timedelta(minutes=2)
        self.totals: dict[str, Counter[str]] = {pod: Counter() for pod in PODS}
        self.last_hit_ms = 0

    def run(self, reports, *, answer_ms=50, errors=(0, 0, 0, 0), calls=20, rejected=0, breaker="closed", release=None):
        """Judge the row after each round of reports, and return its last text."""
        release = release or get_release()
        limit_ms = find_limit_ms(release.settings["contracts"]["payments-api"])
        timeouts = 0
        if answer_ms > limit_ms:
            self.last_hit_ms, timeouts = limit_ms, calls
        self.calls = len(PODS) * (calls + rejected)
        self.failed = {pod: count + timeouts + rejected for pod, count in zip(PODS, errors, strict=True)}
        for _ in range(reports):
            self.now += timedelta(seconds=30)
            for pod, count in zip(PODS, errors, strict=True):
                totals = self.totals[pod]
                totals.update(calls=calls, failures=count + timeouts, rejected=rejected, timeouts=timeouts)
                counters = Counters(totals["calls"], totals["failures"], 0, totals["rejected"], totals["timeouts"])
                send_report(
                    pod,
                    started_at=self.started_at,
                    release=release.number,
                    counters={"payments-api": counters},
                    breakers={"payments-api": Breaker(breaker, self.now)},
                )
            page = self.judge()
        return page

    def judge(self):
        page = text(self.browser.get("/problems/"))
        for failed, calls in re.findall(r"(\d+) of the latest (\d+) calls", page):
            assert (int(failed), int(calls)) == (sum(self.failed.values()), self.calls)
        if self.calls and not any(self.failed.values()):
            assert "Calls to Payment Service fail " not in page
        if named := re.findall(r"the \w+ timeout of (\d+) s", page):
            assert str(self.last_hit_ms // 1_000) in named
        for names, count in re.findall(r"only fail in (.*?); (\d+) other", page):
            failing = [pod for pod in PODS if self.failed[pod]]
            assert (names.split(", "), int(count)) == (failing, len(PODS) - len(failing))
        return page

    def act(self, label, **fields):
        self.now += timedelta(seconds=1)
        [card] = self.browser.get("/problems/").context["cards"]
        [url] = [action.url for action in card.rows[0].actions if action.label == label]
        with QueryLimit(20):
            page = self.browser.get(url)
        assert self.browser.post(url, form(page, "") | fields).status_code == 302


@pytest.fixture
def fleet(approved, oncall, monkeypatch):
    fleet = Fleet(sign_in(oncall))
    monkeypatch.setattr(timezone, "now", lambda: fleet.now)
    return fleet


@pytest.mark.long("monitoring")
def test_one_form_ends_the_outage_of_a_slow_provider(fleet):
    fleet.run(3)
    page = fleet.run(2, answer_ms=2_500)
    assert "read timeout of 2 s." in page and "80 of the latest 80 calls failed" in page
    fleet.act("Wait longer", seconds="4")
    assert "read timeout of 2 s. The timeout has since been changed." in fleet.judge()
    assert "The latest calls are better." in fleet.run(3, answer_ms=2_500)


@pytest.mark.long("monitoring")
def test_a_report_from_before_and_after_a_change_does_not_blame_the_new_timeout(fleet):
    fleet.run(3, answer_ms=2_500)
    fleet.act("Wait longer", seconds="4")
    for totals in fleet.totals.values():
        totals.update(calls=10, failures=10, timeouts=10)
    fleet.judge = lambda: text(fleet.browser.get("/problems/"))
    for _ in range(2):
        assert re.findall(r"the \w+ timeout of (\d+) s", fleet.run(1, answer_ms=2_500)) == ["2"]


@pytest.mark.long("monitoring")
def test_a_changed_timeout_is_named_once_calls_hit_it(fleet):
    fleet.run(2, answer_ms=9_000)
    first_release = get_release()
    fleet.act("Wait longer", seconds="4")
    assert "read timeout of 2 s. The timeout has since been" in fleet.run(4, answer_ms=9_000, release=first_release)
    page = fleet.run(2, answer_ms=9_000)
    assert "read timeout of 4 s." in page and "has since been" not in page and "An override replaces" in page


@pytest.mark.long("monitoring")
def test_only_instances_that_differ_are_named(fleet):
    page = fleet.run(2, errors=(6, 6, 6, 6))
    assert "24 of the latest 80" in page and "only fail" not in page and "Close the breaker" not in page
    assert "only fail" not in fleet.run(1, calls=3, errors=(1, 0, 2, 0))
    assert "They only fail in pod-c; 3 other instances work." in fleet.run(2, errors=(0, 0, 20, 0))


@pytest.mark.long("monitoring")
def test_a_breaker_that_causes_most_failures_can_be_closed(fleet):
    page = fleet.run(1, errors=(5, 5, 5, 5), rejected=15, breaker="open")
    assert "80 recent failures: 60 blocked" in page
    fleet.act("Close the breaker", reason="Most calls work")
    assert get_settings()["circuit_breaker"]["forced"] == "closed"


@pytest.mark.long("monitoring")
def test_the_cause_follows_the_breaker_and_the_recovery(fleet):
    fleet.run(2, answer_ms=9_000)
    assert "The open breaker rejects the calls. Why it opened: Calls hit" in fleet.run(
        2, calls=0, rejected=20, breaker="open"
    )
    fleet.run(2, answer_ms=9_000)
    assert "The latest calls succeeded. Why earlier calls failed: Calls hit" in fleet.run(1, calls=1)


@pytest.mark.long("monitoring")
def test_an_idle_half_open_breaker_is_no_outage_but_still_stops_a_release(fleet, approved, catalog):
    assert "Calls to Payment Service fail" in fleet.run(1, answer_ms=9_000, breaker="half_open")
    fleet.now += timedelta(minutes=6)
    assert "No failure is reported" in fleet.run(1, calls=0, breaker="half_open")
    for url in ("/", "/integrations/", f"/integrations/{SLUG}/"):
        assert not re.search("Breaker open|[Oo]pen in [0-9]|Service fail", text(fleet.browser.get(url)))
    checks = release_checks.check_release(approved, approved.in_force, catalog.environments["production"])
    assert [check.name for check in checks if check.state == "failed"] == ["observed_errors", "circuit_breakers"]


@pytest.mark.parametrize(("seconds", "reason"), [("2", "already wait that long"), ("soon", "number"), ("9999", "3600")])
def test_a_wait_that_is_not_longer_is_refused(approved, oncall, seconds, reason):
    page = sign_in(oncall).post(f"{LIVE}wait-longer/", {"seconds": seconds, "reason": "Slow"})
    assert page.status_code == 400 and reason in text(page)
    assert not Override.objects.exists()


class TestOperations:
    @pytest.fixture
    def design_document(self):
        document = sample_data.build_document()
        contract = document["contracts"][0]
        read = {"method": "GET", "responses": [{"status": 200}]}
        contract["operations"] = [read | {"name": name, "path": f"/{name}"} for name in ("ping", "export")]
        contract["policy"]["circuit_breaker"] |= {"slow_call_threshold_ms": 800, "slow_calls_percent": 80}
        contract["policy"]["operations"] = [
            {"operation": name, "timeouts": {"read_ms": ms, "total_ms": 4 * ms}, "retry": {"attempt_timeout_ms": ms}}
            for name, ms in (("ping", 1_000), ("export", 8_000))
        ]
        return document

    @pytest.mark.long("monitoring")
    def test_every_shorter_limit_rises_and_none_falls(self, fleet):
        assert "of 1 s or the read timeout of 2 s or the read timeout of 8 s." in fleet.run(1, answer_ms=2_500)
        fleet.act("Wait longer", seconds="4")
        settings = get_settings()
        assert sorted(map(find_limit_ms, [settings, *settings["operations"]])) == [4_000, 4_000, 8_000]
        assert settings["circuit_breaker"]["slow_call_threshold_ms"] == 3_999
