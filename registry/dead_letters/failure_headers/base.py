"""Base classes for families of headers: the names each family owns, and what they say about a failure."""

import math
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import cache

from registry.dead_letters.brokers.base import Headers, Value

MAX_TEXT_LENGTH = 2_000
MAX_STACK_LENGTH = 20_000
MAX_HEADERS = 2_000
"""The maximum number of headers that are parsed, counted from the last one. Earlier ones are stored, but not parsed."""
EPOCH = datetime(1970, 1, 1, tzinfo=UTC)
LATEST_S = 253_402_300_799
UNKNOWN_LIBRARY = "the consumer's own headers"
WRAPPERS = (
    *("ListenerExecutionFailedException", "TimestampedException", "CompletionException", "ExecutionException"),
    *("AggregateException", "TargetInvocationException"),
)
"""Exceptions that only wrap another one."""
BYTE_SIZE, INT_SIZE, LONG_SIZE, ANY_SIZE = (1,), (4,), (8,), range(1, 9)
"""The sizes in bytes of Java's byte, int, long, and a BigInteger of up to 8 bytes."""
_NAMESPACE_ENDINGS = (".", "-", ":")
_DIGITS = re.compile(r"-?[0-9]{1,18}")
_HEADING = re.compile(r'(?:Exception in thread "[^"]*" )?([\w.$<>+`]{1,300})(?: [(\[][\w-]+[)\]])? ?(?::(.*))?')
"""A class and its message. .NET and Node.js put an error's code between them."""
_PRINTABLE = re.compile(rb"[\x20-\x7e]+")


@dataclass(frozen=True, slots=True)
class Failure:
    """Why a message became a dead letter, according to its headers. Only for display: none of it is trusted."""

    reason: str = ""
    """A keyword (rejected, expired, maxlen, delivery_limit), or a sentence written by a library."""
    error_class: str = ""
    message: str = ""
    origin: str = ""
    """The topic or queue in which the message failed. Displayed, but never used as the target of a redrive."""
    died_at: datetime | None = None
    attempts: int | None = None
    """How often the consumer tried to process the message."""
    families: tuple[str, ...] = ()
    """The families whose headers were found, the most informative first."""
    stack: str = ""
    consumer: str = ""
    """The consumer group, endpoint or handler that failed."""
    origin_position: str = ""
    """The original position: partition and offset, or the ID assigned by the broker."""
    sent_at: datetime | None = None
    """When it was first sent."""
    event_type: str = ""
    """The type of the message according to its library."""
    route: str = ""
    """The exchange and the routing keys by which it reached the origin."""
    expired_in: str = ""
    """The queue, if RabbitMQ's last record of a failure is an expiry. It may only have been the wait before a retry."""

    @property
    def failed_in(self) -> str:
        """The consumer, or else the origin without its routing key, which may differ in each message."""
        return self.consumer or self.origin.partition(":")[0]


class HeaderFields:
    """Headers by case-insensitive name. If a name is repeated, the last value counts, because the last component to set
    the message aside wrote it.
    """

    def __init__(self, headers: Headers) -> None:
        self._headers = headers[-MAX_HEADERS:]
        self._values = {name.lower(): value for name, value in self._headers}
        self.names = frozenset(self._values)

    def prefer_first(self) -> HeaderFields:
        """Return a copy in which the first value of a repeated name counts: some libraries put new headers first."""
        return HeaderFields(self._headers[::-1])

    def get_value(self, *names: str) -> Value:
        """Return the value of the first of these headers that is present, or None. Dots can lead into a table."""
        for name in names:
            if name.lower() in self._values:
                return self._values[name.lower()]
            if "." in name and (value := self._find_in_table(name)) is not None:
                return value
        return None

    def _find_in_table(self, path: str) -> Value:
        name, *steps = path.split(".")
        value = self._values.get(name.lower())
        for step in steps:
            if not isinstance(value, dict):
                return None
            value = value.get(step)
        return value

    def get_text(self, *names: str, max_length: int = MAX_TEXT_LENGTH) -> str:
        value = self.get_value(*names)
        return "" if value is None else clean_text(value, max_length=max_length)

    def get_packed(self, name: str, sizes: Mapping[str, Sequence[int]]) -> int | None:
        """Return a number that is encoded in the number of bytes given for its name, or in digits."""
        return unpack_integer(self.get_value(name), sizes.get(name.lower(), ()))

    def get_time(self, *names: str) -> datetime | None:
        return parse_time(self.get_value(*names))


