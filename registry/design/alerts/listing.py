"""The alerts of a design record: each metric's own condition, and how fast the error budget is used."""

import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from decimal import Decimal, InvalidOperation

from ..phrases import format_count, join_words, upper_first
from ..record import DesignRecord
from ..record.base import spell_duration, to_seconds
from ..record.monitoring import NO_ALERTS, Metric
from ..record.sla import ServiceLevels
from .breaker_delays import list_breaker_delays
from .signals import CUSTOM, MISSING_DATA, MISSING_FILE, SIGNALS, SYNTHETIC_CHECK, Signal, find_bucket, find_signal

NAME = re.compile(r"[a-zA-Z_:][a-zA-Z0-9_:]*")
BUDGET = "error_budget"
"""The `metric` label of alerts about the error budget."""
CHECK = "synthetic_check"
"""The `metric` label of alerts about synthetic checks."""
BURN_RATES = (
    (Decimal("14.4"), "1h", "5m", "critical"),
    (Decimal(6), "6h", "30m", "high"),
    (Decimal(1), "3d", "6h", "medium"),
)
"""How many times faster than allowed the budget is used, in which two windows, and the severity (Site Reliability
Workbook, chapter 5).
"""
LONG_WINDOWS = {short: long for _, long, short, _ in BURN_RATES}
MAX_NAMED = 3
MAX_BUDGET_DELAY_S = 300
"""Alerts of the error budget wait as long as that of an open breaker, but no longer than this."""
SLOW_BURN_DELAYS_S = {"6h": 300, "3d": 900}
"""In an outage, the fastest alert starts within this time, and replaces the slower ones before they notify anyone."""
ERROR_ALERTS = (SIGNALS["error_rate"].alert, *(f"IntegrationErrorBudget{window}" for _, window, _, _ in BURN_RATES))
FAILING_CALL_ALERTS = (
    *ERROR_ALERTS,
    SIGNALS["latency_p99_ms"].alert,
    SIGNALS["circuit_open"].alert,
    SYNTHETIC_CHECK.alert,
)


@dataclass(frozen=True, slots=True, eq=False)
class Alert:
    """An alert. `threshold` is in the unit of its signal; for the error budget, it is the share of failed calls."""

    name: str
    metric: str
    signal: Signal
    is_histogram: bool
    condition: str
    threshold: Decimal
    for_seconds: int
    """How many seconds the condition must last."""
    severity: str
    meaning: str
    """The condition in words, such as "error rate above 5 %"."""
    scope: tuple[tuple[str, str], ...] = ()
    """The labels and values to which it is limited, such as one contract."""
    excluded: tuple[tuple[str, str], ...] = ()
    """The labels and values that it leaves to another alert."""
    window: str = "5m"
    """The period of its value, if that is a share of failed calls."""

    @property
    def key(self) -> str:
        """The name by which a route lists it. The alerts of several breakers share one."""
        return f"{BUDGET}_{LONG_WINDOWS[self.window]}" if self.is_about_budget else self.metric

    @property
    def is_about_budget(self) -> bool:
        return self.metric == BUDGET and self.signal is not CUSTOM

    @property
    def is_about_calls(self) -> bool:
        """Whether telemetry can supply its value."""
        return self.signal in (SIGNALS["requests_total"], SIGNALS["error_rate"], SIGNALS["latency_p99_ms"])

    def applies_in(self, environment: str) -> bool:
        if ("environment", environment) in self.excluded:
            return False
        return dict(self.scope).get("environment", environment) == environment

    @property
    def is_about_failures(self) -> bool:
        """Whether its value is the percentage of calls that failed."""
        return self.signal is SIGNALS["error_rate"] and self.condition == "above"

    @property
    def is_open_breaker(self) -> bool:
        """Whether it is raised by an open circuit breaker, and not by a closed one."""
        return self.signal is SIGNALS["circuit_open"] and _means_yes(self.condition, self.threshold)

    @property
    def title(self) -> str:
        """The meaning with a capital letter, unless it begins with the name of a metric."""
        return self.meaning if self.signal is CUSTOM else upper_first(self.meaning)

    @property
    def label(self) -> str:
        """The title for pages. For the error budget, it gives the share of calls instead of a factor."""
        if not self.is_about_budget:
            return self.title
        period = {"5m": "1 hour", "30m": "6 hours", "6h": "3 days"}[self.window]
        return f"Error budget: more than {format_decimal(100 * self.threshold)} % of calls fail in {period}"


