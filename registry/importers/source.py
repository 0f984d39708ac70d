"""Parses JSON or YAML of other tools, with the line of each value."""

import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any

import yaml

from ..record.findings import InvalidRecord
from ..untrusted import MAX_LONG_DIGITS, parse_long_yaml, parse_untrusted
from .base import Path

__all__ = ["Source", "is_json", "read_source", "read_yaml", "without_comments"]

MAX_LINE_DEPTH = 9
MAX_JSON_SIZE = 2_000_000
MAX_FLOW_LENGTH = 200_000
_JSON_TOKENS = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"|[\[,]\s*|[\]{}:]|\n', re.DOTALL)
_COMMENT = r"//[^\n]*|/\*.*?(?:\*/|\Z)"
_IS_JSON = re.compile(rf"(?:\s|{_COMMENT})*+[\[{{]", re.DOTALL)
_BESIDE_JSON = re.compile(
    rf'(?P<string>"[^"\\]*(?:\\.[^"\\]*)*"?)|(?:{_COMMENT})(?:[ \n]*+(?:{_COMMENT}))*+|,(?=(?:\s|{_COMMENT})*+[\]}}])',
    re.DOTALL,
)
_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


class Source:
    """Plain data with the lines of its values. A value that is nested too deeply has the line of its container."""

    def __init__(self, value: Any, lines: Callable[[], dict[Path, int]]) -> None:
        self.value = value
        self._find = lines
        self._lines: dict[Path, int] | None = None

    def line_at(self, path: Path) -> int | None:
        """Return the line of a location, starting at 1."""
        if self._lines is None:
            self._lines = self._find()
        for length in range(min(len(path), MAX_LINE_DEPTH), 0, -1):
            if (found := self._lines.get(path[:length])) is not None:
                return found
        return None

    def resolve(self, reference: str) -> tuple[Any, Path] | None:
        """Return the target of a local `$ref`, such as #/components/schemas/Pet, and its location."""
        if not reference.startswith("#"):
            return None
        here, path = self.value, []
        for raw in reference[1:].split("/")[1:]:
            step: str | int = _unescaped(raw)
            if isinstance(here, list) and raw.isdecimal() and len(raw) < 6 and int(raw) < len(here):
                step = int(raw)
            elif not isinstance(here, Mapping) or step not in here:
                return None
            here = here[step]
            path.append(step)
        return here, tuple(path)


def read_source(text: str) -> Source:
    """Parse `text`. Raises InvalidRecord with line and column."""
    plain = text.removeprefix("\ufeff")
    if is_json(plain):
        try:
            value, plain = _read_json(plain)
        except InvalidRecord as refused:
            return _read_flow(plain, refused)
        return Source(value, lambda: dict(_json_lines(plain)))
    return read_yaml(text)


def is_json(text: str) -> bool:
    """Whether the text starts like JSON, ignoring comments."""
    return _IS_JSON.match(text) is not None


def read_yaml(text: str) -> Source:
    """Parse `text` as YAML, whatever it starts with. Raises InvalidRecord with line and column."""
    value = parse_long_yaml(text)
    return Source(value, lambda: dict(_yaml_lines(text)))


def _read_flow(text: str, refused: InvalidRecord) -> Source:
    """Parse YAML in braces, whose names need no quotes: `{openapi: 3.1.0}`. If that fails, raise the JSON error."""
    if len(text) > MAX_FLOW_LENGTH or "double quotes" not in refused.problems[0].message:
        raise refused
    try:
        return read_yaml(text)
    except InvalidRecord:
        raise refused from None


def _read_json(text: str) -> tuple[Any, str]:
    """Return the data and the text that was parsed, which has no comments."""
    try:
        return parse_untrusted(text, max_bytes=MAX_JSON_SIZE, max_digits=MAX_LONG_DIGITS), text
    except InvalidRecord:
        bare = without_comments(text)
        if bare == text:
            raise
    return parse_untrusted(bare, max_bytes=MAX_JSON_SIZE, max_digits=MAX_LONG_DIGITS), bare


def without_comments(text: str) -> str:
    """Remove comments and trailing commas, which some editors allow in JSON. Positions in the text stay the same."""
    return _BESIDE_JSON.sub(lambda found: found["string"] or _blanked(found[0]), text)


def _blanked(text: str) -> str:
    return "\n".join([" " * len(line) for line in text.split("\n")])


def _unescaped(step: str) -> str:
    plain = re.sub("%([0-9A-Fa-f]{2})", lambda found: chr(int(found[1], 16)), step)
    return plain.replace("~1", "/").replace("~0", "~")


def _json_lines(text: str) -> Iterator[tuple[Path, int]]:
    """Yield the locations in valid JSON with their lines."""
    line, path, name = 1, list[str | int](), ""
    for token in _JSON_TOKENS.finditer(text):
        line += token[0].count("\n")
        match token[0].rstrip():
            case "":
                pass
            case "{":
                path.append("")
            case "[":
                path.append(0)
                yield from _place(path, line)
            case "}" | "]":
                path.pop()
            case ",":
                if path and isinstance(path[-1], int):
                    path[-1] += 1
                    yield from _place(path, line)
            case ":":
                path[-1] = name
                yield from _place(path, line)
            case string:
                name = _plain(string)


def _place(path: list[str | int], line: int) -> Iterator[tuple[Path, int]]:
    if len(path) <= MAX_LINE_DEPTH:
        yield tuple(path), line


def _plain(string: str) -> str:
    return str(parse_untrusted(string)) if "\\" in string else string[1:-1]


def _yaml_lines(text: str) -> Iterator[tuple[Path, int]]:
    """Yield the locations in valid YAML with their lines."""
    path: list[str | int | None] = []
    for event in yaml.parse(text, Loader=_LOADER):
        if isinstance(event, yaml.CollectionEndEvent):
            path.pop()
            _end_value(path)
        elif isinstance(event, yaml.NodeEvent):
            if path and path[-1] is None:
                path[-1] = event.value if isinstance(event, yaml.ScalarEvent) else ""
                yield from _known(path, event)
                continue
            if path and isinstance(path[-1], int):
                path[-1] += 1
                yield from _known(path, event)
            _step(path, event)


def _step(path: list[str | int | None], event: yaml.NodeEvent) -> None:
    match event:
        case yaml.MappingStartEvent():
            path.append(None)
        case yaml.SequenceStartEvent():
            path.append(-1)
        case _:
            _end_value(path)


def _end_value(path: list[str | int | None]) -> None:
    """After a value, a mapping expects its next name."""
    if path and isinstance(path[-1], str):
        path[-1] = None


def _known(path: list[str | int | None], event: yaml.NodeEvent) -> Iterator[tuple[Path, int]]:
    if len(path) <= MAX_LINE_DEPTH:
        mark: Any = event.start_mark
        yield tuple(step if step is not None else "" for step in path), mark.line + 1