@dataclass(frozen=True, slots=True)
class Family:
    """The headers that one broker or library writes."""

    name: str
    owned_names: tuple[str, ...]
    """The names that belong to the family, in the format of `NameSet`. They aren't sent again."""
    read: Callable[[HeaderFields], Failure]
    identifying_names: tuple[str, ...] = ()
    """The names that identify the family, if it shares others. By default, all names it owns."""
    unique_names: tuple[str, ...] = ()
    """If hand-made code writes the identifying names too, those that only this library writes."""

    def name_writer(self, fields: HeaderFields) -> str:
        if self.unique_names and fields.names.isdisjoint(self.unique_names):
            return UNKNOWN_LIBRARY
        return self.name

    def matches(self, names: frozenset[str]) -> bool:
        identifying_names = build_name_set(self.identifying_names or self.owned_names)
        return any(name in identifying_names for name in names)


class NameSet:
    """A set of lower-case names. A name that ends in a dot, dash or colon is a namespace, and matches all names that
    start with it.
    """

    def __init__(self, patterns: Sequence[str]) -> None:
        self._prefixes = tuple(pattern for pattern in patterns if pattern.endswith(_NAMESPACE_ENDINGS))
        self._full_names = frozenset(patterns)

    def __contains__(self, name: str) -> bool:
        return name in self._full_names or name.startswith(self._prefixes)


@cache
def build_name_set(patterns: tuple[str, ...]) -> NameSet:
    return NameSet(patterns)


def clean_text(value: Value, *, max_length: int = MAX_TEXT_LENGTH) -> str:
    """Return a value as text the database accepts: limited in length, without NUL characters and lone surrogates."""
    if isinstance(value, bytes):
        value = value[: 4 * max_length].decode(errors="replace")
    if value is None or isinstance(value, list | dict) or (isinstance(value, int) and abs(value) >= 2**64):
        return ""
    raw_text = value.isoformat() if isinstance(value, datetime) else str(value)[:max_length]
    return raw_text.encode(errors="replace").decode(errors="replace").replace("\x00", "�").strip()


def parse_integer(value: Value) -> int | None:
    """Return an integer from a number or its digits."""
    if isinstance(value, bool):
        return None
    if isinstance(value, int):
        return value if abs(value) < 2**63 else None
    if isinstance(value, float):
        return int(value) if math.isfinite(value) and value == int(value) and abs(value) < 2**63 else None
    if isinstance(value, bytes):
        value = value[:30].decode(errors="replace")
    digits = value.strip() if isinstance(value, str) else ""
    return int(digits) if _DIGITS.fullmatch(digits) else None


def unpack_integer(value: Value, sizes: Sequence[int]) -> int | None:
    """Decode a big-endian number of one of these sizes. Bytes that are all letters and digits are read as text."""
    if isinstance(value, bytes) and len(value) in sizes and not _PRINTABLE.fullmatch(value):
        return int.from_bytes(value, "big", signed=True)
    return parse_integer(value)


def parse_count(value: Value) -> int | None:
    integer = parse_integer(value)
    return integer if integer is not None and 0 <= integer < 2**31 else None


def parse_time(value: Value) -> datetime | None:
    """Parse a time: a datetime, ISO 8601, or seconds or milliseconds since 1970."""
    if isinstance(value, datetime):
        return value if value.tzinfo else value.replace(tzinfo=UTC)
    if (timestamp := parse_integer(value)) is not None:
        seconds = timestamp / 1_000 if timestamp > 100_000_000_000 else timestamp
        return EPOCH + timedelta(seconds=seconds) if 0 < seconds < LATEST_S else None
    try:
        parsed_time = datetime.fromisoformat(clean_text(value)[:40])
        return (parsed_time if parsed_time.tzinfo else parsed_time.replace(tzinfo=UTC)).astimezone(UTC)
    except ValueError, OverflowError:
        return None


def join_parts(*parts: str) -> str:
    return ", ".join(part for part in parts if part)


def parse_first_line(stack: str) -> tuple[str, str]:
    """Return the class and message from the first line of a stack trace."""
    line = stack.partition("\n")[0].strip()
    heading = _HEADING.fullmatch(line)
    return (heading[1], (heading[2] or "").strip()) if heading else ("", line)


def unwrap_error_class(name: str, cause: str) -> str:
    """Return the class of an error, or of its cause if the error only wraps another."""
    return cause if cause and (not name or is_wrapper(name)) else name


def is_wrapper(name: str) -> bool:
    return name.rpartition(".")[2] in WRAPPERS


def parse_cause(stack: str) -> tuple[str, str]:
    """Return the class and message from a Java stack trace, ignoring exceptions that only wrap another."""
    error = parse_first_line(stack)
    lines = (line for line in stack.splitlines() if line.startswith("Caused by: "))
    while is_wrapper(error[0]) and (line := next(lines, "")):
        next_error = parse_first_line(line.removeprefix("Caused by: "))
        error = next_error if next_error[0] else error
    return error


def list_tables(value: Value, *, limit: int = 50) -> Sequence[dict[str, Value]]:
    """Return the tables in a list, such as the entries of RabbitMQ's x-death."""
    return [entry for entry in value[:limit] if isinstance(entry, dict)] if isinstance(value, list) else []
