"""Makes up small values for a schema. They are only guesses: a validator decides."""

import math
from collections.abc import Iterator
from typing import Any

from ..budget import spend
from ..documents import as_list
from ..keywords import matches_pattern
from ..shapes import Shape, Shapes
from .patterns import guess_match

MAX_DEPTH = 8
MAX_SIZE = 1_100
"""The longest text or list that is made up."""
OTHER_NAME = "other"
"""A made-up name for a property that the schema doesn't declare."""
KINDS = ("object", "string", "integer", "number", "boolean", "array", "null")
TEXTS = {
    "date": "2026-01-31",
    "date-time": "2026-01-31T12:00:00Z",
    "time": "12:00:00Z",
    "duration": "PT1H",
    "email": "name@example.com",
    "uuid": "123e4567-e89b-42d3-a456-426614174000",
    "uri": "https://example.com",
    "ipv4": "192.0.2.1",
    "ipv6": "2001:db8::1",
}
_BOUNDS = ("minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum")


class ValueMaker:
    def __init__(self, shapes: Shapes, unsent_keyword: str) -> None:
        self.shapes = shapes
        self.unsent_keyword = unsent_keyword

    def make(self, schemas: list[Any], depth: int = 0) -> Any:
        """Return the smallest value."""
        forms = self.shapes.list_alternatives(self.shapes.build(schemas))
        if not forms or depth > MAX_DEPTH:
            return None
        spend(len(forms))
        form = min(forms, key=lambda form: (form.types == {"null"}, len(form.required_names)))
        if form.values:
            return next(iter(form.values.values()))
        return self._make_of_kind(form, next((kind for kind in KINDS if kind in form.implied_types), "null"), depth)

    def make_object(self, shape: Shape, depth: int = 0) -> dict[str, Any]:
        minimum = _find_size(shape, "minProperties")
        names = [name for name in shape.properties if name in shape.required_names]
        names += sorted(shape.required_names - set(names)) + list(shape.properties)[:minimum]
        return {name: self.make_member(shape, name, depth) for name in names if self._is_sent(shape, name)}

    def make_member(self, shape: Shape, name: str, depth: int = 0) -> Any:
        return self.make(shape.properties.get(name) or shape.get_all("additionalProperties"), depth + 1)

    def make_list(self, shape: Shape, size: int = 0, depth: int = 0) -> list[Any]:
        positions: list[Any] = next(filter(as_list, (*shape.get_all("prefixItems"), *shape.get_all("items"))), [])
        others = [schema for schema in shape.get_all("items") if not isinstance(schema, list)]
        size = max(size, _find_size(shape, "minItems"))
        return [self.make(positions[index : index + 1] or others, depth + 1) for index in range(size)]

    def list_variants(self, writer: Shape, reader: Shape) -> Iterator[Any]:
        """Yield values that the writer allows and that lie near the reader's limits, the simplest first."""
        forms = self.shapes.list_alternatives(writer)
        for form in forms:
            if form.values is not None:
                yield from sorted(form.values.values(), key=list((reader.values or {}).values()).__contains__)
            else:
                yield from (self._make_of_kind(form, kind, 0) for kind in KINDS if kind in form.implied_types)
        for form in forms:
            if form.values is None:
                yield from self._list_edges(form, reader)

    def _list_edges(self, form: Shape, reader: Shape) -> Iterator[Any]:
        types = form.implied_types
        if "string" in types:
            yield from (sign * size for size in _list_sizes(reader, "Length") for sign in "a1A")
            yield from (OTHER_NAME, "?", "")
        if "integer" in types:
            yield from (bound + step for bound in _list_numbers(reader, *_BOUNDS) for step in (0, 1, -1))
            yield from (*_list_numbers(form, "multipleOf", *_BOUNDS), 7, -1, 2**31, 2**32, 2**63)
        if "number" in types:
            smallest_number = _make_number(form, is_whole=True)
            yield from (smallest_number + step / 2 for step in _list_numbers(reader, "multipleOf"))
        if "boolean" in types:
            yield False
        if "array" in types:
            yield from (self.make_list(form, size) for size in (*_list_sizes(reader, "Items"), 1, 2))
        if "object" in types:
            smallest = self.make_object(form)
            names = [name for name in (OTHER_NAME, *form.properties) if self._is_sent(form, name)]
            yield from (smallest | {name: self.make_member(form, name)} for name in names)
            yield {name: self.make_member(form, name) for name in names[1:]}
        yield from (self._make_of_kind(form, kind, 0) for kind in KINDS if kind in form.types - types)

    def _make_of_kind(self, shape: Shape, kind: str, depth: int) -> Any:
        match kind:
            case "object":
                return self.make_object(shape, depth)
            case "array":
                return self.make_list(shape, 0, depth)
            case "string":
                return _make_text(shape)
            case "integer" | "number":
                return _make_number(shape, is_whole=kind == "integer")
        return True if kind == "boolean" else None

    def _is_sent(self, shape: Shape, name: str) -> bool:
        return not self.shapes.build(shape.properties.get(name, [])).has_flag(self.unsent_keyword)


def _make_text(shape: Shape) -> str:
    shortest = _find_size(shape, "minLength")
    longest = int(min(_list_numbers(shape, "maxLength"), default=MAX_SIZE))
    plain = next((TEXTS[str(name)] for name in shape.get_all("format") if str(name) in TEXTS), "text")
    plain = plain.ljust(shortest, "a")[:longest]
    patterns = list(map(str, shape.get_all("pattern")))
    if not patterns:
        return plain
    stated = [*shape.get_all("example"), *shape.get_all("default")]
    stated += [example for examples in shape.get_all("examples") for example in as_list(examples)]
    repeated = [sign * size for size in range(max(shortest, 1), shortest + 41) for sign in "a1A"]
    for text in (*stated, plain, *TEXTS.values(), guess_match(patterns[0]), *repeated):
        spend(5)
        is_right_length = isinstance(text, str) and shortest <= len(text) <= longest
        if is_right_length and all(matches_pattern(pattern, text) for pattern in patterns):
            return str(text)
    return plain


def _make_number(shape: Shape, *, is_whole: bool) -> float:
    lowest = max(_list_numbers(shape, "minimum", "exclusiveMinimum"), default=-math.inf)
    highest = min(_list_numbers(shape, "maximum", "exclusiveMaximum"), default=math.inf)
    step = next(filter(None, _list_numbers(shape, "multipleOf")), 1 if is_whole else 0.5)
    if step <= lowest:
        return min((lowest // step + 1) * step, highest)
    if step >= highest:
        return max((math.ceil(highest / step) - 1) * step, lowest)
    return step


def _list_numbers(shape: Shape, *keywords: str) -> list[float]:
    numbers = (number for keyword in keywords for number in shape.get_all(keyword))
    return [number for number in numbers if type(number) in (int, float) and abs(number) < 1e30]


def _find_size(shape: Shape, keyword: str) -> int:
    return int(min(max([0, *_list_numbers(shape, keyword)]), MAX_SIZE))


def _list_sizes(reader: Shape, noun: str) -> list[int]:
    sizes = [size - 1 for size in _list_numbers(reader, f"min{noun}")]
    sizes += [size + 1 for size in _list_numbers(reader, f"max{noun}")]
    return [int(size) for size in sizes if 0 <= size <= MAX_SIZE]
