"""Compares the keywords of two schemas that contain no further schemas: types, values, limits and formats."""

import math
from collections.abc import Iterator
from fractions import Fraction
from typing import Any, NamedTuple

from .documents import as_dict, as_list, to_json
from .effects import FORWARD, NEW_VALUE, RESPONSE, WEBHOOK, Direction, format_list
from .rest import judge_as
from .shapes import TYPES, Shape, get_type

_SIZES = (
    ("string", "Length", "length"),
    ("array", "Items", "number of items"),
    ("object", "Properties", "number of fields"),
)
_WIDER_FORMATS = {
    ("int32", "int64"),
    ("float", "double"),
    ("uint32", "uint64"),
    ("uint32", "int64"),
    ("uri", "uri-reference"),
}
_HINTS = {"password", "int64", "double"}
"""Formats that say nothing more than their type."""
_TEXT_FORMS = {"pattern": "pattern", "contentEncoding": "encoding", "contentMediaType": "media type"}
_DEPENDENCIES = ("dependentRequired", "dependencies")
_ARTICLES = {"integer": "an integer", "array": "an array", "object": "an object", "null": "null"}
JUDGED = (
    judge_as(object, "type const default")
    | judge_as(list, "enum x-extensible-enum")
    | judge_as(bool, "nullable x-nullable uniqueItems")
    | judge_as(str, "format pattern contentEncoding contentMediaType")
    | judge_as((int, float), "minimum maximum exclusiveMinimum exclusiveMaximum multipleOf minContains maxContains")
    | judge_as((int, float), "minLength maxLength minItems maxItems minProperties maxProperties")
)


class Difference(NamedTuple):
    """What changed, and whether fewer or more values are valid than before."""

    what: str
    narrows: bool = False
    widens: bool = False
    field: str = ""
    """The property that changed, if it isn't the value itself."""
    owner: str = ""
    """The shared schema that declares this property."""
    unknown: str = ""
    """Why the effect is unknown."""
    reason: str = ""
    """Who can fail, if the direction doesn't say it."""
    keywords: tuple[str, ...] = ()
    """The keywords that changed."""
    alternative: Shape | None = None
    """The alternative that only one version has."""

    def breaks(self, direction: Direction) -> bool:
        return self.narrows if direction.is_new_reader else self.widens


class Bound(NamedTuple):
    """A limit, with the sign changed for a maximum, so that a greater bound always allows less."""

    number: float
    is_exclusive: bool = False


def compare_types(before: list[Shape], after: list[Shape], direction: Direction) -> Iterator[Difference]:
    """Compare the types that any of the old and any of the new alternatives allow."""
    is_implied = all(shape.implied_types != TYPES for shape in (*before, *after))
    old, new = (
        frozenset[str]().union(*(shape.implied_types if is_implied else shape.types for shape in shapes))
        for shapes in (before, after)
    )
    if old == new:
        return
    what = f"is now {format_types(new)} instead of {format_types(old)}"
    if old ^ new == {"null"}:
        what = "can now be null" if "null" in new else "can no longer be null"
    # Null can't be sent as text.
    unsent = {"null"} if direction.is_text else set()
    yield Difference(what, bool(old - new - unsent), bool(new - old - unsent), keywords=("type", "enum", "const"))


def format_types(types: frozenset[str]) -> str:
    if types == TYPES:
        return "any value"
    names = sorted(types - {"integer"} if "number" in types else types, key=lambda name: (name == "null", name))
    return " or ".join(_ARTICLES.get(name, f"a {name}") for name in names) or "not allowed"


def compare_constraints(old: Shape, new: Shape, types: frozenset[str], direction: Direction) -> Iterator[Difference]:
    """Compare what two shapes demand of values of these types."""
    for difference in _compare_values(old, new, types, direction):
        yield difference._replace(keywords=("enum", "const"))
    writer = old if direction.is_new_reader else new
    for difference in _compare_limits(old, new, types):
        is_irrelevant = writer.values is not None and _meets_limits(writer, new if writer is old else old)
        yield Difference(difference.what) if is_irrelevant else difference
    yield from _compare_forms(old, new, types)
    before, after = (list(map(to_json, shape.get_all("default")[:1])) for shape in (old, new))
    if before != after:
        is_relied_on = bool(before and after) and direction.is_call
        yield Difference(_describe_transition("default", before, after), narrows=is_relied_on, keywords=("default",))


