"""NATS JetStream: reads messages by sequence number, without creating a consumer."""

import asyncio
import base64
import json
import re
import threading
from collections.abc import Coroutine
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any, TypeVar
from urllib.parse import parse_qsl, urlsplit, urlunsplit

from nats.aio.client import Client
from nats.errors import BadSubjectError, Error, NoRespondersError
from nats.js.errors import APIError, NoStreamResponseError, NotFoundError

from . import advisories
from .base import (
    ATTEMPT,
    ELSEWHERE,
    MADE_ANEW,
    MAX_BYTES,
    Broker,
    BrokerError,
    Depth,
    Found,
    Headers,
    Log,
    Looked,
    NoSuchPlace,
    Outcome,
    Outgoing,
    Place,
    Sent,
    Unreachable,
    Value,
    first,
    text_of,
    unwritable,
)

Answer = TypeVar("Answer")
MESSAGE_ID = "Nats-Msg-Id"
OURS = "nats:"
"""The prefix of headers that the registry adds to a message it found. Clients can't send such names."""
NAME = re.compile(r"[!#$%&'*+\-.^_`|~0-9A-Za-z]+")
"""Valid header names: tokens, as in HTTP."""
COPY = (
    "NATS discarded it as a duplicate of another message with the same id."
    " Send it again after the stream's duplicate window."
)
NEWLINES = frozenset("\r\n")
FRAME = len("NATS/1.0\r\n\r\n")
TIMEOUT_S = 10
MARKER = "Nats-Marker-Reason"
"""Only the markers that NATS leaves in place of deleted messages have this header."""


class Unfit(BrokerError):
    """The server refuses the message because of its content."""


KINDS: dict[int, type[BrokerError]] = {10054: Unfit, 10097: Unfit, 10158: Unreachable}
"""JetStream's error codes: the message or its headers are too large, and a duplicate is being stored at the moment."""


@dataclass(frozen=True, slots=True)
class State:
    """The state of a stream as the server reports it."""

    messages: int
    first_seq: int
    last_seq: int
    first_at: datetime
    created: str
    """The creation time, which distinguishes the stream from others of the same name."""


class Discreet(Client):
    """A client that sends nothing to a server without TLS if the address requires TLS. The original client would."""

    async def reach(self, **options: Any) -> None:
        try:
            await self.connect(**options)
        except BaseException:
            line: Any = self._transport
            if line:
                # Don't wait for the connection to close: with a half-finished TLS handshake, it never would.
                line.close()
            raise

    def _connect_command(self) -> bytes:
        is_asked = self._current_server and self._current_server.uri.scheme == "tls"
        if is_asked and not self._server_info.get("tls_required"):
            raise Unreachable(
                "The NATS server does not use TLS there. No credentials were sent. Configure it to require TLS."
            )
        return super()._connect_command()


