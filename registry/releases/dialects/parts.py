"""Circuit breakers and rate limits, as several dialects read them."""

from typing import NamedTuple

from registry.design.record.durations import format_seconds
from registry.design.record.findings import Severity

from .base import TRIGGERS, Contract, Loss

ACTIONS = {
    "burst_per_second": "burst_action",
    "requests_per_minute": "requests_per_minute_action",
    "daily_quota": "daily_action",
}
DEFAULT_MINIMUM_RETRIES = 3


class Breaker(NamedTuple):
    """A circuit breaker, with defaults for the values that aren't stated."""

    failure_percent: int
    minimum_calls: int = 10
    window_seconds: int = 60
    open_seconds: int = 60
    half_open_calls: int = 1

    @property
    def failures(self) -> int:
        """The lowest number of failures that opens it."""
        return -(-self.failure_percent * self.minimum_calls // 100)


def take_breaker(contract: Contract) -> Breaker | None:
    """Return the circuit breaker, unless it has no threshold."""
    if not contract.peek("circuit_breaker.failure_percent"):
        return None
    breaker = Breaker(
        **{name: value for name in Breaker._fields if (value := contract.take(f"circuit_breaker.{name}"))}
    )
    contract.note_default("circuit_breaker.minimum_calls", f"Assumes {breaker.minimum_calls} calls.")
    contract.note_default(
        "circuit_breaker.window_seconds",
        f"Counts the calls of {format_seconds(breaker.window_seconds)}.",
        Severity.HINT,
    )
    contract.note_default(
        "circuit_breaker.open_seconds", f"Stays open for {format_seconds(breaker.open_seconds)}.", Severity.HINT
    )
    return breaker


def take_concurrent_budget(contract: Contract) -> tuple[int, int] | None:
    """Return the percentage and the minimum of a retry budget for Envoy, which counts the retries that are open."""
    percent = contract.peek("retry_budget.share_percent")
    minimum = contract.peek("retry_budget.minimum_retries")
    if not percent:
        return None
    contract.leave("retry_budget")
    contract.lose("retry_budget.share_percent", "Compares the retries and calls that are open now, not those of 10 s.")
    return percent, DEFAULT_MINIMUM_RETRIES if minimum is None else minimum


def note_envoy_buffer(contract: Contract) -> None:
    instead = "Doesn't resend a body that is larger than Envoy's buffer."
    contract.losses.append(
        Loss(f"{contract.pointer}.retry.large_bodies", "Retries of large requests", instead, Severity.HINT)
    )


def note_failures(contract: Contract, instead: str, severity: Severity = Severity.WARNING) -> None:
    """Record that a breaker counts other outcomes as failures than the design does."""
    if any(contract.peek(f"circuit_breaker.{name}") for name in TRIGGERS):
        pointer = f"{contract.pointer}.circuit_breaker.failures"
        contract.losses.append(Loss(pointer, "Failures: 5xx or no response", instead, severity))


def take_limit(contract: Contract, name: str, counting: str) -> int | None:
    """Return a limit for a library that refuses further calls. `counting` says how it counts them."""
    limit: int | None = contract.take(f"rate_limit.{name}")
    contract.lose(f"rate_limit.{name}", counting, Severity.HINT)
    action = contract.take(f"rate_limit.{ACTIONS[name]}")
    if limit and action != "reject_immediately":
        severity = Severity.WARNING if action == "wait" else Severity.HINT
        contract.lose(f"rate_limit.{ACTIONS[name]}", "Refuses the call with its own error.", severity)
    return limit


def lose_daily_quota(contract: Contract) -> None:
    contract.lose("rate_limit.daily_quota", "Has no limit per day.")
    contract.take("rate_limit.daily_action")


def take_token_bucket(contract: Contract, counting: str) -> tuple[int, int] | None:
    """Return the calls per minute and the size of a bucket that combines the limits per minute and per second."""
    lose_daily_quota(contract)
    minute, second = (take_limit(contract, name, counting) for name in ("requests_per_minute", "burst_per_second"))
    if not (minute or second):
        return None
    return min(filter(None, (minute, second and second * 60))), min(filter(None, (minute, second)))
