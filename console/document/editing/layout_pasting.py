"""Pastes a layout into the columns of a file.

With positions, each record type replaces the fields in those that it covers. Without, the fields go by their names.

A layout lists the fields of a file, and a record type is a kind of line in it, such as a header. `items` is the node of
that list, and a `plain` is one pasted field. A pasted table's `roles` say what its columns mean.
"""

from collections import defaultdict
from collections.abc import Collection
from itertools import chain
from typing import Any

from console.document.editing.pasting import (
    MAX_REPORTED,
    Start,
    arrange_rows,
    is_over_cells,
    list_some,
    settle_lacking_rows,
)
from registry.design.phrases import format_count, keep_first
from registry.design.record.findings import InvalidRecord
from registry.document.inputs import typed_values
from registry.document.nodes import Node
from registry.document.pasted import UnreadableText
from registry.document.pasted.layout_headings import LAYOUT, POSITIONS
from registry.document.pasted.layouts import PastedLayout, parse_columns, parse_layout
from registry.document.pasted.tables import Table

Plain = dict[str, Any]
ONE_EARLY = "The first field starts in the last position of another. Check whether the starts are counted from 0."


def is_layout(start: Start, table: Table) -> bool:
    if start.items.spec.name != "columns" or is_over_cells(start, table):
        return False
    # Names alone replace the cells that they are pasted over.
    return bool(table.heading_number) or len(table.roles) > 1 or not start.is_in_filled_row


def has_positions(table: Table) -> bool:
    return table.target is LAYOUT and not POSITIONS.isdisjoint(table.roles)


def paste_layout(start: Start, table: Table) -> list[str]:
    """Return remarks for the author. Fields without a record type get that of the row that they are pasted into."""
    own_type = start.items.children[start.row]["record_type"].stored if start.row < len(start.items.children) else None
    place_fields = _place_by_positions if has_positions(table) else _place_by_names
    layout, placing_remarks = place_fields(start.items, table, own_type)
    remarks = [f"Pasted {format_count(len(layout.fields), 'field')}."]
    remarks += keep_first(layout.remarks, MAX_REPORTED, "And {} more, so check the other rows too.")
    remarks += placing_remarks
    if layout.skipped_rows:
        remarks.append(f"Not pasted, because they are not fields: {list_some(layout.skipped_rows)}.")
    return remarks + table.losses


def _place_by_names(items: Node, table: Table, own_type: str | None) -> tuple[PastedLayout, list[str]]:
    layout = parse_columns(table)
    if not layout.fields:
        raise UnreadableText("No row below its headings has a value.")
    layout.skipped_rows[:0] = table.lines_above
    _require_room(items, len(layout.fields))
    rows_by_name = defaultdict(list)
    for row in sorted(items, key=lambda row: row["record_type"].stored != own_type):
        rows_by_name[row["name"].stored].append(row)
    pasted_rows = []
    for plain in layout.fields:
        record_type = plain.pop("record_type", None)
        namesakes = rows_by_name[plain["name"]]
        candidates = [row for row in namesakes if not record_type or row["record_type"].stored == record_type]
        candidates += [row for row in namesakes if not row["record_type"].stored]
        row = candidates[0] if candidates else items.build_row()
        if candidates:
            namesakes.remove(row)
        if record_type or not candidates:
            plain["record_type"] = record_type or own_type
        _fill(row, plain)
        pasted_rows.append(row)
    remarks = []
    if table.heading_number or len(table.roles) > 1:
        is_new_version = not set(items).isdisjoint(pasted_rows)
        lacking_rows = _list_lacking_fields(items, pasted_rows, is_new_version=is_new_version)
        remarks += settle_lacking_rows(items, table, lacking_rows)
    _require_room(items, len({*items, *pasted_rows}))
    return layout, remarks + arrange_rows(items, pasted_rows)


def _place_by_positions(items: Node, table: Table, own_type: str | None) -> tuple[PastedLayout, list[str]]:
    layout = parse_layout(table)
    if not layout.fields:
        raise UnreadableText("No row below its headings has a start or a length.")
    _require_room(items, len(layout.fields))
    rows_by_type = defaultdict(list)
    for row in items:
        rows_by_type[row["record_type"].stored].append(row)
    fields_by_type = defaultdict(list)
    for plain in layout.fields:
        record_type = plain.get("record_type") or own_type
        fields_by_type[record_type].append(plain | {"record_type": record_type})
    old_rows = {row.identity: row for row in items}
    pasted_rows: set[Node] = set()
    is_named = all(plain.get("record_type") for plain in layout.fields)
    for record_type, fields in fields_by_type.items():
        if not is_named:
            _require_same_record(rows_by_type[record_type], fields, table)
        if not layout.counts_from_zero and _starts_one_early(rows_by_type[record_type], fields):
            table.require_answers(ONE_EARLY)
            layout.remarks.insert(0, ONE_EARLY)
        rows_by_type[record_type], written_rows = _merge(items, rows_by_type[record_type], fields)
        pasted_rows.update(written_rows)
    rows = list(chain.from_iterable(rows_by_type.values()))
    _require_room(items, len(rows))
    items.set_rows(rows)
    is_new_version = any(row.identity in old_rows for row in pasted_rows)
    lacking_rows = _list_lacking_fields(items, pasted_rows, is_new_version=is_new_version)
    remarks = settle_lacking_rows(items, table, lacking_rows)
    for row in rows:
        old_rows.pop(row.identity, None)
    if replaced_names := [row["name"].stored for row in old_rows.values() if row["name"].stored]:
        remarks.append(f"Removed, because other fields now have their positions: {list_some(replaced_names)}.")
    return layout, remarks


