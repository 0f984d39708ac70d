"""A web page for breaking and fixing a part of the demo."""

import html
import threading
from collections import Counter
from collections.abc import Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, ClassVar
from urllib.parse import parse_qs

import redis

from registry.demo import switchboard

PAGE = """<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>{title}</title>
<link rel="stylesheet" href="/style.css">
<h1>{title}</h1>
<p>It now <strong>{now}</strong>. {answered}</p>
<form method="post" action="/behave">{buttons}</form>
<p>From a terminal: <code>curl -d as={other} http://127.0.0.1:{port}/behave</code></p>
</html>
"""
STYLE = """
:root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif }
body { margin: 2rem auto; max-width: 40rem; padding: 0 1rem }
button { display: block; width: 100%; margin: .5rem 0; padding: .6rem 1rem; font: inherit; text-align: left }
button[aria-pressed=true] { font-weight: bold }
code { overflow-wrap: anywhere }
"""


class Behavior:
    """The current behavior, and the number of requests since it was chosen."""

    def __init__(self, name: str, modes: Mapping[str, str]) -> None:
        self.name, self.modes = name, modes
        self._mode = next(iter(modes))
        self.counts: Counter[str] = Counter()
        self.lock = threading.Lock()

    @property
    def mode(self) -> str:
        return self._mode

    def store_mode(self, mode: str) -> None:
        self._mode = mode

    def count(self, outcome: str) -> int:
        with self.lock:
            self.counts[outcome] += 1
            return self.counts[outcome]

    def set_mode(self, mode: str) -> None:
        with self.lock:
            self.store_mode(mode)
            self.counts.clear()
        print(f"now {self.modes[mode]}", flush=True)

    def summarize(self) -> str:
        with self.lock:
            return ", ".join(f"{outcome} {count:,}" for outcome, count in self.counts.items())


class SharedBehavior(Behavior):
    """A mode that the demo's panel shares with every process that plays this part."""

    def __init__(self, name: str, modes: Mapping[str, str], streams: redis.Redis) -> None:
        super().__init__(name, modes)
        self.streams = streams

    @property
    def mode(self) -> str:
        return switchboard.get_mode(self.streams, self.name)

    def store_mode(self, mode: str) -> None:
        switchboard.set_mode(self.streams, self.name, mode)


class Handler(BaseHTTPRequestHandler):
    """Serves the page at / and its form at /behave."""

    protocol_version = "HTTP/1.1"
    TITLE: ClassVar[str]
    behavior: ClassVar[Behavior]
    has_page = True

    def do_GET(self) -> None:
        if self.has_page and self.path == "/":
            self.answer(200, self.render_page().encode(), "text/html; charset=utf-8")
        elif self.has_page and self.path == "/style.css":
            self.answer(200, STYLE.encode(), "text/css")
        else:
            self.answer_call()

    def do_POST(self) -> None:
        body = self.rfile.read(min(int(self.headers.get("Content-Length") or 0), 100_000))
        modes = self.behavior.modes
        if not self.has_page or self.path != "/behave":
            self.answer_call()
        elif (mode := parse_qs(body.decode(errors="replace")).get("as", [""])[0]) in modes:
            self.behavior.set_mode(mode)
            self.answer(303, b"", extra_headers={"Location": "/"})
        else:
            self.answer(400, f"as= must be one of: {', '.join(modes)}\n".encode(), "text/plain")

    def answer_call(self) -> None:
        """Answer a request that isn't for the page."""
        self.answer(404, b'{"code": "NOT_FOUND"}')

    def render_page(self) -> str:
        mode, modes = self.behavior.mode, self.behavior.modes
        buttons = "".join(
            f'<button name="as" value="{name}" '
            f'aria-pressed="{str(name == mode).lower()}">{html.escape(description)}</button>'
            for name, description in modes.items()
        )
        summary = self.behavior.summarize()
        return PAGE.format(
            title=html.escape(self.TITLE),
            now=html.escape(modes[mode]),
            answered=f"Since then: {summary}." if summary else "",
            buttons=buttons,
            other=next(name for name in modes if name != mode),
            port=self.connection.getsockname()[1],
        )

    def answer(
        self,
        status: int,
        body: bytes,
        content_type: str = "application/json",
        extra_headers: dict[str, str] | None = None,
    ) -> None:
        self.send_response(status)
        headers = {"Content-Type": content_type, "Content-Length": str(len(body)), "Cache-Control": "no-store"}
        for name, value in {
            **headers,
            "Content-Security-Policy": "default-src 'self'",
            **(extra_headers or {}),
        }.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: Any) -> None:  # noqa: A002 - the base class's name
        """Do not log requests. The consumers print what matters."""


class Server(ThreadingHTTPServer):
    """An HTTP server on the loopback interface only."""

    daemon_threads = True

    def __init__(self, port: int, handler: type[Handler]) -> None:
        super().__init__(("127.0.0.1", port), handler)

    def handle_error(self, request: Any, client_address: Any) -> None:
        """Ignore clients that closed the connection early."""
