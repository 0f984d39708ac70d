"""Which receivers of a version Alertmanager has, but can't notify. `can-release` warns of them."""

from django.utils import timezone

from registry.design.alerts.routes import can_page_in, plan_alerts
from registry.monitoring.alerting.evidence import load_evidence
from registry.monitoring.alerting.routing import describe_missing_secret, remove_namespace
from registry.monitoring.server_readings import explain_unread
from registry.releases.plans.plan import Plan


def list_warnings(plan: Plan) -> list[str]:
    """Return a sentence for each signed receiver that Alertmanager has without a secret or server.

    A receiver that only this version has isn't loaded yet, so nothing is known of its secret.
    """
    signed = _list_signed_receivers(plan)
    if not signed:
        return []
    integration_id = plan.state.integration.pk
    evidence = load_evidence([integration_id], plan.environment)[integration_id]
    if explain_unread("Alertmanager", evidence.servers.alertmanager, timezone.now()):
        return []
    empty = {remove_namespace(route.receiver, signed) for route in evidence.routes if not route.has_destination}
    return [describe_missing_secret([name]) for name in signed if name in empty]


def _list_signed_receivers(plan: Plan) -> list[str]:
    assert plan.revision is not None
    state, environment = plan.state, plan.environment
    can_page = can_page_in(environment, [other.environment for other in state.environments.values()])
    alert_plan = plan_alerts(plan.revision.record, state.integration.slug)
    receivers: set[str] = set()
    for alert in alert_plan.alerts:
        if alert.applies_in(environment.slug):
            receivers.update(alert_plan.list_receivers(alert, can_page=can_page))
    return sorted(receivers)
