"""gRPC channels and interceptors that apply the settings to unary calls."""

import asyncio
import logging
import math
import threading
import time
from collections.abc import Callable, Generator, Iterable
from concurrent import futures
from contextlib import closing
from contextvars import copy_context
from dataclasses import replace
from random import SystemRandom
from typing import Any

import grpc

from . import errors, spans, trace
from .call_state import CallState
from .calls import FINAL_ACTIONS, RETRY_ACTIONS, Answered, Failed, RequestTraits, Send, Wait, converse
from .integration import Integration, Outlet
from .libraries import warn_if_old
from .policy import UNKNOWN_OUTCOME, sleep, sleep_async
from .settings import Contract, limit_or_none

__all__ = ["Rejected", "async_interceptors", "intercept"]

STATUSES = {
    "OK": 200, "INVALID_ARGUMENT": 400, "UNAUTHENTICATED": 401, "PERMISSION_DENIED": 403, "NOT_FOUND": 404,
    "ABORTED": 409, "FAILED_PRECONDITION": 412, "OUT_OF_RANGE": 416, "ALREADY_EXISTS": 422, "RESOURCE_EXHAUSTED": 429,
    "CANCELLED": 499, "INTERNAL": 500, "UNIMPLEMENTED": 501, "UNAVAILABLE": 503, "DATA_LOSS": 507, "UNKNOWN": 520,
    "DEADLINE_EXCEEDED": 504,
}  # fmt: skip
"""A different HTTP status for each code, so that each has its own row in the error table."""
DEADLINE_SLACK_S = 0.05
"""gRPC rounds deadlines, and the server may notice one first."""
_RANDOM = SystemRandom()

log = logging.getLogger("integration_registry")


_METHOD_SETTINGS: dict[tuple[str, str], tuple[Contract, Contract]] = {}

Metadata = list[tuple[str, str | bytes]]
Steps = Generator[Wait | tuple[float | None, Metadata] | None, Any]
"""Yields waits, and the timeout and metadata of each attempt, whose code and trailers are sent back. None ends them."""


class Rejected(grpc.aio.AioRpcError, grpc.Call):  # type: ignore[misc]
    """The circuit breaker or a limit let nothing be sent. `__cause__` is the SDK's own error.

    It has the types and methods of gRPC's own errors, synchronous and asynchronous.
    """

    def __init__(self, message: str = "", code: grpc.StatusCode = grpc.StatusCode.RESOURCE_EXHAUSTED) -> None:
        super().__init__(code, grpc.aio.Metadata(), grpc.aio.Metadata(), message, message)

    def __reduce__(self) -> tuple[type, tuple[object, ...]]:
        return type(self), (self.details(), self.code())

    def __str__(self) -> str:
        return str(self.details())

    def is_active(self) -> bool:
        return False

    def time_remaining(self) -> None:
        return None

    def cancel(self) -> bool:
        return False

    def add_callback(self, callback: Callable[[], None]) -> bool:
        return False


def intercept(channel: grpc.Channel, integration: Integration, contract: str) -> grpc.Channel:
    """Return a channel whose unary calls follow the settings."""
    if integration.registry.mode == "off":
        return channel
    warn_if_old("grpcio", grpc.__version__)
    return _Channel(channel, integration.outlet(contract))


def async_interceptors(integration: Integration, contract: str) -> list[Any]:
    """Return the `interceptors` for a channel of `grpc.aio`."""
    if integration.registry.mode == "off":
        return []
    warn_if_old("grpcio", grpc.__version__)
    return [_AsyncInterceptor(integration.outlet(contract))]


