"""Parses JSON or YAML of other tools, with the line of each value."""

import json
import re
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import unquote

from registry.design.record.findings import InvalidRecord
from registry.design.untrusted import MAX_LONG_DIGITS, Lines, parse_long_yaml, parse_untrusted

from ..base import OTHER_FILE, Path
from ..report import ImportReport, to_json_pointer
from .files import MAX_FILE_SIZE

MAX_LINE_DEPTH = 9
LONG_TEXT = 2_000_000
MAX_LINE_DEPTH_IN_LONG_TEXT = 4
MAX_REFERENCES_IN_A_ROW = 20
MAX_DETOURS = 5
"""How many other references a reference may pass through, as in #/channels/a/messages/b with a in another file."""
MAX_FLOW_LENGTH = 200_000
_COMMENT = r"//[^\n]*|/\*.*?(?:\*/|\Z)"
_IS_JSON = re.compile(rf"(?:\s|{_COMMENT})*+[\[{{]", re.DOTALL)
_JSON_EXTRAS = re.compile(
    rf'(?P<string>"[^"\\]*(?:\\.[^"\\]*)*"?)|(?:{_COMMENT})(?:[ \n]*+(?:{_COMMENT}))*+|,(?=(?:\s|{_COMMENT})*+[\]}}])',
    re.DOTALL,
)
MAX_MEMBERS = 200_000
_SEPARATORS = re.compile(r"[\s,:]*")
# Discarding objects at once keeps skipped values from taking memory.
_DECODER = json.JSONDecoder(object_pairs_hook=len)
Member = tuple[int, int, int]
"""The line where a member begins, and the line and position of its value."""


class JsonLines:
    """Finds the lines of values in valid JSON. Only the lists and objects that are asked about are looked into."""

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
        counted_to = start
        position = self._skip_separators(start + 1)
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


class Source:
    """Plain data with the lines of its values. A value that is nested too deeply has the line of its container."""

    def __init__(self, value: Any, find_line: Callable[[Path], int | None] = lambda path: None) -> None:
        self.value = value
        self._find_line = find_line
        self.others: dict[str, Source] = {}
        """The files that references lead to, by path."""
        self.moved: dict[Path, Path] = {}
        """Where values are written that were converted, or inserted from another file."""

    def create_report(self) -> ImportReport:
        return ImportReport(self.get_line, lambda path: to_json_pointer(self._locate_original(path)[1]), self.get_file)

    def get_file(self, path: Path) -> str:
        """Return the file of a location, or "" for the main file."""
        return self._locate_original(path)[0]

    def _locate_original(self, path: Path) -> tuple[str, Path]:
        if start := next((path[:length] for length in (4, 3, 2, 1) if path[:length] in self.moved), None):
            path = (*self.moved[start], *path[len(start) :])
        if len(path) > 2 and path[0] == OTHER_FILE and path[1] in self.others:
            return str(path[1]), path[3:]
        return "", path

    def get_line(self, path: Path) -> int | None:
        """Return the line of a location, starting at 1."""
        file, path = self._locate_original(path)
        if file:
            return self.others[file].get_line(path) or 1
        for length in range(min(len(path), MAX_LINE_DEPTH), 0, -1):
            if (line := self._find_line(path[:length])) is not None:
                return line
        return None

    def resolve(self, reference: str, detours: int = MAX_DETOURS) -> tuple[Any, Path] | None:
        """Return the target of a local `$ref`, such as #/components/schemas/Pet, and its location."""
        if reference != "#" and not reference.startswith("#/"):
            return None
        node = self.value
        path = list[str | int]()
        steps = reference.split("/")[1:]
        if len(steps) > 2 and steps[0] == OTHER_FILE and (other := self.others.get(_unescape(steps[1]))):
            node = other.value
            path = [*map(_unescape, steps[:3])]
            steps = steps[3:]
        for index, raw in enumerate(steps):
            step: str | int = _unescape(raw)
            if isinstance(node, list) and raw.isdecimal() and len(raw) < 6 and int(raw) < len(node):
                step = int(raw)
            elif not isinstance(node, Mapping) or step not in node:
                detour = node.get("$ref") if isinstance(node, Mapping) and detours else None
                rest = "/".join(steps[index:])
                return self.resolve(f"{detour}/{rest}", detours - 1) if isinstance(detour, str) else None
            node = node[step]
            path.append(step)
        return node, tuple(path)

    def follow_with_path(self, value: Any, path: Path) -> tuple[Any, Path]:
        """Follow the `$ref`s of a value as far as they lead."""
        for _ in range(MAX_REFERENCES_IN_A_ROW):
            reference = value.get("$ref") if isinstance(value, dict) else None
            if not isinstance(reference, str) or (target := self.resolve(reference)) is None:
                break
            value, path = target
        return value, path

    def follow(self, value: Any) -> Any:
        """Return the value that `$ref`s lead to."""
        return self.follow_with_path(value, ())[0]


def format_reference(reference: str) -> str:
    """Return a reference to another file in the usual form: schemas.yaml#/Pet."""
    steps = reference.split("/")
    return "/".join([f"{_unescape(steps[2])}#", *steps[4:]]) if len(steps) > 3 and steps[1] == OTHER_FILE else reference


def read_source(text: str, *, is_one_of_many: bool = False) -> Source:
    """Parse `text`. Raises InvalidRecord with line and column."""
    body = text.removeprefix("\ufeff")
    if is_json(body):
        try:
            value, body = _read_json(body)
        except InvalidRecord as error:
            return _read_flow(body, error)
        return Source(value, JsonLines(body).get)
    return read_yaml(text, is_one_of_many=is_one_of_many)


def is_json(text: str) -> bool:
    """Whether the text starts like JSON, ignoring comments."""
    return _IS_JSON.match(text) is not None


def read_yaml(text: str, *, is_one_of_many: bool = False) -> Source:
    """Parse `text` as YAML, whatever it starts with. Raises InvalidRecord with line and column."""
    lines = Lines(MAX_LINE_DEPTH_IN_LONG_TEXT if len(text) > LONG_TEXT else MAX_LINE_DEPTH)
    value = parse_long_yaml(text, max_bytes=MAX_FILE_SIZE, is_one_of_many=is_one_of_many, lines=lines)
    return Source(value, lines.by_path.get)


def _read_flow(text: str, json_error: InvalidRecord) -> Source:
    """Parse YAML in braces, whose names need no quotes: `{openapi: 3.1.0}`. If that fails, raise the JSON error."""
    if len(text) > MAX_FLOW_LENGTH or "double quotes" not in json_error.problems[0].message:
        raise json_error
    try:
        return read_yaml(text, is_one_of_many=True)
    except InvalidRecord:
        raise json_error from None


def _read_json(text: str) -> tuple[Any, str]:
    """Return the data and the text that was parsed, which has no comments."""
    try:
        return parse_untrusted(text, max_bytes=MAX_FILE_SIZE, max_digits=MAX_LONG_DIGITS), text
    except InvalidRecord:
        stripped = strip_comments(text)
        if stripped == text:
            raise
    return parse_untrusted(stripped, max_bytes=MAX_FILE_SIZE, max_digits=MAX_LONG_DIGITS), stripped


def strip_comments(text: str) -> str:
    """Remove comments and trailing commas, which some editors allow in JSON. Positions in the text stay the same."""
    return _JSON_EXTRAS.sub(lambda match: match["string"] or re.sub(".", " ", match[0]), text)


def _unescape(step: str) -> str:
    return unquote(step.replace("%00", "%2500")).replace("~1", "/").replace("~0", "~")
