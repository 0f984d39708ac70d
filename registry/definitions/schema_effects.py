"""The effects of a changed JSON Schema on programs that write or read the data."""

import json
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial
from typing import Any, Literal

from .differences import MISSING, NAMED_SCHEMAS, DifferenceFinder, Pair, has_effect
from .effects import Effect
from .schemas import Definitions, listed, named, read

Changing = Literal["read", "written", "kept"]
"""Which side uses the new schema: the reader of the data ("read", for a request), its writer ("written", for a
response), or both ("kept", for stored data).
"""

MAX_STEPS = 20_000
MAX_DEPTH = 60
_TYPES = frozenset({"string", "number", "integer", "boolean", "null", "array", "object"})
_MIN_KEYWORDS = (("minimum", "minimum"), ("exclusiveMinimum", "lower bound"), ("minLength", "shortest length"),
          ("minItems", "fewest items"), ("minProperties", "fewest properties"))  # fmt: skip
_MAX_KEYWORDS = (("maximum", "maximum"), ("exclusiveMaximum", "upper bound"), ("maxLength", "longest length"),
         ("maxItems", "most items"), ("maxProperties", "most properties"))  # fmt: skip
_FORMS = (("pattern", "pattern"), ("format", "format"), ("multipleOf", "step"))
_COMPARED_KEYWORDS = frozenset(
    {keyword for keyword, _ in (*_MIN_KEYWORDS, *_MAX_KEYWORDS, *_FORMS)}
    | {"type", "enum", "const", "uniqueItems", "properties", "required", "items", "additionalProperties"}
    | {"oneOf", "anyOf"}
)


@dataclass(frozen=True, slots=True)
class Turn:
    """One difference, and whether fewer or more values are valid than before."""

    what: str
    narrows: bool = False
    widens: bool = False
    is_compared: bool = True

    def breaks(self, changing: Changing) -> bool:
        """Whether the difference can break the side that still uses the old schema."""
        return (self.narrows and changing != "written") or (self.widens and changing != "read")


def effects(old: str, new: str, changing: Changing) -> list[Effect] | None:
    """Return the relevant differences, or None if one of the texts is not valid JSON. Problems in the schemas are
    ignored.
    """
    if any(read(each).problem or not isinstance(read(each).value, dict | bool) for each in (old, new)):
        return None
    turns = _Comparing(read(old).value, read(new).value).all()
    return [Effect(turn.what, turn.breaks(changing), turn.is_compared) for turn in dict.fromkeys(turns)]


