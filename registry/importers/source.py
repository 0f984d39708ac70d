"""Parses JSON or YAML of other tools, with the line of each value."""

import itertools
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any, cast
from urllib.parse import unquote

import yaml

from ..record.findings import InvalidRecord
from ..untrusted import MAX_LONG_DIGITS, parse_long_yaml, parse_untrusted
from .base import OTHER_FILE, Ledger, Path, pointer
from .files import MAX_FILE_SIZE

__all__ = ["Source", "as_written", "is_json", "read_source", "read_yaml", "without_comments"]

MAX_LINE_DEPTH = 9
LONG_TEXT, MAX_LINE_DEPTH_IN_LONG_TEXT = 2_000_000, 4
MAX_LINES_KNOWN = 500_000
MAX_REFERENCES_IN_A_ROW = 20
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
        self.others: dict[str, Source] = {}
        """The files that references lead to, by path."""
        self.moved: dict[Path, Path] = {}
        """Where values are written that were converted, or inserted from another file."""

    def ledger(self) -> Ledger:
        """Return a ledger for locations in this source."""
        return Ledger(self.line_at, lambda path: pointer(self._written_at(path)[1]), self.file_at)

    def file_at(self, path: Path) -> str:
        """Return the file of a location, or "" for the main file."""
        return self._written_at(path)[0]

    def _written_at(self, path: Path) -> tuple[str, Path]:
        if start := next((path[:length] for length in (4, 3, 2, 1) if path[:length] in self.moved), None):
            path = (*self.moved[start], *path[len(start) :])
        if len(path) > 2 and path[0] == OTHER_FILE and path[1] in self.others:
            return str(path[1]), path[3:]
        return "", path

    def line_at(self, path: Path) -> int | None:
        """Return the line of a location, starting at 1."""
        file, path = self._written_at(path)
        if file:
            return self.others[file].line_at(path) or 1
        if self._lines is None:
            self._lines = self._find()
        for length in range(min(len(path), MAX_LINE_DEPTH), 0, -1):
            if (found := self._lines.get(path[:length])) is not None:
                return found
        return None

    def resolve(self, reference: str) -> tuple[Any, Path] | None:
        """Return the target of a local `$ref`, such as #/components/schemas/Pet, and its location."""
        if reference != "#" and not reference.startswith("#/"):
            return None
        here, path, steps = self.value, list[str | int](), reference.split("/")[1:]
        if len(steps) > 2 and steps[0] == OTHER_FILE and (other := self.others.get(_unescaped(steps[1]))):
            here, path, steps = other.value, [*map(_unescaped, steps[:3])], steps[3:]
        for raw in steps:
            step: str | int = _unescaped(raw)
            if isinstance(here, list) and raw.isdecimal() and len(raw) < 6 and int(raw) < len(here):
                step = int(raw)
            elif not isinstance(here, Mapping) or step not in here:
                return None
            here = here[step]
            path.append(step)
        return here, tuple(path)

    def followed(self, value: Any, path: Path) -> tuple[Any, Path]:
        """Follow the `$ref`s of a value as far as they lead."""
        for _ in range(MAX_REFERENCES_IN_A_ROW):
            reference = value.get("$ref") if isinstance(value, dict) else None
            if not isinstance(reference, str) or (found := self.resolve(reference)) is None:
                break
            value, path = found
        return value, path


def as_written(reference: str) -> str:
    """Return a reference to another file in the usual form: schemas.yaml#/Pet."""
    steps = reference.split("/")
    return (
        "/".join([f"{_unescaped(steps[2])}#", *steps[4:]]) if len(steps) > 3 and steps[1] == OTHER_FILE else reference
    )


def read_source(text: str, *, is_one_of_many: bool = False) -> Source:
    """Parse `text`. Raises InvalidRecord with line and column."""
    plain = text.removeprefix("\ufeff")
    if is_json(plain):
        try:
            value, plain = _read_json(plain)
        except InvalidRecord as refused:
            return _read_flow(plain, refused)
        return Source(value, lambda: _kept(_json_lines(plain), plain))
    return read_yaml(text, is_one_of_many=is_one_of_many)


def is_json(text: str) -> bool:
    """Whether the text starts like JSON, ignoring comments."""
    return _IS_JSON.match(text) is not None


def read_yaml(text: str, *, is_one_of_many: bool = False) -> Source:
    """Parse `text` as YAML, whatever it starts with. Raises InvalidRecord with line and column."""
    value = parse_long_yaml(text, max_bytes=MAX_FILE_SIZE, is_one_of_many=is_one_of_many)
    return Source(value, lambda: _kept(_yaml_lines(text), text))


def _kept(lines: Iterator[tuple[Path, int]], text: str) -> dict[Path, int]:
    depth = MAX_LINE_DEPTH_IN_LONG_TEXT if len(text) > LONG_TEXT else MAX_LINE_DEPTH
    return dict(itertools.islice((each for each in lines if len(each[0]) <= depth), MAX_LINES_KNOWN))


def _read_flow(text: str, refused: InvalidRecord) -> Source:
    """Parse YAML in braces, whose names need no quotes: `{openapi: 3.1.0}`. If that fails, raise the JSON error."""
    if len(text) > MAX_FLOW_LENGTH or "double quotes" not in refused.problems[0].message:
        raise refused
    try:
        return read_yaml(text, is_one_of_many=True)
    except InvalidRecord:
        raise refused from None


def _read_json(text: str) -> tuple[Any, str]:
    """Return the data and the text that was parsed, which has no comments."""
    try:
        return parse_untrusted(text, max_bytes=MAX_FILE_SIZE, max_digits=MAX_LONG_DIGITS), text
    except InvalidRecord:
        bare = without_comments(text)
        if bare == text:
            raise
    return parse_untrusted(bare, max_bytes=MAX_FILE_SIZE, max_digits=MAX_LONG_DIGITS), bare


def without_comments(text: str) -> str:
    """Remove comments and trailing commas, which some editors allow in JSON. Positions in the text stay the same."""
    return _BESIDE_JSON.sub(lambda found: found["string"] or _blanked(found[0]), text)


def _blanked(text: str) -> str:
    return "\n".join([" " * len(line) for line in text.split("\n")])


def _unescaped(step: str) -> str:
    return unquote(step).replace("~1", "/").replace("~0", "~")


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
        yield cast("Path", tuple(path)), mark.line + 1
