"""Shows a JSON Schema as a table of its properties, with their types, whether they are required, ranges and
descriptions.
"""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from functools import lru_cache
from typing import Any

from ..phrases import join_first, shorten_text
from .schema_traversal import Definitions, get_list, get_object
from .schemas import read

MAX_ROWS = 150
MAX_STEPS = 3_000
"""The maximum number of visited schemas, because references can double that number at every level."""
MAX_DEPTH = 8
MAX_RANGE_LENGTH = 200
_BOUNDS = (
    ("minimum", "at least {}"),
    ("exclusiveMinimum", "more than {}"),
    ("maximum", "at most {}"),
    ("exclusiveMaximum", "less than {}"),
    ("multipleOf", "a multiple of {}"),
    ("pattern", "matches {}"),
    ("contentEncoding", "encoded as {}"),
    ("contentMediaType", "holds {}"),
)
_SIZES = (
    ("minLength", "maxLength", "character"),
    ("minItems", "maxItems", "item"),
    ("minProperties", "maxProperties", "property"),
)
_FLAGS = (
    ("uniqueItems", "all different"),
    ("readOnly", "read only"),
    ("writeOnly", "write only"),
    ("deprecated", "deprecated"),
)
_ALTERNATIVES = (("oneOf", "one of"), ("anyOf", "any of"))


@dataclass(frozen=True, slots=True)
class Row:
    """One row of the table. `depth` is the level of nesting."""

    name: str
    type: str
    is_required: bool = False
    range: str = ""
    """The allowed values in words, such as "1 to 10"."""
    doc: str = ""
    depth: int = 0
    is_way: bool = False
    """Whether the row heads one alternative of `oneOf` or `anyOf`, and is no property."""


@dataclass(frozen=True, slots=True)
class Table:
    """The rows, and whether more rows were left out."""

    rows: tuple[Row, ...] = ()
    is_cut: bool = False

    @property
    def has_details(self) -> bool:
        """Whether any property has more information than its type."""
        return any(row.doc or row.range for row in self.rows)


@lru_cache(maxsize=256)
def build_table(text: str, max_rows: int = MAX_ROWS) -> Table:
    """Return the table for the text of a schema. It has no rows if the schema is invalid or describes no content."""
    parsed = read(text)
    if parsed.problem or not isinstance(parsed.value, dict):
        return Table()
    rows: list[Row] = []
    builder = _TableBuilder(parsed.value)
    for row in builder.iter_rows():
        if len(rows) == max_rows:
            return Table(tuple(rows), is_cut=True)
        rows.append(row)
    return Table(tuple(rows), is_cut=builder.steps > MAX_STEPS)


class _TableBuilder:
    """Walks through a schema. `chain` has the references on the way to a row, so that a recursive type ends."""

    def __init__(self, schema: dict[str, Any]) -> None:
        self.schema = schema
        self.definitions = Definitions(schema)
        self.steps = 0

    def iter_rows(self) -> Iterator[Row]:
        schema, chain = self.definitions.follow(self.schema)
        child_rows = self.iter_nested_rows(schema, 0, chain)
        first = next(child_rows, None)
        if (first is None or _is_list(schema)) and (type_ := self.describe_type(schema)):
            yield Row("(the whole)", type_, range=_describe_range(schema), doc=_get_doc(schema))
        if first is not None:
            yield first
            yield from child_rows

    def iter_nested_rows(self, schema: Any, depth: int, chain: tuple[str, ...]) -> Iterator[Row]:
        """Yield the rows below a schema, for its properties, those of its items, and its alternatives."""
        self.steps += 1
        if not isinstance(schema, dict) or depth > MAX_DEPTH or self.steps > MAX_STEPS:
            return
        yield from self.iter_property_rows(schema, depth, chain)
        inner, refs = self.definitions.follow(schema.get("items"))
        if not set(refs) & set(chain):
            yield from self.iter_nested_rows(inner, depth, (*chain, *refs))
        for index, subschema in enumerate(get_list(schema, "prefixItems")):
            yield from self.iter_field_rows(f"[{index}]", subschema, depth, chain, is_required=False)
        yield from self.iter_alternative_rows(schema, depth, chain)

    def iter_property_rows(self, schema: dict[str, Any], depth: int, chain: tuple[str, ...]) -> Iterator[Row]:
        required = {name for name in get_list(schema, "required") if isinstance(name, str)}
        for name, inner in get_object(schema, "properties").items():
            yield from self.iter_field_rows(name, inner, depth, chain, is_required=name in required)
        for pattern, inner in get_object(schema, "patternProperties").items():
            yield from self.iter_field_rows(f"/{pattern}/", inner, depth, chain, is_required=False)
        if get_object(schema, "additionalProperties"):
            name = "(any other name)" if "properties" in schema else "(any name)"
            yield from self.iter_field_rows(name, schema["additionalProperties"], depth, chain, is_required=False)
        for subschema in get_list(schema, "allOf"):
            inner, refs = self.definitions.follow(subschema)
            if not set(refs) & set(chain):
                yield from self.iter_nested_rows(inner, depth, (*chain, *refs))

    def iter_field_rows(
        self, name: str, schema: Any, depth: int, chain: tuple[str, ...], *, is_required: bool
    ) -> Iterator[Row]:
        inner, refs = self.definitions.follow(schema)
        if not isinstance(inner, dict):
            yield Row(name, "nothing" if inner is False else "anything", is_required, depth=depth)
            return
        is_seen = bool(set(refs) & set(chain))
        type_ = self.describe_type(inner)
        if is_seen:
            type_ = f"{type_}, as above" if type_ else "as above"
        yield Row(name, type_ or "anything", is_required, _describe_range(inner), _get_doc(inner), depth)
        if not is_seen:
            yield from self.iter_nested_rows(inner, depth + 1, (*chain, *refs))

    def iter_alternative_rows(self, schema: dict[str, Any], depth: int, chain: tuple[str, ...]) -> Iterator[Row]:
        for keyword, label in _ALTERNATIVES:
            alternatives = [self.definitions.follow(subschema) for subschema in get_list(schema, keyword)]
            if not any(_has_children(subschema) for subschema, _ in alternatives):
                continue
            for number, (subschema, refs) in enumerate(alternatives, start=1):
                name = _get_text(subschema, "title") or _get_reference_name(refs) or f"form {number}"
                yield Row(
                    f"{label}: {name}",
                    self.describe_type(subschema) or "anything",
                    doc=_get_doc(subschema),
                    depth=depth,
                    is_way=True,
                )
                if not set(refs) & set(chain):
                    yield from self.iter_nested_rows(subschema, depth + 1, (*chain, *refs))

    def describe_type(self, schema: Any, depth: int = 0) -> str:
        """Return the type of a schema in words, or an empty string if it has none."""
        if not isinstance(schema, dict):
            return ""
        if "const" in schema:
            return json.dumps(schema["const"], ensure_ascii=False)[:80]
        kind = schema.get("type")
        if isinstance(kind, list):
            return " or ".join(str(name) for name in kind) + _describe_format(schema)
        if kind == "array" and depth < MAX_DEPTH:
            inner, _ = self.definitions.follow(schema.get("items"))
            item_type = self.describe_type(inner, depth + 1)
            return f"list of {item_type}" if item_type else "list"
        if isinstance(kind, str):
            return kind + _describe_format(schema)
        return self._infer_type(schema, depth)

    def _infer_type(self, schema: dict[str, Any], depth: int) -> str:
        for keyword, _ in _ALTERNATIVES:
            alternatives = [self.definitions.follow(subschema)[0] for subschema in get_list(schema, keyword)[:8]]
            types = [self.describe_type(subschema, depth + 1) for subschema in alternatives] if depth < 3 else []
            if types and all(types):
                return " or ".join(dict.fromkeys(types))[:120]
        for subschema in get_list(schema, "allOf")[:8]:
            if depth < MAX_DEPTH and (type_ := self.describe_type(self.definitions.follow(subschema)[0], depth + 1)):
                return type_
        if "properties" in schema:
            return "object"
        return "" if "enum" not in schema else " or ".join(dict.fromkeys(map(_get_json_type, get_list(schema, "enum"))))


