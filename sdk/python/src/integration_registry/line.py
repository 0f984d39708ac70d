"""The state of one contract between calls: its circuit breaker, rate limits and counters. Shared by all threads and
loops.
"""

import threading
from collections import deque
from collections.abc import Callable, Mapping
from concurrent.futures import Future
from dataclasses import asdict, dataclass
from typing import Any

from .breaker import Breaker, Permit, State
from .calls import Answered, Failed, Ticket, Wait, counts_as_failure
from .errors import CircuitOpen, LimitReached, WaitTooLong
from .limits import Limiter, RetryAccount
from .settings import Contract
from .short_attempts import ShortAttempts
from .trials import Trials


class UnservedContract(Contract):
    """The blank settings of a contract that this process has never had any for. Its calls are counted apart."""

    __slots__ = ()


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
    succeeded: int = 0
    refused: int = 0
    not_found: int = 0
    credential_failures: int = 0


REPORT_ONLY_COUNTERS = ("succeeded", "refused", "not_found", "credential_failures")


class Line:
    """Checks each attempt of one contract against the circuit breaker and the rate limits."""

    def __init__(self, name: str, clock: Callable[[], float], changed: Callable[[], None] = lambda: None) -> None:
        self.name = name
        self._clock, self._changed = clock, changed
        self._lock = threading.Lock()
        self._breaker = Breaker(clock())
        self._trials = Trials()
        self._short_attempts = ShortAttempts(name)
        self._limiter = Limiter()
        self._retry_account = RetryAccount()
        self._open_attempts = 0
        self._counters, self._unserved_counters = Counters(), Counters()
        self._queue: deque[Ticket] = deque()
        self._awaited_limit, self._awaits_share, self._room_at = "", False, 0.0
        """What the first ticket of the queue waits for."""
        self.has_warned_of_retries = False

    def enter(self, contract: Contract, ticket: Ticket, *, is_first: bool) -> Permit | Wait | Exception:
        """Return a permit for one attempt, a wait, or the exception that rejects it. `give_up` ends a wait."""
        now = self._clock()
        with self._lock:
            before = self._breaker.last_state
            admission = self._admit(contract, ticket, now, is_first=is_first)
            after = self._breaker.last_state
            needs_share = contract.has_shared_limits and self._limiter.share.should_ask(now)
        if before != after or needs_share:
            self._changed()
        return admission

    def is_open(self, contract: Contract) -> bool:
        """Return whether the circuit breaker rejects every attempt now."""
        now = self._clock()
        with self._lock:
            before = self._breaker.last_state
            state, _ = self._breaker.state(contract.breaker, now)
        if state != before:
            self._changed()
        return state in ("open", "forced_open")

    def _admit(self, contract: Contract, ticket: Ticket, now: float, *, is_first: bool) -> Permit | Wait | Exception:
        permit = self._breaker.admit(contract.breaker, now, ticket.seconds_left)
        if permit is None:
            return self._wait_for_trials(contract, ticket, now)
        if self._queue and self._must_wait(contract, ticket):
            self._breaker.record(permit, None, contract.breaker, now)
            return self._queue_up(ticket, now)
        if contract.max_concurrent_calls and self._open_attempts >= contract.max_concurrent_calls:
            self._breaker.record(permit, None, contract.breaker, now)
            return LimitReached(self.name, "max_concurrent_calls", "reject_immediately", 0.0)
        total_s = contract.timeouts.total_ms / 1_000
        full = self._limiter.take(contract.limits, now, total_s, total_s - ticket.seconds_left)
        if full is None:
            if is_first and contract.retry_budget:
                self._retry_account.count_call(now)
            self._open_attempts += 1
            counters = self._select_counters(contract)
            counters.attempts += 1
            counters.retries += not is_first
            if permit.is_trial:
                self._trials.start(now)
            return permit
        self._breaker.record(permit, None, contract.breaker, now)
        if full.limit.action == "wait":
            self._awaited_limit, self._awaits_share = full.limit.name, full.is_share
            self._room_at = now + full.room_in_s
            return self._queue_up(ticket, now)
        return LimitReached(self.name, full.limit.name, full.limit.action, full.room_in_s, full.is_share)

    def _wait_for_trials(self, contract: Contract, ticket: Ticket, now: float) -> Wait | CircuitOpen:
        if self._breaker.last_state == "half_open" and (wait := self._trials.plan_wait(ticket, now)):
            return wait
        return CircuitOpen(self.name, self._breaker.opens_again_in(contract.breaker, now))

    def _must_wait(self, contract: Contract, ticket: Ticket) -> bool:
        if self._queue[0] is ticket:
            return ticket.seconds_left <= 0
        return any(limit.action == "wait" for limit in contract.limits)

    def _queue_up(self, ticket: Ticket, now: float) -> Wait | Exception:
        """Only the first ticket asks the limits, so that no later call takes its room."""
        room_in_s = max(0.0, self._room_at - now)
        if room_in_s >= ticket.seconds_left:
            return WaitTooLong(self.name, self._awaited_limit, "wait", room_in_s, self._awaits_share)
        if ticket.turn is None:
            ticket.turn = Future()
            self._queue.append(ticket)
        return Wait(room_in_s) if self._queue[0] is ticket else Wait(ticket.seconds_left, ticket.turn)

    def give_up(self, ticket: Ticket) -> None:
        """Take a ticket out of the queue, and wake the next one."""
        with self._lock:
            was_first = self._queue[0] is ticket
            self._queue.remove(ticket)
            next_turn = self._queue[0].turn if was_first and self._queue else None
        if next_turn is not None:
            next_turn.set_result(None)

    def leave(self, permit: Permit, contract: Contract, result: Answered | Failed | None, seconds: float) -> None:
        """Return the permit with the result of the attempt, or None if the caller cancelled."""
        now = self._clock()
        is_excused = isinstance(result, Failed) and (result.is_excused or result.problem == "not_sent")
        failed = None if result is None or is_excused else counts_as_failure(contract, result)
        with self._lock:
            before = self._breaker.last_state
            self._breaker.record(permit, failed, contract.breaker, now, seconds)
            after = self._breaker.last_state
            self._open_attempts -= 1
            counters = self._select_counters(contract)
            counters.failed_attempts += bool(failed)
            counters.timeouts += isinstance(result, Failed) and result.problem == "timeout"
            if after != "half_open":
                self._trials.finish()
            elif permit.is_trial and failed is None and contract.breaker:
                self._trials.abandon(now - seconds, contract.breaker.open_seconds, now, is_cancelled=result is None)
            has_warning = self._count_short_attempt(result, seconds, now)
        if has_warning:
            self._short_attempts.warn_once()
        if before != after or has_warning:
            self._changed()

    def _count_short_attempt(self, outcome: Answered | Failed | None, seconds: float, now: float) -> bool:
        if outcome is None:
            return self._short_attempts.count(seconds, now, is_cancelled=True)
        if isinstance(outcome, Failed) and (outcome.has_queued or outcome.problem == "not_sent"):
            return False
        if isinstance(outcome, Failed) and outcome.is_excused:
            return self._short_attempts.count(seconds, now, is_cancelled=False)
        self._short_attempts.reset()
        return False

    def report_caller_timeout_ms(self) -> int | None:
        with self._lock:
            return self._short_attempts.report(self._clock())

    def take_retry(self, contract: Contract) -> bool:
        """Return whether the retry budget allows another retry, and count it if so."""
        with self._lock:
            return contract.retry_budget is None or self._retry_account.take_retry(contract.retry_budget, self._clock())

    def report_share(self, contract: Contract) -> dict[str, Any]:
        with self._lock:
            return self._limiter.share.report(contract.limits)

    def accept_share(self, answer: Mapping[str, Any]) -> None:
        with self._lock:
            self._limiter.share.accept(answer, self._clock())

    def count_call(self, contract: Contract, *, failed: bool, succeeded: bool, refused: bool, not_found: bool) -> None:
        with self._lock:
            counters = self._select_counters(contract)
            counters.calls += 1
            counters.failures += failed
            counters.succeeded += succeeded
            counters.refused += refused
            counters.not_found += not_found

    def count_credential_failure(self, contract: Contract) -> None:
        with self._lock:
            counters = self._select_counters(contract)
            counters.calls += 1
            counters.failures += 1
            counters.credential_failures += 1

    def count_rejection(self, contract: Contract | None = None) -> None:
        with self._lock:
            self._select_counters(contract).rejected += 1

    def breaker(self, contract: Contract) -> tuple[State, float]:
        """Return the state of the circuit breaker under these settings, and its duration in seconds."""
        now = self._clock()
        with self._lock:
            state, since = self._breaker.state(contract.breaker, now)
        return state, now - since

    def counters(self) -> dict[str, int]:
        """Return the totals of all calls, with or without settings."""
        unserved = self.report_counters(unserved=True)
        served = self.report_counters(unserved=False)
        return {name: count + unserved[name] for name, count in served.items() if name not in REPORT_ONLY_COUNTERS}

    def report_counters(self, *, unserved: bool) -> dict[str, int]:
        with self._lock:
            return asdict(self._unserved_counters if unserved else self._counters)

    def _select_counters(self, contract: Contract | None) -> Counters:
        return self._unserved_counters if isinstance(contract, UnservedContract) else self._counters
