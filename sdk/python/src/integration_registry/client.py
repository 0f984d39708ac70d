"""httpx clients that use the base URL and policies of the current settings, and support httpx's own options."""

import re
from collections.abc import Callable, Mapping
from functools import lru_cache
from importlib.util import find_spec
from typing import Any

import httpx
from httpx._utils import get_environment_proxies

from .call_state import CALL, CallState
from .certificates import context
from .policy import Rules
from .routes import Routes, as_proxy
from .transport import DEFAULT_TIMEOUT_S
from .unusable_options import warn_of_option
from .wire import DeadlineTransport

OURS = {
    "verify": True,
    "cert": None,
    "http1": True,
    "http2": False,
    "limits": None,
    "proxy": None,
    "mounts": None,
    "trust_env": None,
}
"""Connection options with their defaults. They are handled here, because connections made by httpx would ignore the
settings.
"""
HTTPX = frozenset(
    {"auth", "params", "headers", "cookies", "timeout", "follow_redirects", "max_redirects", "event_hooks"}
    | {"default_encoding"}
)
_PLAIN_PATH = re.compile(r"/?[\w-][\w/-]*")


def connections(options: dict[str, Any], transport: httpx.BaseTransport | None) -> Routes[httpx.BaseTransport]:
    """Remove the connection options from `options`, and create the transports with them."""
    connection_options = _pop_connection_options(options, transport)

    def make(proxy: httpx.Proxy | None) -> httpx.BaseTransport:
        return DeadlineTransport(**_build_pool_options(connection_options), proxy=proxy)

    return _build_routes(make, transport, connection_options)


def async_connections(
    options: dict[str, Any], transport: httpx.AsyncBaseTransport | None
) -> Routes[httpx.AsyncBaseTransport]:
    """Do the same for an asynchronous client."""
    connection_options = _pop_connection_options(options, transport)

    def make(proxy: httpx.Proxy | None) -> httpx.AsyncBaseTransport:
        pool = _build_pool_options(connection_options)
        return httpx.AsyncHTTPTransport(verify=pool.pop("context"), **pool, proxy=proxy)

    return _build_routes(make, transport, connection_options)


def _pop_connection_options(options: dict[str, Any], transport: object) -> dict[str, Any]:
    if unknown := options.keys() - HTTPX - OURS.keys():
        raise TypeError(f"a client that obeys settings has no option {', '.join(sorted(unknown))}")
    passed = {name: options.pop(name) for name in OURS if name in options}
    non_default = {name: value for name, value in passed.items() if value not in (None, "", OURS[name])}
    if transport is None:
        return non_default
    non_default.pop("trust_env", None)  # as in httpx, a custom transport decides about proxies itself
    if "proxy" in non_default:
        warn_of_option("transport= is not used, because proxy= makes the connections: give the proxy to that transport")
    elif unused := non_default.keys() - {"mounts"}:
        names = ", ".join(f"{name}=" for name in sorted(unused))
        warn_of_option(f"transport= makes its own connections and ignores {names}: give them to that transport instead")
    return non_default


def _build_pool_options(options: Mapping[str, Any]) -> dict[str, Any]:
    http2 = options.get("http2", False)
    if http2 and find_spec("h2") is None:
        raise ImportError("http2=True needs the package h2: pip install 'httpx[http2]'")
    trusts = options.get("trust_env", True)
    verify = options.get("verify", True)
    ssl_context = context(
        bool(verify) if isinstance(verify, int) else verify, options.get("cert"), trust_env=trusts, http2=http2
    )
    limits = options.get("limits") or httpx.Limits(max_connections=100, max_keepalive_connections=20)
    return {"context": ssl_context, "http1": options.get("http1", True), "http2": http2, "limits": limits}


def _build_routes[T](
    make: Callable[[httpx.Proxy | None], T], transport: T | None, options: Mapping[str, Any]
) -> Routes[T]:
    proxies = {}
    if "proxy" in options:
        proxies = {"all://": options["proxy"]}
    elif transport is None and options.get("trust_env", True):
        proxies = get_environment_proxies()  # httpx reads NO_PROXY differently from the standard library
    mounts = {pattern: make(as_proxy(proxy)) if proxy else None for pattern, proxy in proxies.items()}
    return Routes(make(None) if transport is None else transport, {**mounts, **options.get("mounts", {})})