def _compare_values(old: Shape, new: Shape, types: frozenset[str], direction: Direction) -> Iterator[Difference]:
    before, after = _list_values(old, types), _list_values(new, types)
    if before is not None and after is not None:
        if removed := [label for text, label in before.items() if text not in after]:
            yield Difference(f"can no longer be {format_list(removed)}", narrows=True)
        if added := [label for text, label in after.items() if text not in before]:
            is_extended = "enum" in old.keywords and not removed and direction in (RESPONSE, WEBHOOK, FORWARD)
            yield Difference(f"can now be {format_list(added)}", widens=True, reason=NEW_VALUE if is_extended else "")
    elif after is not None:
        yield Difference(f"is now limited to {format_list(after.values())}", narrows=True)
    elif before is not None:
        yield Difference(f"is no longer limited to {format_list(before.values())}", widens=True)
    old_extensible, new_extensible = (_list_extensible_values(shape) for shape in (old, new))
    if new_extensible and (dropped := sorted(old_extensible - new_extensible)):
        yield Difference(f"can no longer be {format_list(dropped)}", narrows=True)
    elif old_extensible != new_extensible:
        yield Difference("has other known values")


def _list_values(shape: Shape, types: frozenset[str]) -> dict[str, str] | None:
    """Return the labels of the listed values by their JSON. Null counts as a type."""
    if types <= {"null"}:
        return None
    if shape.values is None:
        return {"true": "true", "false": "false"} if types - {"null"} == {"boolean"} else None
    others = (shape.types - types) | {"null"}
    return {text: text for text, value in shape.values.items() if get_type(value) not in others}


def _list_extensible_values(shape: Shape) -> set[str]:
    return {to_json(value) for values in shape.get_all("x-extensible-enum") for value in as_list(values)}


def _compare_limits(old: Shape, new: Shape, types: frozenset[str]) -> Iterator[Difference]:
    for end, word, sign in (("min", "minimum", 1), ("max", "maximum", -1)):
        if "integer" in types or "number" in types:
            bounds = (_find_number_bound(shape, word, sign, is_whole="number" not in types) for shape in (old, new))
            yield from _compare_bounds(*bounds, label=word, sign=sign, keywords=(word, f"exclusive{word.capitalize()}"))
        for kind, suffix, label in (*_SIZES, ("array", "Contains", "number of matching items")):
            if kind in types and (end + suffix in old.keywords or end + suffix in new.keywords):
                sizes = (_find_size_bound(shape, end + suffix, sign) for shape in (old, new))
                yield from _compare_bounds(*sizes, label=f"{word} {label}", sign=sign, keywords=(end + suffix,))


def _list_numbers(shape: Shape, keyword: str) -> list[float]:
    return [number for number in shape.get_all(keyword) if _is_number(number)]


def _is_number(value: Any) -> bool:
    return type(value) is int or (type(value) is float and math.isfinite(value))


def _find_number_bound(shape: Shape, keyword: str, sign: int, *, is_whole: bool) -> Bound | None:
    exclusive = f"exclusive{keyword.capitalize()}"
    bounds = [Bound(sign * number, True) for number in _list_numbers(shape, exclusive)]
    bounds += [
        Bound(sign * part[keyword], part.get(exclusive) is True)
        for part in shape.parts
        if _is_number(part.get(keyword))
    ]
    bound = max(bounds, default=None)
    if bound is None or not is_whole:
        return bound
    return Bound(math.floor(bound.number) + 1 if bound.is_exclusive else math.ceil(bound.number))


def _find_size_bound(shape: Shape, keyword: str, sign: int) -> Bound | None:
    if keyword == "minContains":
        return Bound(max(_list_numbers(shape, keyword), default=1))
    return max((Bound(sign * size) for size in _list_numbers(shape, keyword) if size or sign < 0), default=None)


