"""A provider with scripted failures: error statuses, delays, truncated bodies and reset connections."""

import json
import threading
import time
from collections import deque
from dataclasses import dataclass, field
from typing import Any

from .serving import Handler, Serving


@dataclass(frozen=True)
class Reply:
    """The provider's response to one request."""

    status: int = 200
    headers: dict[str, str] = field(default_factory=dict)
    body: bytes = b'{"ok": true}'
    after_s: float = 0.0
    """The delay before the first byte."""
    drip_s: float = 0.0
    """The delay before each byte of the body."""
    cut: bool = False
    """Whether to reset the connection instead of responding."""
    truncate: bool = False
    """Whether to send only half of the announced body, and then close the connection."""


@dataclass(frozen=True)
class ReceivedRequest:
    """A received request."""

    at: float
    method: str
    path: str
    headers: dict[str, str]
    body: bytes
    port: int
    """The client's port, which stays the same while it reuses the connection."""


class Provider(Serving):
    """Responds with `replies`, one per request, and then with `default_reply`."""

    def __init__(self, port: int = 0) -> None:
        super().__init__(port)
        self.default_reply = Reply()
        self.replies: deque[Reply] = deque()
        self.seen: list[ReceivedRequest] = []
        self.tokens: set[str] | None = None
        """The valid bearer tokens. Others get a 401 response. None accepts every request."""
        self._lock = threading.Lock()

    def will(self, *replies: Reply | int) -> None:
        """Set the responses to the next requests. A number is a status."""
        self.replies = deque(reply if isinstance(reply, Reply) else Reply(reply) for reply in replies)

    def forget(self) -> None:
        self.seen, self.replies, self.default_reply, self.tokens = [], deque(), Reply(), None

    def answer(self, request: Handler) -> None:
        body = request.read_body()
        headers = {name.lower(): value for name, value in request.headers.items()}
        with self._lock:
            self.seen.append(
                ReceivedRequest(
                    time.monotonic(), request.command, request.path, headers, body, request.client_address[1]
                )
            )
            reply = self._next_reply(headers)
        if reply.after_s:
            time.sleep(reply.after_s)
        if reply.cut:
            request.cut()
        elif reply.truncate:
            request.close_connection = True
            length = {"Content-Length": str(len(reply.body))}
            request.send(reply.status, reply.body[: len(reply.body) // 2], reply.headers | length)
        elif reply.drip_s:
            self._drip(request, reply)
        else:
            request.send(reply.status, reply.body, {"Content-Type": "application/json"} | reply.headers)

    def _next_reply(self, headers: dict[str, str]) -> Reply:
        if self.tokens is not None and headers.get("authorization", "").removeprefix("Bearer ") not in self.tokens:
            return Reply(401, body=b'{"code": "UNAUTHORIZED"}')
        return self.replies.popleft() if self.replies else self.default_reply

    def _drip(self, request: Handler, reply: Reply) -> None:
        request.send(reply.status, b"", reply.headers | {"Content-Length": str(len(reply.body))})
        for index in range(len(reply.body)):
            time.sleep(reply.drip_s)
            request.wfile.write(reply.body[index : index + 1])
            request.wfile.flush()


def reply_from(document: dict[str, Any]) -> Reply:
    """Return the reply that a JSON object describes."""
    body = document.get("body", {"ok": True})
    return Reply(**{**document, "body": body.encode() if isinstance(body, str) else json.dumps(body).encode()})
