"""Splits text that was copied from a spreadsheet, a wiki or a Markdown table into a header row and rows of cells."""

import csv
import re
from dataclasses import dataclass, field, replace

from console.document.editing.columns import Header, parse_header
from registry.design.fields.specs import Spec, get_column_specs
from registry.formats.importers.documents.upright_tables import LISTS_OF_FIELDS
from registry.formats.pasted import UnreadableText, rich_text

MAX_ROWS_READ = 20_000
MAX_ROWS_BEFORE_HEADER = 5
"""The number of rows searched for a header row, since titles and dates may be above it."""


@dataclass(frozen=True, slots=True)
class PastedTable:
    rows: list[list[str]]
    header: Header | None = None
    lines_above_header: list[str] = field(default_factory=list)
    losses: list[str] = field(default_factory=list)


def parse_table(spec: Spec, pasted: str) -> PastedTable:
    """Separators other than tabs only count if they reveal a header row."""
    if pasted.startswith(rich_text.MARK):
        return _parse_html(spec, pasted)
    separators = "\t" if "\t" in pasted else "\t|;,"
    for separator in separators:
        if table := _find_table_with_header(spec, split_cells(pasted, separator)):
            return table
    rows = split_cells(pasted)
    is_single_column = all(len(cells) <= 1 for cells in rows)
    return PastedTable(rows if is_single_column else _drop_empty_rows(rows))


def _parse_html(spec: Spec, html: str) -> PastedTable:
    """Under a header that means nothing here, cells would land in the wrong columns."""
    rows, losses = rich_text.read_rows(html)
    table = _find_table_with_header(spec, rows)
    if table is None and rich_text.has_header_row(html):
        labels = ", ".join(column.label for column in get_column_specs(spec.inner))
        raise UnreadableText(f"The pasted columns don't match this table's: {labels}. Paste into a paragraph instead.")
    return replace(table or PastedTable(_drop_empty_rows(rows)), losses=losses)


def _turn_upright_table(spec: Spec, rows: list[list[str]]) -> list[list[str]]:
    """Make a header and one row of a table that has its labels in the first column. Return any other as it is."""
    filled_rows = _drop_empty_rows(rows)
    if not filled_rows or any(len(cells) < 2 for cells in filled_rows):
        return rows
    labels = [cells[0] for cells in filled_rows]
    upright_header = parse_header(spec, labels)
    if upright_header is None or upright_header.place in LISTS_OF_FIELDS or len(set(labels)) < 2:
        return rows
    if parse_header(spec, filled_rows[0]):
        return rows
    if len(set(labels)) < len(labels) or any(any(cells[2:]) for cells in filled_rows):
        raise UnreadableText(
            "The pasted labels are in the first column. Paste them with the values of one row at a time."
        )
    return [labels, [cells[1] for cells in filled_rows]]


def _find_table_with_header(spec: Spec, rows: list[list[str]]) -> PastedTable | None:
    rows = _turn_upright_table(spec, rows)
    for index, header_cells in enumerate(rows[:MAX_ROWS_BEFORE_HEADER]):
        header = parse_header(spec, header_cells)
        if header is None:
            continue
        rows_below: list[list[str]] = []
        for cells in _drop_empty_rows(rows[index + 1 :]):
            rows_below.extend(map(list, header.split_row(cells)))
        lines_above = [" ".join(filter(None, cells)) for cells in _drop_empty_rows(rows[:index])]
        return PastedTable(rows_below, header, lines_above)
    return None


def _drop_empty_rows(rows: list[list[str]]) -> list[list[str]]:
    return [cells for cells in rows if any(cells)]


def split_cells(pasted: str, separator: str = "\t") -> list[list[str]]:
    """Split copied spreadsheet text into cells, at tabs or another separator. Empty rows at the end are dropped."""
    lines = pasted.replace("\r\n", "\n").replace("\r", "\n").rstrip("\n").split("\n")
    if len(lines) > MAX_ROWS_READ:
        return [[""]] * len(lines)
    try:
        # Cells that contain line breaks or tabs are quoted.
        rows = list(csv.reader((f"{line}\n" for line in lines), delimiter=separator, strict=True))
    except csv.Error:
        rows = [line.split(separator) for line in lines]
    rows = [[cell.strip() for cell in row] for row in rows]
    if separator == "|":
        # In a Markdown table, rows start and end with the separator, and a line of dashes follows the header.
        rows = [row[1:-1] if len(row) > 2 and not row[0] and not row[-1] else row for row in rows]
        rows = [row for row in rows if not all(re.fullmatch(":?-+:?", cell) for cell in row)]
    while rows and not any(rows[-1]):
        rows.pop()
    return rows
