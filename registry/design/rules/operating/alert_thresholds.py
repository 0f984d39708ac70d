"""Whether the threshold of an alert can be measured as it is written."""

from decimal import Decimal

from ...alerts.listing import format_decimal
from ...alerts.signals import SIGNALS, find_bucket, find_signal
from ...quantities.times import get_unit_seconds
from ...record import DesignRecord
from ...record.durations import format_ms
from ...record.findings import Severity
from ...record.monitoring import Metric
from ..base import RuleResults, Scope, rule
from ..repairs import set_value

LATENCY = SIGNALS["latency_p99_ms"]


@rule("latency-alert-estimated", Severity.HINT, "A latency threshold that can't be measured", on=Metric)
def check_latency_alert_estimated(scope: Scope[Metric]) -> RuleResults:
    """Calls are counted in buckets, such as from 500 ms to 1 s. Inside a bucket the p99 is an estimate, so an alert
    above 800 ms also fires if every call takes 550 ms.

    Example: above 800 ms. Better: above 500 ms, or above 1 s.

    Use the limit of a bucket: 5, 10, 25, 50, 100, 250 or 500 ms, or 1, 2.5, 5 or 10 s.
    """
    metric = scope.part
    if find_signal(metric.name or "") is not LATENCY or metric.condition not in ("above", "below"):
        return
    factor = LATENCY.get_factor(metric.unit or "")
    if factor is None or metric.threshold is None:
        return
    bucket = find_bucket(Decimal(metric.threshold) * factor)
    if bucket is None:
        return
    lower, upper = bucket
    limit = upper if metric.condition == "above" and _can_exceed(scope.record, upper) else lower
    message = f"The latency buckets jump from {format_ms(lower)} to {format_ms(upper)}, so the alert may fire wrongly."
    repair = set_value(f"Set the threshold to {format_ms(limit)}", "threshold", format_decimal(limit / factor))
    yield "threshold", message, f"Use {format_ms(limit)}.", repair


def _can_exceed(record: DesignRecord, latency_ms: int) -> bool:
    """Whether a slower call than that could be counted before a timeout ends it."""
    if latency_ms == LATENCY.most:
        return False
    for contract in record.contracts:
        policy = contract.policy
        timeouts = (policy.timeouts.read_ms, policy.timeouts.total_ms, policy.retry.attempt_timeout_ms)
        if all(timeout is None or timeout > latency_ms for timeout in timeouts):
            return True
    return not record.contracts


@rule("lag-alert-in-time", Severity.HINT, "Consumer lag in a unit of time", on=Metric)
def check_lag_alert_in_time(scope: Scope[Metric]) -> RuleResults:
    """Brokers report the lag as a number of messages. The alert compares that number with the threshold, whatever
    its unit.

    Bad: consumer_lag above 60 seconds. Good: above 1,000 messages.

    State how many messages may wait. For their age, export a metric with a name of your own.
    """
    metric = scope.part
    if find_signal(metric.name or "") is not SIGNALS["consumer_lag"] or metric.threshold is None:
        return
    if any(get_unit_seconds(word.strip(".()")) for word in (metric.unit or "").lower().split()[:1]):
        message = f"The threshold counts as {metric.threshold} messages, not as {metric.threshold} {metric.unit}."
        repair = set_value("Set the unit to messages", "unit", "messages")
        yield "unit", message, "State how many messages may wait.", repair
