"""Why a message failed according to its headers, with decoded numbers and without hidden values."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from registry.dead_letters import failure_headers
from registry.dead_letters.content.masking import MaskedHeader
from registry.dead_letters.failure_headers import Failure

MAX_INLINE_LENGTH = 500
MAX_VISIBLE_DETAILS = 8
"""The number of details shown at first. The others can be expanded."""


@dataclass(frozen=True, slots=True)
class FailureDisplay:
    """Why a message failed, as shown on its page."""

    failure: Failure
    meaning: str
    """The broker's reason in plain words, or an empty string if the reason is not a known one."""

    @property
    def details(self) -> list[tuple[str, str, datetime | None]]:
        """Each detail's name, its value as text, and its value as a datetime. One of the two values is empty."""
        return [
            (name, "", detail) if isinstance(detail, datetime) else (name, str(detail), None)
            for name, detail in self.failure.details.items()
        ]

    @property
    def is_long(self) -> bool:
        return len(self.failure.details) > MAX_VISIBLE_DETAILS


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


def describe_failure(headers: Sequence[MaskedHeader], own_names: Sequence[str] = ()) -> FailureDisplay:
    failure = failure_headers.parse(tuple((header.name, header.raw_value) for header in headers), own_names)
    return FailureDisplay(failure, failure_headers.explain_reason(failure.reason))


def build_row(header: MaskedHeader) -> Row:
    decoded = failure_headers.interpret_number(header.name, header.raw_value)
    raw = header.raw_value.hex(" ") if decoded is not None and isinstance(header.raw_value, bytes) else ""
    if isinstance(decoded, datetime):
        return Row(header.name, header.value, at=decoded, raw=raw)
    return Row(header.name, header.value, number="" if decoded is None else str(decoded), raw=raw)
