"""An alert only counts as loaded if what was read from the servers shows that it would be sent."""

import pytest
from django.utils import timezone

from registry.formats.monitoring.routing_tree import LoadedRoute
from registry.formats.monitoring.subject import Subject
from registry.formats.monitoring.variants import list_variants
from registry.models import Alertmanager, RuleReading
from registry.services.monitoring.alerting.evidence import AlertEvidence, RuleSet
from registry.services.monitoring.alerting.states import State, check_alerts, check_routing
from registry.services.server_readings import Servers


@pytest.mark.parametrize(
    ("changes", "has_alertmanager", "state", "reason"),
    [
        ({}, True, State.LOADED, ""),
        ({"hashes": []}, True, State.NOT_KNOWN, "rules from before the upgrade"),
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


def test_routing_by_a_pattern_that_only_go_understands_is_not_known():
    now = timezone.now()
    root = LoadedRoute([], [], "chat", has_destination=True, continues=False, has_quiet_hours=False)
    child = root._replace(path=[0], matchers=[["team", "=~", "[[:alpha:]]+"]])
    evidence = AlertEvidence(Servers(None, Alertmanager(read_at=now, common_routes=[root, child])))
    verdict = check_routing({"team": "checkout"}, ["chat"], evidence, now).verdict
    assert verdict.state == State.NOT_KNOWN and "pattern [[:alpha:]]+" in verdict.reason
