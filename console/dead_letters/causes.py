"""The headers of a message as its page lists them, with decoded numbers and without hidden values."""

from dataclasses import dataclass
from datetime import datetime

from registry.dead_letters import failure_headers
from registry.dead_letters.content.masking import MaskedHeader

MAX_INLINE_LENGTH = 500


@dataclass(frozen=True, slots=True)
class Row:
    """A header as it is listed on the page."""

    name: str
    value: str
    number: str = ""
    at: datetime | None = None
    raw: str = ""
    """The bytes of a number in hexadecimal."""

    @property
    def is_long(self) -> bool:
        return len(self.value) > MAX_INLINE_LENGTH or "\n" in self.value.strip()

    @property
    def first_line(self) -> str:
        return self.value.strip().partition("\n")[0].strip()


def build_row(header: MaskedHeader) -> Row:
    decoded = failure_headers.interpret_number(header.name, header.raw_value)
    raw = header.raw_value.hex(" ") if decoded is not None and isinstance(header.raw_value, bytes) else ""
    if isinstance(decoded, datetime):
        return Row(header.name, header.value, at=decoded, raw=raw)
    return Row(header.name, header.value, number="" if decoded is None else str(decoded), raw=raw)
