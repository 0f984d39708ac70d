"""Makes a call by the commands of `converse`, with any HTTP library. The library's own transport sends each attempt."""

import asyncio
import logging
import time
from collections.abc import Callable, Coroutine, Generator, Iterator, MutableMapping
from concurrent import futures
from contextlib import contextmanager
from datetime import UTC, datetime
from random import SystemRandom
from typing import Any, Protocol

import anyio
import httpx

from . import retry_after, spans, trace
from .call_state import CallState, get_origin
from .calls import (
    FAIR_PART,
    SAFE,
    Answered,
    Authorize,
    Command,
    Failed,
    RequestTraits,
    Result,
    Send,
    Verdict,
    Wait,
    converse,
)
from .credentials import Credentials
from .errors import CircuitOpen, LimitReached, OutOfTime
from .graphql_calls.answers import Answer
from .graphql_calls.selection import Selector
from .line import Line
from .modes import Mode
from .operations import select_operation
from .own_url import OwnUrl
from .settings import Contract, Tracing
from .stacked_retries import RetryDetector
from .token_pause import LATE_CREDENTIALS, call_ends_at

TRIO_POLL_S = 0.005
UNKNOWN_OUTCOME = "an earlier attempt got no answer, so the outcome is unknown; check whether the work was done"

log = logging.getLogger("integration_registry")
_RANDOM = SystemRandom()  # random also in forked processes, so that they do not wait for the same times


class Rules(Protocol):
    """Provides the current settings at the time of a call."""

    mode: Mode
    own_url: OwnUrl

    @property
    def line(self) -> Line: ...
    def contract(self) -> Contract: ...
    def tracing(self) -> Tracing: ...
    def observe(self, call: CallState) -> None: ...


class Exchange:
    """One request of a library, and the result of its last attempt."""

    method: str
    url: object
    headers: MutableMapping[str, str]
    """The headers of all attempts. The idempotency key and the trace are added to them."""
    error: Exception | None = None
    """The library's own error, if the last attempt had one."""

    def get_body(self) -> object:
        """Return the request's body: as bytes or text if the caller gave it so, and nothing true if there is none."""
        raise NotImplementedError

    def has_same_body(self) -> bool:
        """Whether another attempt would send the bytes of the first."""
        return True

    def is_instrumented(self) -> bool:
        """Whether OpenTelemetry makes a span for each attempt."""
        return False

    def copy_for_credentials(self) -> httpx.Request:
        """Return the request of one attempt in the form that `Credentials` work on."""
        headers = [(_encode(name), _encode(value)) for name, value in self.headers.items()]
        return httpx.Request(self.method, str(self.url), headers=headers, stream=httpx.ByteStream(b""))

    def build_unsent_error(self, message: str) -> Exception:
        """Return the library's error for a request whose time was over before it could be sent."""
        return OutOfTime(message)


Attempt = Callable[[Send, httpx.Request | None], Answered | Failed]
"""Sends one attempt. The request is the copy with the credentials, if there are any."""
AsyncAttempt = Callable[[Send, httpx.Request | None], Coroutine[Any, Any, Answered | Failed]]


