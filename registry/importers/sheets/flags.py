"""Reads a column of yes and no. A letter only counts if the heading or the other cells prove what it stands for.

A heading can ask either way, as Required and Nullable do. So each field of yes and no has two roles, and only the role
says what a yes means.
"""

import re
from collections.abc import Iterable, Mapping, Sequence
from itertools import chain

Row = Sequence[str]
WORDS = {"yes": True, "true": True, "✓": True, "no": False, "false": False}
_OPPOSITE_LABELS = {"required": "May be empty", "filler": "In use", "idempotent": "Not idempotent"}
_FIELDS_BY_OPPOSITE = {f"not_{name}": name for name in _OPPOSITE_LABELS}
_REQUIREMENTS = {"mandatory": True, "required": True, "optional": False}
_PAIRS = (("y", "n"), ("x", ""), ("1", "0"), ("m", "o"), ("r", "o"))
"""The letters for yes and for no. Those with O only say whether something is required."""
_REPLIES = frozenset((*WORDS, "y", "n", "x", "1", "0"))
"""Unlike Mandatory or M, these only answer the heading."""
_CONDITIONAL = "c"
_LEGEND = re.compile(r"\b\w(?: ?/ ?\w)+\b")
_PLAIN_HEADINGS = {
    "required": re.compile(r"(is|field)?(required|req|mandatory|no[nt](null|nullable|optional))(field)?"),
    "not_required": re.compile(r"(is|canbe|maybe|allows?)?(nulls?|nullable|optional)(allowed)?|(canbe|maybe)empty"),
    "filler": re.compile("filler"),
    "idempotent": re.compile("idempotent"),
}
"""The headings under which a yes leaves no doubt, by role."""


def find_flags(heading: str, cells: Iterable[str], *, is_known_heading: bool, is_requirement: bool) -> dict[str, bool]:
    """Return what the cells of this column can mean, in lower case."""
    flags = WORDS | _REQUIREMENTS if is_requirement else dict(WORDS)
    legend = _LEGEND.search(heading.lower())
    letters = {cell.lower() for cell in cells if len(cell) == 1 and cell.isalnum()}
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


def find_field_values(role: str, heading: str, cells: Iterable[str], *, is_known_heading: bool) -> dict[str, bool]:
    """Return the value that each cell gives the field of this role, in lower case."""
    is_known_heading = is_known_heading or _find_plain_role(heading) == role
    is_requirement = get_field_name(role) == "required"
    flags = find_flags(heading, cells, is_known_heading=is_known_heading, is_requirement=is_requirement)
    if role in _FIELDS_BY_OPPOSITE:
        flags |= {reply: not flags[reply] for reply in flags.keys() & _REPLIES}
    return flags


def get_field_name(role: str) -> str:
    return _FIELDS_BY_OPPOSITE.get(role, role)


def is_flag_role(role: str) -> bool:
    return get_field_name(role) in _OPPOSITE_LABELS


def is_flag(cell: str) -> bool:
    return cell.lower() in {*_REQUIREMENTS, *WORDS, _CONDITIONAL, *chain.from_iterable(_PAIRS)}


def add_opposites(labels: Mapping[str, str]) -> dict[str, str]:
    """Return the labels by role, in which each field of yes and no is followed by its opposite."""
    all_labels = {}
    for role, label in labels.items():
        all_labels[role] = label
        if role in _OPPOSITE_LABELS:
            all_labels[f"not_{role}"] = _OPPOSITE_LABELS[role]
    return all_labels


def recognize_flags(headings: Row, roles: Sequence[str], rows_below: Sequence[Row], fields: Iterable[str]) -> list[str]:
    """Correct the roles of the columns of yes and no. `fields` are the names of those that the table has.

    A column such as Nullable says what is required, unless another column does. A column such as "Usage (Y = optional)"
    loses its role, so that the person is asked.
    """
    free_fields = set(fields) - set(roles)
    corrected_roles = []
    for index, (heading, role) in enumerate(zip(headings, roles, strict=True)):
        plain_role = _find_plain_role(heading)
        if not role and get_field_name(plain_role) in free_fields:
            corrected_roles.append(plain_role)
        elif is_flag_role(role) and role != plain_role and _has_replies(index, rows_below):
            corrected_roles.append("")
        else:
            corrected_roles.append(role)
    return corrected_roles


def _find_plain_role(heading: str) -> str:
    text = re.sub(r"[\W_]", "", _LEGEND.sub("", heading.lower()))
    return next((role for role, pattern in _PLAIN_HEADINGS.items() if pattern.fullmatch(text)), "")


def _has_replies(index: int, rows: Sequence[Row]) -> bool:
    return any(index < len(row) and row[index].lower() in _REPLIES for row in rows)
