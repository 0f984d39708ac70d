"""Pastes cells from a spreadsheet into the rows of a list, and reports what could not be placed."""

import csv
import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from registry.importers.phrases import find_choice
from registry.quantities.plurals import format_count
from registry.record.base import MAX_LIST_LENGTH

from .columns import Column, Header, parse_cell, parse_header
from .controls import is_table
from .form_actions import ActionResult, build_blank_item, find_items
from .specs import Spec, get_specs
from .text import OPEN, Text, parse_index

MAX_ROWS_READ = 20_000
MAX_REPORTED = 3
MAX_ROWS_BEFORE_HEADER = 5
"""The number of rows searched for a header row, since titles and dates may be above it."""
_YES = frozenset(("yes", "y", "true", "1", "x", "✓"))
_NO = frozenset(("no", "n", "false", "0"))


def paste(section: str, text: Text, name: str, pasted: str) -> ActionResult | None:
    """Paste the cells in `pasted` into a list, starting at the cell `name`.

    If `name` is the name of the list, the cells are added after its last row. `text` is changed in place, completely or
    not at all. Returns None if the list does not exist.
    """
    target = _find_target(section, text, name)
    if target is None:
        return None
    spec, items, list_name, row, column = target
    rows, above, header = _split_header(spec, pasted)
    if header is not None:
        rows = [list(split_row) for row in rows if any(row) for split_row in header.split_row(row)]
    elif any(len(cells) > 1 for cells in rows):
        rows = [cells for cells in rows if any(cells)]
    columns = (
        header.columns
        if header
        else [Column(column_spec.label, column_spec) for column_spec in get_specs(spec.inner)[column:]]
    )
    origin = f"{list_name}.add" if name == list_name else name
    if not rows:
        return ActionResult(list_name, origin, "The clipboard is empty.")
    row_indexes = list(_find_target_rows(spec, items, columns if header else None, rows, row))
    if max(row_indexes) >= MAX_LIST_LENGTH:
        message = f"Nothing was pasted: {len(rows):,} rows exceed the limit of {MAX_LIST_LENGTH} per list."
        return ActionResult(list_name, origin, message)
    before = [dict(item) if isinstance(item, dict) else item for item in items]
    writer = _RowWriter(header.unknown if header else (), above)
    for index, cells in zip(row_indexes, rows, strict=True):
        while index >= len(items):
            items.append(build_blank_item(spec.inner))
        writer.put(spec, items[index], columns, cells, index)
    added = len(items) - len(before)
    first = next((col.spec.name for col in columns if col.spec), get_specs(spec.inner)[0].name)
    focus = f"{list_name}.{row_indexes[0]}.{first}"
    return ActionResult(
        list_name,
        focus,
        f"Pasted {format_count(len(rows), 'row')}{_describe_added(added, len(rows))}.{writer.report}",
        0,
        before,
    )


def _split_header(spec: Spec, pasted: str) -> tuple[list[list[str]], list[str], Header | None]:
    """Return the rows below the header row, the text above it, and the header row. Without one, return all rows."""
    tabbed = split_cells(pasted)
    others = () if "\t" in pasted else (split_cells(pasted, separator) for separator in "|;,")
    for rows in (tabbed, *others):
        for index, row in enumerate(rows[:MAX_ROWS_BEFORE_HEADER]):
            if header := parse_header(spec, row):
                return (
                    rows[index + 1 :],
                    [" ".join(filter(None, cells)) for cells in rows[:index] if any(cells)],
                    header,
                )
    return tabbed, [], None


def _find_target_rows(
    spec: Spec, items: Sequence[Text], columns: Sequence[Column] | None, rows: Sequence[Sequence[str]], first: int
) -> Iterator[int]:
    """Yield the target row of each pasted row.

    Without a header row, these are consecutive rows from `first` on. With one, each pasted row goes to the row with the
    same name. Rows with a new name or without a name are added, so that they never overwrite others.
    """
    key = spec.inner.KEY
    if columns is None or key is None:
        yield from range(first, first + len(rows))
        return
    key_column = next((index for index, column in enumerate(columns) if column.spec and column.spec.name == key), None)
    names = {str(item.get(key, "")).strip(): index for index, item in enumerate(items) if isinstance(item, dict)}
    free = itertools.chain(
        (index for index in range(first, len(items)) if _is_free(items[index], key if key_column is not None else "")),
        itertools.count(len(items)),
    )
    for cells in rows:
        cell = cells[key_column] if key_column is not None and key_column < len(cells) else ""
        name = (
            parse_cell(columns[key_column], cell, get_specs(spec.inner)).get(key, cell)
            if key_column is not None and cell
            else ""
        )
        row_index = names.get(name) if name else None
        if row_index is None:
            row_index = next(free)
            names[name] = row_index
        yield row_index


def _is_free(item: Text, key: str) -> bool:
    """Whether a row has no name. If `key` is empty, whether the row has no values at all."""
    if not isinstance(item, dict):
        return False
    return not item[key] if key else not any(text for name, text in item.items() if name != OPEN)


def _find_target(section: str, text: Text, name: str) -> tuple[Spec, list[Text], str, int, int] | None:
    """Return the list that contains a cell, with the row and column of the cell."""
    spec, items = find_items(section, text, name)
    if spec is not None and items is not None:
        return (spec, items, name, len(items), 0) if is_table(spec) else None
    row_name, _, field_name = name.rpartition(".")
    list_name, _, step = row_name.rpartition(".")
    spec, items = find_items(section, text, list_name)
    row = parse_index(step)
    if spec is None or items is None or row is None or row >= len(items) or not is_table(spec):
        return None
    column = next(
        (index for index, column_spec in enumerate(get_specs(spec.inner)) if column_spec.name == field_name), None
    )
    return None if column is None else (spec, items, list_name, row, column)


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


@dataclass(slots=True)
class _RowWriter:
    """What could not be placed, for a message of one or two sentences."""

    columns: Sequence[str]
    above: Sequence[str]
    overflow_count: int = 0
    unknown: list[str] = field(default_factory=list)

    def put(self, spec: Spec, row: Text, columns: Sequence[Column], cells: Sequence[str], index: int) -> None:
        assert isinstance(row, dict)
        field_specs = get_specs(spec.inner)
        self.overflow_count += sum(map(bool, cells[len(columns) :]))
        for column, cell in zip(columns, cells, strict=False):
            if not column.is_known or (not cell and not any(cells)):
                continue
            exact = to_control_text(column.spec, cell) if column.spec else None
            if cell and (exact is None or not column.spec or column.spec.kind not in ("choice", "yesno")):
                row.update(texts := parse_cell(column, cell, field_specs))
                if texts:
                    continue
            if exact is not None and column.spec:
                row[column.spec.name] = exact
            elif cell:
                self.unknown.append(f"“{cell[:40]}” in {column.label}, row {index + 1}")

    @property
    def report(self) -> str:
        text = ""
        if self.unknown:
            suffix = f" and {len(self.unknown) - MAX_REPORTED} more" if len(self.unknown) > MAX_REPORTED else ""
            text += (
                f" Not pasted, because they are not valid choices: {'; '.join(self.unknown[:MAX_REPORTED])}{suffix}."
            )
        if self.above:
            text += (
                f" Not pasted, because they are above the header row: {'; '.join(line[:40] for line in self.above)}."
            )
        if self.columns:
            text += (
                f" Not pasted, because the table has no such column: {', '.join(label[:40] for label in self.columns)}."
            )
        if self.overflow_count:
            text += f" Not pasted, because the table has no such column: {format_count(self.overflow_count, 'value')}."
        return text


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
