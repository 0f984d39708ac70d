"""Pastes cells from a spreadsheet into the rows of a list, and reports what could not be placed."""

import csv
import itertools
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field

from registry.importers.phrases import find_choice
from registry.quantities.plurals import format_count
from registry.record.base import MAX_LIST_LENGTH

from .acts import Acted, blank, find_items
from .columns import Column, Head, head_of, said
from .controls import is_table
from .specs import Spec, specs
from .text import OPEN, Text, place_of

MAX_ROWS_READ = 20_000
MAX_TOLD = 3
MAX_ABOVE = 5
"""The number of rows searched for a header row, since titles and dates may be above it."""
_YES = frozenset(("yes", "y", "true", "1", "x", "✓"))
_NO = frozenset(("no", "n", "false", "0"))


def paste(section: str, text: Text, name: str, pasted: str) -> Acted | None:
    """Paste the cells in `pasted` into a list, starting at the cell `name`.

    If `name` is the name of the list, the cells are added after its last row. `text` is changed in place, completely or
    not at all. Returns None if the list does not exist.
    """
    found = _target(section, text, name)
    if found is None:
        return None
    spec, items, list_name, row, column = found
    rows, above, head = _with_head(spec, pasted)
    if head is not None:
        rows = [list(each) for row in rows if any(row) for each in head.rows(row)]
    elif any(len(each) > 1 for each in rows):
        rows = [each for each in rows if any(each)]
    columns = head.columns if head else [Column(each.label, each) for each in specs(spec.inner)[column:]]
    where = f"{list_name}.add" if name == list_name else name
    if not rows:
        return Acted(list_name, where, "The clipboard is empty.")
    places = list(_places(spec, items, columns if head else None, rows, row))
    if max(places) >= MAX_LIST_LENGTH:
        message = f"Nothing was pasted: {len(rows):,} rows exceed the limit of {MAX_LIST_LENGTH} per list."
        return Acted(list_name, where, message)
    before = [dict(each) if isinstance(each, dict) else each for each in items]
    left = _Left(head.unknown if head else (), above)
    for place, cells in zip(places, rows, strict=True):
        while place >= len(items):
            items.append(blank(spec.inner))
        left.put(spec, items[place], columns, cells, place)
    added = len(items) - len(before)
    first = next((each.spec.name for each in columns if each.spec), specs(spec.inner)[0].name)
    focus = f"{list_name}.{places[0]}.{first}"
    return Acted(
        list_name, focus, f"Pasted {format_count(len(rows), 'row')}{_of_them(added, len(rows))}.{left.told}", 0, before
    )


def _with_head(spec: Spec, pasted: str) -> tuple[list[list[str]], list[str], Head | None]:
    """Return the rows below the header row, the text above it, and the header row. Without one, return all rows."""
    tabbed = grid(pasted)
    others = () if "\t" in pasted else (grid(pasted, sign) for sign in "|;,")
    for rows in (tabbed, *others):
        for at, row in enumerate(rows[:MAX_ABOVE]):
            if head := head_of(spec, row):
                return rows[at + 1 :], [" ".join(filter(None, each)) for each in rows[:at] if any(each)], head
    return tabbed, [], None


def _places(
    spec: Spec, items: Sequence[Text], named: Sequence[Column] | None, rows: Sequence[Sequence[str]], first: int
) -> Iterator[int]:
    """Yield the target row of each pasted row.

    Without a header row, these are consecutive rows from `first` on. With one, each pasted row goes to the row with the
    same name. Rows with a new name or without a name are added, so that they never overwrite others.
    """
    key = spec.inner.KEY
    if named is None or key is None:
        yield from range(first, first + len(rows))
        return
    at = next((place for place, each in enumerate(named) if each.spec and each.spec.name == key), None)
    names = {str(each.get(key, "")).strip(): place for place, each in enumerate(items) if isinstance(each, dict)}
    free = itertools.chain(
        (place for place in range(first, len(items)) if _is_free(items[place], key if at is not None else "")),
        itertools.count(len(items)),
    )
    for cells in rows:
        cell = cells[at] if at is not None and at < len(cells) else ""
        name = said(named[at], cell, specs(spec.inner)).get(key, cell) if at is not None and cell else ""
        place = names.get(name) if name else None
        if place is None:
            place = next(free)
            names[name] = place
        yield place


