"""The synchronous and asynchronous httpx transports that execute the commands of `converse`."""

import logging
import time
from collections.abc import AsyncIterator, Callable, Iterator
from dataclasses import dataclass
from datetime import UTC, datetime
from random import SystemRandom
from typing import Any, Protocol

import anyio
import httpx

from . import retry_after, spans
from .calls import SAFE, Answered, Asked, Command, Failed, Problem, Refresh, Result, Send, Verdict, Wait, converse
from .certificates import trusted
from .credentials import Credentials
from .errors import OutOfTime
from .line import Line
from .settings import Contract, Tracing
from .trace import new_uuid
from .wire import DeadlineTransport, ending_at

VERDICT = "integration_registry"
"""The key in `extensions`: in a response for the verdict, and in a request for whether its body is streamed."""

log = logging.getLogger("integration_registry")


class Rules(Protocol):
    """Provides the current settings at the time of a call."""

    @property
    def line(self) -> Line: ...
    def contract(self) -> Contract: ...
    def tracing(self) -> Tracing: ...
    def observe(self, verdict: Verdict | None, seconds: float) -> None: ...


@dataclass(slots=True)
class Attempt:
    """The result of the last attempt: a response or an error."""

    response: httpx.Response | None = None
    problem: httpx.TransportError | None = None

    def result(self) -> Answered | Failed:
        if self.response is None:
            assert self.problem
            return Failed(_kind(self.problem))
        headers = self.response.headers
        told = retry_after.seconds(headers["Retry-After"], datetime.now(UTC)) if "Retry-After" in headers else None
        return Answered(self.response.status_code, told)


class _Common:
    def __init__(self, rules: Rules, credentials: Credentials | None, quoted_keys: bool) -> None:
        self._rules, self._credentials = rules, credentials
        self._key = '"{}"' if quoted_keys else "{}"
        self._random = SystemRandom()  # random also in forked processes, so that they do not wait for the same times

    def _prepare(self, request: httpx.Request, contract: Contract) -> Asked:
        header = contract.idempotency_header
        has_key = False
        if header and contract.idempotent is not False and request.method not in SAFE:
            if header not in request.headers:
                request.headers[header] = self._key.format(new_uuid())
            has_key = bool(request.headers[header])
        return Asked(request.method, has_key, can_refresh=self._credentials is not None)

    def _finish(self, verdict: Verdict, attempt: Attempt, contract: Contract) -> httpx.Response:
        _tell(verdict, contract)
        if attempt.response is None:
            assert attempt.problem
            attempt.problem.add_note(f"{contract.name}: {verdict.attempts} attempts; stopped by: {verdict.stopped_by}")
            raise attempt.problem
        attempt.response.extensions[VERDICT] = verdict
        return attempt.response


class PolicyTransport(_Common, httpx.BaseTransport):
    """Applies a contract's settings to the requests of another transport."""

    def __init__(
        self,
        rules: Rules,
        *,
        credentials: Credentials | None = None,
        inner: httpx.BaseTransport | None = None,
        sleep: Callable[[float], None] = time.sleep,
        quoted_keys: bool = False,
    ) -> None:
        super().__init__(rules, credentials, quoted_keys)
        self._inner = inner or DeadlineTransport()
        self._sleep = sleep

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        contract, began = self._rules.contract(), time.monotonic()
        with spans.calling(contract.name, request, self._rules.tracing(), self._random) as span:
            asked = self._prepare(request, contract)
            request.read()
            talk = converse(contract, asked, self._rules.line, clock=time.monotonic, random=self._random)
            attempt, verdict = Attempt(), None
            try:
                command = next(talk)
                while True:
                    command = talk.send(self._do(command, request, attempt))
            except StopIteration as end:
                verdict = end.value
            finally:
                talk.close()
                self._rules.observe(verdict, time.monotonic() - began)
            assert verdict
            spans.tell(span, verdict)
            return self._finish(verdict, attempt, contract)

    def _do(self, command: Command, request: httpx.Request, attempt: Attempt) -> Result:
        if isinstance(command, Send):
            _drop(attempt)
            self._send(command, request, attempt)
            return attempt.result()
        if isinstance(command, Wait):
            self._sleep(command.seconds)
            return None
        assert isinstance(command, Refresh) and self._credentials
        return self._credentials.refresh(request)

    def _send(self, command: Send, request: httpx.Request, attempt: Attempt) -> None:
        if self._credentials:
            self._credentials.apply(request)
        streamed = request.extensions.get(VERDICT) == "stream"
        request.extensions = {**request.extensions, "timeout": _timeouts(command, request)}
        try:
            with ending_at(command.ends_at):
                response = self._inner.handle_request(request)
                _read_on(request, command, streamed)
                if not streamed:
                    response = _whole(response, b"".join(_parts(response, command.ends_at)))
        except (httpx.UnsupportedProtocol, httpx.LocalProtocolError):
            raise  # an error in the program, not of the provider
        except httpx.TransportError as problem:
            attempt.problem = problem
        else:
            if streamed:
                response.stream = _Deadline(response.stream, command.total_ends_at)
            attempt.response = response

    def close(self) -> None:
        self._inner.close()


