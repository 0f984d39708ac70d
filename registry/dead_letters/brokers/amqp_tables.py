"""Reads and writes AMQP header tables with their exact types.

The client reads a long, a short and a byte all as `int` and writes them as one type, which breaks consumers that cast
them. So the type of each value that wouldn't be written the same way is recorded beside it.
"""

import math
from calendar import timegm
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from datetime import UTC, datetime
from decimal import Decimal
from struct import calcsize, pack, unpack_from
from struct import error as StructError

from .base import Value

MAX_DEPTH = 30
"""The maximum depth of nested tables that is kept. A frame has room for 18,000 levels."""
INEXACT = "inexact"
"""The type of a header that is nested too deeply or repeats a name, and so can't be written as it was."""
NUMBER_FORMATS = {"b": ">b", "B": ">B", "s": ">h", "U": ">h", "u": ">H", "I": ">i", "i": ">I", "l": ">q", "L": ">q"}
NUMBER_FORMATS |= {"f": ">f", "d": ">d"}
OTHER_SIZES = {"V": 0, "t": 1, "D": 5, "T": 8}


class _ValueReader:
    """Reads the value of one header."""

    def __init__(self) -> None:
        self.is_exact = True

    def read(self, code: str, content: bytes, depth: int = 0) -> tuple[Value, Value]:
        """Return the value, and its type if that differs from the default. Types are nested like their values."""
        if code not in "FA":
            value = _read_scalar(code, content)
            return value, None if code == _get_default_code(value) else code
        if depth >= MAX_DEPTH:
            self.is_exact = False
            return None, None
        if code == "A":
            items = [self.read(*item, depth + 1) for item in _split_array(content)]
            item_types = [item_type for _, item_type in items]
            return [value for value, _ in items], item_types if any(item_types) else None
        values: dict[str, Value] = {}
        types: dict[str, Value] = {}
        for name, member_code, member in _split_table(content):
            self.is_exact &= name not in values
            values[name], types[name] = self.read(member_code, member, depth + 1)
        return values, {name: member_type for name, member_type in types.items() if member_type} or None


def read_table(table: bytes) -> tuple[dict[str, Value], dict[str, Value]]:
    """Return the headers, and the types that differ from the default. The table must be well-formed."""
    headers: dict[str, Value] = {}
    types: dict[str, Value] = {}
    for name, code, content in _split_table(table):
        reader = _ValueReader()
        value, value_type = reader.read(code, content)
        if name in headers or not reader.is_exact:
            value_type = INEXACT
        headers[name] = value
        if value_type:
            types[name] = value_type
    return headers, types


def write_table(headers: Iterable[tuple[str, Value]], types: Mapping[str, Value]) -> bytes:
    """Return the table with its length. Raises ValueError or struct.error for what AMQP can't represent."""
    members = []
    for name, value in headers:
        encoded_name = name.encode(errors="surrogatepass")
        members.append(pack("B", len(encoded_name)) + encoded_name + _write_value(value, types.get(name)))
    return _prefix_length(b"".join(members))


def _split_table(table: bytes) -> Iterator[tuple[str, str, bytes]]:
    offset = 0
    while offset < len(table):
        name_end = offset + 1 + table[offset]
        name = table[offset + 1 : name_end].decode(errors="surrogatepass")
        code, content, offset = _split_value(table, name_end)
        yield name, code, content


def _split_array(array: bytes) -> Iterator[tuple[str, bytes]]:
    offset = 0
    while offset < len(array):
        code, content, offset = _split_value(array, offset)
        yield code, content


def _split_value(buffer: bytes, offset: int) -> tuple[str, bytes, int]:
    """Return the type code and content of the value at this offset, and the offset of the next one."""
    code, start = chr(buffer[offset]), offset + 1
    if code in NUMBER_FORMATS:
        size = calcsize(NUMBER_FORMATS[code])
    elif code in OTHER_SIZES:
        size = OTHER_SIZES[code]
    else:
        (size,) = unpack_from(">I", buffer, start)
        start += 4
    return code, buffer[start : start + size], start + size


def _read_scalar(code: str, content: bytes) -> Value:
    if code in NUMBER_FORMATS:
        number: int | float = unpack_from(NUMBER_FORMATS[code], content)[0]
        return number
    match code:
        case "V":
            return None
        case "t":
            return content != b"\0"
        case "T":
            return datetime.fromtimestamp(int.from_bytes(content), UTC)
        case "D":
            scale, digits = unpack_from(">Bi", content)
            return format(Decimal(digits).scaleb(-scale), "f")
        case "S":
            with suppress(UnicodeDecodeError):
                return content.decode()
    return content


def _get_default_code(value: Value) -> str:
    match value:
        case None:
            return "V"
        case bool():
            return "t"
        case int():
            return "I" if -(2**31) <= value < 2**31 else "l"
        case float():
            return "d"
        case datetime():
            return "T"
    return "S"


def _write_value(value: Value, value_type: Value) -> bytes:
    if isinstance(value, dict):
        return b"F" + write_table(value.items(), value_type if isinstance(value_type, dict) else {})
    if isinstance(value, list):
        item_types = dict(enumerate(value_type)) if isinstance(value_type, list) else {}
        items = [_write_value(item, item_types.get(index)) for index, item in enumerate(value)]
        return b"A" + _prefix_length(b"".join(items))
    if isinstance(value_type, str):
        # An edited value may no longer fit its type.
        with suppress(ValueError, ArithmeticError, StructError):
            return _write_scalar(value_type, value)
    return _write_scalar(_get_default_code(value), value)


def _write_scalar(code: str, value: Value) -> bytes:
    match code, value:
        case _, float() as number if not math.isfinite(number):
            raise ValueError("RabbitMQ closes the connection on NaN and infinity.")
        case _, _ if code in NUMBER_FORMATS:
            content = pack(NUMBER_FORMATS[code], value)
        case "V", None:
            content = b""
        case "t", bool():
            content = pack("?", value)
        case "T", datetime() as timestamp:
            content = pack(">Q", timegm(timestamp.utctimetuple()))
        case "D", str() as digits:
            integer, _, fraction = digits.partition(".")
            content = pack(">Bi", len(fraction), int(integer + fraction))
        case "S" | "x", str() as text:
            content = _prefix_length(text.encode(errors="surrogatepass"))
        case "S" | "x", bytes() as raw:
            content = _prefix_length(raw)
        case _:
            raise ValueError(f"The value doesn't have the type {code}.")
    return code.encode() + content


def _prefix_length(content: bytes) -> bytes:
    return pack(">I", len(content)) + content
