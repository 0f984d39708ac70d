"""Pastes cells from a spreadsheet into the rows of a table, and reports what could not be placed.

`items` is the node of the list. A pasted table's `roles` say what each column means, usually by a field's name. Its
`heading_number` is the row of its headings: 0 if it has none, and None if that isn't known. A flag is a yes or a no.
"""

import itertools
import re
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from console.document.editing.clipboard import describe_target
from console.document.editing.columns import Column, parse_cell, parse_header
from registry.catalog.catalog_names import MODELS
from registry.design.diff.matching import find_shared_keys
from registry.design.fields.specs import Spec, get_column_specs
from registry.design.phrases import format_count, keep_first
from registry.design.record import labels
from registry.design.record.error_rows import ErrorRow
from registry.design.row_order import does_order_matter
from registry.document import table_layouts
from registry.document.inputs import typed_values
from registry.document.inputs.cells import to_control_text
from registry.document.nodes import NEW_ROW, Node
from registry.document.pasted import UnreadableText
from registry.document.pasted.lacking_rows import is_removal_wanted
from registry.document.pasted.layout_headings import LAYOUT
from registry.document.pasted.layouts import join_description
from registry.document.pasted.tables import SKIP, Table, read_table
from registry.document.pickers import Names
from registry.importers.sheets import flags

_ADDED_WORDS = {"escalate": "escalate", "retry_with_backoff": "back"}
"""What an action says beyond a plain "Retry" or "Do not retry"."""
MAX_REPORTED = 10
_YES_OR_NO = re.compile(r"(?P<yes>yes)\b|no\b", re.IGNORECASE)


@dataclass(frozen=True, slots=True)
class Start:
    """The table that is pasted into, and the cell where pasting starts."""

    items: Node
    row: int
    column: int | None

    @property
    def is_in_filled_row(self) -> bool:
        return self.row < len(self.items.children) and self.items.children[self.row].is_stated


@dataclass(frozen=True, slots=True)
class PastedRows:
    columns: Sequence[Column]
    rows: Sequence[Sequence[str]]
    has_headings: bool


def find_start(root: Node, place: str) -> Start | None:
    """`place` is that of a cell, or that of the table to paste below its last row."""
    items = next((node for node in root.find_nearest_by_id(place).walk_up() if table_layouts.is_table(node)), None)
    if items is None:
        return None
    if place == items.id:
        return Start(items, len(items.children), None)
    identity, _, name = place.removeprefix(f"{items.id}.").partition(".")
    identities = [*(row.identity for row in items), NEW_ROW]
    names = [column.name for column in table_layouts.list_columns(items)]
    if identity not in identities or name not in names:
        return None
    return Start(items, identities.index(identity), names.index(name))


def read_clipboard(start: Start, text: str, answers: Mapping[str, str]) -> Table:
    """Raises UnclearTable. A single column needs no heading, because the cell that it is pasted into names it."""
    table = read_table(text, describe_target(start.items), answers)
    if start.column is not None and not table.answers and not table.heading_number:
        roles = _list_roles_from(start.items, start.column)
        if table.heading_number is None:
            # The first row may be headings that ask the other way round, as "Leer erlaubt" does above Required.
            for index, (role, cell) in enumerate(zip(roles, table.rows[0], strict=False)):
                if flags.is_flag_role(role) and not flags.is_flag(cell):
                    roles[index] = ""
        if len(table.roles) == 1 and roles[0] and not _has_unsplit_positions(table, roles[0]):
            table.roles, table.heading_number = roles[:1], 0
            return table
        if start.is_in_filled_row and table.target is not LAYOUT:
            table.roles = (roles + [""] * len(table.roles))[: len(table.roles)]
    table.require_roles()
    if start.items.spec.name == "columns" and "name" not in table.roles and not is_over_cells(start, table):
        raise table.ask("Choose the column with the names of the fields.")
    return table


def is_over_cells(start: Start, table: Table) -> bool:
    """Whether the rows belong where they were pasted, since neither headings nor names say otherwise."""
    unnamed_roles = {*start.items.spec.inner.model_fields, SKIP} - {"name"}
    field_names = map(flags.get_field_name, table.roles)
    return start.column is not None and not table.heading_number and unnamed_roles.issuperset(field_names)


def _has_unsplit_positions(table: Table, role: str) -> bool:
    """Return whether a single column seems to be a whole layout, with several numbers in a cell.

    A table that was copied from a PDF has only single spaces between its cells.
    """
    if table.target is not LAYOUT or role not in ("name", "record_type"):
        return False
    return any(len(re.findall(r"\b\d+\b", cell)) > 1 for [cell] in table.rows)


def _list_roles_from(items: Node, column: int) -> list[str]:
    """Return the columns from this one on: first those that the table shows, then the others."""
    first, *others = table_layouts.list_columns(items)[column:]
    others.sort(key=lambda spec: not table_layouts.is_in_use(items, spec))
    return [spec.name for spec in (first, *others)]


