"""The calls since a circuit breaker closed. The usual five minutes would still include those of the outage.

While the breaker's alert fires, rules copy the counters. The last copy is what they are compared with afterwards.
"""

from collections.abc import Iterator

from registry.design.alerts.listing import Alert, format_decimal
from registry.design.alerts.signals import SIGNALS

from .conditions import MIN_FAILURES, MIN_TIMED_CALLS
from .subject import Subject, restore_environment

LAST_REPORT = "1m"
"""Until every instance has reported, new failures may be from before the breaker closed."""
AFTER_BREAKER = "6m"
"""After this time, the usual five minutes only have later calls."""
CALLS, FAILURES, BUCKETS = (f"contract:{name}:at_closing" for name in ("calls", "failed_calls", "latency_ms_bucket"))
_PARTS = {
    CALLS: ("requests_total", "rejected_total"),
    FAILURES: ("failures_total", "rejected_total"),
    BUCKETS: ("latency_ms_bucket",),
}


def list_copies(subject: Subject, alert: Alert) -> Iterator[tuple[str, str]]:
    """Yield the recorded metrics that the alert needs, with their expressions."""
    firing = "ALERTS" + subject.select(f'alertname="{SIGNALS["circuit_open"].alert}"', 'alertstate="firing"')
    was_open = f"({firing} or max_over_time({firing}[{LAST_REPORT}]))"
    for name in (CALLS, FAILURES) if alert.is_about_failures else (BUCKETS,):
        yield name, f"{_build_total(subject, name)} and on (environment, contract) {was_open}"


def build_breach(subject: Subject, alert: Alert) -> str:
    """Return an expression for the contracts whose calls since the closing are enough, and above the threshold."""
    if alert.is_about_failures:
        minimum = f"{_build_growth(subject, FAILURES)} >= {MIN_FAILURES}"
    else:
        minimum = f"{_build_growth(subject, BUCKETS)} >= {MIN_TIMED_CALLS}"
    return f"({compare(subject, alert, '>')} and on (environment, contract) {minimum})"


def compare(subject: Subject, alert: Alert, operator: str) -> str:
    """Compare these calls with the threshold. No comparison is true while there are none."""
    if alert.is_about_failures:
        measured = f"100 * {_build_growth(subject, FAILURES)} / {_build_growth(subject, CALLS)}"
    else:
        measured = f"histogram_quantile(0.99, {_build_growth(subject, BUCKETS)})"
    return f"{measured} {operator} {format_decimal(alert.threshold)}"


def _build_total(subject: Subject, name: str) -> str:
    counters = " + ".join(f"registry_integration_{part}{subject.registry_selector}" for part in _PARTS[name])
    return f"max by (environment, contract, le) ({restore_environment(counters)})"


def _build_growth(subject: Subject, name: str) -> str:
    copy = f"max by (environment, contract, le) (last_over_time({name}{subject.selector}[{AFTER_BREAKER}]))"
    return f"({_build_total(subject, name)} - {copy})"
