"""One logical call as a generator that decides what to send, when to wait and when to stop. No I/O and no clock.

`converse` yields commands and receives their results, so that the synchronous and the asynchronous client share its
logic.
"""

from collections.abc import Callable, Generator
from concurrent.futures import Future
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from random import Random
from typing import Literal, Protocol

from .breaker import Permit
from .errors import CircuitOpen, WaitTooLong
from .first_call import FIRST_CALL
from .settings import NO_LIMIT_MS, Contract, ErrorRow

SAFE = frozenset({"GET", "HEAD", "OPTIONS", "TRACE"})
REPEATABLE = SAFE | {"PUT", "DELETE"}
# Actions for errors that a retry cannot fix.
FINAL_ACTIONS = frozenset({"fix_request", "alert_and_stop", "check_resource", "skip_as_duplicate", "escalate"})
RETRY_ACTIONS = frozenset({"back_off_retry_after", "retry_with_backoff"})
# A gateway sends these when the provider didn't answer it.
GATEWAY_STATUSES = frozenset({502, 504})
LONGEST_RETRY_AFTER_S = 86_400.0
# Without a total time, a provider could otherwise hold a call for a day.
PATIENCE_S = 60.0
# Adds up to this share to a Retry-After delay, so that clients with the same delay do not retry at the same time.
SPREAD = 0.1

# A call that has spent this part of its total time in the client's queues didn't leave the provider its time.
QUEUED_PART = 0.1
# An attempt that the caller ends has failed if the provider had this part of its signed time.
FAIR_PART = 0.8
# The caller's timer starts a little before the attempt.
HEAD_START_S = 0.005

Problem = Literal["not_sent", "unreachable", "timeout", "broken"]
""""not_sent": the client had no free connection. "unreachable": no connection could be made, so nothing was sent.
"timeout": no response in time. "broken": the response was cut off or is not valid HTTP.
"""


@dataclass(slots=True)
class Send:
    """Send a request, with time limits for the connection, each read, the attempt, and the whole call."""

    attempt: int
    connect_s: float
    read_s: float
    started_at: float
    ends_at: float
    total_ends_at: float
    is_queued: bool = False
    """Whether the attempt may still be waiting for its credentials, or for one of the client's connections."""
    has_headers: bool = False
    has_timed_out: bool = False
    """Whether a cancellation is known to be the client's own timeout."""
    expired_timeout_s: float | None = None
    """The client's own timeout, if that has ended the attempt."""

    def start(self, now: float) -> None:
        """Begin the attempt anew, because the time until now was the client's own."""
        self.ends_at = min(self.total_ends_at, self.ends_at + now - self.started_at)
        self.started_at, self.is_queued = now, False


@dataclass(frozen=True, slots=True)
class Wait:
    """Wait for this many seconds, or until `turn` is done."""

    seconds: float
    turn: Future[None] | None = None


@dataclass(slots=True, eq=False)
class Ticket:
    """The place of one attempt in the queue of a limit with the action `wait`."""

    seconds_left: float
    turn: Future[None] | None = None
    """Done once the ticket is the first of the queue. None outside the queue."""
    trial_round: int | None = None
    """The round of a half-open breaker's trials for which the attempt waits."""


@dataclass(frozen=True, slots=True)
class Authorize:
    """Get the credentials for the next attempt, before it takes a place in the breaker or in a limit."""


@dataclass(frozen=True, slots=True)
class Refresh:
    """Get new credentials. The result is whether there are any."""


class GraphqlOutcome(IntEnum):
    """What the body of an answer with status 200 says. A batch has the highest outcome of its parts."""

    FAILURE = auto()
    MISTAKE = auto()
    REFUSAL = auto()
    SUCCESS = auto()


@dataclass(frozen=True, slots=True)
class Answered:
    """The provider responded."""

    status: int
    retry_after_s: float | None = None
    graphql: GraphqlOutcome = GraphqlOutcome.SUCCESS

    @property
    def is_success(self) -> bool:
        return self.status < 400 and self.graphql is GraphqlOutcome.SUCCESS

    @property
    def is_refusal(self) -> bool:
        return self.status in (401, 403, 429) or self.graphql is GraphqlOutcome.REFUSAL


@dataclass(frozen=True, slots=True)
class Failed:
    """There was no valid response."""

    problem: Problem
    is_excused: bool = False
    """Whether the provider didn't get its time, because of the caller's shorter timeout or the client's queue."""
    has_queued: bool = False
    """Whether it was the queue."""


_NOT_SENT = Failed("not_sent")

Command = Send | Wait | Authorize | Refresh
Result = Answered | Failed | bool | None


@dataclass(frozen=True, slots=True)
class RequestTraits:
    """The properties of a request that decide whether to retry it."""

    method: str
    has_key: bool = False
    can_refresh: bool = False
    has_same_body: Callable[[], bool] = lambda: True
    """Whether another attempt would send the bytes of the first."""
    has_credentials: bool = False


