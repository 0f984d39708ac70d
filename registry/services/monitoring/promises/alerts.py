"""Whether the signed alerts would reach their receivers."""

from collections.abc import Iterator
from datetime import datetime
from functools import partial

from registry.design.alerts.listing import Alert
from registry.design.alerts.routes import format_receivers
from registry.design.alerts.signals import SIGNALS, SYNTHETIC_CHECK
from registry.design.quantities.plurals import format_count
from registry.design.record import DesignRecord
from registry.services.monitoring.alerting import states
from registry.services.monitoring.promises.evidence import Evidence
from registry.services.monitoring.promises.promise import Kind, Promise, State, Step
from registry.support.page_paths import build_path

STATES = {
    states.State.LOADED: State.HOLDS,
    states.State.OUTDATED: State.FAILS,
    states.State.NOT_LOADED: State.FAILS,
    states.State.NOT_KNOWN: State.NOT_KNOWN,
}


def check_alerts(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    details = Step("See the alerts", evidence.build_path("integration-alerts"))
    update = Step("Update the rules", build_path("alerts-set-up") + "#load")
    steps = {State.HOLDS: details, State.FAILS: update}
    stated_names = {metric.name for metric in record.monitoring.metrics}
    promise = partial(Promise, Kind.ALERT, "monitoring.alert_routes", source="Prometheus and Alertmanager")
    for alert_state in evidence.alerts:
        alert, verdict, receivers = alert_state.alert, alert_state.verdict, alert_state.signed_receivers
        if not receivers and alert.metric not in stated_names:
            continue
        state, text = STATES[verdict.state], verdict.reason.removesuffix(".")
        if state == State.FAILS and not verdict.was_set_up:
            state = State.NOT_SET_UP
        step = steps.get(state, Step("Set up alerts", build_path("alerts-set-up")))
        if state == State.HOLDS and alert_state.routing.silenced_until:
            state, text = State.FAILS, f"Silenced until {alert_state.routing.silenced_until:%-d %B, %H:%M} UTC"
        elif state == State.HOLDS and not receivers:
            state, text = State.NOT_SET_UP, "The design names no receiver"
        elif state == State.HOLDS and (source := _name_missing_source(alert, evidence)):
            state, text = State.NOT_KNOWN, f"Loaded, but it can't fire while {source}"
        title = ""
        if state == State.FAILS and not verdict.is_installation_wide:
            title = "Alerts wouldn't arrive as signed"
        elif verdict.is_installation_wide and verdict.was_set_up:
            title = text
        sentence = f"“{alert.label}” alerts {format_receivers(receivers)}"
        yield promise(
            sentence,
            state,
            text,
            step,
            observed_at=alert_state.read_at,
            title=title,
            is_installation_wide=verdict.is_installation_wide,
        )
    if evidence.unsigned_alerts and all(alert_state.rule == states.LOADED for alert_state in evidence.alerts):
        text = f"Prometheus still has {format_count(evidence.unsigned_alerts, 'alert')} of another version"
        yield promise("Only the signed alerts fire", State.FAILS, text, update, observed_at=evidence.alerts[0].read_at)


def _name_missing_source(alert: Alert, evidence: Evidence) -> str:
    if alert.signal is SYNTHETIC_CHECK:
        return "" if evidence.checks else "no check runs"
    if alert.is_about_calls or alert.signal is SIGNALS["circuit_open"]:
        return "" if evidence.readings or evidence.called_contracts else "no calls are reported"
    return ""