class Policy:
    """Applies a contract's settings to the requests of one client."""

    def __init__(self, rules: Rules, credentials: Credentials | None, *, quoted_keys: bool = False) -> None:
        self.rules, self._credentials = rules, credentials
        self.is_idle = rules.mode == "off" and credentials is None
        self._key = '"{}"' if quoted_keys else "{}"
        self._has_warned_of_origin = False
        self._detector = RetryDetector()
        self._graphql_selector: Selector | None = None

    def __deepcopy__(self, memo: object) -> Policy:
        """A copy of a client shares the circuit breaker and the limits."""
        return self

    def keeps_body(self, base_url: str, method: str, url: object) -> bool:
        """Whether a body that can only be read once is kept in memory, for further attempts."""
        if self._credentials is not None:
            return True
        return select_operation(self.rules.contract(), base_url, method, url).retry.max_retries > 0

    def run(self, call: CallState, exchange: Exchange, attempt: Attempt) -> Verdict:
        """Make all attempts. Raises if none may be made."""
        credentials = self._select_credentials(call, exchange)
        commands = self._converse(call, exchange, has_credentials=credentials is not None)
        signed = None
        try:
            command = next(commands)
            while True:
                result: Result = None
                if isinstance(command, Authorize):
                    signed = _sign(call, exchange, credentials) if credentials and self._may_send(call) else None
                elif isinstance(command, Send):
                    call.body = None
                    if credentials and signed is None:
                        command.is_queued = True
                        signed = _sign(call, exchange, credentials)
                        command.start(time.monotonic())
                    try:
                        result = attempt(command, signed)
                    except BaseException:
                        call.cancel(command)
                        raise
                    call.end_attempt(command, result)
                elif isinstance(command, Wait):
                    signed = None  # a signature may expire meanwhile
                    sleep(command)
                elif credentials and signed:
                    with _watch_blocking_credentials(call, exchange):
                        result = credentials.refresh(signed)
                command = commands.send(result)
        except StopIteration as end:
            verdict: Verdict = end.value
            return verdict
        except BaseException as error:
            call.interrupt(error)
            raise
        finally:
            commands.close()

    async def run_async(self, call: CallState, exchange: Exchange, attempt: AsyncAttempt) -> Verdict:
        credentials = self._select_credentials(call, exchange)
        commands = self._converse(call, exchange, has_credentials=credentials is not None)
        signed = None
        try:
            command = next(commands)
            while True:
                result: Result = None
                if isinstance(command, Authorize):
                    signed = None
                    if credentials and self._may_send(call):
                        signed = await _sign_async(call, exchange, credentials)
                elif isinstance(command, Send):
                    call.body = None
                    if credentials and signed is None:
                        command.is_queued = True
                        signed = await _sign_async(call, exchange, credentials)
                        command.start(time.monotonic())
                    try:
                        result = await attempt(command, signed)
                    except BaseException:
                        call.cancel(command)
                        raise
                    call.end_attempt(command, result)
                elif isinstance(command, Wait):
                    signed = None  # a signature may expire meanwhile
                    await sleep_async(command)
                elif credentials and signed:
                    with _limit_credentials_time(call):
                        result = await credentials.refresh_async(signed)
                command = commands.send(result)
        except StopIteration as end:
            verdict: Verdict = end.value
            return verdict
        except BaseException as error:
            call.interrupt(error)
            raise
        finally:
            commands.close()

    def _may_send(self, call: CallState) -> bool:
        """A call that an open breaker rejects needs no credentials."""
        assert call.contract
        return not self.rules.line.is_open(call.contract)

    def _converse(
        self, call: CallState, exchange: Exchange, *, has_credentials: bool
    ) -> Generator[Command, Result, Verdict]:
        if call.contract is None:
            call.contract = self._select_settings(call, exchange)
            self.rules.own_url.note_call(exchange.url, call.contract.endpoint)
        contract = call.contract
        call.last_result = None
        line = self.rules.line
        fingerprint = None
        may_retry = contract.retry.max_retries > 0
        if may_retry or contract.has_timeouts:
            fingerprint = self._detector.inspect(exchange.method, exchange.url, exchange.headers, contract, line)
        if call.has_hooks and not may_retry and contract.retry.attempt_timeout_ms is None:
            call.is_streamed = True  # no setting needs the body before the hooks run
        traits = RequestTraits(
            # In GraphQL, the method says nothing about a request's effect.
            exchange.method if contract.graphql_operations is None else "POST",
            has_key=self._add_key(exchange, contract),
            can_refresh=has_credentials,
            has_same_body=exchange.has_same_body,
            has_credentials=has_credentials,
        )
        commands = converse(contract, traits, line, clock=time.monotonic, random=_RANDOM, ends_at=call.ends_at)
        tracing = self.rules.tracing()
        try:
            if tracing.headers and spans.is_recording():
                url = httpx.URL(str(exchange.url))
                with spans.calling(
                    contract.name,
                    exchange.method,
                    url,
                    exchange.headers,
                    tracing,
                    _RANDOM,
                    is_instrumented=exchange.is_instrumented(),
                ) as span:
                    verdict = yield from commands
                    spans.tell(span, verdict, exchange.error)
            else:
                trace.add_headers(exchange.headers, tracing, _RANDOM)
                verdict = yield from commands
        except CircuitOpen, LimitReached:
            call.is_rejected = True
            raise
        verdict = call.finish(verdict)
        self._detector.remember(fingerprint, verdict.result)
        _log_verdict(verdict, contract)
        if exchange.error is not None and verdict.attempts > 1:
            exchange.error.add_note(f"{contract.name}: {verdict.attempts} attempts; stopped by: {verdict.stopped_by}")
        return verdict

    def _select_settings(self, call: CallState, exchange: Exchange) -> Contract:
        contract, selector = self.rules.contract(), self._graphql_selector
        path_settings = select_operation(contract, call.base_url, exchange.method, exchange.url)
        if contract.graphql_operations is None:
            return path_settings
        if selector is None or selector.contract is not contract:
            selector = self._graphql_selector = Selector(contract)
        return selector.select_settings(path_settings, exchange.method, str(exchange.url), exchange.get_body())

    def _select_credentials(self, call: CallState, exchange: Exchange) -> Credentials | None:
        if self._credentials is None:
            return None
        url = exchange.url if isinstance(exchange.url, httpx.URL) else httpx.URL(str(exchange.url))
        if get_origin(url) == call.origin:
            return self._credentials
        if not self._has_warned_of_origin:
            self._has_warned_of_origin = True
            host = url.netloc.decode("ascii")
            log.warning("%s: %s is not the endpoint's origin and gets no credentials", self.rules.line.name, host)
        return None

    def _add_key(self, exchange: Exchange, contract: Contract) -> bool:
        """Return whether the request has an idempotency key."""
        header = contract.idempotency_header
        if not header or contract.idempotent is False or exchange.method in SAFE:
            return False
        if header in exchange.headers:
            return bool(exchange.headers[header])
        exchange.headers[header] = self._key.format(trace.new_uuid())
        return True


