"""The protocol of one connection. Answers requests for live settings directly, and leaves all others to uvicorn.

Creating an ASGI task for each request would cost more than the answer. So the prepared bytes are written as soon as the
headers are parsed.
"""

import asyncio
import functools
from dataclasses import dataclass
from http import HTTPStatus
from typing import Any
from urllib.parse import parse_qsl

import httptools
from uvicorn.protocols.http.httptools_impl import STATUS_LINE, HttpToolsProtocol

from api import ignored_params
from api.etags import is_unchanged
from api.releases import access
from registry.delivery.snapshot import Grant, Scope
from registry.delivery.wire import PreparedResponse, decode_chunks, encode_headers
from server.front.large_responses import MIN_SIZE
from server.front.shared_state import FrontState, build_bookmark, build_retry
from server.request_log import choose_request_id, log_failure

SLOW_PATH_HEADERS = frozenset({b"content-length", b"transfer-encoding", b"upgrade", b"expect"})
NO_BODY = (b"content-length", b"0")
"""The HTTP client of Java 17 sends this header with each GET."""
MAX_HEAD_LENGTH = 64 * 1024
IDLE_SWEEPS = 15
MAX_UNREAD_BYTES = 64 * 1024
"""The most unread data, in bytes, before a follower is disconnected. It can resume after the last id it received."""
STREAM_HEAD = encode_headers(
    {
        "Content-Type": "text/event-stream",
        "Cache-Control": "no-store",
        "Vary": "Authorization",
        "X-Accel-Buffering": "no",
    }
)
CHUNKED = encode_headers({"Transfer-Encoding": "chunked"})
CLOSE = encode_headers({"Connection": "close"})


@dataclass(frozen=True, slots=True)
class SettingsRequest:
    """A request for settings that can't simply be answered with the current release, such as one that waits for the
    next.
    """

    path: bytes
    query: list[tuple[str, str]]
    authorization: bytes | None
    client_etag: bytes | None
    last_id: bytes | None
    is_head: bool
    keep_alive: bool

    def encode_ignored(self, read_names: tuple[str, ...]) -> bytes:
        """Return the header that names the other parameters, if there are any."""
        ignored = ignored_params.list_ignored(self.query, read_names)
        return encode_headers({ignored_params.HEADER: ignored_params.format_header(ignored)}) if ignored else b""


class UnchunkedFollower(asyncio.WriteTransport):
    """Sends a stream over HTTP/1.0, which has no chunks. nginx speaks it unless it is told otherwise."""

    def __init__(self, transport: asyncio.WriteTransport) -> None:
        super().__init__()
        self.transport = transport

    def write(self, chunks: Any) -> None:
        self.transport.write(decode_chunks(chunks))

    def close(self) -> None:
        self.transport.close()


