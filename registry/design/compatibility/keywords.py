"""Compares one pair of schemas: their own differences, and the pairs of schemas inside them."""

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from ..definitions.schemas import MAX_MATCHED_LENGTH, MAX_PATTERN_LENGTH, is_risky
from . import constraints
from .budget import spend
from .constraints import Difference
from .documents import as_dict, as_list, is_same
from .effects import Direction, format_list
from .rest import NO_RULE, judge_as, list_changed_keys, select_rest
from .shapes import Shape, Shapes

_NESTING = (
    judge_as(str, "$ref $dynamicRef")
    | judge_as(list, "allOf oneOf anyOf prefixItems")
    | judge_as(dict, "properties patternProperties dependentSchemas dependencies")
    | judge_as((dict, bool), "additionalProperties unevaluatedProperties")
    | judge_as(object, "not if then else discriminator contentSchema propertyNames")
    | judge_as(object, "items additionalItems unevaluatedItems contains")
)
_JUDGED = (
    constraints.JUDGED
    | _NESTING
    | judge_as(bool, "readOnly writeOnly")
    | {"required": list, "dependentRequired": dict, "id": str}
)
_DISCRIMINATOR = {"propertyName": str, "mapping": dict}


class Inner(NamedTuple):
    """A pair of schemas inside another pair. A step that begins with a dot names a property."""

    old: Shape
    new: Shape
    step: str
    owner: str = ""
    """The shared schema that declares the property."""
    is_negated: bool = False
    """Whether the pair stands under `not`, which reverses its direction."""