class _Comparing:
    def __init__(self, old: Any, new: Any) -> None:
        self.sides = (old, new)
        self.definitions = (Definitions(old), Definitions(new))
        self.steps = 0
        # The schemas are kept so that their ids aren't used again.
        self.seen: dict[tuple[int, int], tuple[Any, Any]] = {}
        self.finder = DifferenceFinder(*(partial(_follow, definitions) for definitions in self.definitions))

    def all(self) -> Iterator[Turn]:
        return self.compare(*self.sides, "", 0)

    def compare(self, old: Any, new: Any, at: str, depth: int) -> Iterator[Turn]:
        self.steps += 1
        keys = (id(old), id(new))
        if keys in self.seen:
            return
        self.seen[keys] = (old, new)
        if depth > MAX_DEPTH or self.steps > MAX_STEPS:
            if any(self.finder.find(Pair(old, new))):
                yield Turn("the schema is too large or too deep, and the rest of it changed", is_compared=False)
            return
        was, now = _plain(self.definitions[0], old), _plain(self.definitions[1], new)
        name = at or "the whole"
        yield from _types(was, now, name)
        yield from _values(was, now, name)
        yield from _bounds(was, now, name)
        yield from self.properties(was, now, at, depth)
        for keyword, step in (("items", "[]"), ("additionalProperties", "[*]")):
            inner = was.get(keyword, True), now.get(keyword, True)
            if any(isinstance(schema, dict) for schema in inner) and all(map(_is_schema, inner)):
                yield from self.compare(*inner, at + step, depth + 1)
        yield from self.ways(was, now, at, depth)
        yield from self.list_unknown_keywords(was, now, name)

    def list_unknown_keywords(self, was: dict[str, Any], now: dict[str, Any], name: str) -> Iterator[Turn]:
        """Yield a turn for each changed keyword that this module has no rule for, also in an unusual form."""
        for keyword in was | now:
            old, new = was.get(keyword, MISSING), now.get(keyword, MISSING)
            if not has_effect(keyword) or (_is_understood(keyword, old) and _is_understood(keyword, new)):
                continue
            if any(self.finder.find(Pair(old, new, (keyword,), has_names=keyword in NAMED_SCHEMAS))):
                yield Turn(f"{name}: {keyword[:80]} changed", is_compared=False)

    def properties(self, was: dict[str, Any], now: dict[str, Any], at: str, depth: int) -> Iterator[Turn]:
        before, after = named(was, "properties"), named(now, "properties")
        must, may = _required(was), _required(now)
        for name in dict.fromkeys([*before, *after, *sorted(must | may)]):
            own = f"{at}.{name}" if at else name
            if name in may - must:
                known = "now required" if name in before else "new and required"
                yield Turn(f"{own} is {known}", narrows=True)
            elif name in must - may and name in after:
                yield Turn(f"{own} is no longer required", widens=True)
            elif name in before and name not in after:
                yield Turn(f"{own} is gone", narrows=now.get("additionalProperties") is False, widens=True)
            elif name in after and name not in before:
                yield Turn(f"{own} is new, and optional")
            if name in before and name in after:
                yield from self.compare(before[name], after[name], own, depth + 1)
        closed = (was.get("additionalProperties") is False, now.get("additionalProperties") is False)
        if closed[0] != closed[1]:
            what = "no longer allows other properties" if closed[1] else "now allows other properties"
            yield Turn(f"{at or 'the whole'} {what}", narrows=closed[1], widens=closed[0])

    def ways(self, was: dict[str, Any], now: dict[str, Any], at: str, depth: int) -> Iterator[Turn]:
        for keyword in ("oneOf", "anyOf"):
            before, after = listed(was, keyword), listed(now, keyword)
            if before and not after:
                yield Turn(f"{at or 'the whole'} is no longer {keyword}", widens=True)
            elif after and not before:
                yield Turn(f"{at or 'the whole'} is now {keyword} of {len(after)} forms", narrows=True)
            else:
                yield from self.alternatives(before, after, at, depth)

    def alternatives(self, before: list[Any], after: list[Any], at: str, depth: int) -> Iterator[Turn]:
        """Match alternatives by their content, and the others by position."""
        known = {_text(each) for each in before} & {_text(each) for each in after}
        left = [each for each in before if _text(each) not in known]
        right = [each for each in after if _text(each) not in known]
        for one, other in zip(left, right, strict=False):
            yield from self.compare(one, other, at, depth + 1)
        if len(left) > len(right):
            yield Turn(f"{at or 'the whole'} has {len(left) - len(right)} form(s) less", narrows=True)
        if len(right) > len(left):
            yield Turn(f"{at or 'the whole'} has {len(right) - len(left)} form(s) more", widens=True)
        if known:
            # The target of an unchanged reference may have changed.
            both = {_text(each): each for each in after}
            for each in before:
                if _text(each) in known:
                    yield from self.compare(each, both[_text(each)], at, depth + 1)


def _is_schema(value: Any) -> bool:
    return value is True or isinstance(value, dict)


def _is_understood(keyword: str, value: Any) -> bool:
    if value is MISSING:
        return True
    if keyword == "items":
        return _is_schema(value)
    if keyword in ("exclusiveMinimum", "exclusiveMaximum"):
        return _is_number(value)
    return keyword in _COMPARED_KEYWORDS


def _follow(definitions: Definitions, schema: Any) -> Any:
    reference = schema.get("$ref") if isinstance(schema, dict) else None
    target = definitions.at(reference) if isinstance(reference, str) else None
    return schema if target is None else target


def _plain(definitions: Definitions, schema: Any) -> dict[str, Any]:
    """Merge a schema with its references and its `allOf`. Constraints that can't be merged remain in `allOf`."""
    merged: dict[str, Any] = {}
    parts, seen = [schema], {id(schema)}
    for part in parts:
        if part is False:
            return {"not": {}}
        if not isinstance(part, dict):
            continue
        target = _follow(definitions, part)
        for inner in (target, *listed(part, "allOf")):
            if id(inner) not in seen:
                seen.add(id(inner))
                parts.append(inner)
        for keyword, value in part.items():
            if keyword != "allOf" and has_effect(keyword) and (keyword != "$ref" or target is part):
                _merge_keyword(merged, keyword, value)
    return merged


