"""Reads the grid of a table in HTML. No I/O."""

import re
from collections.abc import Iterator

from bs4 import Tag

MAX_COLUMN_SPAN = 50


def list_rows(table: Tag) -> list[list[Tag | None]]:
    """Return rows of equal length. The further places that a cell spans are None, so that each stays in its column."""
    rows = list(_iter_rows(table))
    width = max(map(len, rows), default=0)
    return [[*cells, *[None] * (width - len(cells))] for cells in rows] if width else []


def read_number(element: Tag, attribute: str, default: int = 1) -> int:
    text = str(element.get(attribute, ""))
    return int(text) if re.fullmatch("[0-9]{1,6}", text) else default


def _iter_rows(table: Tag) -> Iterator[list[Tag | None]]:
    last_spanned_rows: dict[int, int] = {}
    own_rows = (row for row in table.find_all("tr") if row.find_parent("table") is table)
    for number, row in enumerate(own_rows):
        cells: list[Tag | None] = []
        for cell in row.find_all(("td", "th"), recursive=False):
            while last_spanned_rows.get(len(cells), -1) >= number:
                cells.append(None)
            for offset in range(min(read_number(cell, "colspan") or 1, MAX_COLUMN_SPAN)):
                last_spanned_rows[len(cells)] = number + read_number(cell, "rowspan") - 1
                cells.append(None if offset else cell)
        yield cells
