"""Finds the lines of values in valid JSON. Only the lists and objects that are asked about are looked into."""

import json
import re

from ..base import Path

__all__ = ["JsonLines"]

MAX_MEMBERS = 200_000
_SEPARATORS = re.compile(r"[\s,:]*")
# Discarding objects at once keeps skipped values from taking memory.
_DECODER = json.JSONDecoder(object_pairs_hook=len)
Member = tuple[int, int, int]
"""The line where a member begins, and the line and position of its value."""


class JsonLines:
    def __init__(self, text: str) -> None:
        self._text = text
        self._members: dict[int, dict[str | int, Member]] = {}

    def get(self, path: Path) -> int | None:
        """Return the line of a location, or None if it doesn't exist."""
        position = self._skip_separators(0)
        member: Member | None = (1, self._text.count("\n", 0, position) + 1, position)
        for step in path:
            member = member and self._scan_members(*member[1:]).get(step)
        return member[0] if member else None

    def _scan_members(self, line: int, start: int) -> dict[str | int, Member]:
        text = self._text
        if start in self._members or text[start] not in "[{":
            return self._members.get(start, {})
        members = self._members[start] = {}
        counted_to, position = start, self._skip_separators(start + 1)
        while text[position] not in "]}" and len(members) < MAX_MEMBERS:
            line += text.count("\n", counted_to, position)
            counted_to = position
            key, end = _DECODER.raw_decode(text, position) if text[start] == "{" else (len(members), position)
            value = self._skip_separators(end)
            members[key] = (line, line + text.count("\n", position, value), value)
            position = self._skip_separators(_DECODER.raw_decode(text, value)[1])
        return members

    def _skip_separators(self, position: int) -> int:
        match = _SEPARATORS.match(self._text, position)
        return match.end() if match else position