class KeywordComparer:
    """Compares schemas without alternatives, for one direction."""

    def __init__(self, old: Shapes, new: Shapes, direction: Direction) -> None:
        self.old = old
        self.new = new
        self.direction = direction
        self.documents = (old.document, new.document)

    def compare(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        """Compare what the shapes demand of the types that both allow."""
        types = old.types & new.types
        yield from constraints.compare_constraints(old, new, types, self.direction)
        if "object" in types:
            yield from self._compare_properties(old, new)
            yield from self._compare_other_properties(old, new)
            yield from constraints.compare_dependencies(old, new)
            yield from self._compare_subtypes(old, new)
        if "array" in types:
            yield from self._compare_items(old, new)
        if types:
            yield from self._compare_conditions(old, new)
        for keyword in list_changed_keys(_collect_rest(old), _collect_rest(new)):
            yield Difference(f"changed in {keyword[:80]}", unknown=NO_RULE, keywords=(keyword,))

    def _pair(self, old: list[Any], new: list[Any], step: str, owner: str = "") -> Iterator[Inner]:
        if not _is_same_leaf(old, new):
            yield Inner(self.old.build(old), self.new.build(new), step, owner)

    def _compare_properties(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        for name in dict.fromkeys([*old.properties, *new.properties, *sorted(old.required_names | new.required_names)]):
            before, after = old.properties.get(name, []), new.properties.get(name, [])
            was_required, is_required = name in old.required_names, name in new.required_names
            if was_required == is_required and _is_same_leaf(before, after):
                continue
            owner = self.new.find_owner(new, name) or self.old.find_owner(old, name)
            was_sent, is_sent = self._is_sent(self.old, before), self._is_sent(self.new, after)
            if was_sent and is_sent:
                yield from self._pair(before, after, f".{name}", owner)
                differences = _compare_required(was_required=was_required, is_required=is_required)
            elif is_sent:
                differences = self._describe_addition(old, name, is_required=is_required and not was_required)
                if not before and (others := _find_schemas_of_other(old, name)) and False not in others:
                    yield from self._pair(others, after, f".{name}", owner)
            elif was_sent and before == [False]:
                yield from self._pair(before, _find_schemas_of_other(new, name), f".{name}", owner)
                continue
            elif was_sent:
                differences = self._describe_removal(new, name, was_required=was_required)
                if not after and (others := _find_schemas_of_other(new, name)) and False not in others:
                    yield from self._pair(before, others, f".{name}", owner)
            elif before or after:
                continue
            else:
                differences = _compare_required(was_required=was_required, is_required=is_required)
            yield from (difference._replace(field=name, owner=owner) for difference in differences)

    def _is_sent(self, shapes: Shapes, schemas: list[Any]) -> bool:
        """Whether a property is declared and travels in this direction. If it doesn't travel, mark it as settled."""
        if schemas and shapes.build(schemas).has_flag(self.direction.unsent_keyword):
            shapes.document.mark_settled(*schemas)
            return False
        return bool(schemas)

    def _describe_addition(self, old: Shape, name: str, *, is_required: bool) -> Iterator[Difference]:
        """Callers are expected to ignore new fields of responses. Events are often validated against a schema."""
        was_refused = not self.direction.is_call and False in _find_schemas_of_other(old, name)
        what = f"is no longer {self.direction.unsent_keyword}" if name in old.properties else "is new"
        yield Difference(f"{what} and required" if is_required else what, is_required, was_refused)

    def _describe_removal(self, new: Shape, name: str, *, was_required: bool) -> Iterator[Difference]:
        """A provider that ignores a field no longer does what its callers ask for."""
        if name in new.properties:
            yield Difference(f"is now {self.direction.unsent_keyword}", narrows=True, widens=True)
            return
        others = _find_schemas_of_other(new, name)
        is_still_described = bool(others) and False not in others and any(map(as_dict, others))
        narrows = False in others or (self.direction.is_call and not is_still_described)
        yield Difference("was removed", narrows, was_required or not is_still_described)

    def _compare_other_properties(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        for name in sorted((old.refused_names ^ new.refused_names) & old.properties.keys() & new.properties.keys()):
            is_refused = name in new.refused_names
            yield Difference(f"{'now' if is_refused else 'no longer'} refuses its field {name}", narrows=is_refused)
        before, after = _find_additional(old), _find_additional(new)
        was_closed, is_closed = False in before, False in after
        if was_closed != is_closed:
            what = "no longer allows other fields" if is_closed else "now allows other fields"
            yield Difference(
                what,
                narrows=is_closed,
                widens=was_closed and not self.direction.is_call,
                keywords=("additionalProperties", "unevaluatedProperties"),
            )
        elif not is_closed:
            yield from self._pair(before, after, ".*")
        old_patterns, new_patterns = old.collect_named("patternProperties"), new.collect_named("patternProperties")
        for pattern in old_patterns | new_patterns:
            schemas = old_patterns.get(pattern, before), new_patterns.get(pattern, after)
            yield from self._pair(*schemas, f"./{pattern}/")
        yield from self._pair(old.get_all("propertyNames"), new.get_all("propertyNames"), " (field names)")
        old_dependents, new_dependents = _collect_dependent_schemas(old), _collect_dependent_schemas(new)
        for name in old_dependents | new_dependents:
            yield from self._pair(old_dependents.get(name, []), new_dependents.get(name, []), f" (with {name})")

    def _compare_subtypes(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        """Compare discriminators. With `oneOf` or `anyOf`, the alternatives already contain them."""
        (old_name, before), (new_name, after) = _read_discriminator(old), _read_discriminator(new)
        if old.is_choice or new.is_choice:
            if old_name and new_name and old_name != new_name:
                yield Difference(f"is now told apart by {new_name}", narrows=True, widens=True)
            return
        if old_name != new_name:
            what = f"is now told apart by {new_name}" if new_name else f"is no longer told apart by {old_name}"
            yield Difference(what, narrows=bool(new_name), widens=bool(old_name))
            return
        spend(len(before))
        if old_name:
            before, after = _add_unmapped(before, self.old, old), _add_unmapped(after, self.new, new)
        if removed := [name for name in before if name not in after]:
            yield Difference(f"no longer has the subtype {format_list(removed)}", narrows=True)
        if added := [name for name in after if name not in before]:
            yield Difference(f"has the new subtype {format_list(added)}", widens=True)
        for name in before:
            if name in after:
                yield from self._pair([{"$ref": before[name]}], [{"$ref": after[name]}], f" ({name})")

    def _compare_items(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        (old_first, old_rest), (new_first, new_rest) = _split_items(old), _split_items(new)
        for index in range(max(len(old_first), len(new_first))):
            before, after = old_first[index : index + 1] or old_rest, new_first[index : index + 1] or new_rest
            yield from self._pair(before, after, f"[{index}]")
        yield from self._pair(old_rest, new_rest, "[]")
        yield from self._compare_optional(old, new, "contains", "condition for one item")

    def _compare_optional(self, old: Shape, new: Shape, keyword: str, label: str) -> Iterator[Difference | Inner]:
        before, after = old.get_all(keyword), new.get_all(keyword)
        if len(before) != len(after):
            is_added = len(after) > len(before)
            what = f"has a new {label} ({keyword})" if is_added else f"no longer has a {label} ({keyword})"
            yield Difference(what, narrows=bool(after), widens=bool(before), keywords=(keyword,))
            return
        for old_schema, new_schema in zip(before, after, strict=True):
            for inner in self._pair([old_schema], [new_schema], f" ({keyword})"):
                yield inner._replace(is_negated=keyword == "not")

    def _compare_conditions(self, old: Shape, new: Shape) -> Iterator[Difference | Inner]:
        yield from self._compare_optional(old, new, "not", "rule that excludes values")
        yield from self._compare_optional(old, new, "contentSchema", "schema for its content")
        before, after = ([part for part in shape.parts if "if" in part] for shape in (old, new))
        for old_part in before:
            new_part = next((part for part in after if is_same(old_part["if"], part["if"], self.documents)), None)
            if new_part is None:
                yield Difference("no longer has one of its conditions (if)", widens=_has_branches(old_part))
                continue
            after.remove(new_part)
            for branch in ("then", "else"):
                yield from self._pair([old_part.get(branch, True)], [new_part.get(branch, True)], f" ({branch})")
        yield from (Difference("has a new condition (if)", narrows=_has_branches(part)) for part in after)


def _collect_rest(shape: Shape) -> dict[str, list[Any]]:
    """Return the keywords of a shape that no rule reads.

    References in it are compared as text, since each of thousands of schemas could lead to all others.
    """
    rests = [select_rest(part, _JUDGED) for part in shape.parts]
    rests += [select_rest(as_dict(holder), _DISCRIMINATOR) for holder in shape.get_all("discriminator")]
    by_keyword: dict[str, list[Any]] = {}
    for rest in rests:
        for keyword, value in rest.items():
            by_keyword.setdefault(keyword, []).append(value)
    return by_keyword


def _add_unmapped(mapping: dict[str, str], shapes: Shapes, shape: Shape) -> dict[str, str]:
    """A subtype that the mapping doesn't name is selected by the name of its schema."""
    mapped = set(mapping.values())
    return {name: target for name, target in shapes.list_subtypes(shape).items() if target not in mapped} | mapping


def _is_same_leaf(old: list[Any], new: list[Any]) -> bool:
    """A shortcut for most properties: equal text without further schemas. `repr` tells `true` from 1."""
    if len(old) != len(new) or not all(
        isinstance(schema, dict) and _NESTING.keys().isdisjoint(schema) for schema in old
    ):
        return False
    return old == new and repr(old) == repr(new)


def _compare_required(*, was_required: bool, is_required: bool) -> Iterator[Difference]:
    if was_required != is_required:
        yield Difference("is now required" if is_required else "is no longer required", is_required, was_required)


def _find_additional(shape: Shape) -> list[Any]:
    schemas = shape.get_all("additionalProperties") or shape.get_all("unevaluatedProperties")
    return [schema for schema in schemas if schema is False or isinstance(schema, dict)]


def _find_schemas_of_other(shape: Shape, name: str) -> list[Any]:
    """Return the schemas that apply to a property that the shape doesn't declare."""
    by_pattern = shape.collect_named("patternProperties")
    matching = [schema for pattern in by_pattern if matches_pattern(pattern, name) for schema in by_pattern[pattern]]
    return [schema for schema in matching or _find_additional(shape) if schema not in ({}, True)]


def matches_pattern(pattern: str, name: str) -> bool:
    if len(pattern) > MAX_PATTERN_LENGTH or len(name) > MAX_MATCHED_LENGTH or is_risky(pattern):
        return False
    try:
        return re.search(pattern, name) is not None
    except re.error, OverflowError:
        return False


def _collect_dependent_schemas(shape: Shape) -> dict[str, list[Any]]:
    by_name = shape.collect_named("dependencies") | shape.collect_named("dependentSchemas")
    return {name: schemas for name, schemas in by_name.items() if not isinstance(schemas[0], list)}


def _read_discriminator(shape: Shape) -> tuple[str, dict[str, str]]:
    """Return the property that names the subtype, and the reference of each subtype."""
    for discriminator in shape.get_all("discriminator"):
        if isinstance(discriminator, str):
            return discriminator, {}
        mapping = as_dict(as_dict(discriminator).get("mapping"))
        references = {
            name: str(target) if "/" in str(target) else f"#/components/schemas/{target}"
            for name, target in mapping.items()
        }
        return str(as_dict(discriminator).get("propertyName", "")), references
    return "", {}


def _split_items(shape: Shape) -> tuple[list[Any], list[Any]]:
    """Return the schemas of the first items by position, and those of all other items."""
    items = shape.get_all("items")
    tuples = [schemas for schemas in (*shape.get_all("prefixItems"), *items) if isinstance(schemas, list)]
    rest = [schema for schema in items if not isinstance(schema, list)]
    if len(rest) < len(items):
        rest = shape.get_all("additionalItems")
    return as_list(next(iter(tuples), None)), rest or shape.get_all("unevaluatedItems")


def _has_branches(part: dict[str, Any]) -> bool:
    return "then" in part or "else" in part