class AsyncPolicyTransport(_Common, httpx.AsyncBaseTransport):
    """The same for asynchronous programs, with asyncio or trio."""

    def __init__(
        self,
        rules: Rules,
        *,
        credentials: Credentials | None = None,
        inner: httpx.AsyncBaseTransport | None = None,
        quoted_keys: bool = False,
    ) -> None:
        super().__init__(rules, credentials, quoted_keys)
        self._inner = inner or httpx.AsyncHTTPTransport(verify=trusted())

    async def handle_async_request(self, request: httpx.Request) -> httpx.Response:
        contract, began = self._rules.contract(), time.monotonic()
        with spans.calling(contract.name, request, self._rules.tracing(), self._random) as span:
            asked = self._prepare(request, contract)
            await request.aread()
            talk = converse(contract, asked, self._rules.line, clock=time.monotonic, random=self._random)
            attempt, verdict = Attempt(), None
            try:
                command = next(talk)
                while True:
                    command = talk.send(await self._do(command, request, attempt))
            except StopIteration as end:
                verdict = end.value
            finally:
                talk.close()
                self._rules.observe(verdict, time.monotonic() - began)
            assert verdict
            spans.tell(span, verdict)
            return self._finish(verdict, attempt, contract)

    async def _do(self, command: Command, request: httpx.Request, attempt: Attempt) -> Result:
        if isinstance(command, Send):
            await _drop_async(attempt)
            await self._send(command, request, attempt)
            return attempt.result()
        if isinstance(command, Wait):
            await anyio.sleep(command.seconds)
            return None
        assert isinstance(command, Refresh) and self._credentials
        return await self._credentials.refresh_async(request)

    async def _send(self, command: Send, request: httpx.Request, attempt: Attempt) -> None:
        if self._credentials:
            await self._credentials.apply_async(request)
        streamed = request.extensions.get(VERDICT) == "stream"
        request.extensions = {**request.extensions, "timeout": _timeouts(command, request)}
        try:
            with anyio.fail_after(max(0.0, command.ends_at - time.monotonic())):
                response = await self._inner.handle_async_request(request)
                _read_on(request, command, streamed)
                if not streamed:
                    response = _whole(response, await _body(response))
        except TimeoutError:
            attempt.problem = httpx.ReadTimeout("the time of this attempt is over", request=request)
        except (httpx.UnsupportedProtocol, httpx.LocalProtocolError):
            raise  # an error in the program, not of the provider
        except httpx.TransportError as problem:
            attempt.problem = problem
        else:
            if streamed:
                response.stream = _AsyncDeadline(response.stream, command.total_ends_at)
            attempt.response = response

    async def aclose(self) -> None:
        await self._inner.aclose()


class _Deadline(httpx.SyncByteStream):
    """A streamed body that ends with the time limit of the whole call."""

    def __init__(self, stream: Any, ends_at: float) -> None:
        self._stream, self._ends_at = stream, ends_at

    def __iter__(self) -> Iterator[bytes]:
        parts = iter(self._stream)
        while True:
            # The deadline is set for each part separately, because it must not interrupt the caller's code between two
            # parts.
            with ending_at(self._ends_at):
                try:
                    part = next(parts, None)
                except httpx.TimeoutException as problem:
                    raise OutOfTime("the total time of the call is over") from problem
            if part is None:
                return
            if time.monotonic() >= self._ends_at:
                raise OutOfTime("the total time of the call is over")
            yield part

    def close(self) -> None:
        self._stream.close()


