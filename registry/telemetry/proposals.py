"""Values for a design that follow from measured calls."""

import math

from .current import BROKEN_SHARE
from .summary import Summary

MIN_CALLS = 100
"""With fewer calls, one slow or failed call would be more than a percent."""
MAX_PER_MINUTE = 10_000_000
MAX_LATENCY_MS = 3_600_000
MIN_LATENCY_MS = 100
MIN_TIMEOUT_MS = 250
LOAD_HEADROOM = 1.5
MAX_ALERT_PERCENT = 50


def round_up(number: float, maximum: int) -> int:
    """Return the next number that people would write, such as 1,500."""
    magnitude: int = 10 ** math.floor(math.log10(max(number, 1)))
    steps = (math.ceil(step * magnitude) for step in (1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10))
    return min(next(step for step in steps if step >= number), maximum)


def propose_latency_ms(summary: Summary) -> int | None:
    """Return a p99 that the calls meet with room to spare. None if that isn't known."""
    p99 = summary.estimate_p99_ms()
    if p99 is None or p99.high == math.inf or summary.timed_calls < MIN_CALLS:
        return None
    return round_up(max(2 * p99.high, MIN_LATENCY_MS), MAX_LATENCY_MS)


def propose_timeout_ms(summary: Summary) -> int | None:
    latency_ms = propose_latency_ms(summary)
    return None if latency_ms is None else max(latency_ms, MIN_TIMEOUT_MS)


def propose_load(summary: Summary) -> int:
    return round_up(LOAD_HEADROOM * summary.usual_per_minute, MAX_PER_MINUTE)


def propose_alert_percent(summary: Summary) -> int:
    """Return an error rate that the usual failures don't reach."""
    return round_up(max(2 * summary.error_percent, 100 * BROKEN_SHARE), MAX_ALERT_PERCENT)