def _merge_keyword(merged: dict[str, Any], keyword: str, value: Any) -> None:
    existing = merged.setdefault(keyword, value)
    if existing is value or existing == value:
        return
    if keyword == "required" and isinstance(existing, list) and isinstance(value, list):
        merged[keyword] = existing + value
    elif keyword == "properties" and isinstance(existing, dict) and isinstance(value, dict):
        in_both = {name: {"allOf": [existing[name], value[name]]} for name in existing.keys() & value.keys()}
        merged[keyword] = existing | value | in_both
    else:
        merged.setdefault("allOf", []).append({keyword: value})


def _required(schema: dict[str, Any]) -> set[str]:
    return {each for each in listed(schema, "required") if isinstance(each, str)}


def _types(was: dict[str, Any], now: dict[str, Any], name: str) -> Iterator[Turn]:
    before, after = _allowed(was), _allowed(now)
    if before == after:
        return
    lost, gained = _beyond(before, after), _beyond(after, before)
    yield Turn(f"{name} is {_spoken(after)}, no longer {_spoken(before)}", bool(lost), bool(gained))


def _allowed(schema: dict[str, Any]) -> frozenset[str]:
    stated = schema.get("type")
    if isinstance(stated, str):
        return frozenset({stated})
    return frozenset(each for each in listed(schema, "type") if isinstance(each, str)) or _TYPES


def _beyond(these: frozenset[str], those: frozenset[str]) -> frozenset[str]:
    """Return the types in `these` that `those` do not allow. Every integer is also a number."""
    wider = those | {"integer"} if "number" in those else those
    return these - wider


def _spoken(types: frozenset[str]) -> str:
    return "anything" if types == _TYPES else " or ".join(sorted(types))


def _values(was: dict[str, Any], now: dict[str, Any], name: str) -> Iterator[Turn]:
    before, after = _choices(was), _choices(now)
    if before is None and after is None:
        return
    if before is None or after is None:
        what = f"{name} is now one of {_listed(after or {})}" if before is None else f"{name} may be any value now"
        yield Turn(what, narrows=before is None, widens=after is None)
        return
    if gone := {key: value for key, value in before.items() if key not in after}:
        yield Turn(f"{name} may no longer be {_listed(gone)}", narrows=True)
    if come := {key: value for key, value in after.items() if key not in before}:
        yield Turn(f"{name} may now be {_listed(come)}", widens=True)


def _choices(schema: dict[str, Any]) -> dict[str, Any] | None:
    values = [schema["const"]] if "const" in schema else schema.get("enum")
    return {_text(each): each for each in values} if isinstance(values, list) else None


def _listed(values: dict[str, Any]) -> str:
    shown = [each if isinstance(each, str) else key for key, each in values.items()]
    return ", ".join(each[:40] for each in shown[:6]) + (f" and {len(shown) - 6} more" if len(shown) > 6 else "")


def _bounds(was: dict[str, Any], now: dict[str, Any], name: str) -> Iterator[Turn]:
    for keyword, words in _MIN_KEYWORDS:
        yield from _bound(was.get(keyword), now.get(keyword), f"{name}: {words}", more_narrows=True)
    for keyword, words in _MAX_KEYWORDS:
        yield from _bound(was.get(keyword), now.get(keyword), f"{name}: {words}", more_narrows=False)
    for keyword, words in _FORMS:
        one, other = was.get(keyword), now.get(keyword)
        if one != other:
            shown = " → ".join("none" if each is None else str(each)[:80] for each in (one, other))
            yield Turn(f"{name}: {words} {shown}", narrows=other is not None, widens=one is not None)
    if now.get("uniqueItems", False) is not was.get("uniqueItems", False):
        is_now = now.get("uniqueItems") is True
        yield Turn(f"{name}: items {'must' if is_now else 'need not'} differ", narrows=is_now, widens=not is_now)


def _bound(was: Any, now: Any, what: str, *, more_narrows: bool) -> Iterator[Turn]:
    if was == now or not all(each is None or _is_number(each) for each in (was, now)):
        return
    shown = " → ".join("none" if each is None else f"{each:,}" for each in (was, now))
    if was is None or now is None:
        yield Turn(f"{what} {shown}", narrows=was is None, widens=now is None)
    else:
        narrows = (now > was) is more_narrows
        yield Turn(f"{what} {shown}", narrows=narrows, widens=not narrows)


def _is_number(value: Any) -> bool:
    return isinstance(value, int | float) and not isinstance(value, bool)


def _text(value: Any) -> str:
    return json.dumps(value, sort_keys=True)