@dataclass(frozen=True, slots=True)
class Omission:
    """Something in the record that can't be monitored, and why."""

    what: str
    reason: str

    def __str__(self) -> str:
        return f"Left out: {self.what}. {self.reason}"


def list_alerts(record: DesignRecord) -> Iterator[Alert | Omission]:
    """Yield the alerts in the order of the record, then those of the service levels."""
    metric_alerts = list(_list_metric_alerts(record))
    yield from metric_alerts
    delays = [alert.for_seconds for alert in metric_alerts if isinstance(alert, Alert) and alert.is_open_breaker]
    if not delays and any(delay.seconds for delay in list_breaker_delays(record)):
        reason = "It needs a metric named integration_…_circuit_open with the condition “equals 1”."
        yield Omission("alert of open circuit breakers", reason)
    yield from _list_burn_rate_alerts(record, min(max(delays, default=0), MAX_BUDGET_DELAY_S))
    yield _build_check_alert()


def label_by_key(alerts: Iterable[Alert]) -> dict[str, str]:
    """Return what a route can list, each with the conditions of its alerts."""
    labels: dict[str, list[str]] = {}
    for alert in alerts:
        labels.setdefault(alert.key, []).append(alert.label)
    return {key: "; ".join(conditions) for key, conditions in labels.items()}


def _list_metric_alerts(record: DesignRecord) -> Iterator[Alert | Omission]:
    seen: set[str] = set()
    for metric in record.monitoring.metrics:
        problem = _check_name(metric.name or "", seen)
        if problem:
            yield Omission(f"metric {metric.name or 'without a name'}", problem)
            continue
        assert metric.name
        seen.add(metric.name)
        if not metric.condition and not metric.threshold:
            continue
        alert = _build_alert(metric, metric.name)
        if isinstance(alert, Alert) and alert.is_open_breaker:
            yield from _split_by_delay(record, alert)
        else:
            yield alert


def _split_by_delay(record: DesignRecord, alert: Alert) -> Iterator[Alert]:
    """Yield the alert of open breakers once for each delay, because a rule has only one."""
    for delay in list_breaker_delays(record, at_least=alert.for_seconds):
        meaning = alert.signal.title
        if delay.labels:
            meaning += " of " + " in ".join(value for _, value in delay.labels)
        elif delay.excluded:
            meaning += " of another contract"
        if delay.seconds:
            meaning += " for " + spell_duration(f"PT{delay.seconds}S")
        yield replace(alert, for_seconds=delay.seconds, meaning=meaning, scope=delay.labels, excluded=delay.excluded)


def _means_yes(condition: str, threshold: Decimal) -> bool:
    """Whether the condition holds for 1 and not for 0, for a metric that has only these two values."""
    return threshold == {"equals": 1, "above": 0}.get(condition)


def compute_allowed_share(sla: ServiceLevels) -> Decimal | None:
    """Return the share of calls that may fail, from the availability or else the error rate."""
    if sla.availability_percent is not None:
        return 1 - Decimal(sla.availability_percent) / 100
    return None if sla.error_rate_percent is None else Decimal(sla.error_rate_percent) / 100


def _check_name(name: str, seen: set[str]) -> str:
    if not NAME.fullmatch(name):
        return "Prometheus accepts letters, digits and underscores in a name."
    return "It is listed twice." if name in seen else ""


