"""Parses server-sent events from pieces of text. No I/O."""

from collections.abc import Iterator
from dataclasses import dataclass

LONGEST = 100_000


@dataclass(frozen=True, slots=True)
class Event:
    name: str
    data: str
    id: str


class TooLong(ValueError):
    """The data is too long to be an event of the registry."""


class Reader:
    """Receives data in pieces, and yields each event once it is complete."""

    def __init__(self) -> None:
        self._rest = b""
        self._fields: dict[str, list[str]] = {}
        self.last_id = ""
        self.retry_ms: int | None = None
        """How long to wait before reconnecting, in milliseconds, if the stream specifies it."""

    def feed(self, piece: bytes) -> Iterator[Event]:
        self._rest += piece
        if len(self._rest) > LONGEST:
            raise TooLong(f"a line of more than {LONGEST:,} bytes")
        # A carriage return at the end of the data may be the first half of a CRLF.
        while b"\n" in self._rest or b"\r" in self._rest[:-1]:
            line, self._rest = _split_first_line(self._rest)
            if event := self._parse_line(line.decode(errors="replace")):
                yield event

    def _parse_line(self, line: str) -> Event | None:
        if line:
            name, _, value = line.partition(":")
            value = value.removeprefix(" ")
            if name in ("event", "data", "id"):
                self._fields.setdefault(name, []).append(value)
            elif name == "retry" and value.isascii() and value.isdigit():
                self.retry_ms = int(value[:12])
            if sum(map(len, self._fields.get("data", ()))) > LONGEST:
                raise TooLong(f"an event of more than {LONGEST:,} characters")
            return None
        fields, self._fields = self._fields, {}
        if "id" in fields and "\0" not in fields["id"][-1]:
            self.last_id = fields["id"][-1]
        if "data" not in fields and "event" not in fields:
            return None
        return Event((fields.get("event") or ["message"])[-1], "\n".join(fields.get("data", ())), self.last_id)


def _split_first_line(text: bytes) -> tuple[bytes, bytes]:
    ends = [index for index in (text.find(b"\n"), text.find(b"\r")) if index >= 0]
    end = min(ends)
    after = end + 2 if text[end : end + 2] == b"\r\n" else end + 1
    return text[:end], text[after:]
