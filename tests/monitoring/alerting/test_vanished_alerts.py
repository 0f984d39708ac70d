"""Alertmanager resolves the alerts of a Prometheus that has stopped. Pages don't take that for the trouble's end."""

from datetime import timedelta

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.models import Alert, RuleReading, TelemetryServer
from registry.monitoring import alerts
from registry.monitoring.observations import reading
from registry.monitoring.promises import storing
from tests.console.browsing import sign_in, text
from tests.monitoring.alerting.servers import wait_for
from tests.monitoring.alerting.versions import SLUG

ENDED, TIMELINE = "/problems/?source=ended-alerts", f"/integrations/{SLUG}/?show=checks"


@pytest.mark.long("monitoring")
@pytest.mark.faults
@pytest.mark.parametrize("has_webhook", [True, False])
def test_only_an_end_that_prometheus_saw_is_an_end(monitoring, report_breaker, production, ada, oncall, has_webhook):
    def count_firing():
        monitoring.read()
        return Alert.objects.firing().filter(name="IntegrationCircuitOpen").count()

    def read(path):
        return text(sign_in(oncall).get(path)).lower()

    monitoring.connect(production, ada)
    assert monitoring.sync() == 0
    if not has_webhook:
        (monitoring.folder / "token").write_text("expired")
    for state, firing in (("open", 1), ("closed", 0), ("open", 1)):
        report_breaker(state)
        wait_for(lambda firing=firing: count_firing() == firing)
    assert "ended after" in read(ENDED) and "last heard of" not in read(ENDED) + read(TIMELINE)

    monitoring.stop("prometheus")
    stopped_at = timezone.now()
    wait_for(lambda: count_firing() == 0)
    vanished, ended = Alert.objects.filter(name="IntegrationCircuitOpen")
    assert vanished.vanished_at and vanished.ended_at
    assert vanished.vanished_at < stopped_at < vanished.ended_at and ended.vanished_at is None
    assert read(ENDED).count("last heard of") == read(TIMELINE).count("last heard of") == 1

    reading.read(TelemetryServer.objects.get())
    storing.refresh()
    assert "production: prometheus can't be read" in read(ENDED)
    for path in ("/problems/", f"/integrations/{SLUG}/", f"/integrations/{SLUG}/alerts/"):
        page = sign_in(ada).get(path)
        assert "Prometheus can't be read" in text(page) and "/alerts/set-up/" not in page.text, path


@pytest.mark.parametrize(
    ("environment", "ended_minutes_ago", "is_lost"),
    [("production", 1, True), ("", 1, True), ("production", 9, False), ("staging", 1, False)],
)
def test_the_webhook_alone_tells_them_apart(approved, catalog, oncall, environment, ended_minutes_ago, is_lost):
    now = timezone.now()
    read_at = now - timedelta(minutes=5)
    for slug, problem in (("production", "Connection refused."), ("staging", "")):
        server = baker.make(TelemetryServer, environment=catalog.environments[slug], url="http://127.0.0.1:1")
        RuleReading.objects.create(server=server, read_at=read_at, problem=problem, has_rules=True)

    def receive(ended_at):
        started_at = now - timedelta(hours=1)
        alerts.receive([alerts.AlertReport(SLUG, environment, "a", "Lag", "high", "", started_at, ended_at)], by=oncall)
        return Alert.objects.get()

    ended_at = now - timedelta(minutes=ended_minutes_ago)
    alert = receive(ended_at)
    assert (alert.ended_at, alert.vanished_at) == (ended_at, read_at if is_lost else None)
    RuleReading.objects.update(problem="", read_at=now)
    receive(None)
    assert receive(now).vanished_at is None