class SettingsProtocol(HttpToolsProtocol):
    """The protocol that uvicorn creates for each connection."""

    state: FrontState
    following: Grant | None = None
    parked: asyncio.TimerHandle | bool = False
    """Whether a response is pending. Later requests must wait, because HTTP/1.1 answers in the order of the requests.
    """
    waits_for: tuple[Scope, bytes, Any] | None = None
    is_pipelined = False
    was_answered = False
    is_in_head = False
    has_ended_head = False
    is_in_message = False
    descriptor = 0
    head_bytes = 0
    idle_sweeps = 0
    awaited_turn = 0
    """The number of the database query that the response waits for."""
    last_request: tuple[bytes, Grant, Scope] | None = None
    """The bytes of the last request, its token, and the settings it can read. Most clients repeat exactly the same
    request.
    """
    started_requests = 0
    """The number of requests that started in the last received data."""

    # --- uvicorn's callbacks ------------------------------------------------------------------------------------

    def data_received(self, data: bytes) -> None:  # type: ignore[override] # the event loop only passes bytes
        if self.timeout_keep_alive_task is not None:
            self._unset_keepalive_if_required()
        followed = self.following
        if followed is not None:
            # Followers must not send anything else.
            self.transport.close()
            return
        last_request = self.last_request
        if (
            last_request is not None
            and data == last_request[0]
            and self._answer_repeated(last_request[1], last_request[2])
        ):
            return
        was_in_head = self.is_in_head
        was_between_messages = not self.is_in_message
        self.has_ended_head = False
        self.started_requests = 0
        self.last_request = None
        try:
            self.parser.feed_data(data)
        except httptools.HttpParserError:
            self.send_400_response("Invalid HTTP request received.")
        except httptools.HttpParserUpgrade:
            # The request is answered as if it had not asked for an upgrade.
            return
        if was_in_head and self.is_in_head and not self.has_ended_head:
            self.head_bytes += len(data)
            if self.head_bytes > MAX_HEAD_LENGTH:
                self._refuse_head()
        if self.following is not None:
            self._free_memory()
            return
        is_one_whole_request = was_between_messages and self.started_requests == 1 and not self.is_in_message
        if is_one_whole_request and self.reader is not None:
            self.last_request = (data, *self.reader)

    def on_message_begin(self) -> None:
        self.is_in_head = self.is_in_message = True
        self.started_requests += 1
        self.reader: tuple[Grant, Scope] | None = None
        self.url = b""
        self.headers = []
        self.authorization: bytes | None = None
        self.client_etag: bytes | None = None
        self.is_simple = True

    def on_header(self, name: bytes, value: bytes) -> None:
        name = name.lower()
        if name == b"authorization":
            self.is_simple = self.is_simple and self.authorization is None
            self.authorization = value
        elif name == b"if-none-match":
            self.client_etag = value if self.client_etag is None else self.client_etag + b"," + value
        elif name in SLOW_PATH_HEADERS and (name, value) != NO_BODY:
            self.is_simple = False
        self.headers.append((name, value))

    def on_headers_complete(self) -> None:
        self.is_in_head = False
        self.has_ended_head = True
        self.head_bytes = self.idle_sweeps = 0
        if self.parked or self.transport.is_closing():
            # The request was pipelined behind a pending response. The client has to repeat it on a new connection.
            self.is_pipelined = self.was_answered = True
        elif self.is_simple and self.url.startswith(access.SETTINGS_PATH) and self._is_free() and self._answer():
            self.was_answered = True
        else:
            self._delegate_to_uvicorn()

    def on_body(self, body: bytes) -> None:
        if not self.was_answered:
            super().on_body(body)

    def on_message_complete(self) -> None:
        self.is_in_message = False
        if self.was_answered:
            self.was_answered = False
        else:
            super().on_message_complete()

    def pause_writing(self) -> None:
        if self.following is not None:
            self.state.counts["dropped"] += 1
            self.transport.abort()
        else:
            super().pause_writing()

    def connection_lost(self, exc: Exception | None) -> None:
        if self.following is not None:
            self.following.followers.discard(self.follower)
            self.following = None
        self._stop_waiting()
        super().connection_lost(exc)

    def shutdown(self) -> None:
        if self.following is not None or self.parked:
            self.transport.close()
        else:
            super().shutdown()

    # --- answers ------------------------------------------------------------------------------------------------

    def _is_free(self) -> bool:
        """Whether a response may be written now. It would corrupt an earlier one that is still being written."""
        return (self.cycle is None or self.cycle.response_complete) and not self.flow.write_paused

    def _answer(self) -> bool:
        """Answer the request now or later. Returns False if another process has to answer it."""
        state = self.state
        parser = self.parser
        method = parser.get_method()
        if method not in (b"GET", b"HEAD") or not state.snapshot.is_loaded:
            return False
        keep_alive = parser.should_keep_alive() and parser.get_http_version() == "1.1"
        if self.authorization is not None and method == b"GET" and keep_alive:
            grant = access.find_grant(state.snapshot, self.authorization)
            if grant is not None and grant.scope is not None and grant.ends_at > state.now:
                prepared = grant.scope.responses.get(self.url)
                if prepared is not None:
                    self.reader = (grant, grant.scope)
                    self._send_fast(prepared, grant)
                    return True
        self.awaited_turn = 0
        path, _, query = self.url.partition(b"?")
        pairs = parse_qsl(query.decode(errors="replace"), keep_blank_values=True)
        request = SettingsRequest(
            path, pairs, self.authorization, self.client_etag, self._get_last_event_id(), method == b"HEAD", keep_alive
        )
        try:
            return self._handle(request)
        except Exception as error:  # the parser would hide it, and blame the request with a 400
            request_id = choose_request_id(dict(self.headers).get(b"x-request-id", b"").decode("latin-1"))
            log_failure(error, method=method.decode(), path=path.decode("latin-1"), request_id=request_id)
            return False

    def _answer_repeated(self, grant: Grant, scope: Scope) -> bool:
        """Answer a request with the same bytes as the previous one without parsing it, if its token is still valid."""
        prepared = scope.responses.get(self.url)
        if prepared is None or grant.ends_at <= self.state.now or self.flow.write_paused or self.transport.is_closing():
            return False
        self.idle_sweeps = 0
        self._send_fast(prepared, grant)
        return True

    def _send_fast(self, prepared: PreparedResponse, grant: Grant) -> None:
        grant.was_used = True
        client_etag = self.client_etag
        state = self.state
        if client_etag is not None and (
            client_etag == prepared.etag or is_unchanged(client_etag.decode("latin-1"), prepared.etag.decode())
        ):
            state.counts["not_modified"] += 1
            self.transport.write(state.not_modified + prepared.unchanged)
            return
        state.counts["sent"] += 1
        if len(prepared.whole) < MIN_SIZE:
            self.transport.write(state.ok + prepared.whole)
        else:
            self.descriptor = self.descriptor or self.transport.get_extra_info("socket").fileno()
            state.large.send(prepared, self.transport, self.descriptor)

    def _handle(self, request: SettingsRequest, *, is_last: bool = False) -> bool:
        state = self.state
        if request.path not in (access.SETTINGS_PATH, access.STREAM_PATH) and not access.INTEGRATION_PATH.fullmatch(
            request.path
        ):
            return False
        try:
            wait = access.parse_wait(dict(request.query))
        except access.BadQuery:
            return False
        if request.authorization is None:
            return self._refuse(request, "token-needed", access.MISSING_CREDENTIAL)
        grant = access.find_grant(state.snapshot, request.authorization)
        if grant is None or grant.ends_at <= state.now:
            return self._handle_unknown_token(request, is_known=grant is not None, is_last=is_last)
        if grant.scope is None:
            return self._refuse(request, "not-allowed", access.NOT_A_SERVICE_MESSAGE, fix=access.NOT_A_SERVICE_FIX)
        grant.was_used = True
        counter = state.snapshot.numbers.get(grant.scope.environment, 0)
        if request.path == access.STREAM_PATH:
            return not request.is_head and self._follow_from(request, grant, grant.scope, counter)
        prepared = grant.scope.find_response(request.path)
        if prepared is None:
            return self._refuse(request, "not-found", access.NOT_SERVED)
        return self._serve(request, grant.scope, prepared, wait, counter, is_last=is_last)

    def _serve(
        self,
        request: SettingsRequest,
        scope: Scope,
        prepared: PreparedResponse,
        wait: access.Wait | None,
        counter: int,
        *,
        is_last: bool,
    ) -> bool:
        state = self.state
        if wait and wait.after > counter and not self._has_rechecked():
            if not state.stale_seconds and not is_last:
                return self._await_recheck(request)
            # The client's number is higher than any known here, so its settings count as current. Continue from its
            # number.
            counter = wait.after
        if wait and wait.seconds and not wait.is_over(prepared.number, counter) and not is_last:
            self._wait(request, scope, wait.seconds)
        else:
            is_newer = wait is None or wait.is_over(prepared.number, counter)
            self._send(prepared, client_etag=request.client_etag if is_newer else b"*", request=request)
        return True

    def _send(self, prepared: PreparedResponse, *, client_etag: bytes | None, request: SettingsRequest) -> None:
        """Send the release, or a 304 response if the client already has it."""
        is_current = client_etag is not None and (
            client_etag == prepared.etag or is_unchanged(client_etag.decode("latin-1"), prepared.etag.decode())
        )
        self.state.counts["not_modified" if is_current else "sent"] += 1
        if is_current:
            preamble, rest = self.state.not_modified, prepared.unchanged
        else:
            preamble = self.state.ok
            rest = prepared.head if request.is_head else prepared.whole
        self._write(preamble + request.encode_ignored(access.WAIT_PARAMETERS), rest, keep_alive=request.keep_alive)

    def _refuse(self, request: SettingsRequest, name: str, detail: str, *, fix: str = "") -> bool:
        self.state.counts[REFUSALS[name]] += 1
        extra_headers = {"token-needed": access.CHALLENGE, "not-ready": {"Retry-After": "5"}}.get(name)
        rest = access.build_error_response(name, request.path, detail, fix=fix, headers=extra_headers)
        if request.is_head:
            rest = rest[: rest.index(b"\r\n\r\n") + 4]
        self._write(
            STATUS_LINE[access.get_status(name)] + self.state.common_headers, rest, keep_alive=request.keep_alive
        )
        return True

    def _handle_unknown_token(self, request: SettingsRequest, *, is_known: bool, is_last: bool) -> bool:
        """Query the database before refusing an unknown token, since it may be new."""
        if not is_known and (self.state.stale_seconds or (is_last and not self._has_rechecked())):
            return self._refuse(request, "not-ready", access.UNCHECKED_CREDENTIAL)
        if is_last or self.state.stale_seconds:
            return self._refuse(request, "token-needed", access.INVALID_CREDENTIAL)
        return self._await_recheck(request)

    def _await_recheck(self, request: SettingsRequest) -> bool:
        """Answer after the next query of the database, or after a timeout."""
        self.parked = True
        self.awaited_turn = self.state.recheck(functools.partial(self._resume, request))
        return True

    def _has_rechecked(self) -> bool:
        return 0 < self.awaited_turn <= self.state.snapshot.turn

    def _write(self, preamble: bytes, rest: bytes, *, keep_alive: bool) -> None:
        self.transport.write(preamble + (b"" if keep_alive else CLOSE) + rest)
        if not keep_alive or self.is_pipelined:
            self.transport.close()

    # --- waiting and following ----------------------------------------------------------------------------------

    def _wait(self, request: SettingsRequest, scope: Scope, seconds: int) -> None:
        resume = functools.partial(self._resume, request)
        scope.waiting.setdefault(request.path, set()).add(resume)
        self.waits_for = (scope, request.path, resume)
        self.parked = self.loop.call_later(seconds, resume)

    def _resume(self, request: SettingsRequest) -> None:
        """Answer a pending request, after its condition is met or its time is up."""
        self._stop_waiting()
        if not self.transport.is_closing():
            self._handle(request, is_last=True)

    def _stop_waiting(self) -> None:
        # The timers of uvloop aren't instances of asyncio.TimerHandle.
        if not isinstance(self.parked, bool):
            self.parked.cancel()
        self.parked = False
        if self.waits_for is not None:
            scope, path, resume = self.waits_for
            self.waits_for = None
            waiting = scope.waiting.get(path, set())
            waiting.discard(resume)
            if not waiting:
                scope.waiting.pop(path, None)

    def _follow_from(self, request: SettingsRequest, grant: Grant, scope: Scope, counter: int) -> bool:
        """Resume a stream after the last id that the client received. For an unknown id, send all current releases."""
        if not request.last_id:
            return self._follow(request, grant, counter, [])
        last_id = int(request.last_id) if request.last_id.isdigit() and len(request.last_id) < 19 else 0
        if last_id > counter and not self._has_rechecked():
            # Another front may have newer data, or this one may have had it before a restart.
            cannot_recheck = self.state.stale_seconds or self.awaited_turn
            return (
                self._refuse(request, "not-ready", access.SERVER_BEHIND)
                if cannot_recheck
                else self._await_recheck(request)
            )
        # A number higher than any issued here dates from before a restored backup.
        return self._follow(request, grant, counter, scope.list_newer_than(last_id if last_id <= counter else 0))

    def _follow(self, request: SettingsRequest, grant: Grant, counter: int, missed: list[PreparedResponse]) -> bool:
        """Send each new release over this connection from now on."""
        retry_field = build_retry(self.state.spread_s)
        missed_events = (prepared.event for prepared in missed)
        body = b"".join((retry_field, *missed_events, build_bookmark(counter)))
        framing = CHUNKED
        self.follower: asyncio.WriteTransport = self.transport
        if self.parser.get_http_version() != "1.1":
            body = decode_chunks(body)
            framing = CLOSE
            self.follower = UnchunkedFollower(self.transport)
        payload = b"".join((self.state.ok, STREAM_HEAD, framing, request.encode_ignored(()), b"\r\n", body))
        self.transport.set_write_buffer_limits(high=MAX_UNREAD_BYTES + len(payload))
        self.following = grant
        grant.followers.add(self.follower)
        self.state.counts["followed"] += 1
        self.transport.write(payload)
        return True

    def _get_last_event_id(self) -> bytes | None:
        return next((value for name, value in self.headers if name == b"last-event-id"), None)

    def _free_memory(self) -> None:
        """Free the memory that a follower does not need, because there may be 10,000 of them."""
        self.parser = self.headers = self.scope = self.last_request = None  # type: ignore[assignment]
        self.url = b""
        self.authorization = self.client_etag = None

    # --- everything else ----------------------------------------------------------------------------------------

    def _delegate_to_uvicorn(self) -> None:
        url = self.url
        headers = self.headers
        if len(url) + sum(len(name) + len(value) for name, value in headers) > MAX_HEAD_LENGTH:
            self.was_answered = True
            self._refuse_head()
            return
        super().on_message_begin()
        self.url = url
        self.headers += headers
        self.expect_100_continue = any(n == b"expect" and v.lower() == b"100-continue" for n, v in headers)
        super().on_headers_complete()

    def _refuse_head(self) -> None:
        phrase = HTTPStatus.REQUEST_HEADER_FIELDS_TOO_LARGE.phrase.encode()
        headers = encode_headers(
            {"Content-Type": "text/plain", "Content-Length": str(len(phrase)), "Connection": "close"}
        )
        if self._is_free():
            self.transport.write(STATUS_LINE[431] + headers + b"\r\n" + phrase)
        self.transport.close()

    def sweep(self) -> None:
        """Close the connection if it is idle or its headers take too long, so that slow clients can't use up all
        sockets.
        """
        if self.following is None and not self.parked and (self.cycle is None or self.cycle.response_complete):
            self.idle_sweeps += 1
            if self.idle_sweeps > IDLE_SWEEPS:
                self.transport.close()


REFUSALS = {
    "token-needed": "token_refused",
    "not-allowed": "not_allowed",
    "not-found": "not_found",
    "not-ready": "not_checked",
}


def bind_protocol(state: FrontState) -> type[SettingsProtocol]:
    """Return a protocol class that knows this state, because uvicorn passes it no arguments of ours."""
    return type("FrontProtocol", (SettingsProtocol,), {"state": state})
