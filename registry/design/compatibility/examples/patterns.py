"""Guesses a short text that matches a regular expression."""

import re
import string

from ..budget import spend
from ..keywords import matches_pattern

MAX_LENGTH = 500
CHARACTERS = "a1A" + string.printable
PART = re.compile(
    r"(?P<atom>\[(?:\\.|[^\]\\])+\]|\\.|\((?:\?:)?|.)(?:(?P<optional>[*?])|\{(?P<count>\d{1,3})(?:,\d*)?\}|\+)?\??"
)


def guess_match(pattern: str) -> str:
    """Take the last of each choice, and repeat each part as seldom as it allows."""
    groups = [""]
    for part in PART.finditer(pattern[:MAX_LENGTH]):
        atom = part["atom"]
        if atom.startswith("("):
            groups.append("")
        elif atom == "|":
            groups[-1] = ""
        elif atom not in ("^", "$"):
            text = groups.pop() if atom == ")" and len(groups) > 1 else _find_character(atom)
            count = 0 if part["optional"] else int(part["count"] or 1)
            groups[-1] = (groups[-1] + text * count)[:MAX_LENGTH]
    return groups[0]


def _find_character(atom: str) -> str:
    if len(atom) == 1:
        return atom
    for character in CHARACTERS:
        spend(5)
        if matches_pattern(atom, character):
            return character
    return ""
