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
"""The bytes of a content frame before its property flags: the class, the weight and the size of the body."""
HEADERS = "application_headers"
SIZES = {"V": 0, "t": 1, "b": 1, "B": 1, "s": 2, "U": 2, "u": 2, "I": 4, "i": 4, "f": 4, "D": 5}
SIZES |= {"L": 8, "l": 8, "d": 8, "T": 8}
"""The size in bytes of a header's value, by its type code."""
LENGTH_PREFIXED = "SxFA"
"""Type codes of values that begin with their length in four bytes."""
MAX_NAME_LENGTH = 255
DECODE_ERRORS = (ValueError, OverflowError, OSError, FrameSyntaxError)

Frame = tuple[int, int, bytes]


def build_frame_handler(connection: Any, callback: Callable[..., Any]) -> Callable[[Frame], Any]:
    """Return the client's frame handler, which receives repaired frames. Each message gets its headers as they were
    written, in `header_table`.
    """
    tables: dict[int, bytes] = {}

    def dispatch(channel: int, method: Any, arguments: bytes, message: Any) -> Any:
        if message is not None:
            message.header_table = tables.pop(channel)
        return callback(channel, method, arguments, message)

    handle_frame: Callable[[Frame], Any] = frame_handler(connection, dispatch)

    def repair_and_handle(frame: Frame) -> Any:
        kind, channel, payload = frame
        if kind == CONTENT:
            payload = _ensure_readable(payload)
            tables[channel] = next((value[4:] for name, _, value in _split_properties(payload) if name == HEADERS), b"")
        elif kind == METHOD and payload.startswith(DELIVER):
            payload = _strip_routing(payload)
        return handle_frame((kind, channel, payload))

    return repair_and_handle


def _strip_routing(payload: bytes) -> bytes:
    """Remove the exchange and routing key from a delivery. The sender chose them, so they may be unreadable, and they
    aren't needed.
    """
    # Before them are the method (4 bytes), the consumer tag with its length, the delivery tag (8) and a flag (1).
    routing_offset = 5 + payload[4] + 9
    return payload[:routing_offset] + b"\0\0"


def _ensure_readable(payload: bytes) -> bytes:
    try:
        properties, _ = decode_properties_basic(payload, BEFORE_PROPERTIES)
    except DECODE_ERRORS:
        return _repair_properties(payload)
    return payload if _is_text(properties.get(HEADERS)) else _repair_properties(payload)


def _is_text(value: Any) -> bool:
    """Whether all names in the value are text."""
    if isinstance(value, dict):
        return all(isinstance(name, str) and _is_text(member) for name, member in value.items())
    return all(map(_is_text, value)) if isinstance(value, list) else True


def _repair_properties(payload: bytes) -> bytes:
    """Keep the readable properties, and move each unreadable one into a header of its name, as bytes."""
    properties = {}
    headers = b""
    unread = dict[str, bytes]()
    for name, kind, value in _split_properties(payload):
        if name == HEADERS:
            for entry in _split_table(value[4:]):
                if _is_readable("F", pack(">I", len(entry)) + entry):
                    headers += entry
                else:
                    unread[_decode_name(entry[1 : 1 + entry[0]])] = entry[1 + entry[0] :]
        elif _is_readable(kind, value):
            properties[name] = value
        else:
            unread[f"amqp:{name}"] = value[1:]
    for header_name, raw in unread.items():
        headers += _encode_short_string(header_name) + b"x" + pack(">I", len(raw)) + raw
    unread_names = ", ".join(unread).encode()
    headers += _encode_short_string(AMQP_UNREAD) + b"S" + pack(">I", len(unread_names)) + unread_names
    properties[HEADERS] = pack(">I", len(headers)) + headers
    present = [(bit, properties[name]) for bit, name, _ in _iter_property_specs() if name in properties]
    flags = pack(">H", sum(bit for bit, _ in present))
    return payload[:BEFORE_PROPERTIES] + flags + b"".join(value for _, value in present)


def _iter_property_specs() -> Iterator[tuple[int, str, str]]:
    """Yield each property's flag bit, name and type, in the order of the protocol."""
    return ((1 << 15 - index, name, kind) for index, (name, kind) in enumerate(Message.PROPERTIES))


def _split_properties(payload: bytes) -> Iterator[tuple[str, str, bytes]]:
    """Yield the name, type and bytes of each property that is present."""
    (flags,) = unpack_from(">H", payload, BEFORE_PROPERTIES)
    offset = BEFORE_PROPERTIES + 2
    for bit, name, kind in _iter_property_specs():
        if flags & bit:
            size = {"s": 1 + payload[offset], "o": 1, "L": 8}.get(kind) or 4 + unpack_from(">I", payload, offset)[0]
            yield name, kind, payload[offset : offset + size]
            offset += size


def _split_table(table: bytes) -> Iterator[bytes]:
    """Yield each name with its value. After an unknown type, the rest of the table belongs to that value."""
    offset = 0
    while offset < len(table):
        start, offset = offset, offset + 1 + table[offset]
        kind = chr(table[offset])
        size = 4 + unpack_from(">I", table, offset + 1)[0] if kind in LENGTH_PREFIXED else SIZES.get(kind, len(table))
        offset += 1 + size
        yield table[start:offset]


def _is_readable(kind: str, value: bytes) -> bool:
    try:
        [decoded_value], _ = loads(kind, value, 0)
    except DECODE_ERRORS:
        return False
    return _is_text(decoded_value)


def _decode_name(raw: bytes) -> str:
    return raw.decode(errors="backslashreplace")


def _encode_short_string(name: str) -> bytes:
    name_bytes = name.encode()[:MAX_NAME_LENGTH].decode(errors="ignore").encode()
    return bytes([len(name_bytes)]) + name_bytes
