"""An alert only counts as loaded if what was read from the servers shows that it would be sent."""

import pytest
from django.utils import timezone
from model_bakery import baker

from console.set_up.steps import list_steps
from registry.models import Alertmanager, RuleReading, TelemetryServer
from registry.monitoring.alerting.evidence import AlertEvidence, RuleSet
from registry.monitoring.alerting.routing import check_routing
from registry.monitoring.alerting.states import check_alerts
from registry.monitoring.alerting.verdicts import State
from registry.monitoring.rendering.routing_tree import LoadedRoute, list_hidden_webhooks, parse_routes
from registry.monitoring.rendering.subject import Subject
from registry.monitoring.rendering.variants import list_variants
from registry.monitoring.server_readings import Servers
from tests.console import browsing
from tests.monitoring.alerting.readings import Readings


@pytest.mark.parametrize(
    ("changes", "has_alertmanager", "state", "reason"),
    [
        ({}, True, State.LOADED, ""),
        ({"hashes": []}, True, State.OUTDATED, "still has the rules of"),
        ({"has_current_telemetry": False}, True, State.OUTDATED, "don't read the telemetry"),
        ({}, False, State.NOT_LOADED, "to no Alertmanager"),
    ],
)
def test_a_rule_that_may_not_alert_says_why(approved, production, changes, has_alertmanager, state, reason):
    now = timezone.now()
    subject = Subject(approved.slug, approved.name, "1.0", approved.in_force.record, (production,), "")
    hashes = [variant.plan.hash_alert(alert) for variant in list_variants(subject) for alert in variant.alerts]
    rules = RuleSet("", False, "1.0", hashes, reads_telemetry=False, has_current_telemetry=True)._replace(**changes)
    prometheus = RuleReading(read_at=now, scrapes_registry=True, has_alertmanager=has_alertmanager)
    alerts = check_alerts(subject, production, AlertEvidence(Servers(prometheus, None), [rules]), now)
    [verdict] = {entry.rule for entry in alerts if entry.alert.is_about_calls}
    assert verdict.state == state and reason in verdict.reason


def test_routing_by_a_pattern_that_cannot_be_read_is_not_known():
    now = timezone.now()
    root = LoadedRoute([], [], "chat", has_destination=True, continues=False, has_quiet_hours=False)
    child = root._replace(path=[0], matchers=[["team", "=~", r"\p{Newer}"]])
    evidence = AlertEvidence(Servers(None, Alertmanager(read_at=now, common_routes=[root, child])))
    verdict = check_routing({"team": "checkout"}, ["chat"], evidence, now).verdict
    assert verdict.state == State.NOT_KNOWN and r"pattern \p{Newer}" in verdict.reason


def route_to(name, url="<secret>", **columns):
    receiver = {"name": name, "webhook_configs": [{"url": url, "http_config": {"authorization": {}}}]}
    file, now = {"route": {"receiver": name}, "receivers": [receiver]}, timezone.now()
    columns |= {"common_routes": parse_routes(file)[""], "hidden_webhooks": list(list_hidden_webhooks(file))}
    return check_routing({}, [name], AlertEvidence(Servers(None, Alertmanager(read_at=now, **columns))), now)


@pytest.mark.parametrize(
    ("name", "url", "state"),
    [
        ("monitoring/orders/integration registry", "<secret>", State.LOADED),
        ("ours", "https://registry.example.com/api/v1/alerts", State.LOADED),
        ("ours", "<secret>", State.NOT_KNOWN),
        ("ours", "https://chat.example.com", State.NOT_LOADED),
    ],
)
def test_the_registry_is_recognized_by_its_name_or_url(name, url, state):
    assert route_to(name, url).to_registry.state == state


@pytest.mark.parametrize(
    ("label", "states"),
    [("", [State.NOT_KNOWN, State.NOT_KNOWN]), (',receiver_name="slack: #a"', [State.NOT_DELIVERED, State.LOADED])],
)
def test_a_failed_notification_outlasts_a_restart_and_spares_other_channels(label, states):
    counter = f'alertmanager_notifications_failed_total{{integration="slack"{label}}}'
    readings = Readings()
    readings.read([f"{counter} 2"], 1)
    counts = readings.read([f"{counter} 0"], 9_999)
    routings = [route_to(name, notification_counts=counts) for name in ("slack: #a", "slack: #b", "pagerduty: a")]
    assert [routing.verdict.state for routing in routings] == [*states, State.LOADED]


@pytest.mark.parametrize("scrapes_registry", [True, False])
def test_a_prometheus_that_is_only_for_alerts_needs_no_calls(production, ada, scrapes_registry):
    server = baker.make(TelemetryServer, environment=production, read_at=timezone.now())
    RuleReading.objects.create(server=server, scrapes_registry=scrapes_registry)
    assert ("none of the metrics" in browsing.text(browsing.sign_in(ada).get("/problems/"))) != scrapes_registry


def test_delivery_is_not_known_without_the_counters():
    assert route_to("slack: #a", has_counters=False).verdict.state == State.NOT_KNOWN


def test_connected_servers_do_not_tick_the_loading_of_rules(production):
    def is_ticked():
        return next(step.is_done for step in list_steps(has_integrations=False) if step.url == "/alerts/set-up/")

    baker.make(Alertmanager, environment=production)
    assert not is_ticked()
    RuleReading.objects.create(server=baker.make(TelemetryServer, environment=production), has_rules=True)
    assert is_ticked()


def test_a_receiver_that_is_down_is_doubted_before_alertmanager_gives_up():
    readings, states = Readings(), []
    for now_s, tries, failed_tries in ((30, 5, 5), (60, 5, 5), (300, 6, 5)):
        metrics = (
            f'alertmanager_notification_requests_total{{integration="slack"}} {tries}\n'
            f'alertmanager_notification_requests_failed_total{{integration="slack"}} {failed_tries}'
        )
        counts = readings.read([metrics], now_s)
        states.append(route_to("slack: #a", notification_counts=counts).verdict.state)
    assert states == [State.NOT_KNOWN, State.NOT_KNOWN, State.LOADED]
