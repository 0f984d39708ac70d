"""What a new layout does to a reader that was written for the old one."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from ..definitions.layouts import Field, Misfit, RecordLayout, format_positions, list_records
from ..record.columns import Column
from .effects import VerdictName


class Difference(NamedTuple):
    verdict: VerdictName
    record_type: str
    what: str
    old: Field | None = None
    new: Field | None = None


def compare_layouts(old_columns: Sequence[Column], new_columns: Sequence[Column]) -> Iterator[Difference]:
    """A field that takes the place of a filler is no difference, and neither is the order of the rows."""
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


def _list_overlaps(record: RecordLayout) -> list[Misfit]:
    misfits = RecordLayout(record.name, _list_read_fields(record)).iter_misfits()
    return [misfit for misfit in misfits if misfit.overlapped]


def _list_names(record: RecordLayout) -> set[str | None]:
    return {field.column.name for field in _list_read_fields(record)}


def _compare_records(old: RecordLayout, new: RecordLayout) -> Iterator[Difference]:
    unmatched_by_name = defaultdict(list)
    for field in _list_read_fields(new):
        unmatched_by_name[field.column.name].append(field)
    for field in _list_read_fields(old):
        if namesakes := unmatched_by_name[field.column.name]:
            successor = namesakes.pop(0)
            for verdict, what in _compare_fields(field.column, successor.column):
                yield Difference(verdict, new.name, f"{field.name} {what}", field, successor)
        else:
            yield Difference("breaking", new.name, f"{field.name} was removed or renamed", field)
    old_overlaps = {misfit.positions for misfit in _list_overlaps(old)}
    for positions, field, overlapped in _list_overlaps(new):
        if overlapped and positions not in old_overlaps:
            yield Difference("breaking", new.name, f"{field.name} now overlaps {overlapped.name}", new=field)
    if old.length != new.length:
        what = f"a line has {new.length} characters instead of {old.length}"
        yield Difference("not_compared", new.name, what, old.fields[-1], new.fields[-1])


def _compare_fields(old: Column, new: Column) -> Iterator[tuple[VerdictName, str]]:
    if old.positions != new.positions:
        yield "breaking", f"has {format_positions(new.positions)} instead of {format_positions(old.positions)}"
    if old.type and new.type and old.type != new.type:
        yield "breaking", f"has the type {new.type} instead of {old.type}"
    if old.required and not new.required:
        yield "not_compared", "may now be empty"
