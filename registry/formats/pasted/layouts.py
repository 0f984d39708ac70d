"""Reads the layout of a fixed-width file from the rows of a spreadsheet."""

import re
import unicodedata
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from registry.design.definitions.layouts import UNUSED_NAME
from registry.design.record.base import MAX_LINE_LENGTH

from . import UnreadableText
from .layout_headings import Row, assign_columns, join_split_headings

MAX_ROWS_BEFORE_HEADER = 12
_NUMBER = re.compile(
    r"([0-9]{1,7}|[0-9]{1,3}[,.' ][0-9]{3})(?:[.,]00?)?(?: ?(?:bytes?|chars?|characters?))?", re.IGNORECASE
)
_RANGE_SEPARATOR = re.compile(r"[-‐–—−]|\.\.+|to|thru|through", re.IGNORECASE)
_RECORD_TITLE = re.compile(r"\b(header|details?|trailer|footer|control|addend\w+|record(?! layout))\b", re.IGNORECASE)
_TOTAL = re.compile(r"(total|sum|(total )?(record )?length):?", re.IGNORECASE)
_FLAGS = {
    **dict.fromkeys(("yes", "y", "true", "1", "x", "✓", "m", "mandatory", "r", "required"), True),
    **dict.fromkeys(("no", "n", "false", "0", "o", "optional"), False),
}


@dataclass(slots=True)
class PastedLayout:
    fields: list[dict[str, Any]] = field(default_factory=list)
    """The values of each column of the record. Those for which the sheet has no heading are absent."""
    remarks: list[str] = field(default_factory=list)
    skipped_rows: list[str] = field(default_factory=list)


@dataclass(slots=True)
class _Section:
    """The fields below one title."""

    title: str = ""
    fields: list[dict[str, Any]] = field(default_factory=list)

    def is_continued_at(self, start: int | None) -> bool:
        last = self.fields[-1]
        return bool(last["start"] is not None and last["start"] + (last["length"] or 1) == start)


def parse_layout(rows: Sequence[Row]) -> PastedLayout | None:
    """Return None if no row has the headings of a layout. Raises UnreadableText."""
    rows = join_split_headings([[" ".join(cell.split()) for cell in row] for row in rows if any(row)])
    reader = _Reader()
    for index, row in enumerate(rows):
        if columns := assign_columns(row, rows[index + 1 : index + 6]):
            reader.headings, reader.columns = row, columns
        elif not reader.columns and index >= MAX_ROWS_BEFORE_HEADER:
            return None
        else:
            reader.read_row(row)
    return reader.finish() if reader.columns else None


