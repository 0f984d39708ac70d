"""Closing, testing and reading alerts, and what each may affect."""

from dataclasses import replace
from datetime import timedelta

import pytest
import yaml
from django.utils import timezone

from registry.models import Alert, Alertmanager, AlertTest, Environment, Event
from registry.monitoring import alerts
from registry.monitoring.alerting import alert_tests, alertmanager_reading, connections
from registry.monitoring.gates import release_checks
from registry.monitoring.gates.checks import is_possible
from registry.monitoring.rendering.proof_rules import TEST_LABEL
from registry.monitoring.rendering.routing_tree import parse_routes
from registry.monitoring.server_access import Access
from registry.reorganising import kinds, previews, requests
from registry.support.errors import Conflict, Invalid, NotAllowed
from server.launching.ports import find_free_port
from tests.console import browsing
from tests.monitoring.alerting import versions
from tests.monitoring.alerting.versions import BREAKER, SLUG, Design, name_receiver

pytestmark = pytest.mark.quick

ALERTS = f"/integrations/{SLUG}/alerts/"
ROUTES = "{route: {receiver: nobody}, receivers: [{name: nobody}]}"
CHECKOUT = [name_receiver("checkout")]


def build_report(**changes):
    started_at = timezone.now().replace(microsecond=999_999)
    report = alerts.AlertReport(
        SLUG, "production", "f1", "IntegrationCircuitOpen", "critical", "Open", started_at, None
    )
    return replace(report, **changes)


@pytest.fixture
def server(approved, production, ada):
    return connections.connect(production, Access(f"http://127.0.0.1:{find_free_port()}"), by=ada)


def poll(server, *reports, uptime=timedelta(days=1)):
    now = timezone.now()
    alertmanager_reading.store(
        server,
        alertmanager_reading.Snapshot(now, now - uptime, parse_routes(yaml.safe_load(ROUTES)), [], list(reports)),
    )


@pytest.mark.slow
def test_an_unconfirmed_alert_can_be_closed_until_it_is_heard_again(approved, oncall, ann):
    report = build_report()
    alerts.receive([report], by=oncall)
    alert, browser = Alert.objects.get(), browsing.sign_in(oncall)
    assert "Last reported on" in browsing.text(browser.get(ALERTS))
    with pytest.raises(NotAllowed, match="Only people on call"):
        alerts.close(alert, by=ann)
    browser.post(f"{ALERTS}{alert.pk}/close/")
    assert not Alert.objects.firing() and Event.objects.get(kind="alert.closed").actor == oncall
    with pytest.raises(Conflict, match="already ended"):
        alerts.close(alert, by=oncall)
    alerts.receive([report], by=oncall)
    assert Alert.objects.firing().get() == alert


def test_an_alert_that_alertmanager_confirms_is_not_closed(server, oncall):
    poll(server, build_report())
    with pytest.raises(Conflict, match="still fires"):
        alerts.close(Alert.objects.get(), by=oncall)


@pytest.mark.long("monitoring")
def test_a_restart_of_alertmanager_ends_no_alert(server):
    poll(server, build_report())
    poll(server, uptime=timedelta())
    assert Alert.objects.firing()
    poll(server)
    assert not Alert.objects.firing()


@pytest.mark.long("monitoring")
def test_only_a_reported_real_alert_stops_or_rolls_back_a_release(server, production, ann, oncall, sign):
    document = Design().build_document()
    document["monitoring"]["roll_back_on_alert"] = True
    revision = versions.approve(document, ann, sign)
    report = build_report(started_at=timezone.now().replace(microsecond=999_999) + timedelta(minutes=1))
    poll(server, replace(report, started_at=report.started_at.replace(microsecond=999_000)))
    alerts.receive([replace(report, fingerprint="f2", test_id="abc")], by=oncall)
    assert is_possible(release_checks.check_release(revision.integration, revision, production))
    alerts.receive([replace(report, fingerprint="f3", name="IntegrationDataMissing")], by=oncall)
    alerts.receive([replace(report, fingerprint="f4", name="IntegrationFileMissing")], by=oncall)
    assert not Alert.objects.against_releases()
    assert revision.integration.releases.filter(environment=production).latest("number").revision == revision
    alerts.receive([report], by=oncall)
    assert revision.integration.releases.filter(environment=production).latest("number").revision.version == "1.0"
    assert Alert.objects.filter(fingerprint="f1").count() == 1


