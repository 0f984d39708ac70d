"""Whether an integration's alerts can wake anybody."""

from collections.abc import Collection, Iterable

from django.utils import timezone

from registry.design.alerts.listing import ERROR_ALERTS, FAILING_CALL_ALERTS
from registry.design.alerts.signals import CUSTOM, REFUSED_CALLS
from registry.models import Environment, Integration
from registry.monitoring import designs
from registry.monitoring.alerting.evidence import load_evidence
from registry.monitoring.alerting.states import AlertState, check_alerts
from registry.monitoring.alerting.verdicts import State
from registry.monitoring.outages import Outage

PAGERS = ("pagerduty:", "webhook:")
"""Other pagers than PagerDuty are reached by a webhook."""
_WORDS = {
    State.NOT_LOADED: "Alerts are not loaded",
    State.OUTDATED: "Alerts are outdated",
    State.NOT_KNOWN: "Paging is not confirmed",
    State.NOT_DELIVERED: "Notifications fail",
}


def load_states(integrations: Collection[Integration], environment: Environment) -> dict[int, list[AlertState]]:
    keys = [integration.pk for integration in integrations]
    subjects, evidence = designs.load_subjects(keys), load_evidence(keys, environment)
    states: dict[int, list[AlertState]] = {key: [] for key in keys}
    for integration in integrations:
        if subject := subjects.get(integration.slug):
            states[integration.pk] = check_alerts(subject, environment, evidence[integration.pk], timezone.now())
    return states


def explain_doubt(states: Iterable[AlertState]) -> str:
    """Say in a few words why not every signed page would arrive. Empty if each would."""
    has_pagers = has_input = False
    for state in states:
        pagers = {receiver for receiver in state.signed_receivers if receiver.startswith(PAGERS)}
        has_pagers = has_pagers or bool(pagers)
        # A check that nobody started doesn't keep the breaker from paging.
        if not pagers or state.verdict.state == State.NO_INPUT:
            continue
        has_input = True
        if not pagers <= set(state.confirmed_receivers):
            if state.rule.is_not_connected:
                return "Alerts are not set up"
            muted = "Alerts are silenced" if state.routing.silenced_until else "Alerts are inhibited"
            return muted if state.routing.muting else _WORDS[state.verdict.state]
    if not has_pagers:
        return "Nobody is paged"
    return "" if has_input else "Alerts have no input"


def list_possible_alerts(outage: Outage) -> tuple[str, ...]:
    """Return the names of the alerts that this outage could fire. Custom alerts may be about calls too."""
    if outage.is_refusal:
        return CUSTOM.alert, REFUSED_CALLS.alert
    # A call that isn't sent opens no breaker.
    return CUSTOM.alert, *(ERROR_ALERTS if outage.lacks_credentials else FAILING_CALL_ALERTS)
