"""Finds out which column of a pasted file layout holds what."""

import re
import unicodedata
from collections.abc import Sequence
from itertools import zip_longest

HEADINGS = {
    "record_type": "recordtype record recordname rectype targetrecord linetype segment",
    "name": "name columnname dataelementname elementname dataname title target "
    "field dataelement element column item description",
    "start": "start starting from begin beginning beg first fromto startend "
    "position pos location loc offset columns cols",
    "end": "end ending to thru through stop last",
    "length": "length len size width maxlength bytes characters chars",
    "type": "type datatype format picture pic attributes contents content",
    "required": "required mandatory usage req mo moc mro requirement inclusionrequirement",
    "description": "description",
    "filler": "filler",
    "number": "no nr number seq field item",
}
"""What specifications call each column, the clearest name first."""
_QUALIFIERS = ("field", "position", "pos", "column", "col", "byte", "character", "char")
Row = Sequence[str]


def _normalize(heading: str) -> str:
    """Field Length and Start Position mean the same as Length and Start."""
    text = re.sub(r"\([^()]*\)", "", unicodedata.normalize("NFKC", heading).lower()).replace("#", "no")
    text = re.sub(r"[\W_]", "", text).replace("positions", "position")
    known = " ".join(HEADINGS.values()).split()
    for qualifier in ("", *_QUALIFIERS):
        for candidate in (text.removeprefix(qualifier), text.removesuffix(qualifier)):
            if candidate in known:
                return candidate
    return text


def assign_columns(headings: Row, rows_below: Sequence[Row]) -> dict[str, int]:
    """Return the index of each known column, or nothing if these aren't the headings of a layout."""
    if any(re.fullmatch(r"[\d\s-]+", heading) for heading in headings):
        return {}
    indexes = {}
    for index, heading in reversed(list(enumerate(headings))):
        indexes[_normalize(heading)] = index
    columns = {}
    for role, words in HEADINGS.items():
        for word in words.split():
            if word in indexes and not (role == "name" and _holds_numbers(indexes[word], rows_below)):
                columns[role] = indexes.pop(word)
                break
    return columns if "name" in columns and columns.keys() & {"start", "length"} else {}


def _holds_numbers(index: int, rows: Sequence[Row]) -> bool:
    """Under Field, many specifications only number their fields."""
    cells = [row[index] for row in rows if index < len(row) and row[index]]
    return 2 * sum(cell.isdigit() for cell in cells) > len(cells)


def join_split_headings(rows: Sequence[Row]) -> list[Row]:
    """Make one row of two if From and To stand below a merged cell Position."""
    joined_rows: list[Row] = []
    for row in rows:
        words = [_normalize(cell) for cell in row if cell] if sum(map(bool, row)) == 2 else []
        if joined_rows and words and words[0] in HEADINGS["start"].split() and words[1] in HEADINGS["end"].split():
            joined_rows[-1] = [lower or upper for upper, lower in zip_longest(joined_rows[-1], row, fillvalue="")]
        else:
            joined_rows.append(row)
    return joined_rows