class JetStream(Log, Broker):
    """A stream to read, by its name or its only subject, or a subject to send to.

    In the URL, `host` is the name in the server's certificate, and `domain` is the JetStream domain. The cursor is the
    sequence number of the last message seen, and the time the stream was created.
    """

    def __init__(self, place: Place) -> None:
        self.name = self.stream_name = place.name
        domain = dict(parse_qsl(urlsplit(place.url).query)).get("domain", "")
        self.api = f"$JS.{domain}.API" if domain else "$JS.API"
        # The client needs an event loop, which runs in a thread of its own.
        self.loop = asyncio.new_event_loop()
        self.thread = threading.Thread(target=self.loop.run_forever, name="nats", daemon=True)
        self.thread.start()
        self.client = Discreet()
        try:
            self._wait(self.client.reach(**_options(place.url)))
        except BaseException:
            self._stop()
            raise
        self.stream = self.client.jetstream(timeout=TIMEOUT_S)

    def depth(self, *, reads: bool = False) -> Depth:
        state = self._wait(self._state())
        return Depth(state.messages, state.first_at if state.messages else None)

    def lag(self, group: str) -> int | None:
        self._wait(self._state())  # reports a stream that doesn't exist
        try:
            found = self._wait(self.stream.consumer_info(self.stream_name, group))
        except NoSuchPlace:
            return None
        return (found.num_pending or 0) + (found.num_ack_pending or 0)

    def look(self, cursor: str, limit: int) -> Looked:
        position, _, created = cursor.partition(" ")
        after, state = int(position or 0), self._wait(self._state())
        if after > state.last_seq or created not in ("", state.created):
            return MADE_ANEW
        found, seen = self._wait(self._messages(after, state.last_seq, limit))
        skipped = bool(cursor) and state.first_seq > after + 1
        after = max(seen, state.first_seq - 1)
        return Looked(tuple(found), f"{after} {state.created}" if after else "", skipped)

    def send(self, message: Outgoing) -> Outcome:
        headers = _headers(message)
        if why := unwritable(message) or _unfit(headers) or self._too_large(headers, message.body):
            return Outcome(Sent.UNFIT, why)
        subject = message.routing_key or self.name
        if {"*", ">"} & set(subject.split(".")):
            return Outcome(Sent.UNFIT, f"Its subject is unknown, and {subject} has wildcards.")
        try:
            answer = self._wait(self.stream.publish(subject, message.body, headers=_Lines(headers) or None))
            if answer.duplicate and not self._is_there(answer, headers, message.body):
                return Outcome(Sent.REFUSED, COPY)
        except Unreachable as lost:
            return Outcome(Sent.UNKNOWN, str(lost))
        except Unfit as refused:
            return Outcome(Sent.UNFIT, str(refused))
        except BrokerError as refused:
            return Outcome(Sent.REFUSED, str(refused))
        return Outcome(Sent.CONFIRMED)

    def _too_large(self, headers: Headers, body: bytes) -> str:
        """Explain why the message is too large, or return "". NATS closes the connection on larger messages, and the
        client only checks the body.
        """
        size = len(body) + FRAME + sum(len(f"{name}: {text_of(value)}\r\n".encode()) for name, value in headers)
        most = self.client.max_payload
        return f"With its headers it has {size:,} bytes, but NATS accepts {most:,}." if size > most else ""

    def _is_there(self, answer: Any, headers: Headers, body: bytes) -> bool:
        """Whether the message that NATS already has under this id is an earlier attempt at the same dead letter."""
        there = _found(self._wait(self._asked("MSG.GET", answer.stream, seq=answer.seq))["message"])
        return (there.body, _lasting(there.headers)) == (body, _lasting(headers))

    def close(self) -> None:
        with suppress(BrokerError):
            self._wait(self.client.close())
        self._stop()

    def _stop(self) -> None:
        self.loop.call_soon_threadsafe(self.loop.stop)
        self.thread.join(TIMEOUT_S)
        self.loop.close()

    def _wait(self, asked: Coroutine[Any, Any, Answer]) -> Answer:
        answer = asyncio.run_coroutine_threadsafe(asked, self.loop)
        try:
            return answer.result(TIMEOUT_S * 2)
        except (NotFoundError, NoStreamResponseError, NoRespondersError, BadSubjectError):
            raise NoSuchPlace(f"There is no stream of {self.name}.") from None
        except APIError as refused:
            kind = KINDS.get(refused.err_code or 0, BrokerError)
            raise kind(f"NATS, {self.name}: {refused.description or refused}") from None
        except (Error, OSError, TimeoutError) as problem:
            answer.cancel()
            # NATS doesn't answer a request that isn't permitted. It reports that separately.
            if "permissions violation" in str(self.client.last_error).lower():
                raise Unreachable(f"The registry's NATS user lacks a permission: {self.client.last_error}") from None
            raise Unreachable(f"NATS is not responding: {problem or type(problem).__name__}") from None

    async def _asked(self, what: str, stream: str, **words: Any) -> Any:
        """Call the JetStream API directly.

        The client's own methods omit the age of the first message, and parse headers like those of an e-mail.
        """
        asked = json.dumps(words).encode() if words else b""
        subject = f"{self.api}.STREAM.{what}.{stream}".removesuffix(".")
        answer = await self.client.request(subject, asked, timeout=TIMEOUT_S)
        told = json.loads(answer.data)
        if problem := told.get("error"):
            APIError.from_error(problem)
        return told

    async def _state(self) -> State:
        # The name of a stream has no dots, so a name with one is a subject.
        told = await (self._stream_of_subject() if "." in self.name else self._asked("INFO", self.name))
        self.stream_name = told["config"]["name"]
        state = told["state"]
        first_at = datetime.fromisoformat(state["first_ts"])
        return State(state["messages"], state["first_seq"], state["last_seq"], first_at, told["created"])

    async def _stream_of_subject(self) -> Any:
        names = (await self._asked("NAMES", "", subject=self.name))["streams"]
        if not names:
            raise NoSuchPlace(f"There is no stream of {self.name}.")
        told = await self._asked("INFO", names[0])
        if told["config"].get("subjects") != [self.name]:
            raise NoSuchPlace(f"The stream {names[0]} has other subjects too. Give {self.name} a stream of its own.")
        return told

    async def _messages(self, after: int, last: int, limit: int) -> tuple[list[Found], int]:
        """Return the messages after a sequence number, and the last sequence number read."""
        found: list[Found] = []
        size = 0
        while after < last and len(found) < limit and size < MAX_BYTES:
            message = await self._message(self.stream_name, after + 1, next_by_subj=">")
            if message is None:
                break
            after = int(message.position)
            if not _is_marker(message):
                found.append(await self._meant(message))
                size += len(found[-1].body)
        return found, after

    async def _message(self, stream: str, sequence: int, **words: Any) -> Found | None:
        """Return the message with this sequence number, or with `next_by_subj` the first one from there on, as some may
        be deleted.
        """
        try:
            told = await self._asked("MSG.GET", stream, seq=sequence, **words)
        except NotFoundError:
            return None
        return _found(told["message"])

    async def _meant(self, message: Found) -> Found:
        """Return the original message if this one is an advisory about it."""
        advisory = advisories.read(message.body, first(message.headers, f"{OURS}subject"))
        if advisory is None:
            return message
        try:
            original = await self._message(advisory.stream, advisory.sequence)
        except APIError:
            original = None
        if original is None:
            return replace(message, headers=(*message.headers, *advisory.headers, (ELSEWHERE, advisories.GONE)))
        return replace(original, position=message.position, headers=(*original.headers, *advisory.headers))


