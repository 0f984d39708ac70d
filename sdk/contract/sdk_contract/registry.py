"""A scripted registry that signs releases with its own key, and can send every kind of invalid response."""

import base64
import copy
import gzip
import hashlib
import json
import threading
import time
from collections import deque
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any
from urllib.parse import urlsplit

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from .serving import Handler, Serving

TOKEN = "reg_contract0_" + "a" * 43
INTEGRATION = "orders-to-payments"

TRACING: dict[str, Any] = {"headers": ["X-Request-ID", "traceparent"], "sampling_percent": "100"}
CONTRACT: dict[str, Any] = {
    "protocol": "rest",
    "idempotent": True,
    "idempotency_header": "Idempotency-Key",
    "retry": {
        "max_retries": 2,
        "retry_on_statuses": [429, 500, 502, 503],
        "retry_on_network_errors": True,
        "strategy": "explicit",
        "delays_ms": [20, 40],
        "jitter": "none",
        "attempt_timeout_ms": 4_000,
    },
    "circuit_breaker": {
        "failure_percent": 50,
        "window_seconds": 10,
        "minimum_calls": 1_000,
        "open_seconds": 1,
        "half_open_calls": 1,
    },
    "timeouts": {"connect_ms": 2_000, "read_ms": 3_000, "total_ms": 5_000},
    "errors": [
        {"status": "400", "code": "VALIDATION_ERROR", "action": "fix_request"},
        {"status": "401", "code": "UNAUTHORIZED", "action": "refresh_credentials_and_retry_once"},
        {"status": "403", "code": "FORBIDDEN", "action": "alert_and_stop"},
        {"status": "404", "code": "NOT_FOUND", "action": "check_resource"},
        {"status": "409", "code": "CONFLICT", "action": "skip_as_duplicate"},
        {"status": "422", "code": "BUSINESS_RULE", "action": "escalate"},
        {"status": "429", "code": "RATE_LIMITED", "action": "back_off_retry_after"},
        {"status": "500", "code": "INTERNAL_ERROR", "action": "retry_with_backoff"},
        {"status": "502/503", "code": "UNAVAILABLE", "action": "fail_fast"},
    ],
}


Edge = Callable[[Mapping[str, str], dict[str, str], bytes], tuple[dict[str, str], bytes]]
"""A function that simulates a proxy: gets the request's headers and the response's headers and body, and returns the
headers and body that the client receives.
"""


def compressing(etag: Callable[[str], str], *, always: bool = False) -> Edge:
    """Simulate a proxy that compresses responses for clients that accept gzip, and changes their ETag. With `always`,
    it compresses for every client.
    """

    def compress(
        request_headers: Mapping[str, str], headers: dict[str, str], body: bytes
    ) -> tuple[dict[str, str], bytes]:
        if not always and "gzip" not in request_headers.get("Accept-Encoding", ""):
            return headers, body
        return headers | {"Content-Encoding": "gzip", "ETag": etag(headers["ETag"])}, gzip.compress(body)

    return compress


class Key:
    """An Ed25519 key and its ID."""

    def __init__(self) -> None:
        self._key = Ed25519PrivateKey.generate()
        raw = self._key.public_key().public_bytes_raw()
        self.public, self.id = raw.hex(), hashlib.sha256(raw).hexdigest()[:16]

    def sign(self, body: bytes) -> str:
        return base64.b64encode(self._key.sign(body)).decode()


@dataclass
class Release:
    """The body and headers of a release. Change a field to make the release invalid."""

    number: int
    body: bytes
    etag: str
    key_id: str
    signature: str
    content_type: str = "application/json"
    truncate: bool = False
    status: int = 200
    more: dict[str, str] = field(default_factory=dict)

    @property
    def headers(self) -> dict[str, str]:
        return {
            "Content-Type": self.content_type,
            "ETag": self.etag,
            "X-Settings-Key-Id": self.key_id,
            "X-Settings-Signature": self.signature,
            **self.more,
        }


