"""Parses YAML into plain data within limits. Aliases count as if their values were repeated in the text."""

import math
import re
from dataclasses import dataclass, field
from typing import Any, NoReturn

import yaml

from ..record.findings import InvalidRecord
from .texts import HIDDEN, describe_unprintable, quote_short, refuse, refuse_at

MAX_LINES = 500_000
LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_UNPRINTABLE = re.compile("[^\t\n\r -~\x85\xa0-\ud7ff\ue000-\ufefe\uff00-\ufffd\U00010000-\U0010ffff]")


@dataclass(frozen=True, slots=True)
class Bounds:
    """The maximum size of a text, including the values that its aliases repeat."""

    characters: int
    values: int
    digits: int


@dataclass(slots=True)
class Lines:
    """Collects the line of each value by its location, down to a depth."""

    depth: int = 0
    by_path: dict[tuple[str | int, ...], int] = field(default_factory=dict)


def read_yaml(text: str, max_depth: int, bounds: Bounds, lines: Lines | None = None) -> Any:
    """Parse `text` into plain data. Raises InvalidRecord with line and column."""
    if match := _UNPRINTABLE.search(text.removeprefix("\ufeff")):
        refuse(
            describe_unprintable(match[0]), "Remove it.", text, text.index(match[0], 1 if text[:1] == "\ufeff" else 0)
        )
    try:
        return _DataBuilder(max_depth, bounds, lines or Lines()).build(text)
    except yaml.MarkedYAMLError as error:
        _refuse_syntax(error, text)
    except InvalidRecord:
        raise
    except ValueError, OverflowError, yaml.YAMLError:
        # The library reports no position for an escape such as \UFFFFFFFF, or a %YAML version with a thousand digits.
        refuse_at("contains an invalid escape or number", "Remove it.", 1, 1)


class _OpenCollection:
    """A list or mapping that is being parsed. In a mapping, `name` is the key of the next value, and `merging` the
    event of a `<<` key.
    """

    __slots__ = ("anchor", "is_mapping", "merging", "name", "path", "start_counts", "values")

    def __init__(self, values: Any, anchor: str | None, start_counts: tuple[int, int]) -> None:
        self.values = values
        self.is_mapping = isinstance(values, dict)
        self.anchor = anchor
        self.start_counts = start_counts
        self.name: str | None = None
        self.merging: Any = None
        self.path: tuple[str | int, ...] | None = None
        """The location, if the lines of its values are collected."""


@dataclass(frozen=True, slots=True)
class _AnchorTarget:
    """A value with an anchor, and the size that each alias adds."""

    value: Any
    values: int
    characters: int