class _AsyncDeadline(httpx.AsyncByteStream):
    def __init__(self, stream: Any, ends_at: float) -> None:
        self._stream, self._ends_at = stream, ends_at

    async def __aiter__(self) -> AsyncIterator[bytes]:
        parts = aiter(self._stream)
        while True:
            try:
                with anyio.fail_after(max(0.0, self._ends_at - time.monotonic())):
                    part = await anext(parts, None)
            except (TimeoutError, httpx.TimeoutException) as problem:
                raise OutOfTime("the total time of the call is over") from problem
            if part is None:
                return
            yield part

    async def aclose(self) -> None:
        await self._stream.aclose()


def _parts(response: httpx.Response, ends_at: float) -> Iterator[bytes]:
    """Yield the raw body. Also checks the deadline between parts, for transports that do not support deadlines."""
    assert isinstance(response.stream, httpx.SyncByteStream)
    try:
        for part in response.stream:
            yield part
            if time.monotonic() >= ends_at:
                raise httpx.ReadTimeout("the time of this attempt is over")
    finally:
        response.stream.close()


async def _body(response: httpx.Response) -> bytes:
    assert isinstance(response.stream, httpx.AsyncByteStream)
    try:
        return b"".join([part async for part in response.stream])
    finally:
        await response.stream.aclose()


def _whole(response: httpx.Response, body: bytes) -> httpx.Response:
    """Return the same response with its body loaded, still in its original encoding."""
    response.extensions.pop("network_stream", None)
    response.stream = httpx.ByteStream(body)
    if not response.is_closed:
        return response
    # A mock's response is closed from the start, and may be returned again.
    return httpx.Response(
        response.status_code, headers=response.headers, stream=response.stream, extensions=response.extensions
    )


def _timeouts(command: Send, request: httpx.Request) -> dict[str, float]:
    """Return the time limits of the settings, or the caller's own where they are shorter."""
    own: dict[str, float | None] = request.extensions.get("timeout", {})
    ours = {
        "connect": command.connect_s,
        "read": command.read_s,
        "write": command.read_s,
        "pool": max(0.001, command.ends_at - time.monotonic()),
    }
    return {name: value if (mine := own.get(name)) is None else min(value, mine) for name, value in ours.items()}


def _read_on(request: httpx.Request, command: Send, streamed: bool) -> None:
    """After the first byte, limit reads only by the end of the attempt, or of the whole call for a streamed body."""
    ends_at = command.total_ends_at if streamed else command.ends_at
    request.extensions["timeout"]["read"] = max(0.001, ends_at - time.monotonic())


def _kind(problem: httpx.TransportError) -> Problem:
    if isinstance(problem, httpx.ConnectError | httpx.ConnectTimeout | httpx.PoolTimeout):
        return "unreachable"
    return "timeout" if isinstance(problem, httpx.TimeoutException) else "broken"


def _drop(attempt: Attempt) -> None:
    if attempt.response is not None:
        attempt.response.close()
    attempt.response = attempt.problem = None


async def _drop_async(attempt: Attempt) -> None:
    if attempt.response is not None:
        await attempt.response.aclose()
    attempt.response = attempt.problem = None


_LEVELS = {
    "fix_request": (logging.ERROR, "the request is wrong; it is not repeated"),
    "check_resource": (logging.WARNING, "there is no such resource; it is not repeated"),
    "escalate": (logging.ERROR, "a business rule refused it; a person must look at it"),
    "alert_and_stop": (logging.CRITICAL, "we are not allowed to; engineering must look at it"),
    "skip_as_duplicate": (logging.INFO, "it was done before; skipped"),
}


def _tell(verdict: Verdict, contract: Contract) -> None:
    """Log errors for which the error table requires it."""
    if verdict.action not in _LEVELS or not isinstance(verdict.result, Answered):
        return
    level, what = _LEVELS[verdict.action]
    log.log(level, "%s answered %d %s: %s", contract.name, verdict.result.status, verdict.code or "", what)
