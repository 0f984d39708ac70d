"""Splits the heading of a column into its label and its unit."""

import re
from typing import NamedTuple

_BRACKETS = re.compile(r"(?P<label>.*?)[(\[](?:in )?(?P<unit>[^()\[\]]+)[)\]][\s:*]*")
_LAST_WORDS = re.compile(
    r"(?P<label>.*?)(?: in)? ?(?P<unit>"
    r"(?:\bper |/ ?)(?:s|sec|second|min|minute|h|hour|day|week|month|year)"
    r"|\b(?:ms|secs?|(?:milli)?seconds|minutes|hours|days|percent|rps|rpm)"
    r"|%)[\s:*]*",
    re.IGNORECASE,
)


class Heading(NamedTuple):
    text: str
    label: str
    unit: str
    """What stands in the place of a unit. It may also be a remark, as in `Timeout (staging)`."""


def split_heading(text: str) -> Heading:
    """Split `Read timeout (s)`, `Calls per day` or `total_ms`."""
    words = " ".join(text[:200].replace("_", " ").split())
    if match := _BRACKETS.fullmatch(words) or _LAST_WORDS.fullmatch(words):
        return Heading(text, match["label"].strip(), match["unit"].strip())
    return Heading(text, words, "per day" if words.casefold().startswith("daily ") else "")