@pytest.mark.slow
def test_a_test_alert_needs_the_right_and_the_receivers_that_were_shown(approved, oncall, ann):
    with pytest.raises(NotAllowed, match="Only people on call"):
        alert_tests.send(approved, BREAKER, seen_receivers=CHECKOUT, by=ann)
    with pytest.raises(Conflict, match="receivers have changed"):
        alert_tests.send(approved, BREAKER, seen_receivers=[], by=oncall)
    with pytest.raises(Conflict, match="has no receiver"):
        alert_tests.send(approved, "synthetic_check", seen_receivers=[], by=oncall)
    test = alert_tests.send(approved, BREAKER, seen_receivers=CHECKOUT, by=oncall)
    with pytest.raises(Conflict, match="already on its way"):
        alert_tests.send(approved, BREAKER, seen_receivers=CHECKOUT, by=oncall)
    alerts.receive([build_report(test_id=test.labels[TEST_LABEL])], by=oncall)
    assert AlertTest.objects.get().arrived_at
    Environment.objects.update(is_production=False)
    with pytest.raises(Conflict, match="no alerts in production"):
        alert_tests.plan(approved, BREAKER)


def test_a_test_that_a_route_would_drop_is_refused(server, approved):
    routes = f"""
        route: {{receiver: nobody, routes: [{{match: {{environment: production}}, receiver: "{CHECKOUT[0]}"}}]}}
        receivers: [{{name: "{CHECKOUT[0]}", webhook_configs: []}}]"""
    Alertmanager.objects.update(read_at=timezone.now(), common_routes=parse_routes(yaml.safe_load(routes))[""])
    with pytest.raises(Conflict, match="to nobody"):
        alert_tests.plan(approved, BREAKER)


@pytest.mark.slow
def test_a_connection_has_the_limits_of_telemetry(server, production, ada, oncall, settings):
    with pytest.raises(NotAllowed):
        connections.connect(production, Access(server.url), by=oncall)
    with pytest.raises(NotAllowed):
        connections.disconnect(server, by=oncall)
    assert "hush" not in connections.connect(production, Access(server.url), secret="hush", by=ada).sealed_secret
    with pytest.raises(Invalid) as refusal:
        connections.connect(production, Access(f"{server.url}/other"), by=ada)
    assert refusal.value.problems[0].message == "can't be reused with a new URL"
    settings.TELEMETRY_NETWORKS = ()
    alertmanager_reading.read(server.pk)
    assert "TELEMETRY_NETWORKS" in browsing.text(browsing.sign_in(ada).get("/alerts/set-up/"))
    assert server.url.removeprefix("http://") not in browsing.text(browsing.sign_in(oncall).get("/alerts/set-up/"))
    browsing.sign_in(ada).post("/alerts/alertmanager/production/disconnect/")
    assert not Alertmanager.objects.exists()


@pytest.mark.long("monitoring")
def test_one_form_connects_both_servers_or_neither(approved, ada):
    browser, urls = browsing.sign_in(ada), {"prometheus": "http://localhost:9090", "alertmanager": "no url"}
    assert browser.post("/alerts/set-up/", urls).status_code == 400
    assert not Event.objects.filter(kind__endswith=".connected")
    page = browser.post("/alerts/set-up/", urls | {"alertmanager": "http://localhost:9093"}, follow=True)
    assert browsing.text(page).count("hasn't been read yet") == 2
    assert "echo reg_" in browsing.text(browser.post("/alerts/set-up/token/"))


@pytest.mark.long("monitoring")
def test_a_merger_keeps_the_firing_alert_and_asks_to_check_the_routes(approved, ada, oncall):
    alerts.receive([build_report()], by=oncall)
    browser = browsing.sign_in(oncall)
    assert "Check their routes" not in browsing.text(browser.get(ALERTS))
    merger = ("merge", "checkout", "platform")
    requests.start(*merger, by=ada, seen=previews.build(kinds.load(*merger, by=ada), by=ada).fingerprint)
    page = browsing.text(browser.get(ALERTS))
    assert "signed for the team checkout, which no longer owns this system" in page and "Firing" in page
