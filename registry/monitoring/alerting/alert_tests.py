"""Test alerts. Each is exposed as a metric of the registry, so it is scraped, evaluated and routed like a real one."""

import secrets
from dataclasses import dataclass
from itertools import product

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.models import AlertTest, Environment, Integration, Person, locks
from registry.models.monitoring.alerting import TEST_DURATION
from registry.monitoring import designs
from registry.monitoring.alerting.evidence import AlertEvidence, load_evidence
from registry.monitoring.alerting.routing import check_routing
from registry.monitoring.alerting.states import AlertState, check_alerts
from registry.monitoring.alerting.verdicts import LOADED, State
from registry.monitoring.rendering.proof_rules import TEST_ALERT, TEST_LABEL
from registry.support.errors import Conflict


@dataclass(frozen=True, slots=True)
class PlannedTest:
    title: str
    labels: dict[str, str]
    receivers: list[str]
    doubt: str
    """Why the receivers are only those of the record."""
    held_back: list[str]
    """The real alerts that the test would inhibit."""


def plan(integration: Integration, key: str) -> PlannedTest:
    """Return who would get a test of production's alert with this key. Raises Conflict."""
    subject = designs.load_subjects([integration.pk]).get(integration.slug)
    if subject is None or not subject.production:
        raise Conflict("This integration has no alerts in production.", "Approve a version with an alert route.")
    environment = Environment.objects.get(slug=subject.production)
    evidence, now = load_evidence([integration.pk], environment)[integration.pk], timezone.now()
    states = check_alerts(subject, environment, evidence, now)
    state = next((state for state in states if state.alert.key == key and can_be_tested(state)), None)
    if state is None:
        raise Conflict("This alert is not loaded, or has no receiver.", "See its state on the list of alerts.")
    test_id = secrets.token_hex(3)
    # Alerts are grouped by their environment. With the real one, a test could join or resolve a real incident.
    labels = state.variant.build_alert_labels(state.alert)
    labels |= {"environment": f"{environment.slug} (test {test_id})", TEST_LABEL: test_id}
    arriving = evidence.external_labels | labels | {"alertname": TEST_ALERT}
    routing = check_routing(arriving, state.signed_receivers, evidence, now)
    if routing.verdict.state == State.NOT_KNOWN and not routing.receivers:
        return PlannedTest(state.alert.label, labels, state.signed_receivers, routing.verdict.reason, [])
    if routing.muting or not routing.receivers:
        raise Conflict("Alertmanager would send this test to nobody.", "Check its silences, inhibitions and routes.")
    held_back = [other.alert.label for other in states if _would_inhibit(arriving, other, evidence)]
    return PlannedTest(state.alert.label, labels, list(routing.receivers), "", held_back)


def _would_inhibit(test_labels: dict[str, str], state: AlertState, evidence: AlertEvidence) -> bool:
    pairs = product(evidence.inhibitions, state.label_sets)
    return bool(state.routing.receivers) and any(rule.holds_back(labels, by=test_labels) for rule, labels in pairs)


def can_be_tested(state: AlertState) -> bool:
    """Whether a test of this alert may be sent. Missing input or failing notifications don't prevent it.

    A test brings its own input, and shows whether failed notifications work again.
    """
    if not state.signed_receivers or state.variant.environment or state.routing.muting:
        return False
    if state.rule == LOADED:
        return bool(state.routing.receivers) or state.routing.verdict.state == State.NOT_KNOWN
    return state.verdict.state == State.NOT_KNOWN


@transaction.atomic
def send(integration: Integration, key: str, *, seen_receivers: list[str], by: Person) -> AlertTest:
    permissions.require_alert_handler(by)
    integration = locks.lock_integration(integration.pk)
    planned, now = plan(integration, key), timezone.now()
    if planned.receivers != seen_receivers:
        raise Conflict("The receivers have changed, so nothing was sent.", "Check them, and try again.")
    tests = AlertTest.objects.filter(integration=integration, title=planned.title)
    if tests.filter(arrived_at=None, sent_at__gt=now - TEST_DURATION).exists():
        raise Conflict("A test of this alert is already on its way.", "Wait until it arrives.")
    test = AlertTest.objects.create(
        integration=integration,
        title=planned.title,
        labels=planned.labels,
        receivers=planned.receivers,
        sent_by=by,
        sent_at=now,
    )
    events.record_change("alert.tested", integration, {"alert": key, "receivers": planned.receivers}, by=by)
    return test
