"""The state of one contract between calls: its circuit breaker, rate limits and counters. Shared by all threads and
loops.
"""

import threading
from collections.abc import Callable
from dataclasses import asdict, dataclass

from .breaker import Breaker, Permit, State
from .calls import Answered, Failed, Wait, counts_as_failure
from .errors import CircuitOpen, LimitReached
from .limits import Limiter
from .settings import Contract


@dataclass(slots=True)
class Counters:
    """Totals since the process started. A call counts once, with the outcome that its caller got."""

    calls: int = 0
    failures: int = 0
    attempts: int = 0
    failed_attempts: int = 0
    retries: int = 0
    rejected: int = 0
    timeouts: int = 0


class Line:
    """Checks each attempt of one contract against the circuit breaker and the rate limits."""

    def __init__(self, name: str, clock: Callable[[], float], changed: Callable[[], None] = lambda: None) -> None:
        self.name = name
        self._clock, self._changed = clock, changed
        self._lock = threading.Lock()
        self._breaker = Breaker(clock())
        self._limiter = Limiter()
        self._counters = Counters()

    def enter(self, contract: Contract, *, is_first: bool) -> Permit | Wait | Exception:
        """Return a permit for one attempt, a wait, or the exception that rejects the attempt."""
        now = self._clock()
        with self._lock:
            before = self._breaker.last_state
            admission = self._admit(contract, now, is_first=is_first)
            after = self._breaker.last_state
        if before != after:
            self._changed()
        return admission

    def _admit(self, contract: Contract, now: float, *, is_first: bool) -> Permit | Wait | Exception:
        permit = self._breaker.admit(contract.breaker, now)
        if permit is None:
            return CircuitOpen(self.name, self._breaker.opens_again_in(contract.breaker, now))
        full = self._limiter.take(contract.limits, now)
        if full is None:
            self._counters.attempts += 1
            self._counters.retries += not is_first
            return permit
        self._breaker.record(permit, None, contract.breaker, now)
        if full.limit.action == "wait":
            return Wait(full.room_in_s, full.limit.name)
        return LimitReached(self.name, full.limit.name, full.limit.action, full.room_in_s)

    def leave(self, permit: Permit, contract: Contract, result: Answered | Failed | None) -> None:
        """Return the permit with the result of the attempt, or None if the caller cancelled."""
        now = self._clock()
        failed = None if result is None else counts_as_failure(contract, result)
        with self._lock:
            before = self._breaker.last_state
            self._breaker.record(permit, failed, contract.breaker, now)
            after, _ = self._breaker.state(contract.breaker, now)
            self._counters.failed_attempts += bool(failed)
            self._counters.timeouts += isinstance(result, Failed) and result.problem == "timeout"
        if before != after:
            self._changed()

    def count_call(self, *, failed: bool) -> None:
        with self._lock:
            self._counters.calls += 1
            self._counters.failures += failed

    def count_rejection(self) -> None:
        with self._lock:
            self._counters.rejected += 1

    def breaker(self, contract: Contract) -> tuple[State, float]:
        """Return the state of the circuit breaker under these settings, and its duration in seconds."""
        now = self._clock()
        with self._lock:
            state, since = self._breaker.state(contract.breaker, now)
        return state, now - since

    def counters(self) -> dict[str, int]:
        with self._lock:
            return asdict(self._counters)
