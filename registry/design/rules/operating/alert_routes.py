"""Whether each alert route gets the alerts that it seems to get."""

from collections.abc import Iterable, Sequence
from dataclasses import replace

from ...alerts.conditions import Meaning
from ...alerts.listing import Alert, join_names, label_by_key, name_alerts
from ...alerts.misleading import find_mismatch
from ...alerts.routes import plan_alerts, split_words
from ...alerts.signals import SYNTHETIC_CHECK, find_signal
from ...record import DesignRecord, pointers
from ...record.findings import Finding, Repair, Severity
from ...record.monitoring import NO_ALERTS, AlertRoute, Monitoring
from ..base import RuleResults, Scope, rule
from ..repairs import set_value

MISLEADING_RULE = "alert-route-misleading"
MAX_CONDITION_LENGTH = 300
QUIETEST_FIRST = ("slack", "email", "webhook", "pagerduty")


@rule(MISLEADING_RULE, Severity.ERROR, "A route may get other alerts than it says", on=Monitoring)
def check_alert_route_misleading(scope: Scope[Monitoring]) -> RuleResults:
    """Without a list, single words of the condition select a route's alerts. That is only accepted if the registry
    understands every word, and the route gets exactly what they name. For a route that was signed with the same
    condition and receiver, this is only a suggestion.

    Bad: “Anything except latency”, which gets only the alert about latency. Good: “Latency”, or a list.

    Tick the route's alerts. To change when an alert fires, change its metric.
    """
    slug = _get_slug(scope)
    plan = plan_alerts(scope.record, slug)
    for path, route in _list_routes(scope.part):
        mismatch = find_mismatch(route, plan.alerts, slug)
        is_understood = mismatch is None or mismatch.meaning is not None
        if is_understood and _awaits_threshold(route.condition or "", scope.part):
            continue
        place, fix = f"{path}.condition", "Tick its alerts, or list them in its field “alerts”."
        if mismatch and mismatch.meaning:
            yield place, mismatch.describe(), fix, _build_repair(path, mismatch.meaning)
        elif mismatch:
            # A guess is no repair: change sets apply those unseen.
            yield place, mismatch.describe(), fix
        elif route in plan.idle_routes and route.condition:
            message = "This condition matches no alert. The route gets no alerts."
            repair = _build_repair(path, Meaning([]))
            yield place, message, "Add a metric for it, or tick its alerts.", Severity.HINT, repair


def excuse_signed_routes(findings: Iterable[Finding], record: DesignRecord, signed: DesignRecord) -> list[Finding]:
    """Return the findings, with only a hint for each misleading route that `signed` already has."""
    signed_routes = {_identify(route) for route in signed.monitoring.alert_routes}
    signed_paths = set()
    for path, route in _list_routes(record.monitoring):
        if _identify(route) in signed_routes:
            signed_paths.add(f"monitoring.{path}.condition")
    excused = []
    for finding in findings:
        is_signed = finding.code == MISLEADING_RULE and finding.path in signed_paths
        excused.append(replace(finding, severity=Severity.HINT) if is_signed else finding)
    return excused


def _identify(route: AlertRoute) -> tuple[object, ...]:
    """Return what makes two routes the same. The escalation doesn't decide who gets what."""
    return route.condition, route.channel, route.target, route.alerts


def _build_repair(path: str, meaning: Meaning) -> Repair:
    keys = list(label_by_key(meaning.alerts))
    if not keys:
        return set_value("Send nothing by this route", f"{path}.alerts", [NO_ALERTS])
    label = f"List {name_alerts(meaning.alerts)}" if len(keys) == 1 else f"List the {len(keys)} alerts that it names"
    repair = set_value(label, f"{path}.alerts", keys)
    if not meaning.misquoted:
        return repair
    wording = (f"{path}.condition", _write_condition(meaning.alerts))
    return Repair(f"{label}, and reword the route", (*repair.values, wording))


def _awaits_threshold(condition: str, monitoring: Monitoring) -> bool:
    """Whether the words name a metric whose threshold is still blank.

    That blank has a finding of its own, and filling it in changes what the words select.
    """
    unfinished = [metric for metric in monitoring.metrics if metric.condition and metric.threshold is None]
    return any(find_signal(metric.name or "").words & split_words(condition) for metric in unfinished)


def _write_condition(alerts: Sequence[Alert]) -> str:
    condition = "; ".join(alert.label for alert in alerts)
    return condition if len(condition) <= MAX_CONDITION_LENGTH else "The listed alerts"


@rule("listed-alert-unknown", Severity.HINT, "A route lists an alert that doesn't exist", on=Monitoring)
def check_listed_alert_unknown(scope: Scope[Monitoring]) -> RuleResults:
    """A route lists an alert by the name of its metric. A metric only has an alert if it has a condition and a
    threshold, and the error budget only if the service levels state an availability or an error rate.

    Bad: error_rate, for the metric integration_orders_error_rate. Good: the whole name.

    Tick the route's alerts again, or complete the metric.
    """
    keys = label_by_key(plan_alerts(scope.record, _get_slug(scope)).alerts)
    for path, route in _list_routes(scope.part):
        unknown = [f"“{key}”" for key in route.alerts if key not in keys]
        if unknown and route.alerts != (NO_ALERTS,):
            existing_keys = [key for key in route.alerts if key in keys]
            repair = set_value("List only alerts that exist", f"{path}.alerts", existing_keys or [NO_ALERTS])
            message = f"The record has no alert for {join_names(unknown)}."
            yield f"{path}.alerts", message, "Tick the route's alerts again, or complete the metric.", repair


@rule("alert-for-nobody", Severity.HINT, "No route's condition mentions an alert", on=Monitoring)
def check_alert_for_nobody(scope: Scope[Monitoring]) -> RuleResults:
    """An alert that no route selects fires without reaching anybody.

    Example: an alert on latency, and routes only for the breaker and errors. Better: a further route to a chat.

    Add a route for the other alerts, or tick them on an existing route.
    """
    routes = scope.part.alert_routes
    if not all(route.channel and route.target for route in routes):
        return
    if any(metric.condition and metric.threshold is None for metric in scope.part.metrics):
        return
    plan = plan_alerts(scope.record, _get_slug(scope))
    unrouted = [alert for alert in plan.alerts if not plan.list_receivers(alert)]
    # Every record has these alerts, whether or not its authors want them.
    if not plan.routes or all(alert.is_about_budget or alert.signal is SYNTHETIC_CHECK for alert in unrouted):
        return
    quietest = min(plan.routes, key=lambda route: QUIETEST_FIRST.index(route.channel))
    new_route = {
        "condition": "Other alerts",
        "channel": quietest.channel,
        "target": quietest.target,
        "escalation": quietest.escalation,
        "alerts": list(label_by_key(unrouted)),
    }
    rows = [route.model_dump(mode="json", exclude_defaults=True) for route in routes]
    repair = set_value(f"Add a route to {quietest.target}", "alert_routes", [*rows, new_route])
    yield "alert_routes", f"Nobody gets {name_alerts(unrouted)}.", "Add a route, or tick them on a route.", repair


def _get_slug(scope: Scope[Monitoring]) -> str:
    return scope.catalog.slug if scope.catalog else ""


def _list_routes(monitoring: Monitoring) -> list[tuple[str, AlertRoute]]:
    steps = pointers.list_item_steps(monitoring.alert_routes)
    return [(f"alert_routes{step}", route) for step, route in zip(steps, monitoring.alert_routes, strict=True)]
