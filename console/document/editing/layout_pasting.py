"""Pastes a layout into the columns of a file. Each record type replaces the fields in the positions that it covers."""

from collections import defaultdict
from itertools import chain
from typing import Any

from console.document.editing.clipboard import split_cells
from console.document.editing.pasting import MAX_REPORTED, Start, list_some
from registry.design.quantities.plurals import format_count
from registry.design.record.findings import InvalidRecord
from registry.document.inputs import typed_values
from registry.document.nodes import Node
from registry.formats.pasted import UnreadableText, rich_text
from registry.formats.pasted.layouts import PastedLayout, parse_layout

Plain = dict[str, Any]


def read_layout(items: Node, text: str) -> PastedLayout | None:
    """In other formats than fixed width, a position only numbers the columns, and a length is a maximum."""
    if items.spec.name != "columns" or not items.parent or items.parent.stored.file_format not in (None, "fixed_width"):
        return None
    if text.startswith(rich_text.MARK):
        rows, losses = rich_text.read_rows(text)
        layout = parse_layout(rows)
        if layout:
            layout.remarks += losses
        return layout
    for separator in "\t" if "\t" in text else "|;,":
        if layout := parse_layout(split_cells(text.removeprefix("\ufeff"), separator)):
            return layout
    return None


def paste_layout(start: Start, layout: PastedLayout) -> list[str]:
    """Return remarks for the author. Fields without a record type get that of the row that they are pasted into."""
    items = start.items
    if not layout.fields:
        raise UnreadableText("No row below its headings has a start or a length.")
    _require_room(items, len(layout.fields))
    rows_by_type = defaultdict(list)
    for row in items:
        rows_by_type[row["record_type"].stored].append(row)
    own_type = items.children[start.row]["record_type"].stored if start.row < len(items.children) else None
    fields_by_type = defaultdict(list)
    for plain in layout.fields:
        record_type = plain.get("record_type") or own_type
        fields_by_type[record_type].append(plain | {"record_type": record_type})
    old_rows = {row.identity: row for row in items}
    is_named = all(plain.get("record_type") for plain in layout.fields)
    for record_type, fields in fields_by_type.items():
        if not is_named:
            _require_same_record(rows_by_type[record_type], fields)
        rows_by_type[record_type] = _merge(items, rows_by_type[record_type], fields)
    rows = list(chain.from_iterable(rows_by_type.values()))
    _require_room(items, len(rows))
    items.set_rows(rows)
    remarks = [f"Pasted {format_count(len(layout.fields), 'field')}.", *layout.remarks[:MAX_REPORTED]]
    if len(layout.remarks) > MAX_REPORTED:
        remarks.append(f"And {len(layout.remarks) - MAX_REPORTED:,} more, so check the other rows too.")
    for row in rows:
        old_rows.pop(row.identity, None)
    if replaced_names := [row["name"].stored for row in old_rows.values() if row["name"].stored]:
        remarks.append(f"Removed, because other fields now have their positions: {list_some(replaced_names)}.")
    if layout.skipped_rows:
        remarks.append(f"Not pasted, because they have no position: {list_some(layout.skipped_rows)}.")
    return remarks


def _require_room(items: Node, row_count: int) -> None:
    if row_count > items.spec.max_items:
        raise UnreadableText(f"The file would have {row_count:,} fields. The limit is {items.spec.max_items:,}.")


def _is_covered(row: Node, positions: range) -> bool:
    return row["start"].stored is not None and row["start"].stored in positions


def _span(fields: list[Plain]) -> range:
    return range(
        min(plain["start"] for plain in fields), max(plain["start"] + (plain["length"] or 1) for plain in fields)
    )


def _require_same_record(rows: list[Node], fields: list[Plain]) -> None:
    """A trailer that is pasted without its name must not replace the header."""
    positions = _span(fields)
    names = {row["name"].stored for row in rows if _is_covered(row, positions) and not row.stored.is_filler}
    lost_names = names - {plain["name"] for plain in fields}
    if positions.start == 1 and lost_names and 2 * len(lost_names) >= len(names):
        raise UnreadableText(
            "Other fields have these positions. To add another record type, include its name, "
            "such as Trailer record, in a row above the headings. Otherwise delete those fields first."
        )


def _merge(items: Node, rows: list[Node], fields: list[Plain]) -> list[Node]:
    """A field of the same name keeps its row, with its comments and the cells that weren't pasted."""
    rows_by_name = defaultdict(list)
    positions = _span(fields)
    merged_rows = []
    for row in rows:
        if row.stored.is_filler and row["start"].stored and positions.start > 1 and not _is_covered(row, positions):
            merged_rows.append(row)
        else:
            rows_by_name[row["name"].stored].append(row)
    for plain in fields:
        namesakes = rows_by_name[plain["name"]]
        row = namesakes.pop(0) if namesakes else items.build_row()
        try:
            for name, cell in plain.items():
                typed_values.fill(row[name], cell)
        except InvalidRecord as error:
            raise UnreadableText(f"{plain['name'][:80]}: {typed_values.describe_error(error)}") from None
        merged_rows.append(row)
    for row in chain.from_iterable(rows_by_name.values()):
        has_content = any(cell.is_stated for cell in row if cell.spec.name != "record_type")
        if has_content and not _is_covered(row, positions):
            merged_rows.append(row)
    return sorted(merged_rows, key=lambda row: row["start"].stored or positions.stop)
