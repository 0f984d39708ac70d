"""A session of `requests` that follows the settings. The session's own adapters send each attempt."""

import copy
import io
import re
import time
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any
from urllib.parse import urljoin

import httpx
import requests
import urllib3
from requests.adapters import BaseAdapter, HTTPAdapter
from requests.exceptions import ChunkedEncodingError, ContentDecodingError, ProxyError, RetryError

from . import errors, forks, spans
from .bodies import take_fingerprint
from .call_state import REDIRECT_CHAIN, CallState, RedirectChain
from .calls import Answered, Failed, Send
from .credentials import Credentials
from .graphql_calls.answers import Answer, should_read
from .integration import Integration
from .libraries import warn_if_old
from .policy import Exchange, Policy, list_changed_headers, read_answer
from .settings import limit_or_none
from .stacked_retries import warn_of_retries
from .unknown_outcomes import mark_response
from .urllib3_body import read_ahead, watch_body
from .urllib3_deadline import TIMER, Timer, add_deadlines, has_own_retries

__all__ = ["CircuitOpen", "LimitReached", "LiveSession"]

BLOCK_BYTES = 16_384
_ABSOLUTE_URL = re.compile(r"\s*[a-z][a-z0-9+.-]*://", re.IGNORECASE)
_TIMEOUTS = (requests.Timeout, TimeoutError, urllib3.exceptions.ReadTimeoutError)
_NETWORK_ERRORS = (requests.ConnectionError, requests.Timeout, ChunkedEncodingError, RetryError)


class CircuitOpen(errors.CircuitOpen, requests.ConnectionError):  # type: ignore[misc]
    """The SDK's error, which handlers for `requests` catch too."""


class LimitReached(errors.LimitReached, requests.ConnectionError):  # type: ignore[misc]
    """The SDK's error, which handlers for `requests` catch too."""


class WaitTooLong(errors.WaitTooLong, LimitReached, requests.ConnectTimeout):  # type: ignore[misc]
    """The SDK's error, which handlers for `requests` catch too."""


class AttemptTimeout(requests.ReadTimeout, requests.ConnectionError):
    """The time was over while a body was on its way. `requests` calls that a ConnectionError."""


_OWN_ERRORS: dict[type, Any] = {
    errors.CircuitOpen: CircuitOpen,
    errors.LimitReached: LimitReached,
    errors.WaitTooLong: WaitTooLong,
}


class LiveSession(requests.Session, forks.ForkAware):
    """Relative URLs are resolved against the endpoint in the current settings, or `base_url`."""

    __attrs__ = [*requests.Session.__attrs__, "_policy", "_get_base_url", "_count_missing_url"]

    def __init__(
        self,
        integration: Integration,
        contract: str,
        *,
        base_url: str | None = None,
        credentials: Credentials | None = None,
    ) -> None:
        super().__init__()
        warn_if_old("requests", requests.__version__)  # type: ignore[attr-defined]
        warn_if_old("urllib3", urllib3.__version__)  # type: ignore[attr-defined]
        outlet = integration.outlet(contract)
        self._policy = Policy(outlet, credentials)
        self._get_base_url: Callable[[], str] = lambda: outlet.choose_base_url(base_url or None)
        self._count_missing_url: Callable[[], None] = lambda: outlet.count_missing_url()
        forks.watch(self)

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        forks.watch(self)

    def begin_anew(self) -> None:
        """Open new connections in a forked process, because two processes on one would read each other's responses."""
        for adapter in self.adapters.values():
            if isinstance(adapter, HTTPAdapter):
                adapter.__setstate__(adapter.__getstate__())

    def prepare_request(self, request: requests.Request) -> requests.PreparedRequest:
        url = request.url.decode() if isinstance(request.url, bytes) else str(request.url)
        self._policy.rules.own_url.note_target(url)
        if not _ABSOLUTE_URL.match(url) and (base_url := self._get_base_url()):
            request = copy.copy(request)
            request.url = f"{base_url.removesuffix('/')}/{url.removeprefix('/')}"
        try:
            return super().prepare_request(request)
        except requests.exceptions.MissingSchema:
            self._count_missing_url()
            raise

    def send(self, request: requests.PreparedRequest, **kwargs: Any) -> requests.Response:
        chain = REDIRECT_CHAIN.get()
        token = REDIRECT_CHAIN.set(chain if chain and chain.session is self else RedirectChain(self))
        try:
            return super().send(request, **kwargs)
        finally:
            REDIRECT_CHAIN.reset(token)

    def get_adapter(self, url: str) -> BaseAdapter:
        """`send` gets the adapter with the policy around it. Others get the adapter itself, to configure it."""
        adapter = super().get_adapter(url)
        if self._policy.is_idle:
            forks.reset_if_forked()
            return adapter
        chain = REDIRECT_CHAIN.get()
        return _PolicyAdapter(adapter, self, chain) if chain else adapter


