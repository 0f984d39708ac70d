"""Passes other requests to a web process on its Unix socket, and streams the bodies in both directions."""

import asyncio
import json
import logging
import time
from collections.abc import AsyncIterator, Iterable
from pathlib import Path
from typing import Any

import httpcore
from uvicorn._types import ASGIReceiveCallable, ASGISendCallable, HTTPScope

from api.problems import MEDIA_TYPE, build_body
from server.front import numbers
from server.front.shared_state import Desk
from server.front.web_processes import Webs

log = logging.getLogger(__name__)

PEER = b"x-registry-peer"
"""The header with the client's address for the web process. A value sent by a client is removed."""
HOP_BY_HOP = frozenset(
    {
        b"connection",
        b"keep-alive",
        b"proxy-authenticate",
        b"proxy-authorization",
        b"proxy-connection",
        b"te",
        b"trailer",
        b"transfer-encoding",
        b"upgrade",
        b"expect",
    }
)
TIMEOUTS = {"connect": 5.0, "read": 300.0, "write": 60.0, "pool": 60.0}
WAIT_FOR_WEB_S = 3.5
Headers = list[tuple[bytes, bytes]]
AWAY = "The console is restarting. Live settings are still served."
SLOW = "The request took too long."
MALFORMED = "The request's headers are invalid."


class PassedOn:
    """The ASGI application that passes on requests."""

    def __init__(self, desk: Desk, socket: str) -> None:
        self.desk = desk
        self.webs = Webs(Path(socket))

    async def __call__(self, scope: Any, receive: ASGIReceiveCallable, send: ASGISendCallable) -> None:
        if scope["type"] != "http":
            raise NotImplementedError(scope["type"])
        if scope["path"] == "/healthz/settings":
            await _answer(send, *self._health())
            return
        try:
            if not await self._is_answered(scope, receive, send):
                log.warning("no web process can be reached")
                await _answer(send, 503, *_away(scope["path"]), (b"retry-after", b"2"))
        except httpcore.PoolTimeout as problem:
            log.warning("the web process is busy: %s", problem)
            await _answer(send, 503, *_away(scope["path"]), (b"retry-after", b"2"))
        except (httpcore.RemoteProtocolError, httpcore.ReadError) as problem:
            log.warning("the web process ended an answer: %s", problem)
            await _answer(send, 502, *_away(scope["path"]))
        except (httpcore.ReadTimeout, httpcore.WriteTimeout) as problem:
            log.warning("the web process did not answer in time: %r", problem)
            await _answer(send, 504, *_problem(scope["path"], "not-ready", SLOW, status=504))
        except httpcore.LocalProtocolError:
            # The error is not logged, because it can quote a header with a token.
            await _answer(send, 400, *_problem(scope["path"], "malformed", MALFORMED))

    async def _is_answered(self, scope: HTTPScope, receive: ASGIReceiveCallable, send: ASGISendCallable) -> bool:
        """Try the web processes in turn. If none is available, retry for a while, since one may be starting."""
        deadline = time.monotonic() + WAIT_FOR_WEB_S
        while True:
            webs = await self.webs.in_turn()
            for web in webs:
                has_begun = False
                try:
                    async with web.stream(
                        scope["method"],
                        httpcore.URL(scheme=b"http", host=b"web", port=None, target=_target(scope)),
                        headers=_passed_on(scope),
                        content=_body(receive) if _has_body(scope) else None,
                        extensions={"timeout": TIMEOUTS},
                    ) as answer:
                        has_begun = True
                        await self._hand_back(scope, answer, send)
                        return True
                except (httpcore.ConnectError, httpcore.ConnectTimeout):
                    # Nothing was sent yet, so the next process can be tried.
                    continue
                except (httpcore.ReadTimeout, httpcore.WriteTimeout) as problem:
                    if has_begun:
                        raise ConnectionAbortedError("the web process stalled in the middle of an answer") from problem
                    raise
                except (httpcore.RemoteProtocolError, httpcore.ReadError) as problem:
                    if has_begun:
                        raise ConnectionAbortedError("the web process ended in the middle of an answer") from problem
                    # The process has ended. Requests that only read are sent to the next one.
                    if scope["method"] not in ("GET", "HEAD") or web is webs[-1]:
                        raise
            if time.monotonic() > deadline:
                return False
            await asyncio.sleep(0.1)

    async def _hand_back(self, scope: HTTPScope, answer: httpcore.Response, send: ASGISendCallable) -> None:
        headers = _end_to_end(answer.headers)
        more = b""
        if scope["path"] == "/metrics" and answer.status == 200 and scope["method"] == "GET":
            more = numbers.text(self.desk)
            headers = [(name, value) for name, value in headers if name.lower() != b"content-length"]
        await send({"type": "http.response.start", "status": answer.status, "headers": headers})
        async for part in answer.aiter_stream():
            await send({"type": "http.response.body", "body": part, "more_body": True})
        await send({"type": "http.response.body", "body": more, "more_body": False})

    def _health(self) -> tuple[int, bytes, bytes]:
        """Report whether this process can serve settings, whatever the state of other services."""
        state = {"status": "serving" if self.desk.snapshot.is_loaded else "empty", "stale": self.desk.stale_seconds}
        return 200 if self.desk.snapshot.is_loaded else 503, json.dumps(state).encode(), b"application/json"

    async def aclose(self) -> None:
        await self.webs.aclose()


