"""Recognizes the columns of a pasted table by the labels of the list or of the design document's template."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from typing import Any

from registry.design.fields.specs import Spec, get_column_specs
from registry.design.quantities import UnclearQuantity
from registry.document.fields.text import format_for_control
from registry.document.inputs.cells import join_lines, normalize_label
from registry.importers.documents.parsed_values import FieldParser
from registry.importers.documents.synonyms import to_template_columns
from registry.importers.documents.template import TABLES, find_table_for_list, split_row

CellParser = Callable[[str], dict[str, Any] | None]
_ERROR_COLUMNS = {
    **dict.fromkeys(("responsecode", "statuscode", "httpcode", "httpstatuscode"), "status"),
    **dict.fromkeys(("description", "meaning", "reason"), "notes"),
    **dict.fromkeys(("retry", "retryable", "shouldretry"), "action"),
}
"""What vendors call the columns of their errors."""


@dataclass(frozen=True, slots=True)
class Column:
    """A column: the field or fields that it fills, and the parser for cells in the template's format."""

    label: str
    spec: Spec | None = None
    parser: CellParser | None = None
    role: str = ""
    """The field's name, or the template's heading for several fields. It is empty if the list has no such column."""


@dataclass(frozen=True, slots=True)
class Header:
    """The header row of a pasted table."""

    place: str
    """The name of the template's table for this list, or "" if it has none."""
    words: tuple[str, ...]
    """The headings in the template's spelling."""
    columns: tuple[Column, ...]

    def split_row(self, cells: Sequence[str]) -> list[tuple[str, ...]]:
        """Split a row into several if one of its cells contains several items."""
        return split_row(self.place, self.words, cells) if self.place else [tuple(cells)]


def parse_header(spec: Spec, cells: Sequence[str]) -> Header:
    place = find_table_for_list(spec.name) or ""
    words = tuple(to_template_columns(place, cells))
    specs_by_name = {field.name: field for field in get_column_specs(spec.inner)}
    specs_by_label = {
        normalize_label(word): field for field in reversed(specs_by_name.values()) for word in (field.name, field.label)
    }
    readers = TABLES[place][1] if place else {}
    by_field = {reader.field: reader for reader in readers.values() if isinstance(reader, FieldParser)}
    columns = []
    for cell, word in zip(cells, words, strict=True):
        column_spec = specs_by_label.get(normalize_label(cell))
        if column_spec is None and place == "errors" and word not in readers:
            column_spec = specs_by_name.get(_ERROR_COLUMNS.get(normalize_label(cell).rstrip("?"), ""))
        parser = readers.get(word)
        if column_spec is None and isinstance(parser, FieldParser):
            column_spec = specs_by_name[parser.field]
        if column_spec:
            columns.append(Column(cell, column_spec, parser or by_field.get(column_spec.name), column_spec.name))
        else:
            columns.append(Column(cell, None, parser, word if parser else ""))
    return Header(place, words, tuple(columns))


def list_combined_columns(spec: Spec) -> dict[str, str]:
    """Return the labels of the template's columns that fill several fields, such as `> 5% for 5m`, by role."""
    place = find_table_for_list(spec.name)
    columns = parse_header(spec, list(TABLES[place][1]) if place else []).columns
    return {column.role: f"{column.role.capitalize()}, in one cell" for column in columns if column.spec is None}


def parse_cell(column: Column, cell: str, field_specs: Sequence[Spec]) -> dict[str, str]:
    """Parse a cell in the template's format into text for the list's controls. Other formats return nothing."""
    try:
        values = column.parser(cell) if column.parser else None
    except UnclearQuantity:
        return {}
    return {
        spec.name: join_lines(spec, format_for_control(spec, values[spec.name]))
        for spec in field_specs
        if values and values.get(spec.name) is not None
    }
