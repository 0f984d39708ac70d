"""Whether the signed alerts would reach their receivers, and the registry if they are to roll a release back."""

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from registry.design.alerts.listing import Alert, name_alerts
from registry.design.alerts.misleading import find_mismatch
from registry.design.alerts.routes import Plan, format_receivers, plan_alerts
from registry.design.alerts.signals import SYNTHETIC_CHECK
from registry.design.alerts.titles import build_title
from registry.design.phrases import format_count
from registry.design.record import DesignRecord
from registry.models.monitoring.alerts import UNRELATED_TO_RELEASES
from registry.monitoring.alerting import verdicts
from registry.monitoring.alerting.states import AlertState
from registry.monitoring.promises.evidence import Evidence
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.releases.safeguard import CRITICAL
from registry.support.page_paths import build_path

SOURCE = "Prometheus and Alertmanager"
ROLLBACK_NAME = "Automatic rollback"
POINTERS = {Kind.ALERT: "monitoring.alert_routes", Kind.ROLLBACK: "monitoring.roll_back_on_alert"}
TITLES = {Kind.ALERT: "Alerts wouldn't arrive as signed", Kind.ROLLBACK: "The automatic rollback may not start"}


def check_alerts(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    yield from _check_route_words(record, evidence)
    stated_names = {metric.name for metric in record.monitoring.metrics}
    lost_alerts = _list_lost_alerts(evidence)
    for alert_state in evidence.alerts:
        alert, receivers = alert_state.alert, alert_state.signed_receivers
        if not receivers and alert.metric not in stated_names and alert not in lost_alerts:
            continue
        sentence = f"“{alert.label}” alerts {format_receivers(receivers)}"
        promise = _judge(Kind.ALERT, sentence, alert_state.verdict, alert_state, evidence)
        others = [name for name in alert_state.confirmed_receivers if name not in receivers]
        if alert in lost_alerts:
            promise = _describe_lost(sentence, lost_alerts, evidence)
        elif not receivers and alert_state.rule.was_set_up:
            text = "The design names no receiver" + (f", but it goes to {format_receivers(others)}" if others else "")
            promise = Promise(Kind.ALERT, promise.pointer, sentence, State.NOT_SET_UP, text, _link_alerts(evidence))
        elif promise.state == State.HOLDS and others:
            promise = replace(promise, evidence=f"Also sent to {format_receivers(others)}")
        yield replace(promise, name=f"Alert “{build_title(alert.name, alert.meaning)}”")
    routed = [alert_state for alert_state in evidence.alerts if alert_state.signed_receivers]
    if evidence.unsigned_alerts and all(alert_state.rule == verdicts.LOADED for alert_state in routed):
        text = f"Prometheus still has {format_count(evidence.unsigned_alerts, 'alert')} of another version"
        sentence, read_at = "Only the signed alerts fire", evidence.alerts[0].read_at
        yield Promise(Kind.ALERT, POINTERS[Kind.ALERT], sentence, State.FAILS, text, _link_update(), SOURCE, read_at)


def _check_route_words(record: DesignRecord, evidence: Evidence) -> Iterator[Promise]:
    """Yield a failed promise for each route whose condition, in words, doesn't fit the alerts that it gets."""
    slug = evidence.release.integration.slug
    alerts = plan_alerts(record, slug).alerts
    for route in record.monitoring.alert_routes:
        mismatch = find_mismatch(route, alerts, slug)
        # The template's "Error rate > 5 %" also gets the error budget. Nobody misses an alert because of that.
        if mismatch is None or mismatch.only_adds_budget or not route.target:
            continue
        receiver = format_receivers([f"{route.channel}: {route.target}"])
        yield Promise(
            Kind.ALERT,
            POINTERS[Kind.ALERT],
            f"The route “{route.condition}” to {receiver} gets the alerts that it names",
            State.FAILS,
            mismatch.describe().removesuffix("."),
            Step("Tick its alerts", evidence.build_path("design") + "#alert-routes"),
            name=f"Route “{route.condition}”",
            title=f"The route “{route.condition}” may get the wrong alerts",
        )


def _list_lost_alerts(evidence: Evidence) -> list[Alert]:
    """Return the alerts that neither a route of the record nor one of the company's own sends to anybody."""
    lost_alerts = []
    for alert_state in evidence.alerts:
        alert, variant = alert_state.alert, alert_state.variant
        # The plan also counts a pager, which stays silent outside production on purpose.
        is_routed = variant.plan.list_receivers(alert) or alert_state.confirmed_receivers
        if not is_routed and _is_wanted(alert, variant.plan, evidence):
            lost_alerts.append(alert)
    return lost_alerts


def _is_wanted(alert: Alert, plan: Plan, evidence: Evidence) -> bool:
    """Whether it is a problem that this alert reaches nobody.

    Records have the alerts of the error budget and of synthetic checks without asking for them. These only count while
    a route gets nothing (`idle_routes`), because its receiver then waits for some alert in vain.
    """
    if alert.signal is SYNTHETIC_CHECK:
        return bool(plan.idle_routes and evidence.checks)
    if alert.is_about_budget:
        return bool(plan.idle_routes)
    return True


def _describe_lost(sentence: str, lost_alerts: list[Alert], evidence: Evidence) -> Promise:
    text = f"No route covers {name_alerts(lost_alerts)}"
    step = Step("Add a route", evidence.build_path("design") + "#monitoring")
    title = "An alert reaches nobody" if len(lost_alerts) == 1 else f"{len(lost_alerts)} alerts reach nobody"
    return Promise(Kind.ALERT, POINTERS[Kind.ALERT], sentence, State.FAILS, text, step, title=title)


def check_rollback(record: DesignRecord, evidence: Evidence, now: datetime) -> Iterator[Promise]:
    if not record.monitoring.roll_back_on_alert:
        return
    sentence = "A critical alert rolls back a new release"
    critical = [alert_state for alert_state in evidence.alerts if alert_state.alert.severity == CRITICAL]
    critical = [alert_state for alert_state in critical if alert_state.alert.name not in UNRELATED_TO_RELEASES]
    with_input = [alert_state for alert_state in critical if alert_state.input == verdicts.LOADED]
    promises = [
        _judge(Kind.ROLLBACK, sentence, alert_state.rollback_verdict, alert_state, evidence)
        for alert_state in with_input or critical
    ]
    if promises:
        worst = min(promises, key=lambda promise: list(State).index(promise.state))
        yield replace(worst, name=ROLLBACK_NAME)
    else:
        text, step = "No signed alert would start it", _link_alerts(evidence)
        yield Promise(
            Kind.ROLLBACK, POINTERS[Kind.ROLLBACK], sentence, State.NOT_SET_UP, text, step, name=ROLLBACK_NAME
        )


def _judge(kind: Kind, sentence: str, verdict: verdicts.Verdict, alert: AlertState, evidence: Evidence) -> Promise:
    """Turn a verdict on an alert's way to its receivers, or to the registry, into a promise."""
    text, is_shared, step = verdict.reason.removesuffix("."), verdict.is_installation_wide, _link_alerts(evidence)
    set_up = Step("Set up alerts", build_path("alerts-set-up"))
    if verdict.state in (verdicts.State.NOT_LOADED, verdicts.State.OUTDATED):
        state = State.FAILS if verdict.was_set_up else State.NOT_SET_UP
        step = _link_update() if verdict.was_set_up and not is_shared else set_up
    elif verdict.state == verdicts.State.NO_INPUT:
        state = State.NOT_KNOWN if verdict.was_set_up else State.NOT_SET_UP
    elif alert.routing.muting and alert.rule == verdicts.LOADED:
        state, text, is_shared = State.FAILS, alert.routing.muting, False
    elif verdict.state == verdicts.State.NOT_KNOWN:
        state, step = State.NOT_KNOWN, set_up
        if verdict.is_unread:
            step = Step("See the alerts", build_path("problems") + "?source=alerts")
    else:
        state = State.HOLDS if verdict == verdicts.LOADED else State.FAILS
    title = TITLES[kind] if state == State.FAILS else ""
    if is_shared and verdict.was_set_up:
        title = text
    if verdict == alert.rule and verdict.is_not_connected:
        state = State.NOT_SET_UP
    return Promise(
        kind,
        POINTERS[kind],
        sentence,
        state,
        text,
        step,
        SOURCE,
        alert.read_at,
        title=title,
        is_installation_wide=is_shared,
    )


def _link_alerts(evidence: Evidence) -> Step:
    return Step("See the alerts", evidence.build_path("integration-alerts"))


def _link_update() -> Step:
    return Step("Update the rules", build_path("alerts-set-up") + "#load")