def _is_free(item: Text, key: str) -> bool:
    """Whether a row has no name. If `key` is empty, whether the row has no values at all."""
    if not isinstance(item, dict):
        return False
    return not item[key] if key else not any(text for name, text in item.items() if name != OPEN)


def _target(section: str, text: Text, name: str) -> tuple[Spec, list[Text], str, int, int] | None:
    """Return the list that contains a cell, with the row and column of the cell."""
    spec, items = find_items(section, text, name)
    if spec is not None and items is not None:
        return (spec, items, name, len(items), 0) if is_table(spec) else None
    row_name, _, field_name = name.rpartition(".")
    list_name, _, step = row_name.rpartition(".")
    spec, items = find_items(section, text, list_name)
    row = place_of(step)
    if spec is None or items is None or row is None or row >= len(items) or not is_table(spec):
        return None
    column = next((at for at, each in enumerate(specs(spec.inner)) if each.name == field_name), None)
    return None if column is None else (spec, items, list_name, row, column)


def grid(pasted: str, sign: str = "\t") -> list[list[str]]:
    """Split copied spreadsheet text into cells, at tabs or another separator. Empty rows at the end are dropped."""
    lines = pasted.replace("\r\n", "\n").replace("\r", "\n").rstrip("\n").split("\n")
    if len(lines) > MAX_ROWS_READ:
        return [[""]] * len(lines)
    try:
        # Cells that contain line breaks or tabs are quoted.
        rows = list(csv.reader((f"{line}\n" for line in lines), delimiter=sign, strict=True))
    except csv.Error:
        rows = [line.split(sign) for line in lines]
    rows = [[cell.strip() for cell in row] for row in rows]
    if sign == "|":
        # In a Markdown table, rows start and end with the separator, and a line of dashes follows the header.
        rows = [row[1:-1] if len(row) > 2 and not row[0] and not row[-1] else row for row in rows]
        rows = [row for row in rows if not all(re.fullmatch(":?-+:?", cell) for cell in row)]
    while rows and not any(rows[-1]):
        rows.pop()
    return rows


@dataclass(slots=True)
class _Left:
    """What could not be placed, for a message of one or two sentences."""

    columns: Sequence[str]
    above: Sequence[str]
    beyond: int = 0
    unknown: list[str] = field(default_factory=list)

    def put(self, spec: Spec, row: Text, columns: Sequence[Column], cells: Sequence[str], place: int) -> None:
        assert isinstance(row, dict)
        known = specs(spec.inner)
        self.beyond += sum(map(bool, cells[len(columns) :]))
        for column, cell in zip(columns, cells, strict=False):
            if not column.is_known or (not cell and not any(cells)):
                continue
            exact = fitted(column.spec, cell) if column.spec else None
            if cell and (exact is None or not column.spec or column.spec.kind not in ("choice", "yesno")):
                row.update(texts := said(column, cell, known))
                if texts:
                    continue
            if exact is not None and column.spec:
                row[column.spec.name] = exact
            elif cell:
                self.unknown.append(f"“{cell[:40]}” in {column.label}, row {place + 1}")

    @property
    def told(self) -> str:
        told = ""
        if self.unknown:
            more = f" and {len(self.unknown) - MAX_TOLD} more" if len(self.unknown) > MAX_TOLD else ""
            told += f" Not pasted, because they are not valid choices: {'; '.join(self.unknown[:MAX_TOLD])}{more}."
        if self.above:
            told += (
                f" Not pasted, because they are above the header row: {'; '.join(each[:40] for each in self.above)}."
            )
        if self.columns:
            told += (
                f" Not pasted, because the table has no such column: {', '.join(each[:40] for each in self.columns)}."
            )
        if self.beyond:
            told += f" Not pasted, because the table has no such column: {format_count(self.beyond, 'value')}."
        return told


def fitted(spec: Spec, cell: str) -> str | None:
    """Return a cell as text for its control, or None if it is not one of the control's choices."""
    if spec.kind == "choice":
        return find_choice((value for value, _ in spec.choices if value), cell) if cell else ""
    if spec.kind == "yesno":
        word = cell.casefold()
        return "" if not cell else "yes" if word in _YES else "no" if word in _NO else None
    if spec.kind == "words":
        return re.sub(r"\s*\n\s*", ", ", cell)
    return cell if spec.kind in ("prose", "lines") else " ".join(cell.split("\n"))


def _of_them(added: int, count: int) -> str:
    if not added:
        return " over existing rows"
    return "" if added == count else f", {added:,} of them new"