class _DataBuilder:
    """Builds plain data from the parser's events without recursion. Refuses tags, and keeps dates as text."""

    def __init__(self, max_depth: int, bounds: Bounds, lines: Lines) -> None:
        self.lines = lines
        self.max_depth = max_depth
        self.bounds = bounds
        self.top: _OpenCollection | None = None
        self.open: list[_OpenCollection] = []
        self.roots: list[Any] = []
        self.anchors: dict[str, _AnchorTarget | None] = {}
        self.max_values = bounds.values
        self.values = 0
        self.characters = 0

    def build(self, text: str) -> Any:
        loader = LOADER(text)
        handlers = {
            yaml.SequenceStartEvent: self.start,
            yaml.MappingStartEvent: self.start,
            yaml.SequenceEndEvent: self.end_collection,
            yaml.MappingEndEvent: self.end_collection,
            yaml.AliasEvent: self.expand_alias,
            yaml.DocumentStartEvent: self.refuse_second_document,
        }
        next_event = loader.get_event
        scalar_type = yaml.ScalarEvent
        end_type = yaml.StreamEndEvent
        try:
            while (kind := (event := next_event()).__class__) is not end_type:
                if kind is scalar_type:
                    self.add_scalar(event)
                elif handle := handlers.get(kind):
                    handle(event)
        finally:
            loader.dispose()
        return self.roots[0] if self.roots else None

    def refuse_second_document(self, event: Any) -> None:
        if self.roots:
            _refuse(event, "a second document starts here", "Keep one document in a file.")

    def count(self, event: Any, values: int, characters: int) -> None:
        self.values += values
        self.characters += characters
        if self.values > self.bounds.values:
            _refuse(event, f"contains more than {self.bounds.values:,} values", "Send it as JSON, or split it.")
        if self.characters > self.bounds.characters:
            message = f"contains more than {self.bounds.characters:,} characters once its aliases (*) are written out"
            _refuse(event, message, "Repeat less.")

    def add_scalar(self, event: Any) -> None:
        # This is by far the most frequent event, so its cost determines how long refusing a text takes.
        text: str = event.value
        self.values += 1
        self.characters += len(text)
        if self.values > self.max_values:
            self.count(event, 0, 0)
        if event.tag is not None:
            _refuse_tag(event)
        if event.style == '"' and (match := HIDDEN.search(text)):
            _refuse(event, describe_unprintable(match[0]), "Remove it.")
        top = self.top
        value: Any = text
        if top is not None and top.name is None and top.is_mapping:
            self.set_key(text, event)
        else:
            # `implicit[0]` is the parser's flag for a scalar without quotes.
            if text[:1] in _SPECIAL and event.implicit[0]:
                value = _convert_plain_scalar(text, event, self.bounds.digits)
            if top is None:
                self.roots.append(value)
            elif top.is_mapping:
                top.values[top.name] = value
                top.name = None
            else:
                self.put(value, event)
        if event.anchor is not None:
            self.anchors[event.anchor] = _AnchorTarget(value, 1, len(text))

    def set_key(self, name: str, event: Any) -> None:
        """Set the key of the next value in a mapping."""
        top = self.open[-1]
        if name in top.values:
            _refuse(event, f"{quote_short(name)} occurs twice", "Keep one of the two.")
        if name == "<<" and event.__class__ is yaml.ScalarEvent and event.implicit[0]:
            top.merging = event
        top.name = name
        if top.path is not None:
            self.note_line((*top.path, name), event)

    def note_line(self, path: tuple[str | int, ...], event: Any) -> None:
        if len(self.lines.by_path) < MAX_LINES:
            self.lines.by_path[path] = event.start_mark.line + 1

    def put(self, value: Any, event: Any) -> None:
        top = self.top
        if top is None:
            self.roots.append(value)
        elif top.is_mapping:
            top.values[top.name] = value
            top.name = None
        else:
            if top.path is not None:
                self.note_line((*top.path, len(top.values)), event)
            top.values.append(value)

    def start(self, event: Any) -> None:
        self.count(event, 1, 0)
        top = self.top
        if event.tag is not None:
            _refuse_tag(event)
        if top is not None and top.name is None and top.is_mapping:
            _refuse(event, "a name must be plain text", "Write text before the colon; quote text with { or [.")
        if len(self.open) >= self.max_depth:
            _refuse(event, f"is nested more than {self.max_depth} levels deep", "Flatten it.")
        values: Any = {} if event.__class__ is yaml.MappingStartEvent else []
        path = self.get_next_path() if len(self.open) < self.lines.depth else None
        self.put(values, event)
        if event.anchor is not None:
            self.anchors[event.anchor] = None
        self.top = _OpenCollection(values, event.anchor, (self.values - 1, self.characters))
        self.top.path = path
        self.open.append(self.top)

    def get_next_path(self) -> tuple[str | int, ...]:
        top = self.top
        if top is None or top.path is None:
            return ()
        return (*top.path, len(top.values) if top.name is None else top.name)

    def end_collection(self, event: Any) -> None:
        collection = self.open.pop()
        self.top = self.open[-1] if self.open else None
        if collection.merging is not None:
            _merge(collection.values, collection.merging)
        if collection.anchor is not None:
            values, characters = collection.start_counts
            target = _AnchorTarget(collection.values, self.values - values, self.characters - characters)
            self.anchors[collection.anchor] = target

    def expand_alias(self, event: Any) -> None:
        """Repeat the value of an anchor. Its size is checked before it is copied."""
        if event.anchor not in self.anchors:
            _refuse(
                event,
                f"*{event.anchor[:40]} refers to an anchor (&) that is not defined before it",
                "Write the value out.",
            )
        target = self.anchors[event.anchor]
        if target is None:
            _refuse(event, f"*{event.anchor[:40]} is used inside its own value", "Write the value out.")
        self.count(event, target.values, target.characters)
        top = self.top
        if top is not None and top.name is None and top.is_mapping:
            if not isinstance(target.value, str):
                _refuse(event, "a name must be plain text", "Write the name out.")
            self.set_key(target.value, event)
            return
        if _measure_depth(target.value) + len(self.open) > self.max_depth:
            _refuse(event, f"is nested more than {self.max_depth} levels deep", "Flatten it.")
        self.put(deep_copy(target.value), event)


def deep_copy(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: deep_copy(child) for name, child in value.items()}
    return [deep_copy(child) for child in value] if isinstance(value, list) else value


def _measure_depth(value: Any) -> int:
    if not isinstance(value, dict | list):
        return 0
    children = value.values() if isinstance(value, dict) else value
    return 1 + max(map(_measure_depth, children), default=0)


def _merge(values: dict[str, Any], event: Any) -> None:
    """Merge the mappings that `<<` refers to. The mapping's own fields take precedence, then earlier mappings."""
    merge_value = values.pop("<<")
    sources = merge_value if isinstance(merge_value, list) else [merge_value]
    if not all(isinstance(source, dict) for source in sources):
        _refuse(event, "<< takes a mapping, or a list of them", "Write an alias (*) of a mapping after it.")
    own_values = dict(values)
    values.clear()
    for source in reversed(sources):
        values.update(source)
    values.update(own_values)


