"""Whether each signed alert would reach its receivers. It reads neither the database nor the clock."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from enum import StrEnum
from typing import NamedTuple

from registry.design.alerts.listing import Alert
from registry.design.alerts.routes import can_page_in, format_receivers
from registry.design.alerts.signals import CUSTOM
from registry.formats.monitoring.alertmanager import REGISTRY
from registry.formats.monitoring.routing_tree import UnknownPattern, find_routes, is_matched
from registry.formats.monitoring.subject import Subject
from registry.formats.monitoring.variants import Variant, list_variants, select_variants
from registry.models import Environment
from registry.services.monitoring.alerting.evidence import AlertEvidence, RuleSet
from registry.services.server_readings import explain_unread


class State(StrEnum):
    """The worst comes first."""

    NOT_LOADED = "not loaded"
    OUTDATED = "outdated"
    NOT_KNOWN = "not known"
    LOADED = "loaded"


class Verdict(NamedTuple):
    state: State
    reason: str = ""
    is_installation_wide: bool = False
    was_set_up: bool = True


LOADED = Verdict(State.LOADED)


@dataclass(frozen=True, slots=True)
class Routing:
    """What Alertmanager does with an alert."""

    verdict: Verdict
    receivers: tuple[str, ...] = ()
    silenced_until: datetime | None = None


@dataclass(frozen=True, slots=True)
class AlertState:
    alert: Alert
    variant: Variant
    signed_receivers: list[str]
    rule: Verdict
    routing: Routing
    read_at: datetime | None

    @property
    def verdict(self) -> Verdict:
        if not self.signed_receivers:
            return self.rule
        return min(self.rule, self.routing.verdict, key=lambda verdict: list(State).index(verdict.state))

    @property
    def confirmed_receivers(self) -> tuple[str, ...]:
        """The receivers that are known to get it now."""
        if self.rule.state != State.LOADED or self.routing.silenced_until:
            return ()
        return self.routing.receivers


def check_alerts(
    subject: Subject, environment: Environment, evidence: AlertEvidence, now: datetime
) -> list[AlertState]:
    can_page = can_page_in(environment, subject.environments)
    servers = (evidence.servers.prometheus, evidence.servers.alertmanager)
    read_at = min((server.read_at for server in servers if server and server.read_at), default=None)
    states = []
    for variant in select_variants(list_variants(subject), environment.slug):
        for alert in variant.alerts:
            if not alert.applies_in(environment.slug):
                continue
            receivers = variant.plan.list_receivers(alert, can_page=can_page)
            labels = variant.build_alert_labels(alert) | {"alertname": alert.name, "environment": environment.slug}
            rule = _check_rule(variant, alert, environment, evidence, now)
            routing = check_routing(labels, receivers, evidence, now)
            states.append(AlertState(alert, variant, receivers, rule, routing, read_at))
    return states


def count_unsigned_alerts(states: list[AlertState], environment: Environment, evidence: AlertEvidence) -> int:
    """Return how many alerts Prometheus evaluates that the served versions don't have."""
    loaded = {digest for rule_set in _select_rule_sets(evidence, environment) for digest in rule_set.hashes}
    for state in states:
        plan = state.variant.plan
        loaded -= {plan.hash_alert(alert) for alert in plan.alerts}
    return len(loaded)


def _select_rule_sets(evidence: AlertEvidence, environment: Environment) -> list[RuleSet]:
    own_sets = [rule_set for rule_set in evidence.rule_sets if rule_set.environment == environment.slug]
    if all(rule_set.is_rolled_out for rule_set in own_sets):
        return [rule_set for rule_set in evidence.rule_sets if not rule_set.environment] + own_sets
    return own_sets


def _check_rule(
    variant: Variant, alert: Alert, environment: Environment, evidence: AlertEvidence, now: datetime
) -> Verdict:
    prometheus = evidence.servers.prometheus
    if reason := explain_unread("Prometheus", prometheus, now):
        return Verdict(State.NOT_KNOWN, reason, is_installation_wide=True, was_set_up=prometheus is not None)
    assert prometheus is not None
    rule_sets = _select_rule_sets(evidence, environment)
    if not rule_sets:
        return Verdict(State.NOT_LOADED, "Prometheus has no rules of this integration.", was_set_up=evidence.had_rules)
    first = rule_sets[0]
    if not first.hashes:
        return Verdict(State.NOT_KNOWN, "Prometheus has rules from before the upgrade, which don't say their version.")
    digest = variant.plan.hash_alert(alert)
    if not any(digest in rule_set.hashes for rule_set in rule_sets):
        return Verdict(State.OUTDATED, f"Prometheus still has the rules of {first.version}.")
    if any(digest in rule_set.damaged_hashes for rule_set in rule_sets):
        return Verdict(State.NOT_LOADED, "A rule was edited or removed in Prometheus, or fails there.")
    if alert.is_about_calls and not first.has_current_telemetry:
        return Verdict(State.OUTDATED, "The loaded rules don't read the telemetry that has these calls.")
    has_other_source = alert.signal is CUSTOM or (alert.is_about_calls and first.reads_telemetry)
    if not prometheus.scrapes_registry and not has_other_source:
        return Verdict(
            State.NOT_LOADED, "Prometheus has the rules, but doesn't scrape the registry.", is_installation_wide=True
        )
    if prometheus.has_alertmanager is False:
        return Verdict(
            State.NOT_LOADED,
            "Prometheus has the rules, but sends its alerts to no Alertmanager.",
            is_installation_wide=True,
        )
    return LOADED


def check_routing(labels: Mapping[str, str], signed: list[str], evidence: AlertEvidence, now: datetime) -> Routing:
    alertmanager = evidence.servers.alertmanager
    if reason := explain_unread("Alertmanager", alertmanager, now):
        return Routing(Verdict(State.NOT_KNOWN, reason, is_installation_wide=True, was_set_up=alertmanager is not None))
    assert alertmanager is not None
    try:
        routes = find_routes(evidence.routes, labels)
        ends = [datetime.fromisoformat(end) for matchers, end in alertmanager.silences if is_matched(matchers, labels)]
    except UnknownPattern as error:
        return Routing(Verdict(State.NOT_KNOWN, f"The registry can't evaluate Alertmanager's pattern {error}."))
    by_receiver = {_remove_namespace(route.receiver, signed): route for route in routes if route.receiver != REGISTRY}
    receivers = tuple(sorted(name for name, route in by_receiver.items() if route.has_destination))
    verdict = LOADED
    if missing := [name for name in signed if name not in by_receiver]:
        state = State.OUTDATED if evidence.own_routes else State.NOT_LOADED
        instead = f", but to {format_receivers(receivers)}" if receivers else ""
        reason = f"Alertmanager doesn't route an alert to {format_receivers(missing)}{instead}."
        verdict = Verdict(state, reason, was_set_up=evidence.had_routes)
    elif empty := [name for name in signed if name not in receivers]:
        verdict = Verdict(State.NOT_LOADED, f"Alertmanager lacks the secret or server for {format_receivers(empty)}.")
    elif any(by_receiver[name].has_quiet_hours for name in signed):
        verdict = Verdict(State.NOT_KNOWN, "Alertmanager mutes its route at certain times.")
    return Routing(verdict, receivers, max((end for end in ends if end > now), default=None))


def _remove_namespace(receiver: str, signed: list[str]) -> str:
    """The Prometheus Operator puts a namespace and a resource before each name."""
    return next((name for name in signed if receiver.endswith(f"/{name}")), receiver)
