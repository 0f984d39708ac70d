"""Redis Streams: copies entries by their id, and leaves them in the stream."""

import json
from datetime import UTC, datetime
from itertools import chain
from typing import Any

import redis
from redis.backoff import NoBackoff
from redis.exceptions import MovedError
from redis.maint_notifications import MaintNotificationsConfig
from redis.retry import Retry

from registry.dead_letters import exact_json

from .base import (
    MADE_ANEW,
    MAX_BYTES,
    MESSAGE_ID,
    REDIS_FIELDS,
    REGISTRY_PREFIX,
    Broker,
    BrokerError,
    Depth,
    Found,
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

BODY = "body"
ALL_FIELDS = "*"
"""The kind of a place whose body is made of all fields of an entry, as JSON."""
RAW_NAME = "redis:name:"
"""The prefix of headers that hold the bytes of a field name that isn't UTF-8."""
Fields = list[tuple[bytes, bytes]]
AT_ONCE = 50
"""The maximum number of entries per request, because their size is unknown until they arrive."""
TIMEOUT_S = 10


class Elsewhere(BrokerError):
    """The stream is on another node of the cluster."""


class RedisStreams(Log, Broker):
    """A Redis stream. Its kind names the field that holds the body; the other fields are headers.

    The cursor is the id and the trace of the last entry seen. The trace shows whether the stream was replaced.
    """

    def __init__(self, place: Place) -> None:
        self.name = place.name
        self.field = place.kind or BODY
        # By default, the client repeats a command whose answer was lost, which could add the entry twice.
        never = Retry(NoBackoff(), 0)
        # By default, the client follows a server's notice to move to another host, which was not checked, and logs in
        # there.
        stays = MaintNotificationsConfig(enabled=False)
        self.redis = redis.Redis.from_url(
            place.url,
            retry=never,
            socket_timeout=TIMEOUT_S,
            socket_connect_timeout=TIMEOUT_S,
            maint_notifications_config=stays,
        )
        # By default, the client returns an entry as a dictionary, which loses repeated fields.
        self.redis.set_response_callback("XRANGE", lambda entries, **_: entries)
        self._ask(self.redis.ping)

    def depth(self, *, reads: bool = False) -> Depth:
        info = self._info()
        # XINFO returns two whole entries. Only the id of the first is needed, which contains its time.
        oldest = info["first-entry"]
        return Depth(info["length"], _moment(oldest[0]) if oldest else None)

    def lag(self, group: str) -> int | None:
        self._info()  # reports a stream that doesn't exist
        groups = {text_of(each["name"]): each for each in self._ask(self.redis.xinfo_groups, self.name)}
        found = groups.get(group)
        # Redis doesn't know the number if entries were deleted.
        return None if found is None or found.get("lag") is None else found["lag"] + found["pending"]

    def look(self, cursor: str, limit: int) -> Looked:
        after, _, trace = cursor.partition(" ")
        seen = self._range(after, after, 1) if after else []
        if after and not seen and _order(after) > _order(self._info()["last-generated-id"]):
            return MADE_ANEW
        if seen and trace not in ("", seen[0].trace):
            return MADE_ANEW
        found = self._after(after, limit)
        # A stream is trimmed from its oldest entry on: if the last entry seen is still there, no later one is missing.
        last = (*seen, *found)[-1:]
        told = f"{last[0].position} {last[0].trace}" if last else cursor
        return Looked(tuple(found), told, bool(after) and not seen)

    def _after(self, last: str, limit: int) -> list[Found]:
        """Return up to `limit` entries, or MAX_BYTES. The first request reads one entry, and its size limits the next
        request.
        """
        found: list[Found] = []
        size, largest, count = 0, 1, 1
        while size < MAX_BYTES and len(found) < limit:
            count = min(count, limit - len(found), (MAX_BYTES - size) // largest + 1)
            some = self._range(f"({last}" if last else "-", "+", count)
            for each in some:
                if size < MAX_BYTES:
                    found.append(each)
                    size += len(each.body)
            if len(some) < count:
                break
            last, largest = found[-1].position, max(largest, *(len(each.body) for each in some))
            count = min(count * 2, AT_ONCE)
        return found

    def _range(self, least: str, last: str, limit: int) -> list[Found]:
        entries = self._ask(self.redis.xrange, self.name, min=least, max=last, count=limit)
        return [self._read_entry(position.decode(), words) for position, words in entries if words]

    def send(self, message: Outgoing) -> Outcome:
        if why := unwritable(message):
            return Outcome(Sent.UNFIT, why)
        fields = self._build_fields(message)
        if self.field in dict(message.headers) and sum(name == self.field.encode() for name, _ in fields) > 1:
            return Outcome(Sent.UNFIT, f"A header is called {self.field}, as the field of {self.name} for the body is.")
        if not fields:
            return Outcome(Sent.UNFIT, f"{self.name} needs a JSON object, and this body is not one.")
        self._ask(self.redis.ping)
        try:
            placed = self.redis.execute_command("XADD", self.name, "NOMKSTREAM", "*", *chain(*fields))  # type: ignore[no-untyped-call]
        except redis.ResponseError as refused:
            return Outcome(Sent.REFUSED, _said(refused))
        except redis.RedisError as lost:
            return Outcome(Sent.UNKNOWN, str(lost))
        return Outcome(Sent.CONFIRMED) if placed else Outcome(Sent.REFUSED, f"There is no stream {self.name}.")

    def close(self) -> None:
        self.redis.close()

    def _info(self) -> dict[str, Any]:
        try:
            info: dict[str, Any] = self._ask(self.redis.xinfo_stream, self.name)
        except (Unreachable, Elsewhere):
            raise
        except BrokerError as refused:
            raise NoSuchPlace(f"There is no stream {self.name}: {refused}.") from None
        return info

    @staticmethod
    def _ask(command: Any, *words: Any, **more: Any) -> Any:
        try:
            return command(*words, **more)
        except (redis.ConnectionError, redis.TimeoutError) as problem:
            raise Unreachable(f"Redis is not responding: {problem}") from None
        except MovedError as refused:
            raise Elsewhere(_said(refused)) from None
        except redis.RedisError as refused:
            raise BrokerError(str(refused)) from None

    def _read_entry(self, position: str, words: list[bytes]) -> Found:
        fields = list(zip(words[::2], words[1::2], strict=True))
        body = dict(fields).get(self.field.encode())
        if body is not None:
            fields.remove((self.field.encode(), body))
            headers = _read_headers(fields)
        elif self.field == ALL_FIELDS:
            body, headers = _write_members(fields), []
        else:
            ours = [field for field in fields if field[0].startswith(REGISTRY_PREFIX.encode())]
            body = _write_members([field for field in fields if field not in ours])
            headers = [*_read_headers(ours), (REDIS_FIELDS, f"It has no field {self.field}. The body is all fields.")]
        return Found(position, body, tuple(headers), None, first(tuple(headers), MESSAGE_ID), _moment(position))

    def _build_fields(self, message: Outgoing) -> Fields:
        if self.field == ALL_FIELDS:
            return _read_members(message.body)
        by_name = dict(message.headers)
        fields = [
            (_encode(by_name.get(RAW_NAME + name, name)), _encode(value))
            for name, value in message.headers
            if name != REDIS_FIELDS and not name.startswith(RAW_NAME)
        ]
        if REDIS_FIELDS in by_name:
            members = _read_members(message.body)
            return [*members, *fields] if members else []
        if message.message_id and not first(message.headers, MESSAGE_ID):
            fields.append((MESSAGE_ID.encode(), message.message_id.encode()))
        return [(self.field.encode(), message.body), *fields]


def _read_headers(fields: Fields) -> list[tuple[str, Value]]:
    headers: list[tuple[str, Value]] = []
    for raw_name, value in fields:
        name = raw_name.decode(errors="backslashreplace")
        headers.append((name, value))
        if name.encode() != raw_name:
            headers.append((RAW_NAME + name, raw_name))
    return headers


def _encode(value: Value) -> bytes:
    return value if isinstance(value, bytes) else text_of(value).encode()


def _said(refused: redis.ResponseError) -> str:
    if not isinstance(refused, MovedError):
        return str(refused)
    return (
        f"It is on another node of the cluster. Use that node as the broker's address: {refused.host}:{refused.port}."
    )


def _write_members(fields: Fields) -> bytes:
    """Return the fields as a JSON object. A byte that isn't UTF-8 becomes an escape from \\udc80 to \\udcff."""
    members = (": ".join(json.dumps(word.decode(errors="surrogateescape")) for word in field) for field in fields)
    return ("{" + ", ".join(members) + "}").encode()


def _read_members(body: bytes) -> Fields:
    """Return the members of a JSON object as fields, or [] if the body isn't one. Only strings are unquoted."""
    try:
        members = exact_json.split_object(body.decode())
        return [(_encode_escapes(name), _encode_escapes(_unquote(value))) for name, value in members]
    except (ValueError, RecursionError):
        return []


def _unquote(value: str) -> str:
    return json.loads(value) if value.startswith('"') else value


def _encode_escapes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def _order(position: bytes | str) -> tuple[int, int]:
    moment, _, number = (position.decode() if isinstance(position, bytes) else position).partition("-")
    return int(moment), int(number or 0)


def _moment(position: bytes | str) -> datetime:
    milliseconds, _ = _order(position)
    return datetime.fromtimestamp(min(milliseconds, 253_402_300_799_999) / 1000, UTC)
