"""Clients as real services configure them, with the SDK or without it, and a provider that plays what a call asks for.

Each client has its own base URL, follows redirects, and takes the user's name from a context variable.
"""

import asyncio
import threading
from collections import defaultdict
from contextvars import ContextVar
from typing import Any
from urllib.parse import parse_qsl, urlsplit

import aiohttp
import httpx
import requests
import urllib3
from integration_registry.for_aiohttp import open_session
from integration_registry.for_requests import LiveSession
from sdk_contract.serving import Serving

USER: ContextVar[str] = ContextVar("user")
OWN_TIMEOUT_S = 0.7
STALL_S = 3.0
TLS = httpx.create_ssl_context()


class PlayingProvider(Serving):
    def __init__(self):
        super().__init__()
        self.received = defaultdict(list)
        """The method and the user of each request, by the `call` in its query."""
        self._stopped = threading.Event()

    def stop(self):
        self._stopped.set()
        super().stop()

    def answer(self, request):
        request.read_body()
        query = dict(parse_qsl(urlsplit(request.path).query))
        requests_of_call = self.received[query["call"]]
        requests_of_call.append((request.command, request.headers["X-User"]))
        match query["play"]:
            case "busy":
                request.send(503)
            case "limited":
                request.send(429)
            case "later" if len(requests_of_call) == 1:
                request.send(503, headers={"Retry-After": str(int(STALL_S))})
            case "accepted":
                request.send(303, headers={"Location": f"/receipt?play=limited&call={query['call']}"})
            case "wandering" if len(requests_of_call) <= 10:
                self._stopped.wait(STALL_S / 10)
                request.send(303, headers={"Location": request.path})
            case "silent":
                self._stopped.wait(STALL_S)
                request.send(200)
            case "stalled":
                request.send(200, b"a", {"Content-Length": "2"})
                self._stopped.wait(STALL_S)
                request.wfile.write(b"b")
            case _:
                request.send(200)


class UserAdapter(requests.adapters.HTTPAdapter):
    def add_headers(self, request, **options):
        request.headers["X-User"] = USER.get()


class UserTransport(httpx.HTTPTransport):
    def handle_request(self, request):
        request.headers["X-User"] = USER.get()
        return super().handle_request(request)


class AsyncUserTransport(httpx.AsyncHTTPTransport):
    async def handle_async_request(self, request):
        request.headers["X-User"] = USER.get()
        return await super().handle_async_request(request)


def send_with_requests(integration, own, method, base_url, path):
    retries = urllib3.Retry(2, backoff_factor=STALL_S / 2, status_forcelist=[503]) if own == "retries" else 0
    with LiveSession(integration, "api") if integration else requests.Session() as session:
        session.trust_env = False
        session.mount("http://", UserAdapter(max_retries=retries))
        return session.request(method, base_url + path, timeout=OWN_TIMEOUT_S if own == "timeout" else None).status_code


def build_httpx_options(transport_class, own, base_url):
    transport = transport_class(verify=TLS, retries=4 if own == "retries" else 0)
    timeout = OWN_TIMEOUT_S if own == "timeout" else None
    return {"base_url": base_url, "transport": transport, "timeout": timeout, "follow_redirects": True}


def send_with_httpx(integration, own, method, base_url, path):
    options = build_httpx_options(UserTransport, own, base_url)
    with integration.http("api", **options) if integration else httpx.Client(**options) as client:
        return client.request(method, path).status_code


def send_with_async_httpx(integration, own, method, base_url, path):
    async def send():
        options = build_httpx_options(AsyncUserTransport, own, base_url)
        async with integration.async_http("api", **options) if integration else httpx.AsyncClient(**options) as client:
            return (await client.request(method, path)).status_code

    return asyncio.run(send())


def send_with_aiohttp(integration, own, method, base_url, path):
    async def add_user(request, handler):
        request.headers["X-User"] = USER.get()
        return await handler(request)

    async def send():
        timeout = aiohttp.ClientTimeout(total=OWN_TIMEOUT_S if own == "timeout" else None)
        options: dict[str, Any] = {"base_url": base_url, "timeout": timeout, "middlewares": [add_user]}
        session = open_session(integration, "api", **options) if integration else aiohttp.ClientSession(**options)
        async with session, session.request(method, path, max_redirects=20) as response:
            await response.read()
            return response.status

    return asyncio.run(send())


CLIENTS = {
    "requests": send_with_requests,
    "httpx": send_with_httpx,
    "async httpx": send_with_async_httpx,
    "aiohttp": send_with_aiohttp,
}
