"""Whether an outage has alerted anybody."""

from collections import defaultdict
from dataclasses import dataclass

from registry.design.alerts.routes import format_receivers
from registry.models import Alert, Environment, Integration
from registry.monitoring import paging
from registry.monitoring.alerting.states import AlertState
from registry.monitoring.outages import Outage

States = dict[tuple[int, int], list[AlertState]]
"""By the IDs of the integration and the environment."""


@dataclass(frozen=True, slots=True)
class OutageAlerts:
    firing: list[Alert]
    receivers: str
    """Those that are known to get the firing alerts."""
    doubt: str
    """Why a page may not arrive."""

    @property
    def titles(self) -> list[str]:
        return list(dict.fromkeys(alert.title for alert in self.firing))


def load(outages: list[Outage], known_states: States) -> list[OutageAlerts]:
    """Return the alerts of each outage. `known_states` are those that the page has loaded already."""
    if not outages:
        return []
    states = _load_states(outages, known_states)
    integration_ids = {caller.integration.pk for outage in outages for caller in outage.callers}
    alerts = list(Alert.objects.firing().filter(integration__in=integration_ids).order_by("started_at"))
    return [_describe(outage, alerts, states) for outage in outages]


def _load_states(outages: list[Outage], known_states: States) -> States:
    missing: dict[Environment, set[Integration]] = defaultdict(set)
    for outage in outages:
        for caller in outage.callers:
            if (caller.integration.pk, outage.environment.pk) not in known_states:
                missing[outage.environment].add(caller.integration)
    states = dict(known_states)
    for environment, integrations in missing.items():
        for key, alert_states in paging.load_states(integrations, environment).items():
            states[key, environment.pk] = alert_states
    return states


def _describe(outage: Outage, alerts: list[Alert], states: States) -> OutageAlerts:
    names, environment_id = paging.list_possible_alerts(outage), outage.environment.pk
    firing, possible_states = [], []
    receivers: list[str] = []
    for key in dict.fromkeys(caller.integration.pk for caller in outage.callers):
        own_alerts = [alert for alert in alerts if alert.integration_id == key and alert.name in names]
        own_alerts = [alert for alert in own_alerts if alert.environment_id in (None, environment_id)]
        firing += own_alerts
        for state in states[key, environment_id]:
            if state.alert.name in names:
                possible_states.append(state)
            if any((alert.name, alert.severity) == (state.alert.name, state.alert.severity) for alert in own_alerts):
                receivers += state.confirmed_receivers
    return OutageAlerts(
        firing,
        format_receivers(list(dict.fromkeys(receivers))) if receivers else "",
        paging.explain_doubt(possible_states),
    )
