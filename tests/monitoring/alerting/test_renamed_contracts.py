"""A contract that has left the design keeps its alerts while services call it, and raises none once they stop."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.releases.instances import Breaker, Counters
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import Design
from tests.registry.monitoring.rendering import tools
from tests.registry.monitoring.rendering.subjects import BREAKER, ERROR_RATE, ERRORS, OPEN, build_subject
from tests.reporting import send_report

FEW_CALLS = {"name": "integration_requests_total", "condition": "below", "threshold": "50", "lasting": "PT0S"}


def scrape_minutes(client, report_minute, minutes):
    """Return what /metrics says after each minute's report, as promtool's input."""
    scrapes = []
    for minute in range(minutes):
        report_minute(minute)
        lines = client.get("/metrics").text.splitlines()
        scrapes.append(dict(line.rsplit(" ", 1) for line in lines if line.startswith("registry_integration_")))
    return {series: " ".join(scrape.get(series, "stale") for scrape in scrapes) for series in set().union(*scrapes)}


def list_contracts(client, metric):
    lines = [line for line in client.get("/metrics").text.splitlines() if line.startswith(metric + "{")]
    return [line.split('"')[1] for line in lines]


@pytest.fixture
def rename(approved, ann, sign):
    return lambda: versions.approve(Design(contract="payments-v2").build_document(), ann, sign)


@pytest.mark.long("monitoring")
@pytest.mark.programs
@pytest.mark.parametrize(("metric", "alert"), [(ERRORS, ERROR_RATE), (BREAKER, OPEN)])
def test_failing_calls_under_the_old_name_alert(rename, client, tmp_path, metric, alert):
    def report_minute(minute):
        counters = Counters(100 * (minute + 1), 100 * (minute + 1))
        send_report(counters={"payments-api": counters}, breakers={"payments-api": Breaker("open", timezone.now())})

    rename()
    values = scrape_minutes(client, report_minute, 9)
    tools.assert_firing(tmp_path, [build_subject(monitoring={"metrics": [metric]})], values, {"8m": [alert]})


@pytest.mark.long("monitoring")
@pytest.mark.programs
def test_only_the_new_name_can_have_too_few_calls(rename, client, tmp_path):
    def report_minute(minute):
        if minute == 6:
            rename()
        counters = {"payments-api": Counters(100 * min(minute + 1, 6))}
        if minute >= 6:
            counters["payments-v2"] = Counters(minute)
        send_report(counters=counters)

    values = scrape_minutes(client, report_minute, 14)
    subject = build_subject(monitoring={"metrics": [FEW_CALLS]})
    tools.assert_firing(tmp_path, [subject], values, {"5m": [], "13m": ["payments-v2"]}, by="contract")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("idle_for", "has_breaker", "has_totals"),
    [(timedelta(minutes=1), True, True), (timedelta(hours=1), False, True), (timedelta(days=8), False, False)],
)
def test_the_old_name_leaves_the_metrics_after_its_last_call(rename, client, idle_for, has_breaker, has_totals):
    called_at = timezone.now() - idle_for
    counters = dict.fromkeys(("payments-api", "invented"), Counters(9, 9))
    breakers = dict.fromkeys(counters, Breaker("open", called_at))
    for at in (called_at, timezone.now()):
        send_report(at=at, started_at=called_at - timedelta(seconds=5), counters=counters, breakers=breakers)
    rename()
    assert list_contracts(client, "registry_integration_circuit_open") == ["payments-api"] * has_breaker
    assert list_contracts(client, "registry_integration_requests_total") == ["payments-api"] * has_totals
