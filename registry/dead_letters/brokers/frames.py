"""Repairs RabbitMQ's frames, so that the client can read every message.

The client fails on a whole message if one text isn't UTF-8 or one timestamp is out of range. It would fail at each
delivery, and RabbitMQ counts deliveries.
"""

from collections.abc import Callable, Iterator
from struct import pack, unpack_from
from typing import Any

from amqp import Message
from amqp.exceptions import FrameSyntaxError
from amqp.method_framing import frame_handler
from amqp.serialization import decode_properties_basic, loads

from .base import AMQP_UNREAD

METHOD, CONTENT = 1, 2
"""Frame types: a method call, or the properties of the message that follows."""
DELIVER = pack(">HH", 60, 60)
BEFORE_PROPERTIES = 12
HEADERS = "application_headers"
SIZES = {"V": 0, "t": 1, "b": 1, "B": 1, "s": 2, "U": 2, "u": 2, "I": 4, "i": 4, "f": 4, "D": 5}
SIZES |= {"L": 8, "l": 8, "d": 8, "T": 8}
"""The size in bytes of a header's value, by its type code."""
LONG = "SxFA"
"""Type codes of values that begin with their length in four bytes."""
MAX_NAME_LENGTH = 255
UNREADABLE = (ValueError, OverflowError, OSError, FrameSyntaxError)

Frame = tuple[int, int, bytes]


def reader(connection: Any, callback: Callable[..., Any]) -> Callable[[Frame], Any]:
    """Return the client's frame handler, which receives repaired frames. Each message gets its headers as they were
    written, in `header_table`.
    """
    tables: dict[int, bytes] = {}

    def dispatch(channel: int, method: Any, arguments: bytes, message: Any) -> Any:
        if message is not None:
            message.header_table = tables.pop(channel)
        return callback(channel, method, arguments, message)

    read: Callable[[Frame], Any] = frame_handler(connection, dispatch)

    def readable(frame: Frame) -> Any:
        kind, channel, payload = frame
        if kind == CONTENT:
            payload = _readable(payload)
            tables[channel] = next((value[4:] for name, _, value in _properties(payload) if name == HEADERS), b"")
        elif kind == METHOD and payload.startswith(DELIVER):
            payload = _unrouted(payload)
        return read((kind, channel, payload))

    return readable


def _unrouted(payload: bytes) -> bytes:
    """Remove the exchange and routing key from a delivery. The sender chose them, so they may be unreadable, and they
    aren't needed.
    """
    before = 5 + payload[4] + 9
    return payload[:before] + b"\0\0"


def _readable(payload: bytes) -> bytes:
    try:
        properties, _ = decode_properties_basic(payload, BEFORE_PROPERTIES)
    except UNREADABLE:
        return _mended(payload)
    return payload if _is_text(properties.get(HEADERS)) else _mended(payload)


def _is_text(value: Any) -> bool:
    """Whether all names in the value are text."""
    if isinstance(value, dict):
        return all(isinstance(name, str) and _is_text(each) for name, each in value.items())
    return all(map(_is_text, value)) if isinstance(value, list) else True


def _mended(payload: bytes) -> bytes:
    """Keep the readable properties, and move each unreadable one into a header of its name, as bytes."""
    kept, headers, unread = {}, b"", dict[str, bytes]()
    for name, kind, value in _properties(payload):
        if name == HEADERS:
            for each in _items(value[4:]):
                if _reads("F", pack(">I", len(each)) + each):
                    headers += each
                else:
                    unread[_name(each[1 : 1 + each[0]])] = each[1 + each[0] :]
        elif _reads(kind, value):
            kept[name] = value
        else:
            unread[f"amqp:{name}"] = value[1:]
    for named, raw in unread.items():
        headers += _short(named) + b"x" + pack(">I", len(raw)) + raw
    told = ", ".join(unread).encode()
    headers += _short(AMQP_UNREAD) + b"S" + pack(">I", len(told)) + told
    kept[HEADERS] = pack(">I", len(headers)) + headers
    there = [(bit, kept[name]) for bit, name, _ in _known() if name in kept]
    flags = pack(">H", sum(bit for bit, _ in there))
    return payload[:BEFORE_PROPERTIES] + flags + b"".join(value for _, value in there)


def _known() -> Iterator[tuple[int, str, str]]:
    """Yield each property's flag bit, name and type, in the order of the protocol."""
    return ((1 << 15 - place, name, kind) for place, (name, kind) in enumerate(Message.PROPERTIES))


def _properties(payload: bytes) -> Iterator[tuple[str, str, bytes]]:
    """Yield the name, type and bytes of each property that is present."""
    (flags,) = unpack_from(">H", payload, BEFORE_PROPERTIES)
    at = BEFORE_PROPERTIES + 2
    for bit, name, kind in _known():
        if flags & bit:
            size = {"s": 1 + payload[at], "o": 1, "L": 8}.get(kind) or 4 + unpack_from(">I", payload, at)[0]
            yield name, kind, payload[at : at + size]
            at += size


def _items(table: bytes) -> Iterator[bytes]:
    """Yield each name with its value. After an unknown type, the rest of the table belongs to that value."""
    at = 0
    while at < len(table):
        begun, at = at, at + 1 + table[at]
        kind = chr(table[at])
        size = 4 + unpack_from(">I", table, at + 1)[0] if kind in LONG else SIZES.get(kind, len(table))
        at += 1 + size
        yield table[begun:at]


def _reads(kind: str, value: bytes) -> bool:
    try:
        [told], _ = loads(kind, value, 0)
    except UNREADABLE:
        return False
    return _is_text(told)


def _name(raw: bytes) -> str:
    return raw.decode(errors="backslashreplace")


def _short(name: str) -> bytes:
    told = name.encode()[:MAX_NAME_LENGTH].decode(errors="ignore").encode()
    return bytes([len(told)]) + told
