"""What an author hasn't written: the template's own text, its blanks, and words such as TBD."""

import functools
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any

from .blocks import MAX_VALUE_LENGTH, Heading, to_short_text

PLACEHOLDER = re.compile(r"\{\{\s*\w+\s*\}\}")
UNDECIDED = r"(?i:t\.?b\.?[dac]\.?|to be (?:defined|decided|determined|confirmed|agreed))|TODO|\?+"
_BLANK = re.compile(rf"[#\[<(]?(?:{UNDECIDED}|{PLACEHOLDER.pattern})[\]>)]? ?(?:ms|s|%)?")
_BLANK_ENTRY = re.compile(rf", ?(?:{UNDECIDED}|{PLACEHOLDER.pattern})(?=,|$)")
_LAYOUT = re.compile(r"^\s*```\w*|[\s*_`|#•\\:.—–-]")


def is_blank(raw: str) -> bool:
    return _BLANK.fullmatch(to_short_text(raw)) is not None


def has_blank(raw: str) -> bool:
    return is_blank(raw) or PLACEHOLDER.search(raw) is not None


def remove_blank_entries(raw: str) -> str:
    """Turn `Web Shop, TBD` into `Web Shop`."""
    return _BLANK_ENTRY.sub("", raw)


def remove_blank_values(values: dict[str, Any]) -> None:
    for field, value in list(values.items()):
        if isinstance(value, str) and is_blank(value):
            del values[field]
        elif isinstance(value, list):
            values[field] = [entry for entry in value if not is_blank(str(entry))]


def is_template_text(line: str) -> bool:
    """Whether the template has this line or cell, in whatever layout."""
    if len(line) > MAX_VALUE_LENGTH:
        return False
    text = _LAYOUT.sub("", line).lower()
    return not text.strip("{},") or text in _load_template_lines()


@functools.cache
def _load_template_lines() -> frozenset[str]:
    text = (Path(__file__).parent.parent / "template_text.txt").read_text(encoding="utf-8")
    return frozenset(_LAYOUT.sub("", line).lower() for line in text.splitlines())


def find_untouched_sections(headings: Sequence[Heading], lines: Sequence[str]) -> Iterator[range]:
    """Yield the lines of each contract or event that has no name, and only the template's text."""
    ends = dict.fromkeys(range(1, 7), len(lines) + 1)
    for heading in reversed(headings):
        end = ends[heading.level]
        name = heading.title.partition(":")[2].removesuffix("(if applicable)")
        if has_blank(name) and all(map(is_template_text, lines[heading.line : end - 1])):
            yield range(heading.line, end)
        ends |= dict.fromkeys(range(heading.level, 7), heading.line)
