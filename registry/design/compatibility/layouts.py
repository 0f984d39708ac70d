"""What a new layout does to a reader that was written for the old one."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..definitions.layouts import Field, RecordLayout, list_records
from ..record.columns import Column
from .effects import VerdictName

_PASTED_RULE = re.compile(
    r"(?:^|; )[\w ]{0,20}(?:value|content|format|pic|decimal|usage)[^:;]{0,20}: [^;]*", re.IGNORECASE
)
"""Pasted layouts keep rules that have no field of their own in the description, such as "Value: YYMMDD"."""


class Difference(NamedTuple):
    verdict: VerdictName
    record_type: str
    what: str
    old: Field | None = None
    new: Field | None = None
    cell: str = ""
    """The name of the value that differs, if it is a single one."""

    @property
    def is_plain_description(self) -> bool:
        """Whether a description has changed that holds no part of the layout: the field has a type, and no new rule."""
        if self.cell != "description" or not (self.old and self.new and self.old.column.type):
            return False
        old_text, new_text = self.old.column.description or "", self.new.column.description or ""
        return _PASTED_RULE.findall(old_text) == _PASTED_RULE.findall(new_text)


def compare_layouts(old_columns: Sequence[Column], new_columns: Sequence[Column]) -> Iterator[Difference]:
    """Compare two layouts of a fixed-width file.

    A field that takes the place of a filler is no difference, and neither is the order of the rows.
    """
    old_records = {record.name: record for record in list_records(old_columns)}
    new_records = {record.name: record for record in list_records(new_columns)}
    added = [record for name, record in new_records.items() if name not in old_records]
    for name, old in old_records.items():
        if name in new_records:
            yield from _compare_records(old, new_records[name])
        elif new := next((record for record in added if _list_names(record) >= _list_names(old)), None):
            added.remove(new)
            what = f"the record type was {name or 'not named'} before"
            yield Difference("not_compared", new.name, what, new=new.fields[0])
            yield from _compare_records(old, new)
        else:
            yield Difference("breaking", name, "the record type was removed", old.fields[0])
    for record in added:
        yield Difference("not_compared", record.name, "the record type is new", new=record.fields[0])


def _list_read_fields(record: RecordLayout) -> list[Field]:
    return [field for field in record.fields if not field.column.is_filler]


def _list_names(record: RecordLayout) -> set[str | None]:
    return {field.column.name for field in _list_read_fields(record)}


def _compare_records(old: RecordLayout, new: RecordLayout) -> Iterator[Difference]:
    unmatched_by_name = defaultdict(list)
    for field in _list_read_fields(new):
        unmatched_by_name[field.column.name].append(field)
    for field in _list_read_fields(old):
        if namesakes := unmatched_by_name[field.column.name]:
            successor = namesakes.pop(0)
            for verdict, cell, what in _compare_fields(field.column, successor.column):
                yield Difference(verdict, new.name, f"{field.name} {what}", field, successor, cell)
        else:
            yield Difference("breaking", new.name, f"{field.name} was removed or renamed", field)
    old_overlaps = {problem.positions for problem in old.iter_position_problems() if problem.overlapped}
    for positions, field, overlapped in new.iter_position_problems():
        if overlapped and positions not in old_overlaps:
            yield Difference("breaking", new.name, f"{field.name} now overlaps {overlapped.name}", new=field)
    if old.length != new.length:
        what = f"a line has {new.length} characters instead of {old.length}"
        yield Difference("not_compared", new.name, what, old.fields[-1], new.fields[-1])


def _compare_fields(old: Column, new: Column) -> Iterator[tuple[VerdictName, str, str]]:
    for cell in ("start", "length", "type"):
        before, after = getattr(old, cell), getattr(new, cell)
        if before and after and before != after:
            yield "breaking", cell, f"has the {cell} {after} instead of {before}"
    if old.required and not new.required:
        yield "not_compared", "required", "may now be empty"
    if old.description != new.description:
        yield "not_compared", "description", "has another description, which may state its format"
