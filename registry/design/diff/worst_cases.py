"""Computes the worst case of a call, in which every attempt fails."""

from ..record.policy import CircuitBreaker, Policy
from .consequence import NEVER


def compute_first_failure_ms(policy: Policy) -> int | None:
    """Return the maximum time until the first attempt fails."""
    timeouts = policy.timeouts
    attempt = policy.retry.attempt_timeout_ms
    if attempt is None and timeouts.read_ms is not None:
        attempt = timeouts.read_ms + (timeouts.connect_ms or 0)
    return min((limit for limit in (attempt, timeouts.total_ms) if limit is not None), default=None)


def compute_opens_after_ms(policy: Policy, calls_per_minute: int | None) -> float | None:
    """Return how long all calls must fail until the circuit breaker opens, assuming evenly distributed calls. Return
    None if too little is stated.

    At first, the window still contains earlier successful calls.
    """
    breaker = policy.circuit_breaker
    by_percent_ms = _compute_percent_reached_ms(breaker, calls_per_minute)
    if breaker.consecutive_failures is None:
        return by_percent_ms
    if not calls_per_minute:
        return None
    return min(by_percent_ms or NEVER, breaker.consecutive_failures * 60_000 / calls_per_minute)


def _compute_percent_reached_ms(breaker: CircuitBreaker, calls_per_minute: int | None) -> float | None:
    if breaker.failure_percent is None or breaker.window_seconds is None:
        return None
    if calls_per_minute is not None and breaker.minimum_calls is not None:
        if calls_per_minute * breaker.window_seconds // 60 < breaker.minimum_calls:
            return NEVER
    # That share of the window in ms: percent / 100 × seconds × 1,000.
    return breaker.failure_percent * breaker.window_seconds * 10
