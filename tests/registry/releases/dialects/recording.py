"""A provider that answers as each call asks, and keeps what it receives."""

import threading
from collections import defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler

import pytest

from . import flaky
from .behaviours import DROP


@dataclass(frozen=True)
class Arrival:
    line: str
    headers: dict[str, str]
    body: bytes


@dataclass
class Provider:
    origin: str = ""
    arrivals: dict[str, list[Arrival]] = field(default_factory=lambda: defaultdict(list))
    """By the header X-Call."""


@pytest.fixture
def provider() -> Iterator[Provider]:
    """Answers with the status in the header X-Answer."""
    provider = Provider()

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def answer(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            headers = {name.lower(): value for name, value in self.headers.items()}
            provider.arrivals[headers["x-call"]].append(Arrival(self.requestline, headers, body))
            status = int(headers["x-answer"])
            if status == DROP:
                self.close_connection = True
                return
            self.send_response_only(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

        do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = answer

    with flaky.Server(("127.0.0.1", 0), Handler) as server:
        provider.origin = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        yield provider
        server.shutdown()
