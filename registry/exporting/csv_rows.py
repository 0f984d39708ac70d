"""Writes rows as CSV (RFC 4180), protected against formula injection in spreadsheet programs."""

import csv
import io
from collections.abc import Iterable

from registry.design.record.characters import reveal_hidden

# If a cell starts with one of these characters, spreadsheet programs may treat it as a formula.
FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r", "\n")


def format_row(cells: Iterable[object]) -> str:
    """Return one line of the file, including its line ending."""
    line = io.StringIO()
    csv.writer(line).writerow(map(_to_text, cells))
    return line.getvalue()


def _to_text(cell: object) -> str:
    text = "" if cell is None else reveal_hidden(str(cell))
    return f"'{text}" if text.startswith(FORMULA_PREFIXES) else text
