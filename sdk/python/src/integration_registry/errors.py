"""Errors raised by the client itself. All but NoSettings are httpx errors, so that existing handlers catch them."""

import httpx


class PolicyError(httpx.TransportError):
    """A call that the current settings rejected or ended."""


class CircuitOpen(PolicyError):
    """The circuit breaker is open, so nothing was sent. `retry_in_s` is None if the breaker is forced open."""

    def __init__(self, contract: str, retry_in_s: float | None) -> None:
        until = "it is held open by an override" if retry_in_s is None else f"a trial follows in {retry_in_s:.1f} s"
        super().__init__(f"{contract}: the circuit breaker is open; {until}")
        self.contract, self.retry_in_s = contract, retry_in_s


class LimitReached(PolicyError):
    """A rate limit of the contract is reached, so nothing was sent."""

    def __init__(self, contract: str, limit: str, action: str, retry_in_s: float) -> None:
        advice = {
            "reject_and_contact_support": "agree on more with the provider",
            "reject_with_retry_after": f"there is room in {retry_in_s:.1f} s",
        }.get(action, "call more slowly")
        super().__init__(f"{contract}: the limit {limit} is reached; {advice}")
        self.contract, self.limit, self.action = contract, limit, action
        self.retry_in_s = None if action == "reject_immediately" else retry_in_s


class OutOfTime(PolicyError, httpx.TimeoutException):
    """The time limit of the call ended before the response was complete."""


class NoSettings(LookupError):
    """There are no settings for this integration or contract: no default, no file, and no response of the registry."""
