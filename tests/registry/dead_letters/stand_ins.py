"""Stands in for other servers in quick tests."""

import json
import threading
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from unittest.mock import MagicMock

import amqp


@contextmanager
def answer_posts(status, answer):
    """Yield the URL of a server that answers each POST with this JSON."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            self.rfile.read(int(self.headers["Content-Length"]))
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(answer).encode())

        def log_message(self, *_):
            pass

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def report_empty_queues(monkeypatch):
    """Let the AMQP library connect to nothing, and say that each queue has one consumer and no messages."""
    channel = MagicMock()
    channel.queue_declare.return_value = MagicMock(message_count=0, consumer_count=1)
    for name in ("connect", "sock", "close"):
        monkeypatch.setattr(amqp.Connection, name, MagicMock())
    monkeypatch.setattr(amqp.Connection, "channel", lambda _: channel)
