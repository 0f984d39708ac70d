"""Finds out which column of a pasted file layout holds what."""

import re
import unicodedata
from collections.abc import Sequence
from itertools import zip_longest

from registry.importers.sheets.flags import add_opposites, recognize_flags

from .cells import Row
from .tables import SKIP, Target

LABELS = {
    "name": "Name",
    "start": "Start or range",
    "end": "End",
    "length": "Length",
    "type": "Type",
    "required": "Required",
    "description": "Description",
    "remark": "Description, with heading",
    "record_type": "Record type",
    "filler": "Filler",
    "offset": "Start, counted from 0",
    "next_start": "End, not included",
}
POSITIONS = frozenset(("start", "offset", "end", "next_start", "length"))
HEADINGS = {
    "record_type": "recordtype record recordname rectype targetrecord linetype segment",
    "name": "name columnname dataelementname elementname dataname title target field dataelement element column item",
    "start": "start starting from begin beginning beg first fromto startend "
    "position pos location loc offset columns cols",
    "end": "end ending to thru through stop last",
    "length": "length len size width maxlength bytes characters chars",
    "type": "type datatype format picture pic attributes contents content",
    "required": "required mandatory usage req mo moc mro requirement inclusionrequirement",
    "description": "description",
    "filler": "filler",
    SKIP: "no nr number seq field item",
}
"""What specifications call each column. The person assigns any other, so this list needn't grow."""
_QUALIFIERS = ("field", "position", "pos", "column", "col", "byte", "character", "char")


def _normalize(heading: str) -> str:
    """Field Length and Start Position mean the same as Length and Start."""
    text = re.sub(r"\([^()]*\)", "", unicodedata.normalize("NFKC", heading).lower()).replace("#", "no")
    text = re.sub(r"[\W_]", "", text).replace("positions", "position")
    heading_words = " ".join(HEADINGS.values()).split()
    for qualifier in ("", *_QUALIFIERS):
        for candidate in (text.removeprefix(qualifier), text.removesuffix(qualifier)):
            if candidate in heading_words:
                return candidate
    return text


def recognize(headings: Row, rows_below: Sequence[Row]) -> list[str]:
    words = list(map(_normalize, headings))
    roles = []
    for index, word in enumerate(words):
        excluded_role = "name" if _holds_numbers(index, rows_below) else SKIP
        fitting_roles = [role for role, words in HEADINGS.items() if word in words.split() and role != excluded_role]
        roles.append(fitting_roles[-1] if fitting_roles else "")
    roles = recognize_flags(headings, roles, rows_below, LABELS)
    if roles.count(SKIP) > 1:
        roles = ["" if role == SKIP else role for role in roles]
    if "name" not in roles and "description" in roles and all(roles) and POSITIONS.intersection(roles):
        roles[roles.index("description")] = "name"
    return roles


def _holds_numbers(index: int, rows: Sequence[Row]) -> bool:
    """Under Field, many specifications only number their fields."""
    cells = [row[index] for row in rows if index < len(row) and row[index]]
    return 2 * sum(cell[0].isdigit() for cell in cells) > len(cells)


def join_split_headings(rows: Sequence[Row]) -> list[Row]:
    """Make one row of two if From and To stand below a merged cell Position."""
    joined_rows: list[Row] = []
    for row in rows:
        words = [_normalize(cell) for cell in row if cell] if sum(map(bool, row)) == 2 else []
        is_below_headings = bool(joined_rows) and sum(map(bool, joined_rows[-1])) > 1
        if (
            is_below_headings
            and words
            and words[0] in HEADINGS["start"].split()
            and words[1] in HEADINGS["end"].split()
        ):
            joined_rows[-1] = [lower or upper for upper, lower in zip_longest(joined_rows[-1], row, fillvalue="")]
        else:
            joined_rows.append(row)
    return joined_rows


LAYOUT = Target(add_opposites(LABELS), recognize, ("remark",), join_split_headings)