@lru_cache(maxsize=256)
def _parse_base_url(text: str) -> httpx.URL:
    url = httpx.URL(text)
    return url if url.raw_path.endswith(b"/") else url.copy_with(raw_path=url.raw_path + b"/")


def _join_path(endpoint: Callable[[], str], url: httpx.URL | str) -> httpx.URL | str:
    """Join a plain path to the endpoint as text, so that httpx parses one URL instead of two."""
    if not isinstance(url, str) or not _PLAIN_PATH.fullmatch(url):
        return url
    base = endpoint()
    return url if not base or "?" in base or "#" in base else f"{base.removesuffix('/')}/{url.removeprefix('/')}"


def start_call(request: httpx.Request, endpoint: Callable[[], str], *, is_streamed: bool) -> CallState:
    """Attach a new call to the request. Without an endpoint, the caller's own URL may receive the credentials."""
    base_url = endpoint()
    if not base_url:
        previous_call: CallState | None = request.extensions.get(CALL)  # as in `response.next_request`
        base_url = previous_call.base_url if previous_call else f"{request.url.scheme}://{request.url.netloc.decode()}/"
    call = CallState(base_url, is_streamed=is_streamed)
    request.extensions = {**request.extensions, CALL: call}
    return call


class _Cookies(httpx.Cookies):
    """Skips responses without cookies, on which httpx otherwise spends a fifth of its time."""

    def extract_cookies(self, response: httpx.Response) -> None:
        if "set-cookie" in response.headers or "set-cookie2" in response.headers:
            super().extract_cookies(response)


class Client(httpx.Client):
    """An httpx.Client. Relative paths are resolved against the endpoint in the current settings."""

    def __init__(
        self, endpoint: Callable[[], str], rules: Rules, transport: httpx.BaseTransport, **options: Any
    ) -> None:
        self._endpoint, self._rules = endpoint, rules
        super().__init__(**{"timeout": DEFAULT_TIMEOUT_S, **options}, transport=transport, trust_env=False)
        self._cookies = _Cookies(self.cookies.jar)

    @property
    def base_url(self) -> httpx.URL:
        return _parse_base_url(self._endpoint())

    @base_url.setter
    def base_url(self, url: httpx.URL | str) -> None:
        self._endpoint = lambda: str(url)
        self._rules.own_url.has_own_base = True

    def build_request(self, method: str, url: httpx.URL | str, **options: Any) -> httpx.Request:
        self._rules.own_url.note_target(url)
        return super().build_request(method, _join_path(self._endpoint, url), **options)

    def send(self, request: httpx.Request, *, stream: bool = False, **options: Any) -> httpx.Response:
        call = start_call(request, self._endpoint, is_streamed=stream)
        call.has_hooks = bool(self.event_hooks["response"])
        try:
            return super().send(request, stream=stream, **options)
        except httpx.TooManyRedirects:
            call.note_endless_redirects()
            raise
        finally:
            self._rules.observe(call)


class AsyncClient(httpx.AsyncClient):
    """An httpx.AsyncClient. Relative paths are resolved against the endpoint in the current settings."""

    def __init__(
        self, endpoint: Callable[[], str], rules: Rules, transport: httpx.AsyncBaseTransport, **options: Any
    ) -> None:
        self._endpoint, self._rules = endpoint, rules
        super().__init__(**{"timeout": DEFAULT_TIMEOUT_S, **options}, transport=transport, trust_env=False)
        self._cookies = _Cookies(self.cookies.jar)

    @property
    def base_url(self) -> httpx.URL:
        return _parse_base_url(self._endpoint())

    @base_url.setter
    def base_url(self, url: httpx.URL | str) -> None:
        self._endpoint = lambda: str(url)
        self._rules.own_url.has_own_base = True

    def build_request(self, method: str, url: httpx.URL | str, **options: Any) -> httpx.Request:
        self._rules.own_url.note_target(url)
        return super().build_request(method, _join_path(self._endpoint, url), **options)

    async def send(self, request: httpx.Request, *, stream: bool = False, **options: Any) -> httpx.Response:
        call = start_call(request, self._endpoint, is_streamed=stream)
        call.has_hooks = bool(self.event_hooks["response"])
        try:
            return await super().send(request, stream=stream, **options)
        except httpx.TooManyRedirects:
            call.note_endless_redirects()
            raise
        finally:
            self._rules.observe(call)
