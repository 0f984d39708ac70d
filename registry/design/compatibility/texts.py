"""Compares the types of a parameter or header. Its value travels as text, so `7` is a string as well as a number."""

import re
from typing import Any

from .constraints import Difference, format_types
from .documents import to_json
from .effects import Direction
from .keywords import Inner
from .shapes import Shape, Shapes

SCALARS = frozenset({"string", "integer", "number", "boolean"})
_TEXTS = {"integer": r"-?\d+", "number": r"-?\d+(\.\d+)?", "boolean": "true|false", "string": "(?s:.*)"}
_LIMITS = frozenset(
    {"pattern", "format", "minLength", "maxLength", "not", "if", "contentEncoding", "multipleOf"}
    | {"minimum", "maximum", "exclusiveMinimum", "exclusiveMaximum"}
)


def compare_as_text(
    old: Shape, new: Shape, shapes: tuple[Shapes, Shapes], direction: Direction
) -> list[Difference | Inner]:
    """Return the differences of a value that travels as text, or nothing if the rules for JSON judge it rightly."""
    before, after = (
        [form for form in side.list_alternatives(shape) if form.types != {"null"}]
        for side, shape in zip(shapes, (old, new), strict=True)
    )
    writers, readers = (before, after) if direction.is_new_reader else (after, before)
    if _join_types(writers) <= _join_types(readers) or not _join_types(writers) <= SCALARS:
        return []
    what = f"is now {format_types(_join_types(after))} instead of {format_types(_join_types(before))}"
    if len(readers) == 1 and _takes_one_item(readers[0]):
        # A single value also passes as a list of one. The flag selects the reader's side: 0 is old, and 1 is new.
        items = shapes[direction.is_new_reader].build(readers[0].get_all("items"))
        return [Difference(what), Inner(old, items, " ") if direction.is_new_reader else Inner(items, new, " ")]
    old_default, new_default = (list(map(_to_text, shape.get_all("default")[:1])) for shape in (old, new))
    if old_default and new_default and old_default != new_default:
        return []
    if all(any(_reads(reader, writer) for reader in readers) for writer in writers):
        return [Difference(what)]
    if any(
        "string" in reader.types and reader.values is None and "format" not in reader.keywords for reader in readers
    ):
        return [Difference(what, unknown="The registry can't tell whether each value meets the limits of the text")]
    return []


def _join_types(forms: list[Shape]) -> frozenset[str]:
    return frozenset[str]().union(*(form.implied_types for form in forms)) - {"null"}


def _takes_one_item(reader: Shape) -> bool:
    is_plain = reader.keywords.keys().isdisjoint({"prefixItems", "contains", "enum", "const"})
    return (
        is_plain and _join_types([reader]) == {"array"} and all(size in (0, 1) for size in reader.get_all("minItems"))
    )


def _reads(reader: Shape, writer: Shape) -> bool:
    """Whether the reader is certain to accept each text that the writer can send."""
    written_texts, read_texts = _list_texts(writer), _list_texts(reader)
    if read_texts is not None:
        return written_texts is not None and written_texts <= read_texts
    if not _LIMITS.isdisjoint(reader.keywords):
        return False
    if written_texts is None:
        return "string" in reader.types
    return all(any(re.fullmatch(_TEXTS[kind], text) for kind in reader.types & SCALARS) for text in written_texts)


def _list_texts(shape: Shape) -> set[str] | None:
    if shape.values is not None:
        return {_to_text(value) for value in shape.values.values() if value is not None}
    return {"true", "false"} if _join_types([shape]) == {"boolean"} else None


def _to_text(value: Any) -> str:
    return value if isinstance(value, str) else to_json(value)
