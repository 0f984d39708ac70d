"""What Alertmanager does with an alert that has certain labels. It reads neither the database nor the clock."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime

from registry.design.alerts.routes import format_receivers
from registry.models import Alertmanager
from registry.monitoring.alerting.evidence import AlertEvidence
from registry.monitoring.alerting.notifications import describe_failures, list_failing
from registry.monitoring.alerting.verdicts import LOADED, State, Verdict, doubt_server
from registry.monitoring.rendering.alertmanager import REGISTRY
from registry.monitoring.rendering.inhibitions import name_inhibitor
from registry.monitoring.rendering.routing_tree import LoadedRoute, UnknownPattern, find_routes, is_matched
from registry.monitoring.server_readings import explain_unread

_QUIET_HOURS = Verdict(State.NOT_KNOWN, "Alertmanager mutes its route at certain times.")
_NO_COUNTERS = Verdict(
    State.NOT_KNOWN,
    "Alertmanager's /metrics can't be read, so failed notifications go unseen.",
    is_installation_wide=True,
)


@dataclass(frozen=True, slots=True)
class Routing:
    verdict: Verdict
    to_registry: Verdict
    """Whether the registry gets it, which an automatic rollback needs."""
    receivers: tuple[str, ...] = ()
    failing_receivers: tuple[str, ...] = ()
    """Those of `receivers` to which notifications fail, or may."""
    silenced_until: datetime | None = None
    inhibited_by: str = ""

    @property
    def muting(self) -> str:
        """Why Alertmanager holds the alert back, or ""."""
        if self.silenced_until:
            return f"Silenced until {self.silenced_until:%-d %B, %H:%M} UTC"
        return f"Inhibited by {self.inhibited_by}" if self.inhibited_by else ""


def check_routing(labels: Mapping[str, str], signed: list[str], evidence: AlertEvidence, now: datetime) -> Routing:
    """Return where an alert with these labels would go. `signed` are the receivers that the record names."""
    alertmanager = evidence.servers.alertmanager
    if reason := explain_unread("Alertmanager", alertmanager, now):
        doubt = doubt_server(reason, is_connected=alertmanager is not None)
        return Routing(doubt, doubt)
    assert alertmanager is not None
    try:
        routes = find_routes(evidence.routes, labels)
        ends = [datetime.fromisoformat(end) for matchers, end in alertmanager.silences if is_matched(matchers, labels)]
        inhibited_by = name_inhibitor(evidence.inhibitions, labels)
    except UnknownPattern as error:
        doubt = Verdict(State.NOT_KNOWN, str(error))
        return Routing(doubt, doubt)
    by_receiver = {remove_namespace(route.receiver, signed): route for route in routes if route.receiver != REGISTRY}
    receivers = tuple(sorted(name for name, route in by_receiver.items() if route.has_destination))
    deliveries = {name: _check_delivery(name, name.partition(":")[0], alertmanager) for name in receivers}
    if missing := [name for name in signed if name not in by_receiver]:
        state = State.OUTDATED if evidence.own_routes else State.NOT_LOADED
        instead = f", but to {format_receivers(receivers)}" if receivers else ""
        reason = f"Alertmanager doesn't route an alert to {format_receivers(missing)}{instead}."
        verdict = Verdict(state, reason, was_set_up=evidence.had_routes)
    elif empty := [name for name in signed if name not in receivers]:
        verdict = Verdict(State.NOT_LOADED, describe_missing_secret(empty))
    elif any(by_receiver[name].has_quiet_hours for name in signed):
        verdict = _QUIET_HOURS
    else:
        verdict = min((deliveries[name] for name in signed), key=lambda delivery: delivery.rank, default=LOADED)
    return Routing(
        verdict,
        _check_way_to_registry(routes, alertmanager, evidence.reporting_problem),
        receivers,
        tuple(name for name in receivers if deliveries[name] not in (LOADED, _NO_COUNTERS)),
        max((end for end in ends if end > now), default=None),
        inhibited_by,
    )


def describe_missing_secret(receivers: list[str]) -> str:
    return f"Alertmanager lacks the secret or server for {format_receivers(receivers)}."


def _check_delivery(receiver: str, channel: str, alertmanager: Alertmanager) -> Verdict:
    failing = list_failing(alertmanager.notification_counts)
    if own := [count for count in failing if remove_namespace(count.receiver, [receiver]) == receiver]:
        return Verdict(State.NOT_DELIVERED, describe_failures(own))
    if any(count.channel == channel and not count.receiver for count in failing):
        return Verdict(State.NOT_KNOWN, describe_failures(failing), is_installation_wide=True)
    if alertmanager.cluster_doubt:
        return Verdict(State.NOT_KNOWN, alertmanager.cluster_doubt, is_installation_wide=True)
    return LOADED if alertmanager.has_counters else _NO_COUNTERS


def _check_way_to_registry(routes: list[LoadedRoute], alertmanager: Alertmanager, token_problem: str) -> Verdict:
    if token_problem:
        return Verdict(State.NOT_DELIVERED, token_problem)
    for route in routes:
        if route.receiver == REGISTRY and route.has_destination:
            return _QUIET_HOURS if route.has_quiet_hours else _check_delivery(REGISTRY, "webhook", alertmanager)
    if hidden := [route.receiver for route in routes if route.receiver in alertmanager.hidden_webhooks]:
        reason = f"Alertmanager hides the URL of {hidden[0]}. If that is the registry, name it “{REGISTRY}”."
        return Verdict(State.NOT_KNOWN, reason)
    return Verdict(State.NOT_LOADED, "Alertmanager doesn't send the alert to the registry.")


def remove_namespace(receiver: str, signed: list[str]) -> str:
    """Return the signed name that a loaded receiver stands for, or else its own.

    The Prometheus Operator puts a namespace and a resource before each name.
    """
    return next((name for name in signed if receiver.endswith(f"/{name}")), receiver)
