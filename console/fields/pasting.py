"""Pastes cells from a spreadsheet into the rows of a list, and reports what could not be placed."""

import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from console.numbers import parse_number
from registry.design.quantities.plurals import format_count
from registry.design.record.base import MAX_LIST_LENGTH
from registry.formats.importers.documents.phrases import find_choice

from .clipboard import PastedTable, parse_table
from .columns import Column, parse_cell
from .controls import is_table
from .form_actions import ActionResult, build_blank_item, find_items
from .specs import Spec, get_specs
from .text import OPEN, Text

MAX_REPORTED = 3
_YES = frozenset(("yes", "y", "true", "1", "x", "✓"))
_NO = frozenset(("no", "n", "false", "0"))


@dataclass(frozen=True, slots=True)
class _Target:
    """The list that is pasted into, and the cell where pasting starts."""

    spec: Spec
    rows: list[Text]
    list_name: str
    first_row: int
    first_column: int


def paste(section: str, text: Text, name: str, pasted: str) -> ActionResult | None:
    """Paste the cells in `pasted` into a list, starting at the cell `name`.

    If `name` is the name of the list, the cells are added after its last row. `text` is changed in place, completely or
    not at all. Returns None if the list does not exist.
    """
    target = _find_target(section, text, name)
    if target is None:
        return None
    table = parse_table(target.spec, pasted)
    origin = f"{name}.add" if name == target.list_name else name
    if not table.rows:
        return ActionResult(target.list_name, origin, "The clipboard is empty.")
    row_indexes = _choose_rows(target, table)
    if max(row_indexes) >= MAX_LIST_LENGTH:
        message = f"Nothing was pasted: {len(table.rows):,} rows exceed the limit of {MAX_LIST_LENGTH} per list."
        return ActionResult(target.list_name, origin, message)

    rows_before = [dict(row) if isinstance(row, dict) else row for row in target.rows]
    writer = _RowWriter(get_specs(target.spec.inner), _list_columns(target, table))
    for index, cells in zip(row_indexes, table.rows, strict=True):
        while index >= len(target.rows):
            target.rows.append(build_blank_item(target.spec.inner))
        writer.write_row(target.rows[index], cells, index)

    first_field = next((column.spec for column in writer.columns if column.spec), writer.field_specs[0])
    focus = f"{target.list_name}.{row_indexes[0]}.{first_field.name}"
    added = _describe_added(len(target.rows) - len(rows_before), len(table.rows))
    sentences = [f"Pasted {format_count(len(table.rows), 'row')}{added}.", *_describe_omissions(table, writer)]
    return ActionResult(target.list_name, focus, " ".join(sentences), item=rows_before)


def _find_target(section: str, text: Text, name: str) -> _Target | None:
    spec, rows = find_items(section, text, name)
    if spec is not None and rows is not None:
        return _Target(spec, rows, name, len(rows), 0) if is_table(spec) else None
    row_name, _, field_name = name.rpartition(".")
    list_name, _, row_number = row_name.rpartition(".")
    spec, rows = find_items(section, text, list_name)
    if spec is None or rows is None or not is_table(spec):
        return None
    row_index = parse_number(row_number)
    field_names = [field_spec.name for field_spec in get_specs(spec.inner)]
    if row_index is None or row_index >= len(rows) or field_name not in field_names:
        return None
    return _Target(spec, rows, list_name, row_index, field_names.index(field_name))


def _list_columns(target: _Target, table: PastedTable) -> Sequence[Column]:
    if table.header:
        return table.header.columns
    field_specs = get_specs(target.spec.inner)[target.first_column :]
    return [Column(field_spec.label, field_spec) for field_spec in field_specs]