class _Channel(grpc.Channel):  # type: ignore[misc]
    """Wraps a channel, because an interceptor can't tell whether its caller wants to wait or to get a future."""

    def __init__(self, channel: grpc.Channel, outlet: Outlet) -> None:
        self._channel, self._outlet = channel, outlet

    def unary_unary(self, method: str, *arguments: Any, **options: Any) -> _Method:
        return _Method(self._channel.unary_unary(method, *arguments, **options), method, self._outlet)

    def unary_stream(self, *arguments: Any, **options: Any) -> Any:
        return self._channel.unary_stream(*arguments, **options)

    def stream_unary(self, *arguments: Any, **options: Any) -> Any:
        return self._channel.stream_unary(*arguments, **options)

    def stream_stream(self, *arguments: Any, **options: Any) -> Any:
        return self._channel.stream_stream(*arguments, **options)

    def subscribe(self, callback: Any, try_to_connect: bool = False) -> None:
        self._channel.subscribe(callback, try_to_connect=try_to_connect)

    def unsubscribe(self, callback: Any) -> None:
        self._channel.unsubscribe(callback)

    def close(self) -> None:
        self._channel.close()

    def __enter__(self) -> _Channel:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class _Method(grpc.UnaryUnaryMultiCallable):  # type: ignore[misc]
    def __init__(self, method: Any, path: str, outlet: Outlet) -> None:
        self._method, self._path, self._outlet = method, path, outlet

    def __call__(self, *arguments: Any, **options: Any) -> Any:
        return self.with_call(*arguments, **options)[0]

    def with_call(
        self, request: Any, timeout: float | None = None, metadata: Any = None, *arguments: Any, **options: Any
    ) -> Any:
        with closing(_plan_call(self._outlet, self._path, timeout, metadata)) as steps:
            step, answer, failure = next(steps), None, None
            while step is not None:
                if isinstance(step, Wait):
                    sleep(step)
                    step = next(steps)
                    continue
                try:
                    answer, failure = self._method.with_call(request, *step, *arguments, **options), None
                except grpc.RpcError as error:
                    failure = error
                step = steps.send(_read_status(failure))
        if failure is not None:
            raise failure
        return answer

    def future(
        self, request: Any, timeout: float | None = None, metadata: Any = None, *arguments: Any, **options: Any
    ) -> _Future:
        steps = _plan_call(self._outlet, self._path, timeout, metadata)
        return _Future(steps, lambda *step: self._method.future(request, *step, *arguments, **options))


class _Future(grpc.Future, grpc.Call):  # type: ignore[misc]
    """A call with all its attempts. Each begins in the callback of the one before, so only waits need a thread."""

    def __init__(self, steps: Steps, send: Callable[..., Any]) -> None:
        self._steps, self._send = steps, send
        self._context = copy_context()
        self._lock = threading.RLock()
        self._attempt: Any = None
        self._last_attempt: futures.Future[Any] = futures.Future()
        self._advance(None)

    def _advance(self, status: object) -> None:
        with self._lock:
            if self._last_attempt.done():
                return
            try:
                step = self._steps.send(status)
                if isinstance(step, tuple):
                    self._attempt = self._context.copy().run(self._send, *step)
            except Exception as error:
                self._steps.close()
                self._attempt, step = error, None
            if step is None:
                self._last_attempt.set_running_or_notify_cancel()
        if step is None:
            self._last_attempt.set_result(self._attempt)
        elif isinstance(step, Wait):
            threading.Thread(target=self._wait, args=(step,), daemon=True).start()
        else:
            self._attempt.add_done_callback(self._end_attempt)

    def _wait(self, wait: Wait) -> None:
        futures.wait([self._last_attempt, wait.turn or self._last_attempt], wait.seconds, futures.FIRST_COMPLETED)
        self._advance(None)

    def _end_attempt(self, attempt: Any) -> None:
        self._advance((attempt.code(), attempt.trailing_metadata()))

    def _get_last_attempt(self, timeout: float | None = None) -> Any:
        try:
            return self._last_attempt.result(timeout)
        except futures.CancelledError:
            raise grpc.FutureCancelledError from None
        except TimeoutError:
            raise grpc.FutureTimeoutError from None

    def _get_status(self) -> Any:
        try:
            attempt = self._get_last_attempt()
        except grpc.FutureCancelledError:
            return Rejected("Locally cancelled by application!", grpc.StatusCode.CANCELLED)
        return attempt if isinstance(attempt, grpc.Call) else Rejected(str(attempt), grpc.StatusCode.INTERNAL)

    def cancel(self) -> bool:
        with self._lock:
            if self._last_attempt.done() or not self._last_attempt.cancel():
                return False
            self._last_attempt.set_running_or_notify_cancel()  # wakes a thread that waits
            self._steps.close()
        if self._attempt is not None:
            self._attempt.cancel()
        return True

    def cancelled(self) -> bool:
        return self._last_attempt.cancelled()

    def done(self) -> bool:
        return self._last_attempt.done()

    def running(self) -> bool:
        return not self.done()

    is_active = running

    def result(self, timeout: float | None = None) -> Any:
        if error := self.exception(timeout):
            raise error
        return self._attempt.result()

    def exception(self, timeout: float | None = None) -> Any:
        attempt = self._get_last_attempt(timeout)
        return attempt.exception() if isinstance(attempt, grpc.Future) else attempt

    def traceback(self, timeout: float | None = None) -> Any:
        attempt = self._get_last_attempt(timeout)
        return attempt.traceback() if isinstance(attempt, grpc.Future) else attempt.__traceback__

    def add_done_callback(self, fn: Callable[[Any], None]) -> None:
        self._last_attempt.add_done_callback(lambda _: fn(self))

    def add_callback(self, callback: Callable[[], None]) -> bool:
        if self.done():
            return False
        self.add_done_callback(lambda _: callback())
        return True

    def time_remaining(self) -> Any:
        return None if self._attempt is None or self.done() else self._attempt.time_remaining()

    def initial_metadata(self) -> Any:
        return self._get_status().initial_metadata()

    def trailing_metadata(self) -> Any:
        return self._get_status().trailing_metadata()

    def code(self) -> grpc.StatusCode:
        return self._get_status().code()

    def details(self) -> Any:
        return self._get_status().details()


