"""A session of aiohttp that follows the settings. The session's own connector sends each attempt."""

import asyncio
import time
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import lru_cache, partial
from types import SimpleNamespace
from typing import Any

import aiohttp
import httpx
from aiohttp import ClientRequest, ClientResponse
from aiohttp.payload import AsyncIterablePayload, Payload
from aiohttp.tracing import Trace
from yarl import URL

from . import errors
from .aiohttp_body import read_ahead, watch_body
from .bodies import take_fingerprint
from .call_state import REDIRECT_CHAIN, CallState, RedirectChain
from .calls import Answered, Failed, Send
from .credentials import Credentials
from .graphql_calls.answers import Answer, should_read
from .integration import Integration, Outlet
from .libraries import describe_old_library, warn_if_old
from .policy import Exchange, Policy, list_changed_headers, read_answer
from .settings import limit_or_none
from .unknown_outcomes import mark_response

try:
    from aiohttp import ClientHandlerType
except ImportError:
    raise ImportError(describe_old_library("aiohttp", aiohttp.__version__)) from None

__all__ = ["CircuitOpen", "LimitReached", "open_session"]

_NETWORK_ERRORS = (aiohttp.ClientConnectionError, aiohttp.ClientResponseError, aiohttp.ClientPayloadError, TimeoutError)


class CircuitOpen(errors.CircuitOpen, aiohttp.ClientConnectionError):
    """The SDK's error, which handlers for aiohttp catch too."""


class LimitReached(errors.LimitReached, aiohttp.ClientConnectionError):
    """The SDK's error, which handlers for aiohttp catch too."""


class WaitTooLong(errors.WaitTooLong, LimitReached, aiohttp.ConnectionTimeoutError):
    """The SDK's error, which handlers for aiohttp catch too."""


_OWN_ERRORS: dict[type, Any] = {
    errors.CircuitOpen: CircuitOpen,
    errors.LimitReached: LimitReached,
    errors.WaitTooLong: WaitTooLong,
}


def open_session(
    integration: Integration,
    contract: str,
    *,
    base_url: str | None = None,
    credentials: Credentials | None = None,
    **options: Any,
) -> aiohttp.ClientSession:
    """Return a session. `options` are those of aiohttp.

    A path with a leading slash keeps the path of the base URL. If `base_url` ends with a slash, that path is replaced,
    as in plain aiohttp, which accepts no other base URL with a path.
    """
    warn_if_old("aiohttp", aiohttp.__version__)
    outlet = integration.outlet(contract)
    get_base_url = partial(outlet.choose_base_url, base_url or None)
    policy = Policy(outlet, credentials)
    keep_base_path = not str(base_url).endswith("/")
    build_url = partial(_build_url, outlet, get_base_url, keep_base_path)
    first_url = _parse_base_url(address) if (address := get_base_url()) else None
    if policy.is_idle:
        session = aiohttp.ClientSession(first_url, **options)
        if first_url and first_url.path != "/":
            vars(session).update(_build_url=build_url)
        return session
    middleware = partial(_apply_policy, policy, get_base_url)
    middlewares = (*options.pop("middlewares", ()), middleware)
    request_class: type = _Request
    if own_class := options.pop("request_class", None):
        request_class = type(own_class.__name__, (_Request, own_class), {})
    session = aiohttp.ClientSession(first_url, middlewares=middlewares, request_class=request_class, **options)
    # aiohttp has no options for these: its base URL is fixed, and it repeats a whole call whose connection broke.
    vars(session).update(_build_url=build_url, _retry_connection=_OwnRetry(outlet))
    vars(session).update(_request=partial(_request, session, middleware))
    assert session.connector is not None
    if "connect" not in vars(session.connector):
        vars(session.connector)["connect"] = partial(_connect, session.connector.connect)
    return session


class _OwnRetry:
    """Whether aiohttp may try again by itself, which it asks for each call."""

    def __init__(self, outlet: Outlet) -> None:
        self._outlet = outlet

    def __bool__(self) -> bool:
        return not self._outlet.contract().has_retries