@dataclass(frozen=True, slots=True)
class Verdict:
    """The final result of a call, and the action from the error table."""

    result: Answered | Failed
    attempts: int
    action: str | None = None
    code: str | None = None
    stopped_by: str = ""
    """What prevented a further retry: retries, budget, time, circuit, limit, credentials, unsafe."""
    is_outcome_unknown: bool = False
    """Whether the action is `skip_as_duplicate` after an unanswered attempt, which may still run or have failed."""


class Gate(Protocol):
    """The check before each attempt: the circuit breaker and the rate limits of one contract."""

    def enter(self, contract: Contract, ticket: Ticket, *, is_first: bool) -> Permit | Wait | Exception: ...
    def give_up(self, ticket: Ticket) -> None: ...
    def leave(self, permit: Permit, contract: Contract, result: Answered | Failed | None, seconds: float) -> None: ...
    def take_retry(self, contract: Contract) -> bool: ...


def converse(
    contract: Contract,
    traits: RequestTraits,
    gate: Gate,
    *,
    clock: Callable[[], float],
    random: Random,
    ends_at: float | None = None,
) -> Generator[Command, Result, Verdict]:
    """Make the call. If the gate rejects the first attempt, its exception is raised.

    `ends_at` is the deadline of a call that has already started.
    """
    if ends_at is None:
        ends_at = clock() + contract.timeouts.total_ms / 1_000
    attempts = retries = 0
    was_refreshed = False
    last: Answered | Failed | None = None
    queued_s = 0.0
    first_call = FIRST_CALL.get()  # now, because a gRPC future goes on in other threads
    while last is None or traits.has_same_body():
        asked_at = clock()
        if traits.has_credentials:
            yield Authorize()
        entered = yield from _enter(contract, gate, ends_at, clock, is_first=last is None)
        if first_call and first_call.was_refused is not False:
            first_call.was_refused = not isinstance(entered, Permit)
        if not isinstance(entered, Permit):
            if last is None:
                raise entered
            return _build_verdict(contract, last, attempts, stopped_by=_name_rejection(entered))
        attempts += 1
        send = _plan_attempt(contract, attempts, clock(), ends_at)
        result: Answered | Failed | None = None
        try:
            outcome = yield send
            assert isinstance(outcome, (Answered, Failed))
            queued_s += send.started_at - asked_at
            result = _review_excuse(contract, send, outcome, queued_s, clock())
        finally:
            now = clock()
            gate.leave(entered, contract, result or judge_cancellation(contract, send, now), now - send.started_at)
        # A retry that wasn't sent must not hide that an earlier attempt was.
        last = Failed("timeout", is_excused=True) if last and result == _NOT_SENT else result
        if not was_refreshed and _wants_refresh(contract, traits, last):
            was_refreshed = True
            if (yield Refresh()):
                continue
            return _build_verdict(contract, last, attempts, stopped_by="credentials")
        stop_reason = _find_stop_reason(contract, traits, last, retries)
        if stop_reason is not None:
            return _build_verdict(contract, last, attempts, stopped_by=stop_reason)
        wait_s = _compute_wait_s(contract, last, retries, random)
        is_too_late = clock() + wait_s >= ends_at or _asks_too_long(contract, last)
        if is_too_late or not gate.take_retry(contract):
            return _build_verdict(contract, last, attempts, stopped_by="time" if is_too_late else "budget")
        retries += 1
        if wait_s:
            yield Wait(wait_s)
    return _build_verdict(contract, last, attempts, stopped_by="unsafe")


def _asks_too_long(contract: Contract, outcome: Answered | Failed) -> bool:
    if isinstance(outcome, Failed) or contract.timeouts.total_ms != NO_LIMIT_MS:
        return False
    return (outcome.retry_after_s or 0) > PATIENCE_S


def _enter(
    contract: Contract, gate: Gate, ends_at: float, clock: Callable[[], float], *, is_first: bool
) -> Generator[Command, Result, Permit | Exception]:
    ticket = Ticket(ends_at - clock())
    try:
        while isinstance(entered := gate.enter(contract, ticket, is_first=is_first), Wait):
            yield entered
            ticket.seconds_left = ends_at - clock()
        return entered
    finally:
        if ticket.turn is not None:
            gate.give_up(ticket)


def _plan_attempt(contract: Contract, attempt: int, now: float, total_ends_at: float) -> Send:
    attempt_timeout_ms = contract.retry.attempt_timeout_ms
    ends_at = total_ends_at if attempt_timeout_ms is None else min(total_ends_at, now + attempt_timeout_ms / 1_000)
    remaining_s = max(0.001, ends_at - now)
    connect_s = min(contract.timeouts.connect_ms / 1_000, remaining_s)
    return Send(attempt, connect_s, min(contract.timeouts.read_ms / 1_000, remaining_s), now, ends_at, total_ends_at)


