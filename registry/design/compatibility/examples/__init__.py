"""Finds a request, response or event that shows a breaking change: one version accepts it, and the other doesn't."""

import json
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from itertools import islice
from typing import Any, NamedTuple

from jsonschema.exceptions import ValidationError

from ..constraints import Difference
from ..effects import Direction, Example
from ..shapes import Shape, Shapes
from .validation import UnknownValidity, Validator
from .values import OTHER_NAME, ValueMaker

MAX_CANDIDATES = 60
MAX_LENGTH = 4_000


class Root(NamedTuple):
    """A whole value, such as the request body of an operation."""

    place: str
    old: Any
    new: Any
    direction: Direction


class Level(NamedTuple):
    """A pair of schemas on the way from a root to a change, and the step that leads further in."""

    old: Shape
    new: Shape
    step: str = ""
    """Such as `.name` for a property, `.*` for any other one, or `[0]` for an item."""


class ExampleFinder:
    def __init__(self, old: Shapes, new: Shapes, direction: Direction) -> None:
        self.is_old_written = direction.is_new_reader
        writers, readers = self._order(old, new)
        self.maker = ValueMaker(writers, direction.unsent_keyword)
        self.writer = Validator(writers.document, direction.unsent_keyword)
        self.reader = Validator(readers.document, direction.unsent_keyword)

    def find(self, root: Root, levels: Sequence[Level], difference: Difference) -> Example | None:
        """Find a value that shows the difference.

        `levels` begins with the pair that has the difference, and ends with the root's. Raises TooComplex.
        """
        written_schema, read_schema = self._order(root.old, root.new)
        for candidate in islice(self._list_candidates(levels[0], difference), MAX_CANDIDATES):
            value, path = self._wrap(candidate, levels[1:])
            text = json.dumps(value, ensure_ascii=False)
            if len(text) > MAX_LENGTH or (root.direction.is_text and not _is_plain_text(candidate, difference)):
                continue
            with suppress(UnknownValidity):
                errors = _flatten(self.reader.list_errors(read_schema, value))
                is_refused = any(_is_about(error, path, difference) for error in errors)
                if is_refused and not self.writer.list_errors(written_schema, value):
                    return Example(root.place, text, "old" if self.is_old_written else "new")
        return None

    def _order(self, old: Any, new: Any) -> tuple[Any, Any]:
        """Return the side that writes the value first."""
        return (old, new) if self.is_old_written else (new, old)

    def _list_candidates(self, level: Level, difference: Difference) -> Iterator[Any]:
        writer, reader = self._order(level.old, level.new)
        if difference.field:
            smallest = self.maker.make_object(writer)
            yield smallest
            yield smallest | {difference.field: self.maker.make_member(writer, difference.field)}
        if not difference.field or difference.keywords:
            yield from self.maker.list_variants(difference.alternative or writer, reader)

    def _wrap(self, value: Any, levels: Iterable[Level]) -> tuple[Any, list[str | int]]:
        """Return the smallest whole value that contains this one, and the path to it."""
        path: list[str | int] = []
        for old, new, step in levels:
            writer, _ = self._order(old, new)
            if step.startswith("."):
                name = OTHER_NAME if step == ".*" else step[1:]
                value = self.maker.make_object(writer) | {name: value}
                path.insert(0, name)
            elif step.startswith("["):
                index = int(step[1:-1] or 0)
                items = self.maker.make_list(writer, index + 1)
                value = [*items[:index], value, *items[index + 1 :]]
                path.insert(0, index)
            elif step and isinstance(value, dict):
                value = self.maker.make_object(writer) | value
        return value, path


def _is_plain_text(candidate: Any, difference: Difference) -> bool:
    """Null and an empty list aren't sent, and digits in a string would pass as a number."""
    is_number = isinstance(candidate, str) and candidate.isdecimal() and "type" in difference.keywords
    return candidate not in (None, [], {}) and not is_number


def _flatten(errors: Iterable[ValidationError]) -> Iterator[ValidationError]:
    for error in errors:
        yield error
        yield from _flatten(error.context or ())


def _is_about(error: ValidationError, path: list[str | int], difference: Difference) -> bool:
    """Whether the value is refused for this change, and not only for another one."""
    error_path = list(error.absolute_path)
    if difference.alternative:
        return error_path[: len(path)] == path
    if error_path != path or (difference.keywords and error.validator not in difference.keywords):
        return False
    return not difference.field or (not error.context and error.message.startswith(repr(difference.field)))