async def _request(session: aiohttp.ClientSession, middleware: object, *arguments: Any, **options: Any) -> Any:
    """The middlewares of a request replace those of the session."""
    if options.get("middlewares") is not None:
        options["middlewares"] = (*options["middlewares"], middleware)
    token = REDIRECT_CHAIN.set(RedirectChain(session))
    try:
        return await type(session)._request(session, *arguments, **options)
    finally:
        with suppress(ValueError):  # the garbage collector closes an abandoned call in another context
            REDIRECT_CHAIN.reset(token)


def _iter_payloads(body: object) -> Iterator[Payload]:
    """Yield a body, or the parts of a form."""
    if isinstance(body, aiohttp.MultipartWriter):
        for part, _, _ in body:
            yield from _iter_payloads(part)
    elif isinstance(body, Payload):
        yield body


class _Request(ClientRequest):
    exchange: _Exchange | None = None


async def _apply_policy(
    policy: Policy, get_base_url: Callable[[], str], request: ClientRequest, handler: ClientHandlerType
) -> ClientResponse:
    assert isinstance(request, _Request)
    base_url = get_base_url() or str(request.url.origin())
    payloads = list(_iter_payloads(request.body))
    for payload in payloads:
        if isinstance(payload, AsyncIterablePayload) and policy.keeps_body(base_url, request.method, request.url):
            await payload.as_bytes()  # keeps the body for further attempts
    chain = REDIRECT_CHAIN.get() or RedirectChain(request.session)
    call = CallState(base_url, is_streamed=True)
    chain.pass_times_to(call)
    exchange = _Exchange(request, handler, payloads, call)
    request.exchange = exchange
    try:
        verdict = await policy.run_async(call, exchange, exchange.attempt)
        if exchange.response is not None:
            call.body = watch_body(exchange.response, exchange.own_timeout)
    except BaseException as error:
        exchange.discard()
        if type(error) in _OWN_ERRORS:
            raise _OWN_ERRORS[type(error)](*error.__reduce__()[1]) from None
        if isinstance(error, errors.OutOfTime):
            raise aiohttp.ServerTimeoutError(str(error)) from error
        raise
    finally:
        request.exchange = None
        call.own_timeout_s = exchange.own_timeout.total or exchange.own_timeout.sock_read
        policy.rules.observe(call)
    if exchange.error is not None:
        raise exchange.error
    assert exchange.response is not None
    mark_response(exchange.response, verdict)
    if 300 < exchange.response.status < 400:
        chain.note_redirect(call)
    _limit_body_time(exchange.response, call)
    return exchange.response