def _read_rows(spec: Spec, table: Table) -> PastedRows:
    # A known heading can say more than its role: under "Retry?", yes is an action.
    known_columns = parse_header(spec, table.headings).columns
    headings = []
    for column, role in zip(known_columns, table.roles, strict=True):
        own_heading = "" if role in (SKIP, "remark") else flags.get_field_name(role)
        headings.append(column.label if column.role == role else own_heading)
    rows = [row for row in table.body if row != table.headings or not table.heading_number]
    if "remark" in table.roles:
        headings.append("description")
        rows = [[*row, join_description(table.headings, table.roles, row)] for row in rows]
    header = parse_header(spec, headings)
    for index, (role, known_column) in enumerate(zip(table.roles, known_columns, strict=True)):
        if flags.is_flag_role(role):
            rows = _spell_flags(rows, index, known_column, role)
    if not table.heading_number:
        return PastedRows(header.columns, rows, has_headings=False)
    split_rows = itertools.chain.from_iterable(map(header.split_row, filter(any, rows)))
    return PastedRows(header.columns, list(split_rows), has_headings=True)


def _spell_flags(rows: list[list[str]], index: int, known_column: Column, role: str) -> list[list[str]]:
    """Write yes or no for each cell of this column whose meaning is certain."""
    meanings = flags.find_field_values(
        role, known_column.label, (row[index] for row in rows), is_known_heading=known_column.role == role
    )
    words = {text: "yes" if is_yes else "no" for text, is_yes in meanings.items()}
    return [[*row[:index], words.get(row[index].lower(), row[index]), *row[index + 1 :]] for row in rows]


def paste(start: Start, pasted: Table, names: Names) -> tuple[list[Node], list[str]]:
    """Change the table completely or not at all. Return the pasted rows, and remarks for the author."""
    items = start.items
    table = _read_rows(items.spec, pasted)
    if not table.rows:
        raise UnreadableText("No row below its headings has a value.")
    row_indexes = _choose_rows(start, table)
    if max(row_indexes) >= items.spec.max_items:
        return [], [
            f"Nothing was pasted: {len(table.rows):,} rows exceed the limit of {items.spec.max_items} per list."
        ]
    replaced_count = sum(index < len(items.children) for index in row_indexes)
    rows = [items.children[index] if index < len(items.children) else items.build_row() for index in row_indexes]
    remarks = arrange_rows(items, rows)
    for row, cells in zip(rows, table.rows, strict=True):
        if any(cells):
            remarks += _write_row(row, table.columns, cells, names)
    summary = f"Pasted {format_count(len(table.rows), 'row')}"
    summary += f", {replaced_count:,} over existing ones." if replaced_count else "."
    remarks = keep_first(remarks, MAX_REPORTED, "And {} more, so check the other rows too.")
    if pasted.lines_above:
        remarks.append(f"Not pasted, because they are above the header row: {list_some(pasted.lines_above)}.")
    return rows, [summary, *remarks, *pasted.losses]


def list_lacking_rows(items: Node, table: Table, pasted_rows: Sequence[Node]) -> list[Node]:
    """Return the list's rows that the paste doesn't have.

    Cells without headings, or without the names of their rows, are never meant as the whole table.
    """
    key = items.spec.inner.KEY
    if not pasted_rows or not table.heading_number or (key is not None and key not in table.roles):
        return []
    return [row for row in items if row not in pasted_rows]


def settle_lacking_rows(items: Node, table: Table, lacking_rows: Sequence[Node]) -> list[str]:
    """Keep or remove the rows that the paste lacks, as the author says. Return a remark if they were removed."""
    named_rows = [row for row in lacking_rows if row.stored.full_key]
    names = [row.stored.full_key for row in named_rows]
    if not is_removal_wanted(table, names):
        return []
    removed_rows = set(named_rows)
    items.set_rows([row for row in items if row not in removed_rows])
    return [f"Removed: {list_some(names)}."]


def arrange_rows(items: Node, pasted_rows: Sequence[Node]) -> list[str]:
    """Add the new ones of the pasted rows to the list. Return a remark if others have moved.

    If order matters, the pasted rows take their own places in the pasted order, and a new row follows the one above it.
    A row that the paste doesn't name keeps its place.
    """
    old_rows = set(items.children)
    known_rows = [row for row in pasted_rows if row in old_rows]
    if not known_rows or not does_order_matter(items.spec, [row.stored for row in items]):
        items.set_rows([*items, *(row for row in pasted_rows if row not in old_rows)])
        return []
    # A run is one known row with the new rows below it. It takes the place of one known row.
    runs: list[list[Node]] = [[]]
    for row in pasted_rows:
        if row in old_rows and row is not known_rows[0]:
            runs.append([])
        runs[-1].append(row)
    places = [row for row in items if row in known_rows]
    runs_by_place = dict(zip(places, runs, strict=True))
    items.set_rows(list(itertools.chain.from_iterable(runs_by_place.get(row, [row]) for row in items)))
    return [] if places == known_rows else ["The rows now have the pasted order."]


