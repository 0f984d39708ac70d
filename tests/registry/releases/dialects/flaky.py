"""Providers that fail a given number of times, on real sockets."""

import socket
import ssl
import threading
import time
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import grpc


@dataclass
class Provider:
    """The address of a provider, and the requests it received."""

    port: int
    failures: int
    status: int = 503
    asked_at: list[float] = field(default_factory=list)
    methods: list[str] = field(default_factory=list)
    hosts: list[str] = field(default_factory=list)
    paths: list[str] = field(default_factory=list)

    @property
    def waits_ms(self) -> list[float]:
        """The time between requests."""
        return [(after - before) * 1_000 for before, after in zip(self.asked_at, self.asked_at[1:], strict=False)]


class Server(ThreadingHTTPServer):
    """Ignores clients that disconnect, which happens often in these tests."""

    request_queue_size = 128

    def handle_error(self, request: object, client_address: object) -> None:
        """Ignore errors: a broken connection only ends its own thread."""


@contextmanager
def serve_http(
    *,
    failures: int = 0,
    status: int = 503,
    headers: Mapping[str, str] | None = None,
    silent_s: float = 0,
    tls: ssl.SSLContext | None = None,
) -> Iterator[Provider]:
    """Run an HTTP provider that fails this many times, with these headers or after a delay, and then
    responds with 200.
    """
    provider = Provider(0, failures, status)

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self) -> None:
            provider.asked_at.append(time.perf_counter())
            provider.methods.append(self.command)
            provider.hosts.append(self.headers.get("Host", ""))
            provider.paths.append(self.path)
            self.rfile.read(int(self.headers.get("Content-Length", 0)))
            fails = len(provider.asked_at) <= provider.failures
            if fails:
                time.sleep(silent_s)
            self.send_response(provider.status if fails else 200)
            for name, value in (headers or {}).items() if fails else ():
                self.send_header(name, value)
            self.send_header("Content-Length", "2")
            self.end_headers()
            self.wfile.write(b"ok")

        do_GET = do_POST = answer

        def log_message(self, *arguments: object) -> None:
            """Log nothing."""

    server = Server(("127.0.0.1", 0), Handler)
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    provider.port = server.server_address[1]
    thread = threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True)
    thread.start()
    try:
        yield provider
    finally:
        server.shutdown()
        server.server_close()
        thread.join()


@contextmanager
def serve_grpc(
    *, failures: int = 0, status: grpc.StatusCode = grpc.StatusCode.UNAVAILABLE, certificate: Path | None = None
) -> Iterator[Provider]:
    """Run a gRPC provider that fails this many times, and then returns the request."""
    provider = Provider(0, failures)

    def get(request: bytes, context: grpc.ServicerContext) -> bytes:
        provider.asked_at.append(time.perf_counter())
        if len(provider.asked_at) <= provider.failures:
            context.abort(status, "down")
        return request

    server = grpc.server(ThreadPoolExecutor(2))
    handler = grpc.unary_unary_rpc_method_handler(get)
    server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler("Stock", {"Get": handler}),))
    if certificate:
        both = certificate.read_bytes()
        provider.port = server.add_secure_port("127.0.0.1:0", grpc.ssl_server_credentials([(both, both)]))
    else:
        provider.port = server.add_insecure_port("127.0.0.1:0")
    server.start()
    try:
        yield provider
    finally:
        server.stop(None).wait()


@contextmanager
def serve_websocket() -> Iterator[Provider]:
    """Run a provider that switches to WebSocket and echoes all data."""
    provider = Provider(0, 0)
    server = socket.create_server(("127.0.0.1", 0))
    provider.port = server.getsockname()[1]

    def serve() -> None:
        with suppress(OSError), server.accept()[0] as connection:
            connection.settimeout(10)
            provider.asked_at.append(time.perf_counter())
            connection.recv(4096)
            connection.sendall(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
            while data := connection.recv(4096):
                connection.sendall(data)

    thread = threading.Thread(target=serve, daemon=True)
    thread.start()
    try:
        yield provider
    finally:
        server.close()
        thread.join(10)