def _choose_rows(target: _Target, table: PastedTable) -> list[int]:
    """Return the index in the list for each pasted row.

    Without a header row, these are consecutive. With one, each pasted row goes to the row with the same name. Rows with
    a new name or without a name are added, so that they never overwrite others.
    """
    key = target.spec.inner.KEY
    if table.header is None or key is None:
        return list(range(target.first_row, target.first_row + len(table.rows)))
    columns = table.header.columns
    key_index = next((index for index, column in enumerate(columns) if column.spec and column.spec.name == key), None)
    free_indexes = _iter_free_rows(target, "" if key_index is None else key)
    indexes_by_name = {
        str(row.get(key, "")).strip(): index for index, row in enumerate(target.rows) if isinstance(row, dict)
    }
    row_indexes = []
    for cells in table.rows:
        name = ""
        if key_index is not None and key_index < len(cells) and cells[key_index]:
            texts = parse_cell(columns[key_index], cells[key_index], get_specs(target.spec.inner))
            name = texts.get(key, cells[key_index])
        if not name or name not in indexes_by_name:
            indexes_by_name[name] = next(free_indexes)
        row_indexes.append(indexes_by_name[name])
    return row_indexes


def _iter_free_rows(target: _Target, key: str) -> Iterator[int]:
    """Yield the free rows from the starting cell on, and then new ones."""
    for index in range(target.first_row, len(target.rows)):
        if _is_free(target.rows[index], key):
            yield index
    yield from itertools.count(len(target.rows))


def _is_free(row: Text, key: str) -> bool:
    """Whether a row has no name. If `key` is empty, whether the row has no values at all."""
    if not isinstance(row, dict):
        return False
    if key:
        return not row[key]
    return not any(text for name, text in row.items() if name != OPEN)


@dataclass(slots=True)
class _RowWriter:
    """Writes cells into rows, and remembers the cells that had no place."""

    field_specs: Sequence[Spec]
    columns: Sequence[Column]
    surplus_cell_count: int = 0
    invalid_choices: list[str] = field(default_factory=list)

    def write_row(self, row: Text, cells: Sequence[str], index: int) -> None:
        assert isinstance(row, dict)
        if not any(cells):
            return
        self.surplus_cell_count += sum(map(bool, cells[len(self.columns) :]))
        for column, cell in zip(self.columns, cells, strict=False):
            if not column.is_known:
                continue
            texts = self._convert_cell(column, cell)
            row.update(texts)
            if cell and not texts:
                self.invalid_choices.append(f"“{cell[:40]}” in {column.label}, row {index + 1}")

    def _convert_cell(self, column: Column, cell: str) -> dict[str, str]:
        """Return the text for each control that a cell fills. An exact choice wins over the template's phrases."""
        parsed_texts = parse_cell(column, cell, self.field_specs) if cell else {}
        if column.spec is None:
            return parsed_texts
        control_text = to_control_text(column.spec, cell)
        if control_text is None:
            return parsed_texts
        if parsed_texts and column.spec.kind not in ("choice", "yesno"):
            return parsed_texts
        return {column.spec.name: control_text}


def _describe_omissions(table: PastedTable, writer: _RowWriter) -> Iterator[str]:
    if writer.invalid_choices:
        choices = "; ".join(writer.invalid_choices[:MAX_REPORTED])
        if len(writer.invalid_choices) > MAX_REPORTED:
            choices += f" and {len(writer.invalid_choices) - MAX_REPORTED} more"
        yield f"Not pasted, because they are not valid choices: {choices}."
    if table.lines_above_header:
        lines = "; ".join(line[:40] for line in table.lines_above_header)
        yield f"Not pasted, because they are above the header row: {lines}."
    if table.header and table.header.unknown:
        labels = ", ".join(label[:40] for label in table.header.unknown)
        yield f"Not pasted, because the table has no such column: {labels}."
    if writer.surplus_cell_count:
        yield f"Not pasted, because the table has no such column: {format_count(writer.surplus_cell_count, 'value')}."


def to_control_text(spec: Spec, cell: str) -> str | None:
    """Return a cell as text for its control, or None if it is not one of the control's choices."""
    if spec.kind == "choice":
        return find_choice((value for value, _ in spec.choices if value), cell) if cell else ""
    if spec.kind == "yesno":
        return _parse_yes_no(cell) if cell else ""
    if spec.kind == "words":
        return re.sub(r"\s*\n\s*", ", ", cell)
    return cell if spec.kind in ("prose", "lines") else " ".join(cell.split("\n"))


def _parse_yes_no(cell: str) -> str | None:
    word = cell.casefold()
    if word in _YES:
        return "yes"
    return "no" if word in _NO else None


def _describe_added(added: int, count: int) -> str:
    if not added:
        return " over existing rows"
    return "" if added == count else f", {added:,} of them new"