def _choose_rows(start: Start, table: PastedRows) -> list[int]:
    """Return the index in the list for each pasted row.

    Without a header row, these are consecutive. With one, each pasted row replaces the row with the same name. Rows
    with a new name or without a name are added, so that they never overwrite others. In a list whose order matters,
    whole rows always go by their names, so that a moved row keeps its comments.
    """
    items, key = start.items, start.items.spec.inner.KEY
    columns = table.columns
    key_index = next((index for index, column in enumerate(columns) if column.spec and column.spec.name == key), None)
    has_ordered_names = items.spec.meaning.is_ordered and key_index is not None and len(columns) > 1
    if key is None or not (table.has_headings or has_ordered_names):
        return list(range(start.row, start.row + len(table.rows)))
    unnamed = [index for index, row in enumerate(items) if index >= start.row and not row[key].is_stated]
    if key_index is None:
        unnamed = [index for index in unnamed if not items.children[index].is_stated]
    pasted_names = [_read_name(items, columns, key_index, cells) for cells in table.rows]
    free_indexes = itertools.chain(unnamed, itertools.count(len(items.children)))
    names = [row[key].stored for row in items]
    if items.spec.inner is ErrorRow:
        names, pasted_names = _add_error_codes(items, table, pasted_names)
    indexes_by_name = defaultdict(list)
    for index, name in enumerate(names):
        indexes_by_name[name].append(index)
    return [indexes_by_name[name].pop(0) if indexes_by_name[name] else next(free_indexes) for name in pasted_names]


def _add_error_codes(errors: Node, table: PastedRows, statuses: list[str]) -> tuple[list[str], list[str]]:
    """Return the names of the present and of the pasted rows. Those that share their status go by their code too."""
    fields = [column.spec and column.spec.name for column in table.columns]
    pasted = []
    for status, cells in zip(statuses, table.rows, strict=True):
        pasted.append(ErrorRow.model_construct(status=status, code=dict(zip(fields, cells, strict=False)).get("code")))
    present = [row.stored for row in errors]
    shared = find_shared_keys(present, pasted)
    names: list[Any] = [row.full_key if row.status in shared else row.status for row in (*present, *pasted)]
    return names[: len(present)], names[len(present) :]


def _read_name(items: Node, columns: Sequence[Column], key_index: int | None, cells: Sequence[str]) -> str:
    if key_index is None or key_index >= len(cells) or not cells[key_index]:
        return ""
    texts = parse_cell(columns[key_index], cells[key_index], get_column_specs(items.spec.inner))
    return texts.get(str(items.spec.inner.KEY), cells[key_index])


def _write_row(row: Node, columns: Sequence[Column], cells: Sequence[str], names: Names) -> Iterator[str]:
    """Words that fit no choice go to the row's notes. Without those, they stay in their cell as a problem."""
    has_notes = "notes" in row.spec.inner.model_fields
    unread_cells = []
    for column, cell in zip(columns, cells, strict=False):
        texts = _convert_cell(row, column, cell)
        if cell and column.role and not texts:
            texts = {column.spec.name: "" if has_notes else cell} if column.spec else {}
            unread_cells.append(cell)
            outcome = " It is kept under Notes." if has_notes else ""
            yield f"“{cell[:300]}” in row {row.numbers[-1]} was not understood.{outcome}"
        action = texts.get("action", "")
        if action in _ADDED_WORDS and _ADDED_WORDS[action] not in cell.lower():
            yield f"“{cell[:300]}” in row {row.numbers[-1]} became “{labels.format_choice(action)}”. Check it."
        for name, text in texts.items():
            typed_values.fill(row[name], None)
            typed_values.read_text(row[name], text, names)
    if unread_cells and has_notes:
        _add_to_notes(row["notes"], unread_cells, names)


def _add_to_notes(notes: Node, cells: Sequence[str], names: Names) -> None:
    """Notes that have a problem, such as their length, aren't stored. Their text is kept too."""
    present_text = (notes.typed if notes.problem else notes.stored) or ""
    lines = dict.fromkeys(" ".join(cell.split()) for cell in cells)
    new_lines = [line for line in lines if f"; {line}; " not in f"; {present_text}; "]
    typed_values.read_text(notes, "; ".join(filter(None, [*new_lines, present_text])), names)


def _convert_cell(row: Node, column: Column, cell: str) -> dict[str, str]:
    """Return the text for each control that a cell fills. An exact choice wins over the template's phrases."""
    parsed_texts = parse_cell(column, cell, get_column_specs(row.spec.inner)) if cell else {}
    if column.spec is None:
        return parsed_texts
    if column.spec.name == "action" and "retry" in column.label.lower() and (reply := _YES_OR_NO.match(cell)):
        return {"action": "retry_with_backoff" if reply["yes"] else "escalate"}
    control_text = to_control_text(column.spec, cell)
    if control_text is None:
        return parsed_texts
    if parsed_texts and column.spec.kind not in ("choice", "yesno") and column.spec.suggestions not in MODELS:
        return parsed_texts
    return {column.spec.name: control_text}


def list_some(texts: Sequence[str]) -> str:
    return "; ".join(keep_first([text[:80] for text in texts], MAX_REPORTED, "and {} more"))
