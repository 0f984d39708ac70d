"""Writes rows as CSV (RFC 4180), protected against formula injection in spreadsheet programs."""

from collections.abc import Iterable

from registry.design.record.characters import reveal_hidden

# If a cell starts with one of these characters, spreadsheet programs may treat it as a formula.
FORMULA_PREFIXES = ("=", "+", "-", "@", "\t", "\r", "\n")
NEEDS_QUOTING = ('"', ",", "\r", "\n")


def format_row(cells: Iterable[object]) -> str:
    """Return one line of the file, including its line ending."""
    return ",".join(_quote(_escape_formula(_to_text(cell))) for cell in cells) + "\r\n"


def _to_text(cell: object) -> str:
    return "" if cell is None else reveal_hidden(str(cell))


def _escape_formula(text: str) -> str:
    return f"'{text}" if text.startswith(FORMULA_PREFIXES) else text


def _quote(text: str) -> str:
    if any(character in text for character in NEEDS_QUOTING):
        return '"' + text.replace('"', '""') + '"'
    return text