class _Exchange(Exchange):
    response: ClientResponse | None = None
    own_timeout = aiohttp.ClientTimeout()

    def __init__(
        self, request: ClientRequest, handler: ClientHandlerType, payloads: list[Payload], call: CallState
    ) -> None:
        self._call = call
        self.method, self.url, self.headers = request.method, request.url, request.headers
        self._request, self._handler = request, handler
        self._fingerprints = {payload: take_fingerprint(payload._value) for payload in payloads}

    def get_body(self) -> object:
        body = self._request.body
        return body._value if isinstance(body, aiohttp.BytesPayload) else body

    def has_same_body(self) -> bool:
        return all(
            not payload.consumed and take_fingerprint(payload._value) == fingerprint
            for payload, fingerprint in self._fingerprints.items()
        )

    async def attempt(self, command: Send, signed: httpx.Request | None) -> Answered | Failed:
        self.discard()
        if signed:
            self._request.headers.update(list_changed_headers(self, signed))
        self._command, answer = command, None
        try:
            async with asyncio.timeout(limit_or_none(command.read_s)) as self._timeout:
                self.response = await self._handler(self._request)
                if should_read(self._call.contract, self.response.status, self.response.headers):
                    answer = await self._read_ahead(self.response)
        except _NETWORK_ERRORS as error:
            self.discard()
            return self._fail(error)
        return read_answer(self._call.contract, self.response.status, self.response.headers, answer)

    async def _read_ahead(self, response: ClientResponse) -> Answer:
        if not response.content.is_eof():
            self._command.has_headers = True
            self._reschedule(self._command.ends_at - time.monotonic())
        return await read_ahead(response)

    def discard(self) -> None:
        if self.response is not None:
            self.response.close()
        self.response = self.error = None

    def enter_queue(self) -> None:
        self._command.is_queued = True
        self._reschedule(self._command.total_ends_at - time.monotonic())

    def leave_queue(self) -> None:
        self._command.start(now := time.monotonic())
        self._reschedule(min(self._command.read_s, self._command.ends_at - now))

    def _reschedule(self, seconds: float) -> None:
        if not self._timeout.expired():
            self._timeout.reschedule(asyncio.get_running_loop().time() + seconds)

    def _find_expired_timeout(self, error: TimeoutError) -> float | None:
        timeout = self.own_timeout
        if isinstance(error, aiohttp.ConnectionTimeoutError):
            return min(filter(None, (timeout.connect, timeout.sock_connect, timeout.total)), default=None)
        return timeout.sock_read if isinstance(error, aiohttp.SocketTimeoutError) else timeout.total

    def _fail(self, error: Exception) -> Failed:
        self.error = error
        is_ours = self._timeout.expired()
        if not is_ours and isinstance(error, TimeoutError):
            self._command.expired_timeout_s = self._find_expired_timeout(error)
        if not is_ours and not isinstance(error, aiohttp.ClientError):
            # That ends the call like a cancellation.
            self._command.has_timed_out = True
            raise error
        if self._command.is_queued:
            if is_ours:
                message = "no connection became free in time; the request was not sent"
                self.error = aiohttp.ConnectionTimeoutError(message)
            return Failed("not_sent")
        if is_ours:
            self.error = aiohttp.SocketTimeoutError("the time of this attempt is over")
            return Failed("timeout")
        if isinstance(error, aiohttp.ConnectionTimeoutError):
            return Failed("unreachable", time.monotonic() - self._command.started_at < self._command.connect_s)
        if isinstance(error, aiohttp.ClientConnectorError | aiohttp.ClientHttpProxyError):
            return Failed("unreachable")
        return Failed("timeout", is_excused=True) if isinstance(error, TimeoutError) else Failed("broken")


class _QueueTrace(Trace):
    """Hears from the connector when a request waits for a connection. A trace of the whole session costs more."""

    async def send_connection_queued_start(self) -> None:
        self._trace_config_ctx.exchange.enter_queue()

    async def send_connection_queued_end(self) -> None:
        self._trace_config_ctx.exchange.leave_queue()

    async def send_connection_reuseconn(self) -> None:
        """Skip the signal, which has no receivers."""


_NO_RECEIVERS = aiohttp.TraceConfig()
_NO_RECEIVERS.freeze()


def _connect(connect: Any, req: Any, traces: list[Trace], timeout: aiohttp.ClientTimeout) -> Any:
    """The names are aiohttp's. Other sessions may use the same connector."""
    if exchange := getattr(req, "exchange", None):
        exchange.own_timeout = timeout
        traces = [*traces, _QueueTrace(req.session, _NO_RECEIVERS, SimpleNamespace(exchange=exchange))]
    return connect(req, traces=traces, timeout=timeout)


@lru_cache(maxsize=256)
def _parse_base_url(text: str) -> URL:
    return URL(text.removesuffix("/") + "/")


def _build_url(outlet: Outlet, get_base_url: Callable[[], str], keep_base_path: bool, target: str | URL) -> URL:
    """Keep the endpoint's path before `/payments`, as the other clients do. `/v1/payments` already has it."""
    url = URL(target)
    if url.absolute:
        return url
    outlet.own_url.note_target(url)
    address = get_base_url()
    if not address:
        outlet.count_missing_url()
        return url
    base_url = _parse_base_url(address)
    if keep_base_path and url.raw_path.startswith("/") and not f"{url.raw_path}/".startswith(base_url.raw_path):
        url = url.with_path(base_url.raw_path + url.raw_path[1:], encoded=True, keep_query=True, keep_fragment=True)
    return base_url.join(url)


def _limit_body_time(response: ClientResponse, call: CallState) -> None:
    if response.content.is_eof() or not call.has_total_time:
        return
    error = aiohttp.ServerTimeoutError("the total time of the call is over")
    timer = asyncio.get_running_loop().call_later(
        call.ends_at - time.monotonic(), response.content.set_exception, error
    )
    response.content.on_eof(timer.cancel)
