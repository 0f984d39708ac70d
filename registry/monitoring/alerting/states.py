"""Whether each signed alert would reach its receivers. It reads neither the database nor the clock."""

from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime

from registry.design.alerts.listing import Alert
from registry.design.alerts.routes import can_page_in
from registry.design.alerts.signals import CUSTOM
from registry.models import Environment
from registry.monitoring.alerting.evidence import AlertEvidence, Input, RuleSet
from registry.monitoring.alerting.routing import Routing, check_routing
from registry.monitoring.alerting.verdicts import LOADED, State, Verdict, doubt_server
from registry.monitoring.rendering.inputs import list_inputs
from registry.monitoring.rendering.subject import Subject
from registry.monitoring.rendering.variants import Variant, list_variants, select_variants
from registry.monitoring.server_readings import explain_unread


@dataclass(frozen=True, slots=True)
class AlertState:
    alert: Alert
    variant: Variant
    signed_receivers: list[str]
    rule: Verdict
    """Whether Prometheus evaluates the signed rule."""
    input: Verdict
    """Whether Prometheus has the series that the rule reads."""
    routing: Routing
    label_sets: list[dict[str, str]]
    """The labels with which it would arrive at Alertmanager, for each contract."""
    read_at: datetime | None

    @property
    def verdict(self) -> Verdict:
        """The worst part of its way to the signed receivers."""
        return self._find_worst(self.routing.verdict if self.signed_receivers else LOADED)

    @property
    def rollback_verdict(self) -> Verdict:
        """The worst part of its way to the registry, which an automatic rollback needs."""
        return self._find_worst(self.routing.to_registry) if self.rule.was_set_up else self.rule

    def _find_worst(self, way: Verdict) -> Verdict:
        return min(self.rule, self.input, way, key=lambda verdict: verdict.rank)

    @property
    def confirmed_receivers(self) -> tuple[str, ...]:
        """The receivers that are known to get it now."""
        if self.rule != LOADED or self.input != LOADED or self.routing.muting:
            return ()
        return tuple(name for name in self.routing.receivers if name not in self.routing.failing_receivers)


def check_alerts(
    subject: Subject, environment: Environment, evidence: AlertEvidence, now: datetime
) -> list[AlertState]:
    can_page = can_page_in(environment, subject.environments)
    servers = (evidence.servers.prometheus, evidence.servers.alertmanager)
    read_at = min((server.read_at for server in servers if server and server.read_at), default=None)
    # A series without a known environment follows production.
    places = (environment.slug, "") if can_page else (environment.slug,)
    inputs = [series for series in evidence.inputs if series.environment in places]
    states = []
    for variant in select_variants(list_variants(subject), environment.slug):
        for alert in variant.alerts:
            if not alert.applies_in(environment.slug):
                continue
            receivers = variant.plan.list_receivers(alert, can_page=can_page)
            labels = variant.build_alert_labels(alert) | {"alertname": alert.name, "environment": environment.slug}
            rule = _check_rule(variant, alert, environment, evidence, now)
            contracts = _list_fed_contracts(alert, inputs)
            fed = LOADED if contracts or rule != LOADED else _explain_missing_input(alert, inputs)
            label_sets = [evidence.external_labels | {"contract": name} | labels for name in contracts or [""]]
            routings = _list_routings(label_sets, receivers, evidence, now)
            worst = min(
                routings, key=lambda routing: (not routing.muting, routing.verdict.rank, routing.to_registry.rank)
            )
            states.append(AlertState(alert, variant, receivers, rule, fed, worst, label_sets, read_at))
    return states


def _list_fed_contracts(alert: Alert, inputs: list[Input]) -> list[str]:
    """Return the contracts for which the rule has input. A series without a contract gives ""."""
    present = [series for series in inputs if series.is_present]
    contracts = set()
    for names in list_inputs(alert):
        if set(names) <= {series.metric for series in present}:
            contracts |= {series.contract for series in present if series.metric == names[0]}
    if contracts and alert.is_about_budget:
        return [""]
    return sorted(name for name in contracts if dict(alert.scope).get("contract", name) == name)


def _explain_missing_input(alert: Alert, inputs: list[Input]) -> Verdict:
    names = {names[0] for names in list_inputs(alert)}
    if any(series.metric in names for series in inputs):
        # The rule may hold the last value for some minutes, so its alert can still be firing.
        return Verdict(State.NO_INPUT, "Prometheus has no current data.")
    return Verdict(State.NO_INPUT, "Prometheus has no data.", was_set_up=False)


def _list_routings(
    label_sets: list[dict[str, str]], signed: list[str], evidence: AlertEvidence, now: datetime
) -> Iterator[Routing]:
    """What Alertmanager says of a firing alert replaces the prediction for its contract."""
    identity = ("alertname", "metric", "severity", "rollout")
    for labels in label_sets:
        is_firing = False
        for seen in evidence.seen_alerts:
            if any(seen.labels.get(name) != labels.get(name) for name in identity):
                continue
            if labels["contract"] and seen.labels.get("contract", "") not in ("", labels["contract"]):
                continue
            routing = check_routing(seen.labels, signed, evidence, now)
            if seen.ended_at is None:
                is_firing = True
                inhibitor = routing.inhibited_by or "another alert"
                inhibited_by = inhibitor if seen.is_inhibited else ""
                silenced_until = seen.silenced_until or routing.silenced_until
                yield replace(routing, silenced_until=silenced_until, inhibited_by=inhibited_by)
            elif routing.silenced_until:
                yield routing
        if not is_firing:
            yield check_routing(labels, signed, evidence, now)


def count_unsigned_alerts(states: list[AlertState], environment: Environment, evidence: AlertEvidence) -> int:
    """Return how many alerts Prometheus evaluates that the served versions don't have."""
    loaded = {digest for rule_set in _select_rule_sets(evidence, environment) for digest in rule_set.hashes}
    for state in states:
        plan = state.variant.plan
        loaded -= {plan.hash_alert(alert) for alert in plan.alerts}
    return len(loaded)


def _select_rule_sets(evidence: AlertEvidence, environment: Environment) -> list[RuleSet]:
    """Return the environment's own loaded rules, or else the general ones, together with those of its rollout."""
    own_sets = [rule_set for rule_set in evidence.rule_sets if rule_set.environment == environment.slug]
    if all(rule_set.is_rolled_out for rule_set in own_sets):
        return [rule_set for rule_set in evidence.rule_sets if not rule_set.environment] + own_sets
    return own_sets


def _check_rule(
    variant: Variant, alert: Alert, environment: Environment, evidence: AlertEvidence, now: datetime
) -> Verdict:
    prometheus = evidence.servers.prometheus
    if reason := explain_unread("Prometheus", prometheus, now):
        return doubt_server(reason, is_connected=prometheus is not None)
    assert prometheus is not None
    rule_sets = _select_rule_sets(evidence, environment)
    if not rule_sets:
        return Verdict(State.NOT_LOADED, "Prometheus has no rules of this integration.", was_set_up=evidence.had_rules)
    first = rule_sets[0]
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
