"""Keeps the alerts of one outage from notifying the same people twice, or outlasting the outage by hours.

This is part of the rules and not left to Alertmanager's inhibition, which never reports that an inhibited alert ended,
and sends a slow alert as soon as the fast one is over.
"""

from registry.design.alerts.listing import BUDGET, Alert
from registry.design.alerts.routes import SEVERITIES, Plan
from registry.design.alerts.signals import SIGNALS, SYNTHETIC_CHECK

from . import since_closing
from .conditions import build_condition
from .subject import Subject

OUTAGE_SEVERITIES = ("critical", "high")
SYMPTOMS = (SIGNALS["error_rate"], SIGNALS["latency_p99_ms"])
"""What an outage raises besides the circuit breaker. Both are computed from the last five minutes."""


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
    if yields_to_breaker(plan, alert):
        return _yield_to_breaker(subject, plan, alert, expression)
    return expression


def _yield_to_faster_budgets(subject: Subject, plan: Plan, alert: Alert, expression: str) -> str:
    faster = [other for other in plan.alerts if other.metric == BUDGET and other.threshold > alert.threshold]
    names = [other.name for other in faster if _can_replace(plan, other, alert)]
    if not names:
        return expression
    recently_firing = f"max_over_time({_select_firing(subject, names)}[{alert.window}])"
    return f"({expression}) unless on (environment) {recently_firing}"


def yields_to_breaker(plan: Plan, alert: Alert) -> bool:
    """Whether the alert gives way to that of an open breaker, because it would only repeat it."""
    if alert.metric == BUDGET or alert.signal not in SYMPTOMS or alert.condition != "above":
        return False
    breakers = _list_breakers(plan)
    return bool(breakers) and all(breaker.is_open_breaker for breaker in breakers)


def _list_breakers(plan: Plan) -> list[Alert]:
    return [alert for alert in plan.alerts if alert.signal is SIGNALS["circuit_open"]]


def _yield_to_breaker(subject: Subject, plan: Plan, alert: Alert, expression: str) -> str:
    unless = "unless on (environment, contract)"
    firing = _select_firing(subject, [SIGNALS["circuit_open"].alert])
    quiet = (
        f"max_over_time({firing}[{since_closing.AFTER_BREAKER}]) {unless} {since_closing.build_breach(subject, alert)}"
    )
    if not all(_can_replace(plan, breaker, alert) for breaker in _list_breakers(plan)):
        # Its own receivers must hear of the outage, and it lasts for them until the later calls are fine.
        own = "ALERTS" + subject.select(f'metric="{alert.metric}"', f'alertname="{alert.name}"', 'alertstate="firing"')
        quiet += f" unless {firing} {unless} ({own} {unless} {since_closing.compare(subject, alert, '<=')})"
    return f"({expression}) {unless} ({quiet})"


def _can_replace(plan: Plan, replacement: Alert, alert: Alert) -> bool:
    """Return whether the replacement is at least as severe, and reaches everyone whom the alert would reach."""
    if SEVERITIES.index(replacement.severity) > SEVERITIES.index(alert.severity):
        return False
    return set(plan.list_receivers(replacement)) >= set(plan.list_receivers(alert))


def _select_firing(subject: Subject, names: list[str]) -> str:
    return "ALERTS" + subject.select(f'alertname=~"{"|".join(names)}"', 'alertstate="firing"')