def _has_children(schema: Any) -> bool:
    return isinstance(schema, dict) and any(
        name in schema for name in ("properties", "patternProperties", "items", "allOf", "oneOf", "anyOf")
    )


def _is_list(schema: Any) -> bool:
    return isinstance(schema, dict) and schema.get("type") == "array"


def _get_text(schema: Any, name: str) -> str:
    value = schema.get(name) if isinstance(schema, dict) else None
    return value if isinstance(value, str) else ""


def _get_doc(schema: Any) -> str:
    return _get_text(schema, "description") or _get_text(schema, "title")


def _describe_format(schema: dict[str, Any]) -> str:
    format_name = _get_text(schema, "format")
    return f" ({format_name})" if format_name else ""


def _get_reference_name(references: tuple[str, ...]) -> str:
    return references[0].rpartition("/")[2].lstrip("#") if references else ""


def _get_json_type(value: Any) -> str:
    names = {str: "string", bool: "boolean", int: "integer", float: "number", type(None): "null", list: "array"}
    return names.get(type(value), "object")


def _describe_range(schema: dict[str, Any]) -> str:
    phrases: list[str] = []
    values = get_list(schema, "enum")
    if values:
        choices = join_first([_format_value(value) for value in values[:12]], 12, total=len(values))
        lead = "always" if len(values) == 1 else "one of"
        phrases.append(f"{lead} {choices}")
    low, high = schema.get("minimum"), schema.get("maximum")
    is_span = low is not None and high is not None
    if is_span:
        phrases.append(f"{_format_value(low)} to {_format_value(high)}")
    for name, template in _BOUNDS:
        if name in schema and not (is_span and name in ("minimum", "maximum")):
            phrases.append(template.format(_format_value(schema[name])))
    for min_keyword, max_keyword, noun in _SIZES:
        phrases += _describe_size(schema.get(min_keyword), schema.get(max_keyword), noun)
    phrases += [word for name, word in _FLAGS if schema.get(name) is True]
    if "default" in schema:
        phrases.append(f"default: {_format_value(schema['default'])}")
    text = "; ".join(phrases)
    return shorten_text(text, MAX_RANGE_LENGTH)


def _describe_size(minimum: Any, maximum: Any, singular: str) -> list[str]:
    plural = "properties" if singular == "property" else f"{singular}s"
    if minimum is None and maximum is None:
        return []
    if minimum == maximum:
        return [f"{minimum} {singular if minimum == 1 else plural}"]
    if maximum is None:
        return [f"at least {minimum} {singular if minimum == 1 else plural}"]
    if minimum:
        return [f"{minimum} to {maximum} {plural}"]
    return [f"at most {maximum} {singular if maximum == 1 else plural}"]


def _format_value(value: Any) -> str:
    return value if isinstance(value, str) and value else json.dumps(value, ensure_ascii=False)[:60]