class _Reader:
    def __init__(self) -> None:
        self.layout = PastedLayout()
        self.headings: Row = ()
        self.columns: dict[str, int] = {}
        self.sections: list[_Section] = []
        self.titles: list[str] = []
        self.has_ranges = False

    def read_row(self, row: Row) -> None:
        cells = {role: row[index] if index < len(row) else "" for role, index in self.columns.items()}
        texts = list(dict.fromkeys(filter(None, row)))
        if len(texts) == 1 or not self.columns:
            self.titles.append(" ".join(texts))
        elif not cells.get("start") and (not cells.get("length") or self._is_sum(cells, texts)):
            self.layout.skipped_rows.append(" ".join(texts))
        else:
            self._add(self._read_texts(row, cells) | self._read_positions(cells))

    def _is_sum(self, cells: dict[str, str], texts: list[str]) -> bool:
        """Whether the row is the layout's total. The name isn't enough: a trailer may have a field called Total."""
        if not self.sections or not _TOTAL.fullmatch(texts[0]):
            return False
        return "start" in cells or cells["length"] == str(sum(plain["length"] for plain in self.sections[-1].fields))

    def _read_positions(self, cells: dict[str, str]) -> dict[str, int | None]:
        name = cells["name"][:80]
        start_text, *ends = _RANGE_SEPARATOR.split(cells.get("start", ""), maxsplit=1)
        if ends and not all(_NUMBER.fullmatch(text.strip()) for text in (start_text, *ends)):
            raise UnreadableText(
                f"The position of {name} is “{cells['start'][:40]}”. Write it like 3-20, in a column that is "
                "formatted as text. A spreadsheet otherwise makes a date of it."
            )
        self.has_ranges = self.has_ranges or bool(ends)
        texts = start_text, ends[0] if ends else cells.get("end", ""), cells.get("length", "")
        start, end, length = (_parse_number(text, name) for text in texts)
        if start is None or end is None:
            return {"start": start, "length": length}
        if end < start:
            raise UnreadableText(f"{name} ends at {end}, before its start at {start}.")
        if length not in (None, end - start + 1):
            raise UnreadableText(f"{name} goes from {start} to {end}, but its length is {length}. Correct one of them.")
        return {"start": start, "length": end - start + 1}

    def _read_texts(self, row: Row, cells: dict[str, str]) -> dict[str, Any]:
        """Whatever has no field of its own goes to the description, with its heading."""
        plain: dict[str, Any] = {role: cells[role] for role in ("record_type", "name", "type") if role in cells}
        placed_indexes = set(self.columns.values())
        for role in cells.keys() & {"required", "filler"}:
            plain[role] = _FLAGS.get(cells[role].lower())
            if plain[role] is None:
                placed_indexes.remove(self.columns[role])
        if plain.get("filler") is None and UNUSED_NAME.fullmatch(cells["name"]):
            plain["filler"] = True
            self.layout.remarks.append(f"{cells['name']} is marked as a filler, which readers ignore.")
        phrases = [cells.get("description", "")]
        for index, cell in enumerate(row):
            if cell and index not in placed_indexes:
                heading = self.headings[index] if index < len(self.headings) else ""
                phrases.append(f"{heading}: {cell}" if heading else cell)
        description = "; ".join(filter(None, phrases))
        if len(description) > MAX_LINE_LENGTH:
            description = description[: MAX_LINE_LENGTH - 1] + "…"
            self.layout.remarks.append(
                f"The description of {cells['name'][:80]} was cut at {MAX_LINE_LENGTH} characters."
            )
        if description or "description" in cells:
            plain["description"] = description
        return plain

    def _add(self, plain: dict[str, Any]) -> None:
        """A title names a record type unless the positions run on. An empty cell continues the type above it."""
        last = self.sections[-1] if self.sections else None
        record_titles = [title for title in self.titles if _RECORD_TITLE.search(title)]
        start = plain["start"]
        begins_anew = bool(last and start in (0, 1) and start == last.fields[0]["start"])
        is_new_record = bool(record_titles and last and not last.is_continued_at(start))
        if own_type := plain.get("record_type"):
            self.sections.append(_Section(own_type))
        elif last is None or is_new_record or (begins_anew and self.titles):
            title = (record_titles or self.titles or [""])[-1]
            self.sections.append(_Section(title))
            self.titles = [other for other in self.titles if other != title]
        elif begins_anew and len(last.fields) > 1:
            raise UnreadableText(
                f"The positions restart at {plain['name'][:80]}. Put each record type's name, such as Trailer, "
                "in a row above its fields."
            )
        self.layout.skipped_rows += self.titles
        self.titles = []
        self.sections[-1].fields.append(plain)

    def finish(self) -> PastedLayout:
        layout = self.layout
        for section in self.sections:
            layout.fields += section.fields
            if len(self.sections) > 1 or section.fields[0].get("record_type") or _RECORD_TITLE.search(section.title):
                for plain in section.fields:
                    plain["record_type"] = section.title
            elif section.title:
                layout.skipped_rows.append(section.title)
        layout.skipped_rows += self.titles
        self._complete_positions()
        layout.remarks = list(dict.fromkeys(layout.remarks))
        return layout

    def _complete_positions(self) -> None:
        counts_from_zero = any(plain["start"] == 0 for plain in self.layout.fields)
        next_starts: dict[str | None, int] = {}
        for plain in self.layout.fields:
            if plain["start"] is None:
                plain["start"] = next_starts.get(plain.get("record_type"), 1)
                self.layout.remarks.insert(0, "A field without a start follows directly on the one above it.")
            elif counts_from_zero:
                plain["start"] += 1
                self.layout.remarks.insert(0, "The sheet counts from 0, so each start is 1 higher here.")
            if plain["length"] is None and self.has_ranges:
                plain["length"] = 1
            next_starts[plain.get("record_type")] = plain["start"] + (plain["length"] or 0)


def _parse_number(text: str, field_name: str) -> int | None:
    if not text.strip():
        return None
    match = _NUMBER.fullmatch(unicodedata.normalize("NFKC", text).strip())
    if match is None:
        raise UnreadableText(
            f"“{text[:40]}” in the row of {field_name} is not a position or a length. Write a whole number."
        )
    return int(re.sub(r"\D", "", match[1]))
