"""Splits text that was copied from a spreadsheet, a wiki, a Markdown table or a text file into rows of cells."""

import csv
import re
from bisect import bisect_right
from collections.abc import Sequence
from itertools import pairwise, zip_longest
from statistics import median_high

from . import UnreadableText

Row = Sequence[str]
MAX_ROWS = 20_000
MAX_COLUMNS = 60
MAX_ALIGNED_LINE_LENGTH = 1_000
SPACES, WHOLE_LINES = "spaces", "line ends"
_DELIMITERS = {"tabs": "\t", "bars": "|", "semicolons": ";", "commas": ","}
_RULE = re.compile(r"[\s|:+]*+[-=_]{2}[\s|:+=_-]*|\|[\s|:-]*")
_PHRASE = re.compile(r'(?:"\w+ +"|\d {1,3}[-–] {1,3}(?=\d)|\S| (?=\S)(?<=\S ))+')
"""Words with single spaces between them. A quoted word may be padded, and so may a range, as in `7 -  9`."""
_MARKED_CELL = re.compile(r"^\s*(`|\*\*)((?:(?!\1).)+)\1\s*$")
_NUMBER = re.compile(r"(?<!\S)\d[\d.–-]*(?!\S)")


def split_in_every_way(text: str) -> dict[str, list[list[str]]]:
    """Return the rows by the name of each separator that makes a table of the text, the best fit first."""
    lines = re.split(r"\r\n?|\n", text.removeprefix("\ufeff").rstrip("\r\n"))
    if len(lines) > MAX_ROWS:
        raise UnreadableText(f"{len(lines):,} rows exceed the limit of {MAX_ROWS:,}.")
    if "\t" in text:
        return {"tabs": _split_at(lines, "\t")}
    ruleless_lines = [line for line in lines if not _RULE.fullmatch(line)]
    tables = {name: _split_at(ruleless_lines, mark) for name, mark in _DELIMITERS.items() if mark in text}
    if max(map(len, lines)) <= MAX_ALIGNED_LINE_LENGTH and not _rate(tables.get("bars", [])):
        tables[SPACES] = _split_aligned(ruleless_lines)
    names = sorted(tables, key=lambda name: -_rate(tables[name]))
    return {name: tables[name] for name in names if _rate(tables[name])} | {WHOLE_LINES: _split_at(lines, "\t")}


def count_filled(row: Row) -> int:
    return sum(map(bool, row))


def _rate(rows: Sequence[Row]) -> int:
    """Count the rows that were split. A comma in a few lines of a list makes no table."""
    split_count = sum(count_filled(row) > 1 for row in rows)
    return split_count if 3 * split_count > sum(map(any, rows)) else 0


def _split_at(lines: list[str], delimiter: str) -> list[list[str]]:
    if delimiter == "|":
        lines = [re.sub(r"^\|(.*)\|$", r"\1", line.strip()) for line in lines]
    try:
        # Cells that contain line breaks or the delimiter are quoted.
        rows = list(csv.reader((f"{line}\n" for line in lines), delimiter=delimiter, strict=True))
    except csv.Error:
        rows = [line.split(delimiter) for line in lines]
    if delimiter == "|":
        rows = [[_MARKED_CELL.sub(r"\2", cell) for cell in row] for row in rows]
    return [[cell.strip() for cell in row] for row in rows]


def _split_aligned(lines: list[str]) -> list[list[str]]:
    """Headings and titles often stick out, so the lines with numbers say where the columns are."""
    split_lines = [line for line in lines if len(_PHRASE.findall(line)) > 1]
    body = list(filter(_NUMBER.search, split_lines)) or split_lines
    if not body:
        return []
    usual_count = median_high(len(_PHRASE.findall(line)) for line in body)
    columns = _find_columns([line for line in body if len(_PHRASE.findall(line)) >= usual_count])
    if len(columns) > MAX_COLUMNS:
        return []
    return [_cut_line(line, columns, usual_count) for line in lines]


def _find_columns(lines: list[str]) -> list[range]:
    covered_lines = [_PHRASE.sub(lambda phrase: "x" * len(phrase[0]), line) for line in lines]
    outline = "".join("x" if "x" in marks else " " for marks in zip_longest(*covered_lines))
    return [range(*column.span()) for column in re.finditer("x+", outline)]


def _cut_line(line: str, columns: list[range], usual_count: int) -> list[str]:
    phrases = list(_PHRASE.finditer(line))
    if len(phrases) == len(columns):
        return [phrase[0] for phrase in phrases]
    if len(phrases) < usual_count and _NUMBER.search(line):
        # A long name may leave a single space before the next column.
        borders = [0, *(line.rfind(" ", 0, column.start + 1) + 1 for column in columns[1:]), len(line)]
        cells = [line[start:end].strip() for start, end in pairwise(borders)]
        if count_filled(cells) >= usual_count and len(line) > columns[-1].start and len(phrases) > 1:
            return cells
    middles = [(left.stop + right.start) / 2 for left, right in pairwise(columns)]
    cells = [""] * len(columns)
    for phrase in phrases:
        index = bisect_right(middles, sum(phrase.span()) / 2)
        cells[index] = f"{cells[index]} {phrase[0]}".strip()
    return cells
