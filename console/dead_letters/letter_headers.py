"""The headers of a message as its page lists them, with decoded numbers and without hidden values."""

from dataclasses import dataclass, replace
from datetime import datetime

from django.utils.safestring import SafeString

from console.dead_letters.letter_body import Reveals
from registry.dead_letters import failure_headers
from registry.dead_letters.content.masking import HEADER, MaskedHeader

MAX_INLINE_LENGTH = 500


@dataclass(frozen=True, slots=True)
class Row:
    """A header as it is listed on the page."""

    name: str
    value: str
    reveal: SafeString
    """The link that reveals it, or its revealed value."""
    is_chosen: bool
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


def build_row(header: MaskedHeader, reveals: Reveals) -> Row:
    path = HEADER + header.name
    row = Row(header.name, header.value, reveals.draw(path), is_chosen=path == reveals.chosen_path)
    decoded = failure_headers.interpret_number(header.name, header.raw_value)
    if decoded is None:
        return row
    raw = header.raw_value.hex(" ") if isinstance(header.raw_value, bytes) else ""
    if isinstance(decoded, datetime):
        return replace(row, at=decoded, raw=raw)
    return replace(row, number=str(decoded), raw=raw)
