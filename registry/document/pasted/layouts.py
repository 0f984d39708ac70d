"""Reads the layout of a file from the rows of a spreadsheet."""

import re
import unicodedata
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from itertools import accumulate, pairwise
from typing import Any

from registry.design.definitions.layouts import UNUSED_NAME
from registry.design.phrases import shorten_text
from registry.design.quantities.numbers import has_raised_digits
from registry.design.record.base import MAX_LINE_LENGTH
from registry.importers.sheets.flags import find_field_values, get_field_name, is_flag_role

from . import UnreadableText
from .cells import Row, count_filled
from .layout_headings import LABELS, POSITIONS, recognize
from .tables import SHOWN_ROWS, SKIP, Table

MAX_UNCLEAR_ROWS = 50
MAX_PARTS = 20
_FIELD_OR_NOT = {"field": "A field", SKIP: "Leave out"}
_FIELD_OR_GROUP = {"field": "A field", SKIP: "Leave out: the rows below are its parts"}
_ROW_NUMBER = re.compile(r"\d+(?:\.\d+)*")
_FIRST_PART = re.compile(r"[.-]0?1|\.?[aA]")
_TITLE_OR_NOT = {"title": "Begins a record type", SKIP: "Leave out"}
_FROM_ZERO = re.compile(r"offset|zero|\b0", re.IGNORECASE)
_NUMBER = re.compile(
    r"([0-9]{1,7}|[0-9]{1,3}[,.' ][0-9]{3})(?:[.,]00?)?(?: ?(?:bytes?|chars?|characters?))?", re.IGNORECASE
)
_RANGE_SEPARATOR = re.compile(r"[-‐–—−]|\.\.+|to|thru|through", re.IGNORECASE)
_RECORD_TITLE = re.compile(r"\b(header|details?|trailer|footer|control|addend\w+|record(?! layout))\b", re.IGNORECASE)
_PLAIN_TITLE = re.compile(r"(?:\w+ )?(?:header|details?|trailer|footer|control|addend\w+)(?: record)?:?", re.IGNORECASE)
_TOTAL = re.compile(r"(total|sum|(total )?(record )?length):?", re.IGNORECASE)


@dataclass(slots=True)
class PastedLayout:
    fields: list[dict[str, Any]] = field(default_factory=list)
    """The values of each column of the record. Those for which the sheet has no heading are absent."""
    remarks: list[str] = field(default_factory=list)
    skipped_rows: list[str] = field(default_factory=list)
    counts_from_zero: bool = False


@dataclass(slots=True)
class _Section:
    """The fields below one title."""

    title: str = ""
    fields: list[dict[str, Any]] = field(default_factory=list)
    sums: Counter[str] = field(default_factory=Counter)

    def is_continued_at(self, start: int | None) -> bool:
        last = self.fields[-1]
        return bool(last["start"] is not None and last["start"] + (last["length"] or 1) == start)


def parse_layout(table: Table) -> PastedLayout:
    """Read a layout from pasted rows.

    Raises UnclearTable, also for a cell that can't be read: its column may hold something else than it seemed to.
    """
    _require_names(table)
    if {"start", "offset"} <= set(table.roles) or {"end", "next_start"} <= set(table.roles):
        raise table.ask("Choose only one start and one end.")
    reader = _Reader(table)
    try:
        for index, row in enumerate(table.rows):
            reader.read_row(index, [" ".join(cell.split()) for cell in row])
        layout = reader.finish()
    except UnreadableText as error:
        raise table.ask(str(error)) from None
    if doubt := reader.describe_doubt():
        table.require_answers(doubt)
    if not all(choice.chosen for choice in table.row_choices):
        raise table.ask("Some rows may not be fields. Choose what they are.")
    return layout


def parse_columns(table: Table) -> PastedLayout:
    """Read the fields of a file whose positions don't count, such as CSV. A length is then a maximum."""
    _require_names(table)
    reader = _Reader(table)
    for row in table.body:
        if any(row) and row != table.headings:
            reader.read_column([" ".join(cell.split()) for cell in row])
    return reader.layout


def _require_names(table: Table) -> None:
    if "name" not in table.roles or {row[table.roles.index("name")] for row in table.body} == {""}:
        raise table.ask("Choose the column with the names of the fields.")


def join_description(headings: Row, roles: Sequence[str], row: Row) -> str:
    phrases = [row[roles.index("description")]] if "description" in roles else []
    for heading, role, cell in zip(headings, roles, row, strict=True):
        if cell and role == "remark":
            phrases.append(f"{' '.join(heading.split())}: {cell}" if heading else cell)
    return "; ".join(filter(None, phrases))


