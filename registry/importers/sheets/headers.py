"""Finds the header of a table, and joins a header of several rows into one."""

import itertools
from collections import Counter

from .assignments import KEEP
from .columns import PAIRS, SIDES, read_meanings
from .model import SheetContents
from .spellings import identify_column, score_header
from .tables import MAX_TITLE_ROWS, Table

ABOVE_HEADER = "Above the header"


def find_header(table: Table) -> int | None:
    """Return the index of the first row with the most known headings. Two count as much as more."""
    scores = [min(score_header(cells), 2) for _, cells in table.rows[:MAX_TITLE_ROWS]]
    widths = [sum(map(bool, cells)) for _, cells in table.rows[:MAX_TITLE_ROWS]]
    # A single known word above a wider table is its title.
    ranks = [score if width > 1 or max(widths) == 1 else 0 for score, width in zip(scores, widths, strict=True)]
    if not any(ranks):
        return None
    start = ranks.index(max(ranks))
    # Group headings, such as Interface and Systems, may be known words too.
    for (_, upper), (_, lower) in itertools.pairwise(table.rows[start : start + 2]):
        if _has_sides(lower) and not _has_sides(upper) and score_header(lower) > score_header(upper):
            return start + 1
    return start


def _has_sides(cells: list[str]) -> bool:
    return any(set(pair) <= set(map(identify_column, cells)) for pair in PAIRS)


def find_first_row(table: Table) -> int | None:
    """Return the index of the first row that has several cells, and over half as many as the widest."""
    widths = [sum(map(bool, cells)) for _, cells in table.rows[:MAX_TITLE_ROWS]]
    return next((index for index, width in enumerate(widths) if width > max(1, max(widths) / 2)), None)


def join_header_rows(table: Table, contents: SheetContents) -> None:
    """Move each band into the headings below it, as in “Consumer Team”.

    A heading that is clear on its own stays as it is, and its band becomes words of the table.
    """
    for (upper_place, upper_cells), (place, cells) in itertools.pairwise(table.rows):
        if not (bands := table.bands.get(upper_place)):
            continue
        upper = [bands.get(index, cell) for index, cell in enumerate(upper_cells)]
        lower = [table.bands.get(place, {}).get(index, cell) for index, cell in enumerate(cells)]
        if score_header(upper + lower) < 2 or not _divides_bands(upper, lower, bands):
            continue
        known = _filter_known(lower, contents)
        if not known:
            continue
        clear = known - {heading for heading, count in Counter(cells).items() if count > 1}
        for index, (band, heading) in enumerate(zip(upper, lower, strict=True)):
            is_of_side = identify_column(band) in SIDES and not identify_column(heading).startswith(SIDES)
            if heading not in clear or is_of_side:
                cells[index] = " ".join(dict.fromkeys((band, heading))).strip()
            elif band not in ("", heading):
                table.words[ABOVE_HEADER, band] = None
            upper_cells[index] = ""
        if place in table.bands:
            table.bands[place] = {index: cells[index] or lower[index] for index in table.bands[place]}


def _filter_known(headings: list[str], contents: SheetContents) -> set[str]:
    meanings = read_meanings([*headings, *PAIRS[0]], contents)
    pairs = zip(headings, meanings, strict=False)
    return {heading for heading, meaning in pairs if meaning != KEEP or identify_column(heading)}


def _divides_bands(upper: list[str], lower: list[str], bands: dict[int, str]) -> bool:
    """Whether the lower row only divides the bands of the upper one. One band from the first column is a title."""
    divided = [index for index, heading in enumerate(lower) if heading and upper[index] not in ("", heading)]
    is_title = len(set(filter(None, upper))) == 1 and not any(lower[: min(bands)])
    has_more = len({(upper[index], lower[index]) for index in divided}) > len({upper[index] for index in divided})
    # Below a cell that isn't merged stands data, unless the lower row is a header itself.
    has_no_data = bands.keys() >= set(divided) or score_header(lower) > 1
    return has_more and has_no_data and not is_title
