"""Fits a table to the paper: by a smaller font, then a sideways page, and at last in several parts."""

import re
import unicodedata
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import lru_cache
from typing import NamedTuple

from .blocks import PORTRAIT_MM, SIDEWAYS_MM, TABLE_FONT_PT, Block, Cell, build_paragraph

SMALL_FONT_PT = 7.5
MM_PER_PT = 25.4 / 72
PADDING_EM = 0.9
PROSE_EM = 9
"""A long text gets at least this width, so that it doesn't have one word a line."""
WIDEST_EM = 40
BOLD_FACTOR = 1.1
_PIECE = re.compile(r"(?P<long>\S{25,})|(?P<space>[ \n])|\S+|.")
_PART_OF_LONG_WORD = re.compile(r"[^._/-]{1,12}[._/-]?|.")
"""This has to match the pattern in document.typ."""


class Column(NamedTuple):
    """Its widths are in em: the least that breaks no word, and the one that breaks no line."""

    cells: Sequence[Cell]
    least: float
    full: float


def fit_table(table: Block) -> Iterator[Block]:
    """Each further part repeats the first column."""
    first, *others = map(_measure_column, zip(*table.rows, strict=True))
    room = _compute_room(SMALL_FONT_PT, is_sideways=True)
    columns = [first]
    for column in others:
        if sum(placed.least for placed in columns) + column.least > room:
            yield _arrange(table, columns)
            yield build_paragraph("Further columns of this table:", is_caption=True)
            columns = [first]
        columns.append(column)
    yield _arrange(table, columns)


def _compute_room(font_pt: float, *, is_sideways: bool) -> float:
    width_mm, _ = SIDEWAYS_MM if is_sideways else PORTRAIT_MM
    return width_mm / (font_pt * MM_PER_PT)


def _arrange(table: Block, columns: list[Column]) -> Block:
    least = sum(column.least for column in columns)
    is_sideways = least > _compute_room(SMALL_FONT_PT, is_sideways=False)
    font_pt = TABLE_FONT_PT if least <= _compute_room(TABLE_FONT_PT, is_sideways=is_sideways) else SMALL_FONT_PT
    room = _compute_room(font_pt, is_sideways=is_sideways)
    widths = [column.full for column in columns]
    if sum(widths) > room:
        spare_share = (room - least) / (sum(widths) - least)
        widths = [column.least + spare_share * (column.full - column.least) for column in columns]
    rows = list(map(list, zip(*(column.cells for column in columns), strict=True)))
    shares = [width / sum(widths) for width in widths]
    return replace(table, rows=rows, widths=shares, font_pt=font_pt, is_sideways=is_sideways)


def _measure_column(cells: Sequence[Cell]) -> Column:
    head = [run._replace(is_bold=True) for run in cells[0]]
    least = full = 0.0
    for words in map(_measure_words, (head, *cells[1:])):
        line = sum(words) + 0.25 * (len(words) - 1)
        least = max(least, *words, min(line / 2, PROSE_EM))
        full = max(full, line)
    return Column(cells, min(least, WIDEST_EM) + PADDING_EM, min(full, WIDEST_EM) + PADDING_EM)


def _measure_words(cell: Cell) -> list[float]:
    """Return the width of each piece that stays on one line. It can have several styles."""
    widths = [0.0]
    for run in cell:
        factor = BOLD_FACTOR if run.is_bold else 1
        for piece in _PIECE.finditer(run.text):
            if piece["space"]:
                widths.append(0)
            elif piece["long"]:
                widths += [factor * _measure(part, run.is_code) for part in _PART_OF_LONG_WORD.findall(piece[0])]
            else:
                widths[-1] += factor * _measure(piece[0], run.is_code)
    return widths


def _measure(text: str, is_code: bool) -> float:
    if is_code and text.isascii():
        return 0.6 * len(text)
    return sum(map(_measure_character, text))


@lru_cache(maxsize=1_024)
def _measure_character(character: str) -> float:
    """An estimate that is wide enough for the fonts of both PDF and Word."""
    if character in "MW@%—…ЖШЩЮ" or unicodedata.east_asian_width(character) in ("W", "F"):
        return 1
    if character in "mwжшщюæœ&":
        return 0.82
    if character in "fijlrtI.,:;'!()[]-\xa0":
        return 0.37
    return 0.72 if character.isupper() else 0.54