class _Reader:
    def __init__(self, table: Table) -> None:
        self.table = table
        self.layout = PastedLayout(counts_from_zero="offset" in table.roles)
        self.headings, self.roles = table.headings, table.roles
        self.sections: list[_Section] = []
        self.titles: dict[int, str] = {}
        """By row, the titles since the last field."""
        self.body_start = table.heading_number or 0
        self.has_ranges = False
        self.sheet_sums: Counter[str] = Counter()
        """The sum of each column of positions so far, by which a row with totals is recognized."""
        self.flags: dict[tuple[int, str], dict[str, bool]] = {}

    def read_column(self, row: Row) -> None:
        cells = dict(zip(self.roles, row, strict=True))
        if not cells["name"]:
            self.layout.skipped_rows.append(" ".join(filter(None, row)))
            return
        plain = self._read_texts(row, cells)
        unread_cells = []
        for role in POSITIONS.intersection(cells):
            plain[role] = _read_numbers({role: cells[role]}).get(role) or None
            if cells[role] and not plain[role]:
                unread_cells.append(f"{self.headings[self.roles.index(role)] or LABELS[role]}: {cells[role]}")
        if unread_cells:
            # They come first, where no cut reaches them.
            plain["description"] = "; ".join(filter(None, (*sorted(unread_cells), plain.get("description"))))
        if plain.get("record_type") == "" and self.layout.fields:
            plain["record_type"] = self.layout.fields[-1]["record_type"]
        self._cut_description(plain)
        self.layout.fields.append(plain)

    def read_row(self, index: int, row: Row) -> None:
        cells = dict(zip(self.roles, row, strict=True))
        cells["start"] = cells.pop("offset", cells.get("start", ""))
        cells["end"] = cells.pop("next_start", cells.get("end", ""))
        positions = {role: cells[role] for role in ("start", "end", "length") if cells.get(role)}
        has_number = any(text[0].isdigit() for text in positions.values())
        texts = list(dict.fromkeys(filter(None, row)))
        if self.table.rows[index] == self.table.headings:
            self.headings, self.roles = self.table.headings, self.table.roles
        elif self._is_title(index, cells, texts):
            self.titles[index] = " ".join(texts)
        elif index >= self.body_start and not has_number and self._take_headings(index, row):
            return
        elif index < self.body_start or not positions or not self._is_field(index, cells, positions):
            self.layout.skipped_rows.append(" ".join(texts))
        else:
            plain = self._read_texts(row, cells) | self._read_positions(cells)
            if plain.get("filler") is None and UNUSED_NAME.fullmatch(cells["name"]):
                plain["filler"] = True
                self.layout.remarks.append(f"{cells['name']} is marked as a filler, which readers ignore.")
            self._cut_description(plain)
            self._add(plain)
            for sums in (self.sheet_sums, self.sections[-1].sums):
                sums.update(_read_numbers(positions) | {"length": plain["length"] or 0})

    def _is_title(self, index: int, cells: dict[str, str], texts: list[str]) -> bool:
        if index < self.body_start and len(texts) > 1:
            return bool(_RECORD_TITLE.search(" ".join(texts))) and self._choose(index, _TITLE_OR_NOT) == "title"
        if index < self.body_start:
            return True
        continues_description = not self.table.rows[index][0] and (cells.get("description") or cells.get("remark"))
        return len(texts) == 1 and not _NUMBER.fullmatch(texts[0]) and not continues_description

    def _take_headings(self, index: int, row: Row) -> bool:
        """Take a row as headings, if it is one. A further record type may have other columns than the first."""
        roles = recognize(row, self.table.rows[index + 1 : index + 1 + SHOWN_ROWS])
        if "name" not in roles or not POSITIONS.intersection(roles):
            return False
        columns = zip(row, self.headings, roles, self.roles, strict=True)
        if all(new.lower() == old.lower() or new_role == role for new, old, new_role, role in columns):
            return True
        if self.table.answers or len(set(roles) - {""}) < sum(map(bool, row)):
            raise UnreadableText(f"Row {index + 1} has other headings. Paste that part separately.")
        self.headings, self.roles = row, [role or "remark" for role in roles]
        return True

    def _choose(self, index: int, options: dict[str, str]) -> str:
        if len(self.table.row_choices) == MAX_UNCLEAR_ROWS:
            raise UnreadableText("Too many rows are not fields. Remove them, or paste one record type at a time.")
        return self.table.choose_for_row(index, options)

    def _is_field(self, index: int, cells: dict[str, str], positions: dict[str, str]) -> bool:
        """Whether a row describes a field.

        A row may also be a second row of headings or, in a sheet without headings, a date above the fields.
        """
        has_only_words = not re.search(r"\d", "".join(self.table.rows[index]))
        is_sparse = not cells["name"] or 2 * count_filled(self.table.rows[index]) <= len(self.roles)
        if has_only_words or (is_sparse and not self.sections and not self.body_start):
            return self._choose(index, _FIELD_OR_NOT) == "field"
        if positions.keys() == {"length"} and self._has_numbered_parts(index):
            return self._choose(index, _FIELD_OR_GROUP) == "field"
        return not self._is_total(index, cells, positions)

    def _has_numbered_parts(self, index: int) -> bool:
        """Whether row 2.1 follows row 2. Without starts, the group and its parts would both take room."""
        for below in self.table.rows[index + 1 : index + 2]:
            for number, next_number in zip(self.table.rows[index], below, strict=True):
                is_below = _ROW_NUMBER.fullmatch(number) and next_number.startswith(number)
                if is_below and _FIRST_PART.fullmatch(next_number.removeprefix(number)):
                    return True
        return False

    def _is_total(self, index: int, cells: dict[str, str], positions: dict[str, str]) -> bool:
        """Whether the row only adds up those above it.

        Neither name nor sum is enough: a trailer has a field called Total, and a field may fill half a line.
        """
        if not self.sections or (cells["name"] and cells.get("type")) or UNUSED_NAME.fullmatch(cells["name"]):
            return False
        section, numbers = self.sections[-1], _read_numbers(positions)
        is_sum = bool(numbers) and any(numbers.items() <= sums.items() for sums in (section.sums, self.sheet_sums))
        start = _read_numbers({"start": _RANGE_SEPARATOR.split(cells["start"])[0].strip()}).get("start")
        lacks_start = start is None and not {"start", "offset"}.isdisjoint(self.roles)
        runs_on = section.is_continued_at(start)
        if any(map(_TOTAL.fullmatch, self.table.rows[index])):
            if lacks_start or (is_sum and not (runs_on and cells["name"])):
                return True
            is_unclear = is_sum or not runs_on
        else:
            is_unclear = is_sum and len(section.fields) > 1 and ("start" in numbers or not runs_on)
        if is_unclear or not (cells["name"] or runs_on):
            return self._choose(index, _FIELD_OR_NOT) != "field"
        return False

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
        if end is not None and "next_start" in self.roles and not ends:
            end -= 1
        if start is None and end is not None:
            start = end - length + 1 if length else self._find_start_before(end, cells)
        if start is None or end is None:
            return {"start": start, "length": length}
        if end < start:
            raise UnreadableText(f"{name} ends at {end}, before its start at {start}.")
        if length not in (None, end - start + 1):
            raise UnreadableText(f"{name} goes from {start} to {end}, but its length is {length}. Correct one of them.")
        return {"start": start, "length": end - start + 1}

    def _find_start_before(self, end: int, cells: dict[str, str]) -> int:
        """Return the start of a field that only states its end: after the previous field, or 1 in a new record type."""
        if not self.sections or cells.get("record_type", "") not in ("", self.sections[-1].title):
            return 1
        last = self.sections[-1].fields[-1]
        start = (last["start"] or 1) + (last["length"] or 1)
        return 1 if self.titles and (end < start or self._list_record_titles(is_decisive=True)) else start

    def _list_record_titles(self, *, is_decisive: bool) -> list[str]:
        """Return the titles that begin a record type.

        In a sheet without starts, the titles decide the positions. So the person says what an unknown one is.
        """
        titles = [title for title in self.titles.values() if _RECORD_TITLE.search(title)]
        if not is_decisive or (titles and _PLAIN_TITLE.fullmatch(titles[-1])):
            return titles
        return [title for index, title in self.titles.items() if self._choose(index, _TITLE_OR_NOT) == "title"]

    def _read_texts(self, row: Row, cells: dict[str, str]) -> dict[str, Any]:
        """Read a field's texts and flags.

        A word that is neither yes nor no goes to the description, with its heading.
        """
        plain: dict[str, Any] = {role: cells[role] for role in ("record_type", "name", "type") if role in cells}
        roles = list(self.roles)
        for role in filter(is_flag_role, cells):
            flag = self._find_flags(role).get(cells[role].lower())
            plain[get_field_name(role)] = flag
            if flag is None:
                roles[roles.index(role)] = "remark"
        description = join_description(self.headings, roles, row)
        if description or "description" in cells:
            plain["description"] = description
        return plain

    def _find_flags(self, role: str) -> dict[str, bool]:
        index = self.roles.index(role)
        heading = self.headings[index]
        if (index, heading) not in self.flags:
            self.flags[index, heading] = find_field_values(
                role,
                heading,
                (row[index] for row in self.table.body),
                is_known_heading=recognize([heading], ()) == [role],
            )
        return self.flags[index, heading]

    def _cut_description(self, plain: dict[str, Any]) -> None:
        if len(plain.get("description", "")) > MAX_LINE_LENGTH:
            plain["description"] = shorten_text(plain["description"], MAX_LINE_LENGTH)
            self.layout.remarks.append(
                f"The description of {plain['name'][:80]} was cut at {MAX_LINE_LENGTH} characters."
            )

    def _add(self, plain: dict[str, Any]) -> None:
        """Add a field to its record type.

        A title names a record type unless the positions run on. An empty cell continues the type above it.
        """
        last = self.sections[-1] if self.sections else None
        start, own_type = plain["start"], plain.get("record_type")
        titles = list(self.titles.values())
        record_titles = self._list_record_titles(is_decisive=bool(last) and start is None and not own_type)
        begins_anew = bool(last and start in (0, 1) and start == last.fields[0]["start"])
        is_new_record = bool(record_titles and last and not last.is_continued_at(start))
        if own_type:
            if last is None or last.title != own_type:
                self.sections.append(_Section(own_type))
        elif last is None or is_new_record or (begins_anew and titles):
            title = (record_titles or titles or [""])[-1]
            self.sections.append(_Section(title))
            titles = [other for other in titles if other != title]
        elif begins_anew and len(last.fields) > 1:
            raise UnreadableText(
                f"The positions restart at {plain['name'][:80]}. Put each record type's name, such as Trailer, "
                "in a row above its fields."
            )
        self.layout.skipped_rows += titles
        self.titles = {}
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
        layout.skipped_rows += self.titles.values()
        layout.remarks[:0] = _describe_groups(layout.fields)
        self._complete_positions()
        layout.remarks = list(dict.fromkeys(layout.remarks))
        return layout

    def describe_doubt(self) -> str:
        """Say why the columns may be misread.

        A known heading can mislead: Position may only number the fields, and an end may be the next start.
        """
        fields = self.layout.fields
        if fields and not any(plain["length"] for plain in fields):
            return "No column has the ends or the lengths."
        if POSITIONS.intersection(self.roles) == {"end"}:
            return "No column has the starts or the lengths."
        start_heading = dict(zip(self.roles, self.headings, strict=True)).get("start", "")
        if _FROM_ZERO.search(start_heading) and not self.layout.counts_from_zero:
            return "Check whether the starts are counted from 0."
        overlaps = []
        for above, below in pairwise(fields):
            if above.get("record_type") == below.get("record_type") and (above["length"] or 1) > 1:
                overlaps.append(above["start"] <= below["start"] < above["start"] + above["length"])
        if 2 * sum(overlaps) > len(overlaps):
            return "Read like this, most fields overlap. Check the columns with positions."
        return ""

    def _complete_positions(self) -> None:
        self.layout.counts_from_zero |= any(plain["start"] == 0 for plain in self.layout.fields)
        next_starts: dict[str | None, int] = {}
        for plain in self.layout.fields:
            if plain["start"] is None:
                plain["start"] = next_starts.get(plain.get("record_type"), 1)
                self.layout.remarks.insert(0, "A field without a start follows directly on the one above it.")
            elif self.layout.counts_from_zero:
                plain["start"] += 1
                self.layout.remarks.insert(0, "The sheet counts from 0, so each start is 1 higher here.")
            if plain["length"] is None and self.has_ranges:
                plain["length"] = 1
            next_starts[plain.get("record_type")] = plain["start"] + (plain["length"] or 0)


def _describe_groups(fields: list[dict[str, Any]]) -> list[str]:
    """Return a remark on fields that may only group the next ones.

    Indentation doesn't survive pasting, so only the lengths can hint at a group above its parts.
    """
    names = []
    for index, plain in enumerate(fields):
        sums = list(accumulate(part["length"] or 0 for part in fields[index + 1 : index + 1 + MAX_PARTS]))
        if plain["start"] is None and plain["length"] in sums[1:]:
            names.append(plain["name"][:80])
    if not names:
        return []
    return [
        f"{', '.join(names[:5])} may only group the next fields, whose lengths add up to it. If so, paste without it."
    ]


def _read_numbers(cells: dict[str, str]) -> dict[str, int]:
    return {role: _parse_number(text, "") or 0 for role, text in cells.items() if _NUMBER.fullmatch(text)}


def _parse_number(text: str, field_name: str) -> int | None:
    if not text.strip():
        return None
    match = _NUMBER.fullmatch(unicodedata.normalize("NFKC", text).strip())
    if match is None or has_raised_digits(text):
        raise UnreadableText(
            f"“{text[:40]}” in the row of {field_name} is not a position or a length. Write a whole number."
        )
    return int(re.sub(r"\D", "", match[1]))
