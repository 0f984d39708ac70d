"""Reads what people paste: curl commands, JSON bodies, CloudEvents, spreadsheet cells and e-mail addresses."""

from dataclasses import dataclass, field
from typing import Any


class UnreadableText(ValueError):
    """The text isn't what it seemed to be. The message names the cause."""


@dataclass(slots=True)
class PastedItem:
    """The fields that a text states, as plain data, and a sentence for everything that was left out."""

    fields: dict[str, Any] = field(default_factory=dict)
    remarks: list[str] = field(default_factory=list)