class _PolicyAdapter(BaseAdapter):
    def __init__(self, adapter: BaseAdapter, session: LiveSession, chain: RedirectChain) -> None:
        self._adapter, self._session, self._chain = adapter, session, chain

    def __getattr__(self, name: str) -> Any:
        return getattr(object.__getattribute__(self, "_adapter"), name)

    def send(
        self,
        request: requests.PreparedRequest,
        stream: bool = False,
        timeout: Any = None,
        verify: Any = True,
        cert: Any = None,
        proxies: Any = None,
    ) -> requests.Response:
        policy = self._session._policy
        if isinstance(self._adapter, HTTPAdapter):
            add_deadlines(self._adapter)
            if has_own_retries(self._adapter) and policy.rules.contract().has_retries:
                warn_of_retries(policy.rules.line, "its adapter has max_retries")
        call = CallState(self._find_base_url(request), is_streamed=stream)
        self._chain.pass_times_to(call)
        send = partial(self._adapter.send, stream=stream, verify=verify, cert=cert, proxies=proxies)
        call.has_hooks = bool(request.hooks.get("response"))
        exchange = _Exchange(request, send, timeout, call, policy, has_deadlines=isinstance(self._adapter, HTTPAdapter))
        try:
            verdict = policy.run(call, exchange, exchange.attempt)
        except BaseException as error:
            exchange.discard()
            if type(error) not in _OWN_ERRORS:
                raise
            rejection = _OWN_ERRORS[type(error)](*error.__reduce__()[1])
            rejection.request = request
            raise rejection from None
        finally:
            policy.rules.observe(call)
        if exchange.error is not None:
            raise exchange.error
        assert exchange.response is not None
        mark_response(exchange.response, verdict)
        if exchange.response.is_redirect:
            self._chain.note_redirect(call)
        # Authentication hooks send further requests through the connection.
        exchange.response.connection = self  # type: ignore[assignment]
        return exchange.response

    def close(self) -> None:
        self._adapter.close()

    def _find_base_url(self, request: requests.PreparedRequest) -> str:
        """Without an endpoint, the caller's own URL may receive the credentials."""
        return self._session._get_base_url() or urljoin(str(request.url), "/")