_SPECIAL = "~nNtTfF.+-0123456789"
"""First characters of plain scalars that may not be text. An empty scalar is null."""
_NULL = ("", "~", "null", "Null", "NULL")
_BOOLEANS = {"true": True, "True": True, "TRUE": True, "false": False, "False": False, "FALSE": False}
_INTEGER = re.compile(r"[-+]?(?:0|[1-9]\d*)")
"""Numbers with leading zeros, such as 010, are text, because they are usually codes."""
_FLOAT = re.compile(r"[-+]?(?:(?:0|[1-9]\d*)(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d{1,3})?")
_NOT_NUMBERS = re.compile(r"[-+]?\.(?:inf|Inf|INF)|\.(?:nan|NaN|NAN)")


def _convert_plain_scalar(text: str, event: Any, max_digits: int) -> Any:
    """Convert a plain scalar as in YAML 1.2: `no` and `2024-01-01` are text, but `true`, `3` and `1.5` are not."""
    if len(text) <= max_digits and text.isascii() and text.isdecimal() and (text[0] != "0" or text == "0"):
        return int(text)
    if text in _NULL:
        return None
    if text in _BOOLEANS:
        return _BOOLEANS[text]
    if _NOT_NUMBERS.fullmatch(text):
        _refuse(event, f"{text} is not a number that can be kept", "Write a number, or quote it.")
    is_integer = _INTEGER.fullmatch(text)
    if not is_integer and not _FLOAT.fullmatch(text):
        return text
    if len(text) > (max_digits if is_integer else 40) or math.isinf(float(text)):
        _refuse(event, "a number is too large or too exact to be kept", "Put it in quotes.")
    return int(text) if is_integer else float(text)


def _refuse(event: Any, message: str, fix: str) -> NoReturn:
    mark = event.start_mark
    refuse_at(message, fix, mark.line + 1 if mark else 1, mark.column + 1 if mark else 1)


def _refuse_tag(event: Any) -> NoReturn:
    _refuse(event, f"the tag {quote_short(event.tag)} is not allowed", "Remove it; put text in quotes.")


def _refuse_syntax(error: yaml.MarkedYAMLError, text: str) -> NoReturn:
    """Report a syntax error, with its actual cause if the line shows it."""
    mark = error.problem_mark or error.context_mark
    line_index, column = (mark.line, mark.column) if mark else (0, 0)
    lines = text.split("\n", line_index + 1)
    for number in (line_index, line_index - 1):
        line = lines[number] if 0 <= number < len(lines) else ""
        stripped_line = line.lstrip()
        for pattern, message, fix in _CAUSES:
            if pattern.match(line):
                refuse_at(message, fix, number + 1, len(line) - len(stripped_line) + 1)
    character = lines[line_index][column : column + 1] if line_index < len(lines) else ""
    if character and character in "`@%":
        refuse_at(f"{character} cannot begin a value", "Put the value in quotes.", line_index + 1, column + 1)
    parser_message = re.sub("^(?:did|could) not find expected", "expected", error.problem or "cannot be read")
    for fragment, message, fix in _PARSER_MESSAGES:
        if fragment in parser_message:
            refuse_at(message, fix, line_index + 1, column + 1)
    refuse_at(parser_message, "Fix the YAML there.", line_index + 1, column + 1)


_CAUSES = (
    (
        re.compile(r"[^#'\"]*:[\xa0\u2007\u202f\u3000]"),
        "a no-break space follows a colon; YAML needs a plain one",
        "Delete the space after the colon, and type it again.",
    ),
    (re.compile(r" *\t\s*\S"), "a tab indents this line; YAML takes spaces only", "Replace tabs with spaces."),
    (re.compile(r"\s*(?:```|~~~)"), "``` is not part of YAML", "Remove the lines that begin with ```."),
    (re.compile(r"\s*(?://|/\*)"), "a comment in YAML begins with #", "Write # before it, or remove it."),
)
_PARSER_MESSAGES = (
    # libyaml looks ahead, so it can reach its own limit before ours.
    ("maximum nesting depth", "is nested too deeply", "Flatten it."),
    (
        "mapping values are not allowed",
        "a colon is not expected here",
        "Put text that holds a colon in quotes, and indent names of one group alike.",
    ),
    (
        "expected key",
        "a name with a colon is expected here",
        "Put text with quotes or colons in quotes as a whole, and indent names of one group alike.",
    ),
    ("escape", "an escape names no character that can be kept", "Write the character itself, or remove it."),
    ("unexpected end of stream", "quoted text is not closed", "Close it with the quote that it begins with."),
)