class _AsyncInterceptor(grpc.aio.UnaryUnaryClientInterceptor):  # type: ignore[misc]
    def __init__(self, outlet: Outlet) -> None:
        self._outlet = outlet

    async def intercept_unary_unary(self, continuation: Callable[..., Any], details: Any, request: Any) -> Any:
        path = details.method.decode() if isinstance(details.method, bytes) else details.method
        with closing(_plan_call(self._outlet, path, details.timeout, details.metadata)) as steps:
            step, attempt = next(steps), None
            try:
                while step is not None:
                    if isinstance(step, Wait):
                        await sleep_async(step)
                        step = next(steps)
                        continue
                    timeout, metadata = step
                    attempt_details = details._replace(timeout=timeout, metadata=grpc.aio.Metadata(*metadata))
                    attempt = await continuation(attempt_details, request)
                    step = steps.send((await attempt.code(), await attempt.trailing_metadata()))
            except asyncio.CancelledError:
                if attempt is not None:
                    attempt.cancel()
                raise
            return attempt


def _plan_call(outlet: Outlet, path: str, timeout: float | None, caller_metadata: Iterable[Any] | None) -> Steps:
    contract = _select_settings(outlet.contract(), path)
    call = CallState("", contract=contract, own_timeout_s=timeout)
    outlet.own_url.note_call("", contract.endpoint)
    metadata, has_key = _complete_metadata(list(caller_metadata or ()), outlet, contract)
    caller_ends_at = math.inf if timeout is None else call.started_at + timeout
    ends_at = min(call.ends_at, caller_ends_at)
    # gRPC has no safe methods, so a call is only repeated if the design says that it is idempotent.
    traits = RequestTraits("PUT" if contract.idempotent else "POST", has_key)
    commands = converse(contract, traits, outlet.line, clock=time.monotonic, random=_RANDOM, ends_at=ends_at)
    try:
        command = next(commands)
        while True:
            if isinstance(command, Send):
                attempt_s = min(command.read_s, caller_ends_at - command.started_at)
                try:
                    code, trailers = yield timeout if limit_or_none(attempt_s) is None else attempt_s, metadata
                except GeneratorExit:
                    call.cancel(command)
                    raise
                is_callers = caller_ends_at - command.started_at <= command.read_s + 1e-6
                is_excused = is_callers and time.monotonic() >= caller_ends_at - DEADLINE_SLACK_S
                outcome = _read_outcome(code, trailers, is_excused=is_excused)
                if is_excused and isinstance(outcome, Failed):
                    command.expired_timeout_s = timeout
                call.end_attempt(command, outcome)
                # gRPC has one code for a refused and a broken connection.
                call.has_unanswered_attempt |= code == grpc.StatusCode.UNAVAILABLE
                command = commands.send(outcome)
            else:
                assert isinstance(command, Wait)
                yield command
                command = next(commands)
    except StopIteration as end:
        if call.finish(end.value).is_outcome_unknown:
            log.warning("%s answered %s: %s", contract.name, code.name, UNKNOWN_OUTCOME)
    except GeneratorExit as cancellation:
        call.interrupt(cancellation)
        raise
    except errors.PolicyError as error:
        call.is_rejected = True
        is_open = isinstance(error, errors.CircuitOpen)
        code = grpc.StatusCode.UNAVAILABLE if is_open else grpc.StatusCode.RESOURCE_EXHAUSTED
        raise Rejected(str(error), code) from error
    finally:
        commands.close()
        outlet.observe(call)
    yield None


