"""Lists as CSV: valid according to RFC 4180, and without formulas that a spreadsheet would run."""

import csv
import io
from typing import Any

import pytest

from registry.exporting import csv_rows


@pytest.mark.parametrize("start", ["=", "+", "-", "@", "\t", "\r", "\n"])
def test_formulas_are_escaped(start: str) -> None:
    [[cell]] = read(csv_rows.format_row([f"{start}HYPERLINK(1)"]))
    assert cell == f"'{start}HYPERLINK(1)"


@pytest.mark.parametrize(
    "cells",
    [
        ["plain", 'say "no"', "a,b", "two\r\nlines", "", "ends in space ", "ünïcode", "a=b", "1-2"],
        [None, 0, 12, "x"],
        ["'=already"],
    ],
)
def test_other_cells_survive_a_round_trip(cells: list[Any]) -> None:
    assert read(csv_rows.format_row(cells)) == [["" if cell is None else str(cell) for cell in cells]]


def test_lines_end_with_crlf() -> None:
    assert csv_rows.format_row(["a", "b"]) == "a,b\r\n"


def read(text: str) -> list[list[str]]:
    return list(csv.reader(io.StringIO(text, newline=""), strict=True))
