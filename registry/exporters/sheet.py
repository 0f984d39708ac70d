"""Writes rows as CSV (RFC 4180), protected against formula injection in spreadsheet programs."""

from collections.abc import Iterable

from ..record.characters import reveal_hidden

# If a cell starts with one of these characters, spreadsheet programs may treat it as a formula.
RUNS = ("=", "+", "-", "@", "\t", "\r", "\n")
QUOTED = ('"', ",", "\r", "\n")


def line(cells: Iterable[object]) -> str:
    """Return one line of the file, including its line ending."""
    return ",".join(_quoted(_harmless(_text(each))) for each in cells) + "\r\n"


def _text(cell: object) -> str:
    return "" if cell is None else reveal_hidden(str(cell))


def _harmless(text: str) -> str:
    return f"'{text}" if text.startswith(RUNS) else text


def _quoted(text: str) -> str:
    if any(each in text for each in QUOTED):
        return '"' + text.replace('"', '""') + '"'
    return text
