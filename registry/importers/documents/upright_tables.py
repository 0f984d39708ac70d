"""Recognizes a table that describes one item, with the names of its fields in the first column."""

import re
from collections.abc import Collection
from typing import NamedTuple

from .blocks import Table, strip_markdown
from .label_tables import is_header
from .synonyms import to_template_columns

LISTS_OF_FIELDS = ("columns", "parameters", "operation", "message headers", "custom fields")
"""Lists in which a first column with words such as Type or Description names items, and doesn't hold labels."""
_LABEL = re.compile(r"[A-Z][^._]{0,60}")
_NAME_OR_NUMBER = re.compile(r"[a-z0-9]\S*|\w+[._]\S+")


class LabeledCell(NamedTuple):
    line: int
    column: str
    raw: str


def is_upright(table: Table, place: str, columns: Collection[str]) -> bool:
    """Whether the table has the names of its fields down the first column. `columns` are the template's names."""
    labels = [strip_markdown(cells[0]) for _, cells in table.rows if cells and cells[0]]
    if len(table.head) < 2 or not labels:
        return False
    known_labels = set(_to_columns(place, labels)).intersection(columns)
    known_headings = [column for column in to_template_columns(place, table.head) if column in columns]
    are_words = all(map(_LABEL.fullmatch, labels))
    if len(known_headings) > 1:
        # The first value can be the name of a column too, as in `Kind | Topic`.
        return are_words and len(known_labels) >= len(known_headings) and place not in LISTS_OF_FIELDS
    if known_labels and place not in LISTS_OF_FIELDS and (are_words or len(known_labels) > 1):
        return True
    if 2 * len(known_labels) > len(labels):
        return True
    return are_words and bool(_LABEL.fullmatch(table.head[0]) and _NAME_OR_NUMBER.fullmatch(table.head[1]))


def list_cells(table: Table, place: str) -> list[LabeledCell]:
    """Return each value with its label as its column.

    Return nothing if the table may have several items: a third column can be another item, or a remark.
    """
    rows = list(table.rows)
    if not is_header(table.head):
        rows.insert(0, (table.line, table.raw_head or table.head))
    if any(len(cells) < 2 or any(cells[2:]) for _, cells in rows):
        return []
    columns = _to_columns(place, [strip_markdown(cells[0]) for _, cells in rows])
    if len(set(columns)) < len(columns):
        return []
    return [LabeledCell(line, column, cells[1]) for column, (line, cells) in zip(columns, rows, strict=True)]


def _to_columns(place: str, labels: list[str]) -> list[str]:
    return list(to_template_columns(place, labels))