def _build_alert(metric: Metric, name: str) -> Alert | Omission:
    signal = find_signal(name)
    condition = metric.condition or ""
    unit = metric.unit or ""
    threshold = _parse_decimal(metric.threshold)
    if not condition or threshold is None:
        return Omission(f"alert of {name}", "It needs a condition and a threshold that is a number.")
    factor = signal.get_factor(unit)
    if factor is None:
        return Omission(f"alert of {name}", f"Its threshold must be in {signal.unit}, not in {unit}.")
    threshold *= factor
    if reason := _explain_constant(signal, condition, threshold):
        return Omission(f"alert of {name}", reason)
    is_histogram = signal is CUSTOM and metric.type == "histogram"
    for_seconds = to_seconds(metric.lasting) if metric.lasting else 0
    threshold_text = f"{format_decimal(threshold)} {signal.unit or unit}".strip()
    meaning = f"{signal.title or name} {condition} {threshold_text}"
    if signal is MISSING_DATA and _means_yes(condition, threshold):
        meaning = "no data from any caller"
    if signal is MISSING_FILE and _means_yes(condition, threshold):
        meaning = "a file is missing"
    if metric.lasting and for_seconds:
        meaning += f" for {spell_duration(metric.lasting)}"
    if signal is SIGNALS["latency_p99_ms"] and (bucket := find_bucket(threshold)):
        meaning += f", estimated between {bucket[0]} and {bucket[1]} ms"
    return Alert(
        signal.alert, name, signal, is_histogram, condition, threshold, for_seconds, metric.severity or "medium",
        meaning,
    )  # fmt: skip


def _explain_constant(signal: Signal, condition: str, threshold: Decimal) -> str:
    """Return why the alert would always be raised, or never. Empty if it can be both."""
    if condition == "equals" and signal.is_measured:
        return "A measured value never equals a number exactly. Use above or below."
    minimum, maximum = signal.minimum, signal.most
    above = maximum is not None and threshold >= maximum
    below = minimum is not None and (threshold <= minimum if condition == "below" else threshold < minimum)
    if (above and condition == "above") or (condition == "equals" and maximum is not None and threshold > maximum):
        return f"The value is never more than {format_decimal(maximum or threshold)}."
    if below and signal.is_measured and condition == "above":
        return f"Values below {format_decimal(minimum or threshold)} can't be told apart."
    if below:
        return f"The value is never less than {format_decimal(minimum or Decimal(0))}."
    if condition == "below" and maximum is not None and threshold > maximum:
        return f"The value is never more than {format_decimal(maximum)}."
    return ""


def _build_check_alert() -> Alert:
    """Return the alert for failed synthetic checks. It is never raised while none runs."""
    return Alert(
        SYNTHETIC_CHECK.alert, CHECK, SYNTHETIC_CHECK, False, "below", Decimal(1), 0, "high", "synthetic check failed"
    )


def _list_burn_rate_alerts(record: DesignRecord, delay: int) -> Iterator[Alert | Omission]:
    allowed = compute_allowed_share(record.sla)
    if not allowed:
        reason = "The service levels state neither availability nor error rate." if allowed is None else "It is 0."
        yield Omission("alerts of the error budget", reason)
        return
    for factor, long, short, severity in BURN_RATES:
        limit = factor * allowed
        if limit >= 1:
            yield Omission(f"alert of the error budget over {long}", "It would need more failures than calls.")
            continue
        seconds = delay + SLOW_BURN_DELAYS_S.get(long, 0)
        meaning = f"error budget used {format_decimal(factor)} times as fast as the service levels allow"
        yield Alert(
            f"IntegrationErrorBudget{long}", BUDGET, SIGNALS["error_rate"], False, "above", limit, seconds, severity,
            meaning if factor != 1 else "error budget used faster than the service levels allow",
            window=short,
        )  # fmt: skip


def format_decimal(number: Decimal) -> str:
    """Format a number without an exponent and without zeros at the end."""
    text = format(number, "f")
    return text.rstrip("0").rstrip(".") if "." in text else text


def _parse_decimal(text: str | None) -> Decimal | None:
    try:
        number = Decimal(text or "")
    except InvalidOperation:
        return None
    return number if number.is_finite() else None


def name_alerts(alerts: Sequence[Alert]) -> str:
    """Return the first labels for a sentence. The alerts of the error budget are only counted."""
    names = [f"“{alert.label}”" for alert in alerts if not alert.is_about_budget]
    if budget_count := len(alerts) - len(names):
        names.append(f"{format_count(budget_count, 'alert', 'alerts')} of the error budget")
    return join_names(names) if names else NO_ALERTS


def join_names(names: list[str]) -> str:
    return join_words(names if len(names) <= MAX_NAMED + 1 else [*names[:MAX_NAMED], "others"])
