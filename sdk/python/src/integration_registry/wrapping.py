"""Applies the settings to an existing client of httpx or httpx2, which keeps its options and its transports.

The client's `send` is not replaced, because libraries notice that: openai would repeat writes that it otherwise sends
once. So a call begins in the method that `send` calls.
"""

import sys
from collections.abc import Callable
from types import FrameType
from typing import Any

import httpx

from .call_state import CallState
from .client import start_call
from .httpx_library import HTTPX_LIBRARY, Library
from .policy import Policy
from .transport import AsyncPolicyTransport, PolicyTransport
from .wire import add_deadlines
lazy from .httpx2_library import HTTPX2_LIBRARY  # httpx2 is optional.


def wrap_client(client: Any, policy: Policy, choose_base_url: Callable[[str | None], str]) -> None:
    library = _find_library(client)
    if "_transport_for_url" in vars(client):
        raise ValueError("this client is wrapped already: use one client for each contract")
    if isinstance(client._transport, PolicyTransport | AsyncPolicyTransport):
        raise ValueError("this client is the SDK's own, and follows the settings already")
    is_async = isinstance(client, library.module.AsyncClient)
    routes = _OwnRoutes(client)
    transport = (AsyncPolicyTransport if is_async else PolicyTransport)(policy, routes, library)
    client._transport_for_url = lambda _: transport
    if policy.is_idle:
        return
    sender = _Sender(client, policy, library, lambda: choose_base_url(str(client.base_url) or None))
    client._send_handling_auth = sender.send_async if is_async else sender.send
    for own_transport in routes.all():
        add_deadlines(own_transport, library)


def _find_library(client: object) -> Library:
    if isinstance(client, httpx.Client | httpx.AsyncClient):
        return HTTPX_LIBRARY
    httpx2 = sys.modules.get("httpx2")
    if httpx2 and isinstance(client, httpx2.Client | httpx2.AsyncClient):
        return HTTPX2_LIBRARY
    raise TypeError(f"only a client of httpx or httpx2 can be wrapped, not {type(client).__name__}")


class _OwnRoutes:
    """The transports that the client chooses by itself."""

    def __init__(self, client: Any) -> None:
        self._client = client

    def to(self, url: httpx.URL) -> Any:
        return type(self._client)._transport_for_url(self._client, url)

    def all(self) -> list[Any]:
        return [self._client._transport, *filter(None, self._client._mounts.values())]


class _Sender:
    """Makes one call of a request, its authentication and its redirects."""

    def __init__(self, client: Any, policy: Policy, library: Library, endpoint: Callable[[], str]) -> None:
        self._client, self._rules, self._endpoint = client, policy.rules, endpoint
        self._send, self._library = client._send_handling_auth, library

    def send(self, request: httpx.Request, **options: Any) -> Any:
        call = self._start_call(request, sys._getframe(1))
        try:
            return self._send(request, **options)
        except tuple(self._library.own_errors) as error:
            raise self._library.convert_error(error) from None
        except self._library.module.TooManyRedirects:
            call.note_endless_redirects()
            raise
        finally:
            self._rules.observe(call)

    async def send_async(self, request: httpx.Request, **options: Any) -> Any:
        call = self._start_call(request, sys._getframe(1))
        try:
            return await self._send(request, **options)
        except tuple(self._library.own_errors) as error:
            raise self._library.convert_error(error) from None
        except self._library.module.TooManyRedirects:
            call.note_endless_redirects()
            raise
        finally:
            self._rules.observe(call)

    def _start_call(self, request: httpx.Request, send_frame: FrameType) -> CallState:
        # `send` doesn't pass its argument `stream` on. It is always safe to leave the body to the caller.
        call = start_call(request, self._endpoint, is_streamed=send_frame.f_locals.get("stream", True))
        call.has_hooks = bool(self._client.event_hooks["response"])
        return call
