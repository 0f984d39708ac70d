"""A front in its own thread, which reads the test database, and a web server behind it that returns the requests it
received.
"""

import asyncio
import json
import socket
import threading
import time
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler
from pathlib import Path
from socketserver import ThreadingMixIn, UnixStreamServer
from typing import Any

import pytest
import uvicorn
from django.conf import settings
from redis import Redis

from registry.delivery.hints import CHANNEL
from registry.models import Token
from server.front.__main__ import build_config
from server.front.protocol import SettingsProtocol
from server.front.report_writer import ReportWriter
from server.front.reverse_proxy import ReverseProxy
from server.front.shared_state import FrontState
from tests.api.conftest import TokenFactory
from tests.api.conftest import issue_service_token as issue_service_token
from tests.database import database_url


class EchoHandler(BaseHTTPRequestHandler):
    """Returns a description of each request."""

    protocol_version = "HTTP/1.1"

    def handle_any(self) -> None:
        body = b""
        if self.headers.get("Transfer-Encoding") == "chunked":
            while size := int(self.rfile.readline(), 16):
                body += self.rfile.read(size)
                self.rfile.readline()
            self.rfile.readline()
        else:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        request = {"method": self.command, "path": self.path, "headers": self.headers.items(), "bytes": len(body)}
        if self.path == "/dropped":
            self.close_connection = True
            return
        if self.path.endswith("/silent"):
            self.rfile.read()
            return
        payload = json.dumps(request).encode()
        self.send_response(200)
        self.send_header("Content-Type", "application/json")
        self.send_header("X-Of-This-Hop", "1")
        self.send_header("Connection", "X-Of-This-Hop, keep-alive")
        if self.path == "/pieces":
            self.send_header("Transfer-Encoding", "chunked")
            self.end_headers()
            for _ in range(3):
                self.wfile.write(b"%x\r\n%b\r\n" % (70_000, b"x" * 70_000))
            self.wfile.write(b"0\r\n\r\n")
            return
        self.send_header("Content-Length", str(len(payload)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(payload)

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = do_OPTIONS = handle_any

    def address_string(self) -> str:
        return ""

    def log_message(self, *args: Any) -> None:
        """Log nothing."""


class Web(ThreadingMixIn, UnixStreamServer):
    daemon_threads = True


class Front:
    def __init__(self, folder: Path, database_url: str) -> None:
        self.socket = folder / "web.sock"
        writer = ReportWriter(database_url, 30)
        self.state = FrontState(database_url=database_url, redis_url=settings.REDIS_URL, folder=folder, writer=writer)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        config = build_config(self.state, str(self.socket))
        config.timeout_graceful_shutdown = 1
        self.server = uvicorn.Server(config)
        self.thread = threading.Thread(target=self._run, daemon=True)

    def _run(self) -> None:
        with asyncio.Runner(loop_factory=self.server.config.get_loop_factory()) as runner:
            runner.run(self._serve())

    async def _serve(self) -> None:
        await self.state.start()
        clock = asyncio.create_task(self.state.run(self.list_connections))
        await self.server._serve([self.listener])
        self.state.stop()
        clock.cancel()
        passing = self.server.config.app
        assert isinstance(passing, ReverseProxy)
        await passing.aclose()

    def start(self) -> None:
        self.thread.start()
        assert wait_until(lambda: self.state.snapshot.is_loaded and not self.state.stale_seconds)

    def stop(self) -> None:
        self.server.should_exit = True
        self.thread.join(10)
        self.state.feed.join(10)
        with Redis.from_url(settings.REDIS_URL) as valkey:
            # The thread only notices that it should end when a hint arrives, or after a second.
            valkey.publish(CHANNEL, "{}")
        self.state.hints.join(10)
        self.listener.close()

    def list_connections(self) -> list[SettingsProtocol]:
        open_connections = list(self.server.server_state.connections)
        return [protocol for protocol in open_connections if isinstance(protocol, SettingsProtocol)]

    def wait_for_sync(self) -> None:
        """Wait until everything committed so far is in the snapshot."""
        turn = self.state.feed.turn + 1
        self.state.feed.wake()
        assert wait_until(lambda: self.state.snapshot.turn >= turn)

    def connect(self) -> socket.socket:
        return socket.create_connection(("127.0.0.1", self.port), timeout=10)

    def query(self, request: bytes) -> tuple[int, dict[str, str], bytes]:
        """Send raw bytes, and read one response."""
        with self.connect() as connection:
            connection.sendall(request)
            return read_single_response(connection)


def build_request(path: str, token: str = "", *, method: str = "GET", **headers: str) -> bytes:
    lines = [f"{method} {path} HTTP/1.1", "Host: registry"]
    lines += [f"Authorization: Bearer {token}"] if token else []
    lines += [f"{name.replace('_', '-')}: {value}" for name, value in headers.items()]
    return "\r\n".join([*lines, "", ""]).encode("latin-1")


class Reader:
    """Reads the responses of a connection one by one."""

    def __init__(self, connection: socket.socket) -> None:
        self.file = connection.makefile("rb")

    def read_head(self) -> tuple[int, dict[str, str]]:
        line = self.file.readline()
        if not line:
            raise EOFError
        headers = {}
        while (field := self.file.readline()) not in (b"\r\n", b""):
            name, _, value = field.decode("latin-1").partition(":")
            headers[name.strip().lower()] = value.strip()
        return int(line.split()[1]), headers

    def answer(self, *, has_body: bool = True) -> tuple[int, dict[str, str], bytes]:
        status, headers = self.read_head()
        if not has_body or status == 304:
            return status, headers, b""
        if headers.get("transfer-encoding") == "chunked":
            return status, headers, b"".join(iter(self.read_chunk, b""))
        return status, headers, self.file.read(int(headers.get("content-length", 0)))

    def read_chunk(self) -> bytes:
        size = int(self.file.readline(), 16)
        data = self.file.read(size)
        self.file.readline()
        return data

    def read_event(self) -> dict[str, str]:
        """Return the next event. Skips heartbeats and reconnection delays."""
        while True:
            lines = self.read_chunk().decode().strip("\n").split("\n")
            fields = dict(line.split(": ", 1) for line in lines if not line.startswith((":", "retry")))
            if fields:
                return fields


def read_single_response(connection: socket.socket) -> tuple[int, dict[str, str], bytes]:
    return Reader(connection).answer()


def wait_until(condition: Callable[[], bool], *, seconds: float = 10) -> bool:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        if condition():
            return True
        time.sleep(0.005)
    return condition()


@pytest.fixture
def front(transactional_db: None, tmp_path: Path) -> Iterator[Front]:
    server = Front(tmp_path, database_url())
    with Web(str(server.socket), EchoHandler) as web:
        threading.Thread(target=web.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
        server.start()
        yield server
        server.stop()
        web.shutdown()


@pytest.fixture
def token(issue_service_token: TokenFactory) -> tuple[Token, str]:
    return issue_service_token("order-service", "production")