class _Exchange(Exchange):
    response: requests.Response | None = None

    def __init__(
        self,
        request: requests.PreparedRequest,
        send: Any,
        timeout: Any,
        call: CallState,
        policy: Policy,
        *,
        has_deadlines: bool,
    ) -> None:
        # The caller may send its request again as another call, which needs another idempotency key.
        self._request = object.__new__(type(request))
        vars(self._request).update(vars(request))
        self._request.headers = request.headers.copy()
        self.method, self.url = str(request.method), request.url
        self.headers = self._request.headers  # type: ignore[assignment]
        self._send, self._call = send, call
        self._timeout_option, self._caller_timeout = timeout, _parse_timeout(timeout)
        self._has_deadlines = has_deadlines
        self._callers_body = request.body
        is_in_memory = _is_in_memory(request.body)
        self._body_position = None if is_in_memory else _find_position(request.body)
        self._can_resend = is_in_memory or self._body_position is not None
        if not self._can_resend and policy.keeps_body(call.base_url, self.method, self.url):
            self._can_resend = True
            self._request.body = _read_body(request.body)
            self.headers.pop("Transfer-Encoding", None)
            self.headers["Content-Length"] = str(len(self._request.body))
        self._fingerprint = take_fingerprint(self._request.body)

    def get_body(self) -> object:
        return self._callers_body

    def has_same_body(self) -> bool:
        return self._can_resend and take_fingerprint(self._request.body) == self._fingerprint

    def is_instrumented(self) -> bool:
        return spans.is_instrumented(urllib3.HTTPConnectionPool.urlopen, "urllib3")

    def copy_for_credentials(self) -> httpx.Request:
        request = super().copy_for_credentials()
        self._rewind()
        request.stream = httpx.ByteStream(_read_body(self._request.body))
        request.read()
        return request

    def build_unsent_error(self, message: str) -> Exception:
        return requests.ConnectTimeout(message, request=self._request)

    def attempt(self, command: Send, signed: httpx.Request | None) -> Answered | Failed:
        self.discard()
        self._rewind()
        timer, timeout = self._plan_time(command)
        answer = None
        token = TIMER.set(timer)
        try:
            response = self._send(self._sign(signed) if signed else self._request, timeout=timeout)
            self.response, response.request = response, self._request
            command.has_headers = True
            timer.is_streamed = self._call.is_streamed
            if self._call.is_streamed and not response.is_redirect:
                self._call.body = watch_body(response.raw, timer)
            # requests follows a redirect even if its body is broken.
            if not self._call.is_streamed and not response.is_redirect:
                response.content  # noqa: B018 - a body that breaks off fails the attempt
            if should_read(self._call.contract, response.status_code, response.headers):
                answer = read_ahead(response) if self._call.is_streamed else Answer(body=response.content)
        except ContentDecodingError as error:
            self.error = error
            if self.response is None:
                raise
            self.response.close()
        except _NETWORK_ERRORS as error:
            self.discard()
            self._call.body = None
            return self._fail(error, timer)
        finally:
            TIMER.reset(token)
            self._call.own_timeout_s = timer.caller_read_s
        assert self.response is not None
        return read_answer(self._call.contract, self.response.status_code, self.response.headers, answer)

    def discard(self) -> None:
        if self.response is not None and self.response.raw is not None:
            self.response.close()
        self.response = self.error = None

    def _plan_time(self, command: Send) -> tuple[Timer, Any]:
        """Return the attempt's timer and the adapter's `timeout`, which stays the caller's own where it can."""
        timer = Timer(command, self._caller_timeout)
        if not self._has_deadlines and limit_or_none(min(command.connect_s, command.read_s)):
            return timer, timer.build_timeout()
        return timer, self._timeout_option

    def _rewind(self) -> None:
        if self._body_position is not None:
            self._request.body.seek(self._body_position)  # type: ignore[union-attr]

    def _sign(self, signed: httpx.Request) -> requests.PreparedRequest:
        request = self._request.copy()
        request.headers.update(list_changed_headers(self, signed))
        if signed.url != httpx.URL(str(request.url)):
            request.url = str(signed.url)
        return request

    def _fail(self, error: requests.RequestException, timer: Timer) -> Failed:
        self.error = error
        if error.request is not None:
            error.request = self._request  # that of the attempt has the credentials
        if timer.was_too_late:
            message = "no connection became free in time; the request was not sent"
            self.error = requests.ConnectTimeout(message, request=self._request)
            return Failed("not_sent")
        causes = list(_iter_causes(error))
        if isinstance(error, requests.ConnectTimeout):
            if timer.is_connect_timeout_callers:
                timer.command.expired_timeout_s = timer.caller_connect_s
            return Failed("unreachable", timer.is_connect_timeout_callers)
        if isinstance(error, ProxyError) and not timer.has_sent:
            return Failed("unreachable")
        if any(isinstance(cause, urllib3.exceptions.NewConnectionError) for cause in causes):
            return Failed("unreachable")
        if isinstance(error, requests.exceptions.SSLError) and not timer.has_sent:
            return Failed("unreachable")
        if not any(isinstance(cause, _TIMEOUTS) for cause in causes):
            return Failed("broken")
        is_callers = timer.is_last_timeout_callers and time.monotonic() < timer.command.ends_at
        if is_callers:
            timer.command.expired_timeout_s = timer.last_caller_timeout_s
        is_ours = not is_callers and limit_or_none(timer.command.read_s) is not None
        if is_ours and not isinstance(error, requests.Timeout):
            self.error = AttemptTimeout(*error.args, request=self._request)
        if is_ours:
            # urllib3's message names the caller's own timeout, which may be None.
            elapsed_ms = 1_000 * (time.monotonic() - timer.command.started_at)
            self.error.add_note(f"A timeout from the integration registry ended it after {elapsed_ms:.0f} ms.")
        return Failed("timeout", is_callers)


def _parse_timeout(timeout: Any) -> urllib3.Timeout | None:
    """Raises ValueError for what requests refuses."""
    if timeout is None:
        return None
    if isinstance(timeout, urllib3.Timeout):
        return timeout
    if not isinstance(timeout, tuple):
        return urllib3.Timeout(connect=timeout, read=timeout)
    if len(timeout) != 2:
        raise ValueError(f"Invalid timeout {timeout}. Pass a (connect, read) timeout tuple, or a single float.")
    return urllib3.Timeout(connect=timeout[0], read=timeout[1])


def _find_position(body: Any) -> int | None:
    """Return where a file begins that can be read again from there."""
    if isinstance(body, io.TextIOBase):
        return None  # its length in bytes is only known once it is read
    try:
        position: int = body.tell()
        body.seek(position)
    except AttributeError, OSError:
        return None
    return position


def _is_in_memory(body: Any) -> bool:
    if body is None or isinstance(body, (str, bytes)):
        return True
    if hasattr(body, "read"):
        return False
    try:
        memoryview(body).release()
    except TypeError:
        return False
    return True


def _read_body(body: Any) -> bytes:
    return b"".join(part.encode() if isinstance(part, str) else part for part in _iter_parts(body))


def _iter_parts(body: Any) -> Iterator[Any]:
    if hasattr(body, "read"):
        while part := body.read(BLOCK_BYTES):
            yield part
    elif _is_in_memory(body):
        yield body or b""
    else:
        # A generator may fill the same buffer again.
        yield from (part if isinstance(part, str) else bytes(part) for part in body)


def _iter_causes(error: BaseException | None) -> Iterator[BaseException]:
    """Yield the errors that requests and urllib3 have wrapped, but not one that the caller was handling."""
    while error is not None:
        yield error
        wrapped = [getattr(error, "reason", None), *error.args, error.__cause__]
        error = next((cause for cause in wrapped if isinstance(cause, BaseException)), None)