def _read_status(failure: Any) -> tuple[grpc.StatusCode, Any]:
    return (grpc.StatusCode.OK, None) if failure is None else (failure.code(), failure.trailing_metadata())


def _read_outcome(code: grpc.StatusCode, trailers: Any, *, is_excused: bool) -> Answered | Failed:
    """The server's pushback counts like Retry-After. One that isn't a positive number forbids a retry."""
    if code == grpc.StatusCode.DEADLINE_EXCEEDED:
        return Failed("timeout", is_excused)
    pushback = next((value for name, value in trailers or () if name == "grpc-retry-pushback-ms"), None)
    if pushback is None:
        return Answered(STATUSES[code.name])
    return Answered(STATUSES[code.name], int(pushback) / 1_000 if pushback.isdigit() else math.inf)


class _Headers(dict[str, str]):
    """gRPC only accepts names in lower case."""

    def __setitem__(self, name: str, value: str) -> None:
        super().__setitem__(name.lower(), value)


def _complete_metadata(pairs: list[Any], outlet: Outlet, contract: Contract) -> tuple[list[Any], bool]:
    """Return the metadata with an idempotency key and the trace, and whether it has a key."""
    headers = _Headers({name: value for name, value in pairs if isinstance(value, str)})
    caller_names = set(headers)
    key_name = contract.idempotency_header if contract.idempotent is not False else None
    key = key_name and headers.setdefault(key_name.lower(), trace.new_uuid())
    trace.add_headers(headers, outlet.tracing(), _RANDOM)
    if "traceparent" not in caller_names and spans.is_recording():
        spans.propagate_active_span(headers)
    return [*pairs, *(pair for pair in headers.items() if pair[0] not in caller_names)], bool(key)


def _select_settings(contract: Contract, path: str) -> Contract:
    """Return the settings of a method. They are kept until the next release, since translating takes a while."""
    source, settings = _METHOD_SETTINGS.get((contract.name, path), (None, contract))
    if source is not contract:
        settings = _translate_codes(contract.for_call("POST", path))
        _METHOD_SETTINGS[contract.name, path] = contract, settings
    return settings


def _translate_codes(contract: Contract) -> Contract:
    """Return the contract with statuses instead of codes. UNAVAILABLE also stands for 502 and for network errors."""
    rows = tuple(replace(row, status=str(STATUSES.get(row.status, row.status))) for row in contract.errors)
    retry = contract.retry
    if retry.on_network_errors or 502 in retry.on_statuses:
        retry = replace(retry, on_statuses=frozenset({*retry.on_statuses, STATUSES["UNAVAILABLE"]}))
    contract = replace(contract, errors=rows)
    # The engine sees a missed deadline as the only network error.
    action = row.action if (row := contract.error_for(STATUSES["DEADLINE_EXCEEDED"])) else None
    is_listed = retry.on_network_errors or action in RETRY_ACTIONS or not retry.on_statuses.isdisjoint({408, 504})
    return replace(contract, retry=replace(retry, on_network_errors=is_listed and action not in FINAL_ACTIONS))