def _compare_bounds(*bounds: Bound | None, label: str, sign: int, keywords: tuple[str, ...]) -> Iterator[Difference]:
    old, new = bounds
    if old == new:
        return
    before, after = (
        [f"{sign * bound.number:,}{' (exclusive)' if bound.is_exclusive else ''}"] if bound else [] for bound in bounds
    )
    narrows = old is None or (new is not None and new > old)
    yield Difference(_describe_transition(label, before, after), narrows, not narrows, keywords=keywords)


def _meets_limits(writer: Shape, reader: Shape) -> bool:
    """Whether all listed values of the writer are texts or numbers within the reader's limits."""
    for value in (writer.values or {}).values():
        for end, word, sign in (("min", "minimum", 1), ("max", "maximum", -1)):
            if isinstance(value, str):
                size, bound = len(value), _find_size_bound(reader, f"{end}Length", sign)
            elif _is_number(value):
                size, bound = value, _find_number_bound(reader, word, sign, is_whole=False)
            else:
                return False
            if bound is not None and Bound(sign * size) < bound:
                return False
    return True


def _compare_forms(old: Shape, new: Shape, types: frozenset[str]) -> Iterator[Difference]:
    labels = (_TEXT_FORMS if "string" in types else {}) | ({"format": "format"} if types - {"null"} else {})
    hints = {"password"} if types - {"null"} == {"string"} else _HINTS  # a string with `int64` must be digits
    for keyword, label in labels.items():
        before, after = ({str(value) for value in shape.get_all(keyword) if value} for shape in (old, new))
        if before == after or (keyword == "format" and not (before and after) and before | after <= hints):
            continue
        what = _describe_transition(label, sorted(before), sorted(after))
        step = (min(before, default=""), min(after, default=""))
        narrows = bool(after - before) and step not in _WIDER_FORMATS
        widens = bool(before - after) and step[::-1] not in _WIDER_FORMATS
        if keyword == "pattern" and narrows and widens:
            yield Difference(what, unknown="The registry can't tell which pattern allows more")
        else:
            yield Difference(what, narrows, widens, keywords=(keyword,))
    if "integer" in types or "number" in types:
        yield from _compare_steps(*(_list_numbers(shape, "multipleOf") for shape in (old, new)))
    is_unique = new.has_flag("uniqueItems")
    if "array" in types and old.has_flag("uniqueItems") != is_unique:
        what = "can no longer contain duplicates" if is_unique else "can now contain duplicates"
        yield Difference(what, is_unique, not is_unique, keywords=("uniqueItems",))


def _compare_steps(old: list[float], new: list[float]) -> Iterator[Difference]:
    if set(old) != set(new):
        what = _describe_transition("step", list(map(str, old)), list(map(str, new)))
        yield Difference(what, not _implies_steps(old, new), not _implies_steps(new, old), keywords=("multipleOf",))


def _implies_steps(steps: list[float], others: list[float]) -> bool:
    """Whether each value that is a multiple of all `steps` is certain to be one of all `others` too."""
    return all(any(other and Fraction(str(step)) % Fraction(str(other)) == 0 for step in steps) for other in others)


def _describe_transition(label: str, before: list[str], after: list[str]) -> str:
    if not after:
        return f"no longer has the {label} {format_list(before)}"
    return f"now has the {label} {format_list(after)}" + (f" instead of {format_list(before)}" if before else "")


def compare_dependencies(old: Shape, new: Shape) -> Iterator[Difference]:
    before, after = _list_dependencies(old), _list_dependencies(new)
    for trigger, name in sorted(after - before):
        yield Difference(
            f"is now required with {trigger}",
            narrows=name not in old.required_names,
            field=name,
            keywords=_DEPENDENCIES,
        )
    for trigger, name in sorted(before - after):
        yield Difference(
            f"is no longer required with {trigger}",
            widens=name not in new.required_names,
            field=name,
            keywords=_DEPENDENCIES,
        )


def _list_dependencies(shape: Shape) -> set[tuple[str, str]]:
    dependencies = set()
    for by_trigger in (*shape.get_all("dependentRequired"), *shape.get_all("dependencies")):
        for trigger, names in as_dict(by_trigger).items():
            dependencies |= {(trigger, str(name)) for name in as_list(names)}
    return dependencies
