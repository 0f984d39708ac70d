"""Reads a column of yes and no. A letter only counts if the heading or the other cells prove what it stands for."""

import re
from collections.abc import Iterable

WORDS = {"yes": True, "true": True, "✓": True, "no": False, "false": False}
_REQUIREMENTS = {"mandatory": True, "required": True, "optional": False}
_PAIRS = (("y", "n"), ("x", ""), ("1", "0"), ("m", "o"), ("r", "o"))
"""The letters for yes and for no. Those with O only say whether something is required."""
_CONDITIONAL = "c"


def find_flags(heading: str, cells: Iterable[str], *, is_known_heading: bool, is_requirement: bool) -> dict[str, bool]:
    """Return what the cells of this column can mean, in lower case."""
    flags = WORDS | _REQUIREMENTS if is_requirement else dict(WORDS)
    texts = {cell.lower() for cell in cells}
    legend = re.search(r"\b\w(?: ?/ ?\w)+\b", heading.lower())
    letters = {text for text in texts if len(text) == 1 and text.isalnum()}
    letters.update(re.findall(r"\w", legend[0]) if legend else ())
    for yes, no in _PAIRS:
        if no == "o" and not is_requirement:
            continue
        has_no_others = letters <= {yes, no, _CONDITIONAL}
        # In French, R and O are recommended and obligatory.
        has_both = {yes, no} <= letters and (is_known_heading or yes != "r")
        is_plain_yes = yes in letters and no != "o"
        if has_both or (has_no_others and (is_known_heading or is_plain_yes)):
            flags |= {yes: True, no: False}
    flags.pop("", None)
    return flags
