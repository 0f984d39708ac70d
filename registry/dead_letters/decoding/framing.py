"""Finds the ID of a body's schema where the serializers of Confluent and Apicurio write it."""

import uuid
from dataclasses import dataclass

from registry.dead_letters.brokers import Headers, get_header

from .base import DecodeError

ID_MARK, GUID_MARK = b"\0", b"\x01"
SHORT_PREFIX, LONG_PREFIX, GUID_PREFIX = 5, 9, 17
"""The lengths of the mark together with an ID of 4 bytes, an ID of 8 bytes, and a GUID."""


@dataclass(frozen=True, slots=True)
class Frame:
    """The schema that a body names, and the bytes after its ID."""

    schema_id: str
    """"id 7", "guid …", or one of Apicurio's two numbers: "globalId 7" or "contentId 7"."""
    content: bytes
    message_indexes: bytes = b""
    """The position of a Protobuf message in its file, if a header has it."""
    message_name: str = ""
    is_in_header: bool = False


def find_frame(body: bytes, headers: Headers, part: str) -> Frame | None:
    """Return None if the body names no schema. `part` is "key" or "value"."""
    for name, value in headers:
        if not isinstance(value, bytes) or part not in name:
            continue
        if name == f"__{part}_schema_id" and value.startswith(GUID_MARK) and len(value) >= GUID_PREFIX:
            guid = uuid.UUID(bytes=value[1:GUID_PREFIX])
            return Frame(f"guid {guid}", body, value[GUID_PREFIX:], is_in_header=True)
        if name in (f"apicurio.{part}.globalId", f"apicurio.{part}.contentId") and len(value) in (4, 8):
            schema_id = f"{name.rpartition('.')[2]} {int.from_bytes(value)}"
            message_name = get_header(headers, f"apicurio.{part}.msgType")
            return Frame(schema_id, body, message_name=message_name, is_in_header=True)
    if not body.startswith(ID_MARK) or len(body) < SHORT_PREFIX:
        return None
    if number := int.from_bytes(body[1:SHORT_PREFIX]):
        return Frame(f"id {number}", body[SHORT_PREFIX:])
    if len(body) >= LONG_PREFIX and (number := int.from_bytes(body[1:LONG_PREFIX])):
        return Frame(f"globalId {number}", body[LONG_PREFIX:])
    return None


def split_message_choice(frame: Frame) -> tuple[list[int] | str, bytes]:
    """Return which message of a .proto file a body is, by position or by name, and the bytes of the message."""
    if frame.message_indexes:
        return _split_indexes(frame.message_indexes)[0], frame.content
    if frame.is_in_header:
        return frame.message_name or [0], frame.content
    return _split_name(frame.content) or _split_indexes(frame.content)


def _split_name(content: bytes) -> tuple[str, bytes] | None:
    """Apicurio starts with a message that has the name as its only field."""
    size = content[0] if content else 0
    if size > 2 and content[1:3] == bytes((0x0A, size - 2)):
        name = content[3 : size + 1].decode(errors="replace")
        if name.replace(".", "_").isidentifier():
            return name, content[size + 1 :]
    return None


def _split_indexes(content: bytes) -> tuple[list[int], bytes]:
    """Confluent starts with a list of positions, each inside of the one before. An empty list means the first."""
    count, position = _read_zigzag(content, 0)
    indexes = []
    for _ in range(count):
        index, position = _read_zigzag(content, position)
        indexes.append(index)
    return indexes or [0], content[position:]


def _read_zigzag(content: bytes, start: int) -> tuple[int, int]:
    number = 0
    for offset, byte in enumerate(content[start : start + 3]):
        number |= (byte & 0x7F) << (7 * offset)
        if byte < 0x80 and number % 2 == 0:
            return number // 2, start + offset + 1
        if byte < 0x80:
            break
    raise DecodeError("It doesn't say which message type of its Protobuf schema it uses.")
