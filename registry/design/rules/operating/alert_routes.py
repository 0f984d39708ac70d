"""Whether each alert route gets the alerts that it seems to get."""

from collections.abc import Sequence

from ...alerts.listing import Alert, join_first, label_by_key, name_alerts
from ...alerts.proposals import find_misquoted, propose_alerts
from ...alerts.routes import plan_alerts, select_alerts, split_words
from ...alerts.signals import SYNTHETIC_CHECK, find_signal
from ...record import pointers
from ...record.findings import Repair, Severity
from ...record.monitoring import NO_ALERTS, AlertRoute, Monitoring
from ..base import RuleResults, Scope, rule
from ..repairs import set_value

MAX_CONDITION_LENGTH = 300
QUIETEST_FIRST = ("slack", "email", "webhook", "pagerduty")


@rule("alert-route-misleading", Severity.HINT, "A route gets other alerts than it says", on=Monitoring)
def check_alert_route_misleading(scope: Scope[Monitoring]) -> RuleResults:
    """Without a list, single words of the condition select a route's alerts. Numbers and words such as “except” are
    ignored, and unknown words select every alert.

    Example: “Error rate > 5 %” also gets the alerts of the error budget, which may fire at 0.1 %. Better: a list.

    Tick the route's alerts. To change when an alert fires, change its metric.
    """
    slug = _get_slug(scope)
    alerts = plan_alerts(scope.record, slug).alerts
    for path, route in _list_routes(scope.part):
        if route.alerts or not route.condition or not route.channel or _awaits_threshold(route.condition, scope.part):
            continue
        covered = select_alerts(route, alerts, slug)
        meant = propose_alerts(route.condition, alerts, slug)
        sentences = _describe_differences(covered, meant)
        keys = list(label_by_key(meant))
        label = f"List {name_alerts(meant)}" if len(keys) <= 1 else f"List the {len(keys)} alerts that it names"
        if not keys:
            label = "Send nothing by this route"
        repair = set_value(label, f"{path}.alerts", keys or [NO_ALERTS])
        if meant and (misquoted := find_misquoted(route.condition, alerts, slug)):
            sentences.insert(0, f"Numbers in a route are ignored. The alert is “{misquoted.label}”.")
            wording = (f"{path}.condition", _write_condition(meant))
            repair = Repair(f"{label}, and reword the route", (*repair.values, wording))
        if sentences:
            fix = "Tick its alerts." if meant else "Add a metric for it, or tick its alerts."
            yield f"{path}.condition", " ".join(sentences), fix, repair


def _awaits_threshold(condition: str, monitoring: Monitoring) -> bool:
    """That blank has a finding of its own, and filling it in changes what the words select."""
    unfinished = [metric for metric in monitoring.metrics if metric.condition and metric.threshold is None]
    return any(find_signal(metric.name or "").words & split_words(condition) for metric in unfinished)


def _describe_differences(covered: Sequence[Alert], meant: Sequence[Alert]) -> list[str]:
    if not meant:
        return [f"This condition matches no alert. The route gets {name_alerts(covered)}."]
    sentences = []
    if surplus := [alert for alert in covered if alert not in meant]:
        sentences.append(f"The route also gets {name_alerts(surplus)}.")
    if missing := [alert for alert in meant if alert not in covered]:
        sentences.append(f"The route doesn't get {name_alerts(missing)}.")
    return sentences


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
            message = f"The record has no alert for {join_first(unknown)}."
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