class _Lines(dict[str, str]):
    """Headers for the client, which writes the pairs of `items`. Names may be repeated."""

    def __init__(self, headers: Headers) -> None:
        self.lines = [(name, text_of(value)) for name, value in headers]
        super().__init__(self.lines)

    def items(self) -> Any:
        return self.lines


def _headers(message: Outgoing) -> Headers:
    """Return the headers to send, with the message's id in place of its original one."""
    given = tuple(each for each in message.headers if not each[0].startswith(OURS))
    if not message.message_id:
        return given
    return (*(each for each in given if each[0] != MESSAGE_ID), (MESSAGE_ID, message.message_id))


def _options(url: str) -> Any:
    """Return the client's connection options: the server's address, and its host name if the address is an IP."""
    parts = urlsplit(url)
    once = {"allow_reconnect": False, "max_reconnect_attempts": 1, "reconnect_time_wait": 0.05}
    return {
        "servers": urlunsplit((*parts[:2], "", "", "")),
        "tls_hostname": dict(parse_qsl(parts.query)).get("host"),
        "connect_timeout": TIMEOUT_S,
        "error_cb": _ignore,
        **once,
    }


def _unfit(headers: Headers) -> str:
    """Name the header that NATS can't carry unchanged, or return "". The client refuses some headers and changes
    others.
    """
    for name, value in headers:
        if not NAME.fullmatch(name):
            return f"NATS cannot carry a header called {name!r}."
        if NEWLINES & set(text_of(value)):
            return f"NATS cannot carry line breaks in its header {name}."
        if isinstance(value, bytes) and isinstance(_text(value), bytes):
            return f"Its header {name} is not UTF-8, and the client of NATS writes nothing else."
    return ""


def _lasting(headers: Headers) -> list[tuple[str, str]]:
    """Return the headers that are the same in each attempt to send a message."""
    ours = (ATTEMPT, f"{OURS}subject")
    return [(name, text_of(value).strip()) for name, value in headers if name not in ours]


async def _ignore(problem: Exception) -> None:
    """Ignore errors reported in the background: the call that fails raises them too."""


def _is_marker(message: Found) -> bool:
    return not message.body and bool(first(message.headers, MARKER))


def _found(message: dict[str, Any]) -> Found:
    """Convert a message from the server's JSON."""
    headers = _lines(base64.b64decode(message.get("hdrs") or b""))
    return Found(
        position=str(message["seq"]),
        body=base64.b64decode(message.get("data") or b""),
        headers=(*headers, (f"{OURS}subject", message["subject"])),
        message_id=first(headers, MESSAGE_ID),
        placed_at=datetime.fromisoformat(message["time"]),
    )


def _lines(block: bytes) -> Headers:
    """Parse headers line by line, after the protocol's line. There are no continuation lines and no encoded words."""
    lines = (each.partition(b":") for each in block.split(b"\r\n")[1:] if each)
    return tuple((name.decode(errors="replace"), _text(value.lstrip(b" \t"))) for name, _, value in lines)


def _text(value: bytes) -> Value:
    """Return the value as text, or as bytes if it isn't UTF-8."""
    try:
        return value.decode()
    except UnicodeDecodeError:
        return value
