"""Reads a column of yes and no. A letter only counts if the heading or the other cells prove what it stands for."""

import re
from collections.abc import Iterable, Sequence

from . import UnreadableText

WORDS = {"yes": True, "true": True, "✓": True, "no": False, "false": False}
_REQUIREMENTS = {"mandatory": True, "required": True, "optional": False}
_PAIRS = (("y", "n"), ("x", ""), ("1", "0"), ("m", "o"), ("r", "o"))
"""The letters for yes and for no. Those with O only say whether something is required."""
_CONDITIONAL = "c"
_LEGEND = re.compile(r"\b\w(?: ?/ ?\w)+\b")
_MENTIONS_OPTIONAL = re.compile(r"null|optional", re.IGNORECASE)
_MEANS_OPTIONAL = re.compile(r"(is|canbe|maybe|allows?)?(nulls?|nullable|optional)(allowed)?")
_MEANS_REQUIRED = re.compile(r"(is)?(required|mandatory|no[nt](null|nullable|optional))")


def find_flags(heading: str, cells: Iterable[str], *, is_known_heading: bool, is_requirement: bool) -> dict[str, bool]:
    """Return what the cells of this column can mean, in lower case. Raises UnreadableText."""
    flags = WORDS | _REQUIREMENTS if is_requirement else dict(WORDS)
    texts = {cell.lower() for cell in cells}
    is_known_heading = is_known_heading or (is_requirement and _means_optional(heading))
    legend = _LEGEND.search(heading.lower())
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
    if is_requirement and _MENTIONS_OPTIONAL.search(heading) and not _MEANS_REQUIRED.fullmatch(_normalize(heading)):
        # Unlike Mandatory or M, a yes only answers the heading.
        replies = flags.keys() - {*_REQUIREMENTS, "m", "r", "o"}
        if replies & texts and not _means_optional(heading):
            raise UnreadableText(
                f"Under “{heading[:80]}”, a yes may mean required or optional. Call the column Required or Optional."
            )
        flags |= {reply: not flags[reply] for reply in replies}
    return flags


def recognize_optional(headings: Sequence[str], roles: Sequence[str]) -> list[str]:
    """Let a column such as Nullable say what is required, unless another column does."""
    if "required" in roles:
        return list(roles)
    return ["required" if _means_optional(heading) else role for heading, role in zip(headings, roles, strict=True)]


def _means_optional(heading: str) -> bool:
    return bool(_MEANS_OPTIONAL.fullmatch(_normalize(heading)))


def _normalize(heading: str) -> str:
    return re.sub(r"\([^()]*\)|[\W_]", "", _LEGEND.sub("", heading.lower()))
