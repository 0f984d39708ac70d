"""A synchronous transport with a deadline for all its reads together.

The timeouts of httpx apply to each read separately, so a provider that sends a byte from time to time could block a
caller forever. The asynchronous client does not need this transport, because the event loop can cancel its calls.
"""

import contextlib
import ssl
import threading
import time
import typing
from collections.abc import Iterable, Iterator
from contextvars import ContextVar

import httpcore
import httpx

from . import forks
from .certificates import get_default_context

_ENDS_AT: ContextVar[float | None] = ContextVar("ends_at", default=None)


@contextlib.contextmanager
def ending_at(deadline: float) -> Iterator[None]:
    """End all reads and writes within this context at `deadline`, a value of time.monotonic()."""
    token = _ENDS_AT.set(deadline)
    try:
        yield
    finally:
        _ENDS_AT.reset(token)


def _cap_timeout(timeout: float | None, expired: type[Exception]) -> float | None:
    ends_at = _ENDS_AT.get()
    if ends_at is None:
        return timeout
    remaining = ends_at - time.monotonic()
    if remaining <= 0:
        raise expired("the time of this attempt is over")
    return remaining if timeout is None else min(timeout, remaining)


class _Stream(httpcore.NetworkStream):
    def __init__(self, stream: httpcore.NetworkStream, opened: "_OpenStreams", generation: int) -> None:
        self._stream, self._opened, self._generation = stream, opened, generation
        opened.add(self, generation)

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        return self._stream.read(max_bytes, _cap_timeout(timeout, httpcore.ReadTimeout))

    def write(self, buffer: bytes, timeout: float | None = None) -> None:
        self._stream.write(buffer, _cap_timeout(timeout, httpcore.WriteTimeout))

    def close(self) -> None:
        self._stream.close()
        self._opened.discard(self)

    def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> httpcore.NetworkStream:
        remaining = _cap_timeout(timeout, httpcore.ConnectTimeout)
        encrypted = self._stream.start_tls(ssl_context, server_hostname, remaining)
        self._opened.discard(self)
        return _Stream(encrypted, self._opened, self._generation)

    def get_extra_info(self, info: str) -> typing.Any:
        return self._stream.get_extra_info(info)


class _OpenStreams:
    """The open connections of a pool. The pool itself does not close a connection that is still being opened."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._streams: set[_Stream] = set()
        self.generation = 0
        """How often the pool was closed."""

    def add(self, stream: _Stream, generation: int) -> None:
        """Raise ConnectError if the pool was closed since `generation`."""
        with self._lock:
            if generation == self.generation:
                self._streams.add(stream)
                return
        stream.close()
        raise httpcore.ConnectError("the client was closed")

    def discard(self, stream: _Stream) -> None:
        with self._lock:
            self._streams.discard(stream)

    def close(self) -> None:
        with self._lock:
            self.generation += 1
            streams = list(self._streams)
        for stream in streams:
            stream.close()


class _Backend(httpcore.NetworkBackend):
    def __init__(self, opened: _OpenStreams) -> None:
        self._backend, self._opened = httpcore.SyncBackend(), opened

    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: Iterable[typing.Any] | None = None,
    ) -> httpcore.NetworkStream:
        remaining = _cap_timeout(timeout, httpcore.ConnectTimeout)
        generation = self._opened.generation
        stream = self._backend.connect_tcp(host, port, remaining, local_address, socket_options)
        return _Stream(stream, self._opened, generation)


class _Body(httpx.SyncByteStream):
    def __init__(self, stream: typing.Iterable[bytes]) -> None:
        self._stream = stream

    def __iter__(self) -> Iterator[bytes]:
        with _as_httpx():
            yield from self._stream

    def close(self) -> None:
        if hasattr(self._stream, "close"):
            self._stream.close()


@contextlib.contextmanager
def _as_httpx() -> Iterator[None]:
    """Convert exceptions of httpcore to those of httpx, which have the same names."""
    try:
        yield
    except Exception as error:
        error_class = (
            getattr(httpx, type(error).__name__, None) if type(error).__module__.startswith("httpcore") else None
        )
        if error_class is None:
            raise
        raise error_class(str(error)) from error


class DeadlineTransport(httpx.BaseTransport, forks.ForkAware):
    """A connection pool like that of httpx, which also supports `ending_at`."""

    def __init__(
        self,
        *,
        context: ssl.SSLContext | None = None,
        http1: bool = True,
        http2: bool = False,
        limits: httpx.Limits | None = None,
        proxy: httpx.Proxy | None = None,
    ) -> None:
        limits = limits or httpx.Limits(max_connections=100, max_keepalive_connections=20)
        self._proxy = proxy
        self._options: dict[str, typing.Any] = {
            "ssl_context": context or get_default_context(),
            "max_connections": limits.max_connections,
            "max_keepalive_connections": limits.max_keepalive_connections,
            "keepalive_expiry": limits.keepalive_expiry,
            "http1": http1,
            "http2": http2,
        }
        self.begin_anew()
        forks.watch(self)

    def begin_anew(self) -> None:
        """Open new connections in a forked process, because two processes on one would read each other's responses."""
        self._opened = _OpenStreams()
        self._pool = self._create_pool()

    def _create_pool(self) -> httpcore.ConnectionPool:
        options, proxy = self._options | {"network_backend": _Backend(self._opened)}, self._proxy
        if proxy is None:
            return httpcore.ConnectionPool(**options)
        address = httpcore.URL(
            scheme=proxy.url.raw_scheme, host=proxy.url.raw_host, port=proxy.url.port, target=proxy.url.raw_path
        )
        if proxy.url.scheme.startswith("socks"):
            return httpcore.SOCKSProxy(proxy_url=address, proxy_auth=proxy.raw_auth, **options)
        return httpcore.HTTPProxy(
            proxy_url=address,
            proxy_auth=proxy.raw_auth,
            proxy_headers=proxy.headers.raw,
            proxy_ssl_context=proxy.ssl_context,
            **options,
        )

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        assert isinstance(request.stream, httpx.SyncByteStream)
        raw = httpcore.Request(
            method=request.method,
            url=httpcore.URL(
                scheme=request.url.raw_scheme,
                host=request.url.raw_host,
                port=request.url.port,
                target=request.url.raw_path,
            ),
            headers=request.headers.raw,
            content=request.stream,
            extensions=request.extensions,
        )
        with _as_httpx():
            response = self._pool.handle_request(raw)
        assert isinstance(response.stream, Iterable)
        return httpx.Response(
            status_code=response.status,
            headers=response.headers,
            stream=_Body(response.stream),
            extensions=response.extensions,
        )

    def close(self) -> None:
        self._pool.close()
        self._opened.close()
