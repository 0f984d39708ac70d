"""Values for a design that follow from measured calls."""

import math
from typing import Any

from registry.design.record.policy import DAY_MS

from .summary import Summary

MIN_CALLS = 100
"""With fewer calls, one slow or failed call would be more than a percent."""
MAX_PER_MINUTE = 10_000_000
MAX_LATENCY_MS = 3_600_000
MIN_TIMEOUT_MS = 250
LEVELS = (("99.9", "0.1"), ("99.5", "0.5"), ("99", "1"), ("98", "2"), ("95", "5"))
"""Availabilities with their error rates, the strictest first."""


def round_up(number: float, maximum: int) -> int:
    """Return the next number that people would write, such as 1,500."""
    magnitude: int = 10 ** math.floor(math.log10(max(number, 1)))
    steps = (math.ceil(step * magnitude) for step in (1, 1.2, 1.5, 2, 2.5, 3, 4, 5, 6, 8, 10))
    return min(next(step for step in steps if step >= number), maximum)


def propose_latency_ms(summary: Summary) -> int | None:
    """Return a p99 that the calls met. None if that isn't known."""
    p99 = summary.estimate_p99_ms()
    if p99 is None or p99.high == math.inf or summary.timed_calls < MIN_CALLS:
        return None
    return round_up(p99.high, MAX_LATENCY_MS)


def propose_timeout_ms(summary: Summary) -> int | None:
    latency_ms = propose_latency_ms(summary)
    return None if latency_ms is None else round_up(max(2 * latency_ms, MIN_TIMEOUT_MS), DAY_MS)


def propose_level(summary: Summary) -> tuple[str, str] | None:
    """Return the strictest availability and error rate that allow twice the failures, and one more."""
    if summary.calls < MIN_CALLS:
        return None
    needed_percent = 100 * (2 * summary.failed + 1) / summary.calls
    return next((level for level in LEVELS if float(level[1]) >= needed_percent), None)


def apply_measurements(document: dict[str, Any], summary: Summary) -> None:
    """Replace the defaults of a new record, which has one contract, by what was measured."""
    [contract] = document["contracts"]
    policy = contract["policy"]
    sla = document.setdefault("sla", {})
    # Telemetry doesn't show whether a call may be repeated, so a person has to decide that.
    contract.pop("idempotent", None)
    contract.pop("idempotency_header", None)
    load = contract["expected_requests_per_minute"] = round_up(summary.usual_per_minute, MAX_PER_MINUTE)
    limits = policy["rate_limit"]
    limit = max(limits["requests_per_minute"], round_up(3 * summary.peak_per_minute, MAX_PER_MINUTE))
    limits["requests_per_minute"] = limit
    limits["burst_per_second"] = max(limits["burst_per_second"], limit // 30)
    limits["daily_quota"] = max(limits["daily_quota"], min(limit * 720, 10**10))
    breaker = policy["circuit_breaker"]
    breaker["window_seconds"] = max(breaker["window_seconds"], math.ceil(120 * breaker["minimum_calls"] / load))
    if timeout_ms := propose_timeout_ms(summary):
        retry = policy["retry"]
        timeouts = policy["timeouts"]
        retry["attempt_timeout_ms"] = timeouts["read_ms"] = timeout_ms
        timeouts["connect_ms"] = min(timeouts["connect_ms"], timeout_ms // 2)
        longest_ms = (retry["max_retries"] + 1) * timeout_ms + retry["max_delay_ms"]
        timeouts["total_ms"] = round_up(longest_ms, DAY_MS)
    if latency_ms := propose_latency_ms(summary):
        sla["latency_p99_ms"] = latency_ms
    if level := propose_level(summary):
        sla["availability_percent"], sla["error_rate_percent"] = level
