"""Keeps the alerts of one outage from notifying the same people twice, or outlasting the outage by hours.

This is part of the rules and not left to Alertmanager's inhibition, which never reports that an inhibited alert ended,
and sends a slow alert as soon as the fast one is over.
"""

from registry.design.alerts.listing import BUDGET, Alert
from registry.design.alerts.routes import SEVERITIES, Plan
from registry.design.alerts.signals import SIGNALS, SYNTHETIC_CHECK

from .conditions import build_condition
from .subject import Subject

OUTAGE_SEVERITIES = ("critical", "high")
SYMPTOMS = (SIGNALS["error_rate"], SIGNALS["latency_p99_ms"])
"""What an outage raises besides the circuit breaker. Both are computed from the last five minutes."""
AFTER_BREAKER = "6m"
"""Those five minutes, and one for the last report."""


def is_about_outage(alert: Alert) -> bool:
    """Return whether the alert is urgent and says that calls fail. Such alerts share one notification."""
    if alert.severity not in OUTAGE_SEVERITIES:
        return False
    return alert.signal in (SIGNALS["circuit_open"], SYNTHETIC_CHECK, *SYMPTOMS)


def build_expression(subject: Subject, plan: Plan, alert: Alert) -> str:
    """Return the alert's expression, without the times at which it would only repeat another alert."""
    expression = build_condition(subject, alert)
    if alert.metric == BUDGET:
        return _yield_to_faster_budgets(subject, plan, alert, expression)
    if alert.signal in SYMPTOMS and alert.condition == "above":
        return _yield_to_breaker(subject, plan, alert, expression)
    return expression


def _yield_to_faster_budgets(subject: Subject, plan: Plan, alert: Alert, expression: str) -> str:
    faster = [other for other in plan.alerts if other.metric == BUDGET and other.threshold > alert.threshold]
    names = [other.name for other in faster if _can_replace(plan, other, alert)]
    if not names:
        return expression
    recently_firing = f"max_over_time({_select_firing(subject, names)}[{alert.window}])"
    return f"({expression}) unless on (environment) {recently_firing}"


def _yield_to_breaker(subject: Subject, plan: Plan, alert: Alert, expression: str) -> str:
    breakers = [other for other in plan.alerts if other.signal is SIGNALS["circuit_open"]]
    if not breakers or not all(breaker.is_open_breaker for breaker in breakers):
        return expression
    firing = _select_firing(subject, [breakers[0].name])
    quiet = f"max_over_time({firing}[{AFTER_BREAKER}])"
    if not all(_can_replace(plan, breaker, alert) for breaker in breakers):
        # Its own receivers must hear of the outage, but it ends when the breaker closes.
        quiet = f"({quiet} unless {firing})"
    return f"({expression}) unless on (environment, contract) {quiet}"


def _can_replace(plan: Plan, replacement: Alert, alert: Alert) -> bool:
    """Return whether the replacement is at least as severe, and reaches everyone whom the alert would reach."""
    if SEVERITIES.index(replacement.severity) > SEVERITIES.index(alert.severity):
        return False
    return set(plan.list_receivers(replacement)) >= set(plan.list_receivers(alert))


def _select_firing(subject: Subject, names: list[str]) -> str:
    return "ALERTS" + subject.select(f'alertname=~"{"|".join(names)}"', 'alertstate="firing"')
