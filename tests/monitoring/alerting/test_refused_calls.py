"""A provider that refuses every call is a problem, although no call fails."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.monitoring.gates import release_checks
from registry.monitoring.gates.checks import is_possible
from registry.releases.instances import Counters
from tests.api.monitoring.scraping import scrape_metrics
from tests.console.browsing import sign_in, text
from tests.reporting import SLUG, send_report


@pytest.fixture
def report(approved, monkeypatch):
    times = [timezone.now()]
    monkeypatch.setattr(timezone, "now", lambda: times[-1])

    def send(calls, refused):
        times.append(times[-1] + timedelta(minutes=1))
        send_report(started_at=times[0], counters={"payments-api": Counters(calls, refused=refused)})

    return send


@pytest.mark.long("monitoring")
def test_refused_calls_are_a_problem_until_calls_pass_again(report, approved, production, oncall, client):
    browser = sign_in(oncall)
    report(100, 2)
    assert "refuses calls" not in text(browser.get("/problems/"))
    report(200, 101)
    for path in ("/problems/", f"/integrations/{SLUG}/"):
        page = text(browser.get(path))
        assert "Payment Service refuses calls" in page and "101 of 200 calls were refused" in page
        assert "succeeded" not in page and "calls failed" not in page
    assert "succeeded" not in text(browser.get(f"/integrations/{SLUG}/live/open-breaker/"))
    assert not is_possible(release_checks.check_release(approved, approved.in_force, production))
    report(300, None)  # An SDK leaves optional counts out after an error.
    report(400, 101)
    assert "refuses calls" not in text(browser.get("/problems/"))
    labels = f"contract=payments-api,environment=production,integration={SLUG}"
    assert scrape_metrics(client)[f"registry_integration_refused_total{{{labels}}}"] == 101


def test_the_refusals_of_an_older_sdk_are_not_known(report, oncall, client):
    report(100, None)
    assert "refusals not known" in text(sign_in(oncall).get(f"/integrations/{SLUG}/"))
    assert "refused_total{" not in client.get("/metrics").text


def test_refused_calls_do_not_pass_the_check_of_errors(report, approved, production):
    report(100, 2)
    report(200, 101)
    checks = release_checks.check_release(approved, approved.in_force, production)
    [check] = [check for check in checks if check.name == "observed_errors"]
    assert check.state == "failed" and "101 of 200 calls were refused" in check.text