def _list_lacking_fields(items: Node, pasted_rows: Collection[Node], *, is_new_version: bool) -> list[Node]:
    """Return the rows that the paste doesn't have. A paste that only adds a record type lacks nothing of the others."""
    pasted_types = {row["record_type"].stored for row in pasted_rows}
    other_rows = [row for row in items if row not in pasted_rows]
    return [row for row in other_rows if is_new_version or row["record_type"].stored in pasted_types]


def _fill(row: Node, plain: Plain) -> None:
    try:
        for name, cell in plain.items():
            typed_values.fill(row[name], cell)
    except InvalidRecord as error:
        raise UnreadableText(f"{plain['name'][:80]}: {typed_values.describe_error(error)}") from None


def _require_room(items: Node, row_count: int) -> None:
    if row_count > items.spec.max_items:
        raise UnreadableText(f"The file would have {row_count:,} fields. The limit is {items.spec.max_items:,}.")


def _is_covered(row: Node, positions: range) -> bool:
    return row["start"].stored is not None and row["start"].stored in positions


def _span(fields: list[Plain]) -> range:
    return range(
        min(plain["start"] for plain in fields), max(plain["start"] + (plain["length"] or 1) for plain in fields)
    )


def _require_same_record(rows: list[Node], fields: list[Plain], table: Table) -> None:
    """Refuse fields that begin at position 1 and would replace half of the named fields there, or more.

    A trailer that is pasted without its name must not replace the header.
    """
    positions = _span(fields)
    names = {row["name"].stored for row in rows if _is_covered(row, positions) and not row.stored.is_filler}
    lost_names = names - {plain["name"] for plain in fields}
    if positions.start == 1 and lost_names and 2 * len(lost_names) >= len(names):
        later_names = {row["name"].stored for row in rows if (row["start"].stored or 1) > 1}
        if POSITIONS.intersection(table.roles) == {"length"} and fields[0]["name"] in later_names:
            raise UnreadableText(
                "These fields would begin at position 1, in place of others. "
                "Add their starts, or paste the whole layout."
            )
        raise UnreadableText(
            "Other fields have these positions. To add another record type, include its name, "
            "such as Trailer record, in a row above the headings. Otherwise delete those fields first."
        )


def _starts_one_early(rows: list[Node], fields: list[Plain]) -> bool:
    """Return whether the first pasted field begins in the last position of another.

    Only the first part of a sheet shows that it counts from 0.
    """
    first = min(fields, key=lambda plain: plain["start"])
    others = [row.stored for row in rows if row.stored.name != first["name"] and row.stored.positions]
    return first["start"] > 1 and any(other.positions[-1] == first["start"] for other in others)


def _merge(items: Node, rows: list[Node], fields: list[Plain]) -> tuple[list[Node], list[Node]]:
    """Return all rows, and the pasted ones. A field of the same name keeps its row, its comments and other cells."""
    rows_by_name = defaultdict(list)
    positions = _span(fields)
    merged_rows, written_rows = [], []
    is_further_part = not any(_is_covered(row, positions) for row in rows)
    for row in rows:
        # A whole new version may move a field. Another part of the record may have a field of the same name.
        if row["start"].stored and (is_further_part or positions.start > 1) and not _is_covered(row, positions):
            merged_rows.append(row)
        else:
            rows_by_name[row["name"].stored].append(row)
    for plain in fields:
        namesakes = rows_by_name[plain["name"]]
        row = namesakes.pop(0) if namesakes else items.build_row()
        _fill(row, plain)
        written_rows.append(row)
    for row in chain.from_iterable(rows_by_name.values()):
        has_content = any(cell.is_stated for cell in row if cell.spec.name != "record_type")
        if has_content and not _is_covered(row, positions):
            merged_rows.append(row)
    return sorted(written_rows + merged_rows, key=lambda row: row["start"].stored or positions.stop), written_rows
