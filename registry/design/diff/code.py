"""Compares the meaning of two source texts."""

import json

from ..record.findings import InvalidRecord
from ..untrusted import parse_untrusted


def is_equivalent(before: str, after: str, language: str) -> bool:
    """Whether only the formatting differs: in JSON the order of keys and whitespace, otherwise indentation and blank
    lines.
    """
    if language == "markdown":
        return False
    if language != "json":
        return _normalize_lines(before) == _normalize_lines(after)
    meaning = _normalize_json(before)
    return meaning is not None and meaning == _normalize_json(after)


def _normalize_lines(text: str) -> list[str]:
    return [line for raw_line in text.splitlines() if (line := raw_line.strip())]


def _normalize_json(text: str) -> str | None:
    """Return normalized JSON as text, because `true` equals 1 in Python. Return None if the text isn't valid JSON."""
    try:
        return json.dumps(parse_untrusted(text), sort_keys=True)
    except InvalidRecord:
        return None