def _review_excuse(
    contract: Contract, send: Send, outcome: Answered | Failed, queued_s: float, now: float
) -> Answered | Failed:
    """Excuse an attempt whose time was spent in the client's queues, but none that had most of its time."""
    if isinstance(outcome, Answered) or outcome == _NOT_SENT:
        return outcome
    has_queued = queued_s * 1_000 > contract.timeouts.total_ms * QUEUED_PART
    if has_queued and now >= send.total_ends_at - 0.005:
        return replace(outcome, is_excused=True, has_queued=True)
    if _has_had_fair_time(contract, send, outcome.problem, now, has_timed_out=True):
        return Failed(outcome.problem)
    return outcome


def judge_cancellation(contract: Contract, send: Send, now: float) -> Failed | None:
    """Return the result of a cancelled attempt, if it has one. `asyncio.timeout` also arrives as a cancellation."""
    if not send.is_queued and _has_had_fair_time(contract, send, "timeout", now, has_timed_out=send.has_timed_out):
        return Failed("timeout")
    return None


def _has_had_fair_time(contract: Contract, send: Send, problem: Problem, now: float, *, has_timed_out: bool) -> bool:
    """If no time is signed, the client's own timeout is the provider's time."""
    timeouts = contract.timeouts
    signed_ms = min(timeouts.total_ms, contract.retry.attempt_timeout_ms or timeouts.total_ms)
    if problem == "unreachable":
        signed_ms = min(signed_ms, timeouts.connect_ms)
    elif not send.has_headers:
        signed_ms = min(signed_ms, timeouts.read_ms)
    if signed_ms == NO_LIMIT_MS:
        return has_timed_out
    return now - send.started_at + HEAD_START_S >= FAIR_PART * signed_ms / 1_000


def _name_rejection(rejection: Exception) -> str:
    if isinstance(rejection, CircuitOpen):
        return "circuit"
    return "time" if isinstance(rejection, WaitTooLong) else "limit"


def row_for(contract: Contract, result: Answered | Failed) -> ErrorRow | None:
    """Return the row of the error table for this result, if there is one."""
    return contract.error_for(result.status) if isinstance(result, Answered) and result.status >= 400 else None


def counts_as_failure(contract: Contract, result: Answered | Failed) -> bool:
    """Whether the circuit breaker counts this result as a failure of the provider.

    Failed connections, statuses of 500 and above, and errors with the action `fail_fast` count. Other client errors,
    such as invalid or too many requests, do not.
    """
    if isinstance(result, Failed) or result.graphql is GraphqlOutcome.FAILURE:
        return True
    row = row_for(contract, result)
    return result.status >= 500 or (row is not None and row.action == "fail_fast")


def is_unanswered(result: Answered | Failed) -> bool:
    """Whether the request may have reached the provider, whose answer didn't arrive."""
    if isinstance(result, Failed):
        return result.problem in ("timeout", "broken")
    return result.status in GATEWAY_STATUSES


def _wants_refresh(contract: Contract, traits: RequestTraits, result: Answered | Failed) -> bool:
    row = row_for(contract, result)
    return traits.can_refresh and row is not None and row.action == "refresh_credentials_and_retry_once"


def _find_stop_reason(contract: Contract, traits: RequestTraits, result: Answered | Failed, retries: int) -> str | None:
    """Return why there is no retry, an empty string if a retry would be useless, or None if there is a retry."""
    if not _is_retryable(contract, result):
        return ""
    if not may_repeat(contract, traits, result):
        return "unsafe"
    return "retries" if retries >= contract.retry.max_retries else None


def _is_retryable(contract: Contract, result: Answered | Failed) -> bool:
    if isinstance(result, Failed):
        return contract.retry.on_network_errors and result != _NOT_SENT
    row = row_for(contract, result)
    action = row.action if row else None
    if action in FINAL_ACTIONS or action == "refresh_credentials_and_retry_once":
        return False
    return result.status in contract.retry.on_statuses or action in RETRY_ACTIONS


def may_repeat(contract: Contract, traits: RequestTraits, result: Answered | Failed) -> bool:
    """Whether a retry cannot have a second effect.

    That is the case for safe and idempotent methods, with an idempotency key, and if the provider did not process the
    request. An operation's own `idempotent` takes precedence over its method.
    """
    if isinstance(result, Failed) and result.problem == "unreachable":
        return True
    if isinstance(result, Answered) and result.status == 429:
        return True
    if contract.operation and contract.operation.idempotent is not None:
        return contract.operation.idempotent
    if traits.method in SAFE or traits.has_key:
        return True
    return traits.method in REPEATABLE and contract.idempotent is not False


def _compute_wait_s(contract: Contract, result: Answered | Failed, retries: int, random: Random) -> float:
    """Return the seconds to wait before the next retry. A Retry-After header of the provider takes precedence."""
    if isinstance(result, Answered) and result.retry_after_s is not None:
        asked_for = min(max(0.0, result.retry_after_s), LONGEST_RETRY_AFTER_S)
        return asked_for * (1 + random.uniform(0, SPREAD))
    return contract.retry.draw_delay_s(retries, random)


def _build_verdict(contract: Contract, result: Answered | Failed, attempts: int, *, stopped_by: str) -> Verdict:
    row = row_for(contract, result)
    return Verdict(result, attempts, row.action if row else None, row.code if row else None, stopped_by)