def _target(scope: HTTPScope) -> bytes:
    """Return the address exactly as it was sent, without decoding."""
    query = scope["query_string"]
    return scope["raw_path"] + (b"?" + query if query else b"")


def _passed_on(scope: HTTPScope) -> Headers:
    client = scope["client"]
    # Headers with an underscore are dropped, because the web process could not tell them from those with a hyphen.
    kept = [(n, v.rstrip(b" \t")) for n, v in _end_to_end(scope["headers"]) if n.lower() != PEER and b"_" not in n]
    if _is_chunked(scope):
        kept.append((b"transfer-encoding", b"chunked"))
    return [*kept, (PEER, client[0].encode() if client else b"")]


def _end_to_end(headers: Iterable[tuple[bytes, bytes]]) -> Headers:
    listed = list(headers)
    named = {
        word.strip().lower() for name, value in listed if name.lower() == b"connection" for word in value.split(b",")
    }
    return [(name, value) for name, value in listed if name.lower() not in HOP_BY_HOP | named]


def _is_chunked(scope: HTTPScope) -> bool:
    return any(name == b"transfer-encoding" for name, _ in scope["headers"])


def _has_body(scope: HTTPScope) -> bool:
    return _is_chunked(scope) or any(name == b"content-length" and value != b"0" for name, value in scope["headers"])


async def _body(receive: ASGIReceiveCallable) -> AsyncIterator[bytes]:
    more = True
    while more:
        message = await receive()
        if message["type"] != "http.request":
            raise httpcore.WriteError("the client went away")
        more = message.get("more_body", False)
        if body := message.get("body", b""):
            yield body


def _away(path: str) -> tuple[bytes, bytes]:
    return _problem(path, "not-ready", AWAY if path.startswith("/api/") else f"{AWAY} Try again in a moment.")


def _problem(path: str, name: str, detail: str, *, status: int | None = None) -> tuple[bytes, bytes]:
    if path.startswith("/api/"):
        return build_body(name, path, detail, status=status), MEDIA_TYPE.encode()
    return f"{detail}\n".encode(), b"text/plain; charset=utf-8"


async def _answer(send: ASGISendCallable, status: int, body: bytes, kind: bytes, *more: tuple[bytes, bytes]) -> None:
    headers = [(b"content-type", kind), (b"content-length", b"%d" % len(body)), (b"cache-control", b"no-store"), *more]
    await send({"type": "http.response.start", "status": status, "headers": headers})
    await send({"type": "http.response.body", "body": body, "more_body": False})