def sleep(wait: Wait) -> None:
    if wait.turn is None:
        time.sleep(wait.seconds)
    else:
        futures.wait([wait.turn], wait.seconds)


async def sleep_async(wait: Wait) -> None:
    if wait.turn is None:
        await anyio.sleep(wait.seconds)
        return
    try:
        loop = asyncio.get_running_loop()
    except RuntimeError:
        with anyio.move_on_after(wait.seconds):
            while not wait.turn.done():
                await anyio.sleep(TRIO_POLL_S)
    else:
        await asyncio.wait([asyncio.wrap_future(wait.turn, loop=loop)], timeout=wait.seconds)


def read_answer(contract: Contract | None, status: int, headers: Any, graphql_answer: Answer | None) -> Answered:
    if contract and graphql_answer:
        return Answered(status, graphql=graphql_answer.judge(contract.caller_error_codes))
    if status < 300 or "Retry-After" not in headers:
        return Answered(status)
    return Answered(status, retry_after.seconds(headers["Retry-After"], datetime.now(UTC)))


def list_changed_headers(exchange: Exchange, signed: httpx.Request) -> list[tuple[str, str]]:
    """Return the headers that the credentials have set. The others keep the form that the caller gave them."""
    unchanged = {(_encode(name), _encode(value)) for name, value in exchange.headers.items()}
    return [(name.decode(), value.decode()) for name, value in signed.headers.raw if (name, value) not in unchanged]


def _encode(text: str | bytes) -> bytes:
    return text if isinstance(text, bytes) else text.encode(errors="surrogateescape")


def _sign(call: CallState, exchange: Exchange, credentials: Credentials) -> httpx.Request:
    request = exchange.copy_for_credentials()
    with _watch_blocking_credentials(call, exchange):
        credentials.apply(request)
    return request


async def _sign_async(call: CallState, exchange: Exchange, credentials: Credentials) -> httpx.Request:
    request = exchange.copy_for_credentials()
    with _limit_credentials_time(call):
        await credentials.apply_async(request)
    return request


@contextmanager
def _watch_credentials(call: CallState) -> Iterator[None]:
    """Note a failure of the credentials. A cancellation is one if they had most of the call's time."""
    asked_at = time.monotonic()
    try:
        yield
    except BaseException as error:
        has_had_fair_time = time.monotonic() - asked_at >= FAIR_PART * (call.ends_at - call.started_at)
        call.lacks_credentials = isinstance(error, Exception) or has_had_fair_time
        raise


@contextmanager
def _watch_blocking_credentials(call: CallState, exchange: Exchange) -> Iterator[None]:
    """A blocking function can't be interrupted, so its time is checked afterwards."""
    had_time = time.monotonic() < call.ends_at
    with _watch_credentials(call):
        yield
        if had_time and time.monotonic() >= call.ends_at:
            raise exchange.build_unsent_error(f"{LATE_CREDENTIALS}; the request was not sent")


@contextmanager
def _limit_credentials_time(call: CallState) -> Iterator[None]:
    with _watch_credentials(call):
        outer_call = call_ends_at.set(call.ends_at)
        try:
            with anyio.move_on_after(call.ends_at - time.monotonic()):
                yield
                return
        finally:
            call_ends_at.reset(outer_call)
        call.last_result = Failed("timeout")
        raise OutOfTime(LATE_CREDENTIALS)


_LEVELS = {
    "fix_request": (logging.ERROR, "the request is wrong; it is not repeated"),
    "check_resource": (logging.WARNING, "there is no such resource; it is not repeated"),
    "escalate": (logging.ERROR, "a business rule refused it; a person must look at it"),
    "alert_and_stop": (logging.CRITICAL, "we are not allowed to; engineering must look at it"),
    "skip_as_duplicate": (logging.INFO, "it was done before; skipped"),
}


def _log_verdict(verdict: Verdict, contract: Contract) -> None:
    """Log errors for which the error table requires it."""
    if verdict.action not in _LEVELS or not isinstance(verdict.result, Answered):
        return
    level, advice = (logging.WARNING, UNKNOWN_OUTCOME) if verdict.is_outcome_unknown else _LEVELS[verdict.action]
    log.log(level, "%s answered %d %s: %s", contract.name, verdict.result.status, verdict.code or "", advice)
