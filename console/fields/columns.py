"""Recognizes the columns of a pasted table by the labels of the list or of the design document's template."""

import re
import unicodedata
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from registry.importers.parsed_values import FieldParser
from registry.importers.synonyms import to_template_columns
from registry.importers.template import TABLES, find_table_for_list, split_row
from registry.quantities import UnclearQuantity

from .specs import Spec, specs, written

__all__ = ["Column", "Head", "head_of", "plain", "said"]

Reads = Callable[[str], dict[str, Any] | None]


@dataclass(frozen=True, slots=True)
class Column:
    """A column: the field or fields that it fills, and the parser for cells in the template's format."""

    label: str
    spec: Spec | None = None
    reads: Reads | None = None

    @property
    def is_known(self) -> bool:
        """Whether the column belongs to a field of the list."""
        return self.spec is not None or self.reads is not None


@dataclass(frozen=True, slots=True)
class Head:
    """The header row of a pasted table."""

    place: str
    words: tuple[str, ...]
    columns: tuple[Column, ...]

    @property
    def unknown(self) -> tuple[str, ...]:
        """The columns that the list does not have."""
        return tuple(each.label for each in self.columns if each.label and not each.is_known)

    def rows(self, cells: Sequence[str]) -> list[tuple[str, ...]]:
        """Split a row into several if one of its cells contains several items."""
        return split_row(self.place, self.words, cells) if self.place else [tuple(cells)]


def head_of(spec: Spec, cells: Sequence[str]) -> Head | None:
    """Return the columns named in a first row, or None if it is not a header row."""
    place = find_table_for_list(spec.name) or ""
    words = tuple(to_template_columns(place, cells))
    known = {each.name: each for each in specs(spec.inner)}
    named = {plain(word): each for each in reversed(known.values()) for word in (each.name, each.label)}
    readers = TABLES[place][1] if place else {}
    by_field = {each.field: each for each in readers.values() if isinstance(each, FieldParser)}
    columns = []
    for cell, word in zip(cells, words, strict=True):
        own, reads = named.get(plain(cell)), readers.get(word)
        if own is None and isinstance(reads, FieldParser):
            own = known[reads.field]
        columns.append(Column(cell, own, reads or by_field.get(own.name if own else "")))
    hits = sum(each.is_known for each in columns)
    return Head(place, words, tuple(columns)) if hits >= 2 and hits * 2 >= sum(bool(cell) for cell in cells) else None


def said(column: Column, cell: str, known: Sequence[Spec]) -> dict[str, str]:
    """Parse a cell in the template's format into text for the list's controls. Other formats return nothing."""
    try:
        values = column.reads(cell) if column.reads else None
    except UnclearQuantity:
        return {}
    return {
        each.name: written(each, values[each.name]) for each in known if values and values.get(each.name) is not None
    }


def plain(word: str) -> str:
    """Normalize a label: ignore case, spaces, dashes, slashes and text in parentheses."""
    return re.sub(r"[\s_/-]+|\([^)]*\)", "", unicodedata.normalize("NFKC", word)).casefold()
