"""Values that were parsed from text, with remarks for the import report."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


class AnnotatedValues(dict[str, Any]):
    """Values of a part's fields, with the text that was not imported, and the values that are only implied."""

    def __init__(self, values: dict[str, Any] | None = None, *, left_out: str = "", guessed: str = "") -> None:
        super().__init__(values or {})
        self.left_out = left_out
        self.guessed = guessed
        self.implied: dict[str, Any] = {}
        """What people mean by these words, and the registry's export would spell out."""


class ExplicitItem(dict[str, Any]):
    """An item that the document names with a dash. It is kept even if it has no values."""


@dataclass(frozen=True, slots=True)
class FieldParser:
    """A parser for one field. `read` returns the value, or None for text that it does not understand."""

    field: str
    read: Callable[[str], Any]

    def __call__(self, raw: str) -> dict[str, Any] | None:
        value = self.read(raw)
        return None if value is None else {self.field: value}