class Registry(Serving):
    """Serves settings, keys and the event stream, and accepts reports, for one token."""

    def __init__(self, port: int = 0) -> None:
        super().__init__(port)
        self.key = Key()
        self.keys = {self.key.id: self.key.public}
        self.releases: dict[str, Release] = {}
        self.status: int | None = None
        """The status of all responses to requests for settings. None for normal responses."""
        self.statuses: deque[int] = deque()
        """The statuses of the next responses to requests for settings. They take precedence over `status`."""
        self.token = TOKEN
        """The only valid token. Others get a 401 response."""
        self.edge: Edge = lambda request_headers, headers, body: (headers, body)
        """Simulates a proxy in front of the registry."""
        self.answer_after_s = 0.0
        self.reports: list[dict[str, Any]] = []
        self.features = ""
        """The header X-Settings-Features of the last report."""
        self.report_answer: dict[str, Any] = {"report_every_seconds": 30}
        self.report_after_s = 0.0
        self.resolved: list[dict[str, Any]] = []
        self.resolved_status = 200
        self.asked: list[tuple[float, str, int]] = []
        """The requests for settings: time, If-None-Match and status of the response."""
        self.streams = 0
        self.has_stream = True
        self.retry_ms = 0
        """The reconnection delay sent in event streams, in milliseconds. 0 sends none."""
        self._changed = threading.Condition()
        self._events: list[tuple[int, str]] = []
        self._generation = 0
        self._stopped = threading.Event()

    def release(
        self,
        number: int,
        *,
        epoch: int = 1,
        integration: str = INTEGRATION,
        environment: str = "production",
        contract: dict[str, Any] | None = None,
        key: Key | None = None,
        tracing: dict[str, Any] = TRACING,
        **changes: Any,
    ) -> Release:
        """Return a valid release. `changes` are merged into the contract payments-api."""
        merged = merge(CONTRACT if contract is None else contract, changes)
        document = {
            "contracts": {"payments-api": merged},
            "topics": {"orders.events": {"dead_letter": "orders.events.dlq", "deduplication_window": "P14D"}},
            "tracing": tracing,
            "integration": integration,
            "environment": environment,
            "release": number,
            "revision": f"1.{number}",
            "content_hash": hashlib.sha256(str(number).encode()).hexdigest(),
            "epoch": epoch,
            "published_at": "2026-11-24T09:00:00.000000+00:00",
        }
        return self.signed(document, key)

    def signed(self, document: dict[str, Any], key: Key | None = None) -> Release:
        body = json.dumps(document, sort_keys=True, separators=(",", ":")).encode()
        key, number = key or self.key, document["release"]
        return Release(number, body, f'"{number}-{hashlib.sha256(body).hexdigest()}"', key.id, key.sign(body))

    def serve(self, release: Release, integration: str = INTEGRATION) -> None:
        """Serve this release from now on, and announce it in the event stream."""
        self.releases[integration] = release
        with self._changed:
            data = json.dumps({"integration": integration, "release": release.number, "etag": release.etag})
            self._events.append((release.number, data))
            self._changed.notify_all()

    def publish(self, number: int, **changes: Any) -> Release:
        release = self.release(number, **changes)
        self.serve(release, changes.get("integration", INTEGRATION))
        return release

    def cut_streams(self) -> None:
        with self._changed:
            self._generation += 1
            self._changed.notify_all()

    def stop(self) -> None:
        self.cut_streams()
        super().stop()
        self._stopped.set()

    def answer(self, request: Handler) -> None:
        body = request.read_body()
        path = urlsplit(request.path).path
        if path == "/api/v1/keys":
            keys = [{"id": key_id, "algorithm": "Ed25519", "key": key} for key_id, key in self.keys.items()]
            request.send(200, json.dumps({"keys": keys}).encode(), {"Content-Type": "application/json"})
        elif request.headers.get("Authorization") != f"Bearer {self.token}":
            request.send(401, b"{}", {"Content-Type": "application/problem+json"})
        elif path == "/api/v1/settings/stream":
            self._serve_stream(request)
        elif path == "/api/v1/instances" and request.command == "POST":
            self.features = request.headers.get("X-Settings-Features", "")
            self.reports.append(json.loads(body))
            self._stopped.wait(self.report_after_s)
            request.send(200, json.dumps(self.report_answer).encode(), {"Content-Type": "application/json"})
        elif path == "/api/v1/dead-letters/resolved" and request.command == "POST":
            self.resolved.append(json.loads(body))
            request.send(self.resolved_status, b'{"resolved": 1}', {"Content-Type": "application/json"})
        elif path == "/api/v1/settings":
            bodies = b",".join(
                b'"%b":%b' % (name.encode(), release.body) for name, release in sorted(self.releases.items())
            )
            request.send(200, b'{"integrations":{%b}}' % bodies, {"Content-Type": "application/json"})
        elif path.startswith("/api/v1/settings/"):
            self._serve_settings(request, path.removeprefix("/api/v1/settings/"))
        else:
            request.send(404, b"{}", {"Content-Type": "application/problem+json"})

    def _serve_settings(self, request: Handler, integration: str) -> None:
        time.sleep(self.answer_after_s)
        etag, release = request.headers.get("If-None-Match", ""), self.releases.get(integration)
        forced_status = self.statuses.popleft() if self.statuses else self.status
        status = forced_status or (404 if release is None else 304 if etag == release.etag else release.status)
        self.asked.append((time.monotonic(), etag, status))
        if forced_status is not None or release is None:
            request.send(status, b'{"title": "no"}', {"Content-Type": "application/problem+json"})
        elif status == 304:
            request.send(304, headers={"ETag": release.etag, **release.more})
        elif release.truncate:
            request.close_connection = True
            half = release.body[: len(release.body) // 2]
            request.send(status, half, release.headers | {"Content-Length": str(len(release.body))})
        else:
            headers, body = self.edge(dict(request.headers), release.headers, release.body)
            request.send(status, body, headers)

    def _serve_stream(self, request: Handler) -> None:
        if not self.has_stream or self.status is not None:
            request.send(self.status or 404, b"{}")
            return
        request.send_response(200)
        request.send_header("Content-Type", "text/event-stream")
        request.send_header("Connection", "close")
        request.end_headers()
        request.close_connection = True
        if self.retry_ms:
            request.wfile.write(b"retry: %d\n\n" % self.retry_ms)
            request.wfile.flush()
        self.streams += 1
        after, generation = int(request.headers.get("Last-Event-ID") or 0), self._generation
        position = 0 if after else len(self._events)
        caught_up = f"event: bookmark\nid: {len(self._events) and self._events[-1][0]}\ndata: {{}}\n\n" if after else ""
        while (news := self._wait_for_events(position, generation)) is not None:
            position += len(news)
            lines = [f"event: release\nid: {number}\ndata: {data}\n\n" for number, data in news if number > after]
            request.wfile.write(("".join(lines) + caught_up or ": still here\n\n").encode())
            caught_up = ""
            request.wfile.flush()

    def _wait_for_events(self, position: int, generation: int) -> list[tuple[int, str]] | None:
        """Wait for new events and return them, or an empty list after 15 seconds. Return None once the streams were
        cut.
        """
        with self._changed:
            self._changed.wait_for(lambda: len(self._events) > position or self._generation != generation, timeout=15)
            return None if self._generation != generation else self._events[position:]


def merge(into: dict[str, Any], changes: dict[str, Any]) -> dict[str, Any]:
    """Apply a JSON merge patch: objects are merged, and null removes a value."""
    merged = copy.deepcopy(into)
    for name, value in changes.items():
        if value is None:
            merged.pop(name, None)
        elif isinstance(value, dict) and isinstance(merged.get(name), dict):
            merged[name] = merge(merged[name], value)
        else:
            merged[name] = value
    return merged
