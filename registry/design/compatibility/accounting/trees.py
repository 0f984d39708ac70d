"""Walks through two JSON or YAML files side by side, from their operations and events along all references.

The rules mark each part that they read. A difference in a part without that mark wasn't judged. What the walk doesn't
reach is unused.
"""

import json
from collections.abc import Iterator
from functools import cached_property
from typing import Any, NamedTuple

from ...definitions.schema_traversal import iter_subschemas
from ..budget import spend
from ..documents import MAX_REFERENCES_IN_A_ROW, Document, as_dict, has_effect
from ..effects import Effect
from . import UNJUDGED

ANY = "*"
SKIPPED = "skipped"
"""Declarations, which only count where they are used; and what the rules compare with the part around it."""
_METHODS = ("get", "put", "post", "delete", "patch", "head", "options", "trace")
_NAMING_KEYWORDS = ("properties", "patternProperties", "dependentSchemas", "dependencies")
GRAMMAR: dict[str, dict[str, str]] = {
    "file": {"paths": "paths", "webhooks": "paths", "x-webhooks": "paths", "channels": "channels", ANY: SKIPPED},
    "paths": {ANY: "path"},
    "path": {**dict.fromkeys(_METHODS, "operation"), "parameters": "part", ANY: SKIPPED},
    "operation": {"parameters": "part", "requestBody": "part", "responses": "parts", "callbacks": "callbacks"},
    "callbacks": {ANY: "paths"},
    "parts": {ANY: "part"},
    "part": {"content": "parts", "headers": "parts", "links": SKIPPED},
    "channels": {ANY: "channel"},
    "channel": {"publish": "use", "subscribe": "use", "messages": "messages", "servers": SKIPPED},
    "use": {"message": "message", "security": SKIPPED},
    "messages": {ANY: "message"},
    "message": {"oneOf": "message"},
    "value": {**dict.fromkeys(_NAMING_KEYWORDS, "names"), **dict.fromkeys(("const", "default", "enum"), "literal")},
    "names": {},
}
"""What the members of each kind of object are. By default they are values, such as schemas."""
NAMED_MEMBERS = frozenset({"paths", "callbacks", "parts", "channels", "messages", "names"})
MARKED_KINDS = frozenset({"operation", "part", "channel", "message"})
OUTER_KINDS = frozenset({"paths", "path", "operation", "channels", "channel", "use", "messages", "message"})
"""One of these that is added or removed needs its own mark."""
MAX_PLACE_LENGTH = 200


class _Step(NamedTuple):
    old: Any
    new: Any
    kind: str
    place: str
    unread_part: str = ""
    """The place of the part around it, if no rule has read that."""


def list_unjudged(old: Document, new: Document) -> Iterator[Effect]:
    """Yield a "not compared" for each differing part that no rule has marked. Call it after the rules have run."""
    is_description = not as_dict(old.root).keys().isdisjoint({"openapi", "swagger", "asyncapi"})
    files = _File(old), _File(new)
    pending = [_Step(old.root, new.root, "file" if is_description else "value", "")]
    passed: set[tuple[int, int, str]] = set()
    places: dict[str, None] = {}
    while pending:
        spend()
        step = pending.pop()
        if step.kind == "literal" or not any(isinstance(value, dict | list) for value in step[:2]):
            if step.unread_part and step.old != step.new:
                places[step.unread_part] = None
        elif (id(step.old), id(step.new), step.unread_part) not in passed:
            passed.add((id(step.old), id(step.new), step.unread_part))
            pending += _list_next(step, files)
    for place in sorted(places):
        yield Effect("not_compared", "Description", f"{place} changed", UNJUDGED)


class _File:
    def __init__(self, document: Document) -> None:
        self.document = document

    def follow(self, value: Any) -> Any:
        """A reference that can't be resolved may still mean a part of this file, so its likely target counts."""
        for _ in range(MAX_REFERENCES_IN_A_ROW):
            reference = _get_reference(value)
            if not reference:
                break
            target = self.document.locate(reference)
            if target is None and "#/" in reference:
                target = self.document.locate(f"#{reference.partition('#')[2]}")
            if target is None:
                target = self._by_name.get(_get_last_name(reference))
            if target is None:
                break
            value = target
        return value

    @cached_property
    def _by_name(self) -> dict[str, Any]:
        by_name: dict[str, Any] = {}
        for node in iter_subschemas(self.document.root):
            for keyword in ("definitions", "$defs", "schemas"):
                by_name |= as_dict(node.get(keyword))
            for keyword in ("$id", "id"):
                if isinstance(node.get(keyword), str):
                    by_name[_get_last_name(node[keyword])] = node
        return by_name


def _list_next(step: _Step, files: tuple[_File, _File]) -> Iterator[_Step]:
    if files[0].document.is_settled(step.old) or files[1].document.is_settled(step.new):
        return
    old, new = files[0].follow(step.old), files[1].follow(step.new)
    if type(old) is not type(new) and step.kind not in OUTER_KINDS:
        yield step._replace(kind="literal")
        return
    if isinstance(old, list) or isinstance(new, list):
        yield from _pair_items(step._replace(old=old, new=new))
        return
    is_referred_to = old is not step.old and new is not step.new
    if is_referred_to:
        step = step._replace(place=_get_reference(step.new))
    is_choice = step.kind == "message" and any("oneOf" in as_dict(value) for value in (old, new))
    if (step.kind in MARKED_KINDS and not is_choice) or (is_referred_to and step.kind == "value"):
        is_read = files[0].document.is_read(old) and files[1].document.is_read(new)
        step = step._replace(unread_part="" if is_read else step.place[-MAX_PLACE_LENGTH:])
    if is_referred_to:
        yield step._replace(old=old, new=new)
    else:
        yield from _pair_members(step, as_dict(old), as_dict(new))


def _pair_members(step: _Step, old: dict[str, Any], new: dict[str, Any]) -> Iterator[_Step]:
    if step.kind == "value" and old.get("type") != new.get("type"):
        yield step._replace(old=old.get("type"), new=new.get("type"), kind="literal")
        return
    kinds = GRAMMAR[step.kind]
    for key in old | new:
        kind = kinds.get(key) or kinds.get(ANY, "value")
        if kind != SKIPPED and (step.kind in NAMED_MEMBERS or has_effect(key)):
            yield _Step(old.get(key), new.get(key), kind, f"{step.place} › {key}".removeprefix(" › "), step.unread_part)


def _pair_items(step: _Step) -> Iterator[_Step]:
    """Items have no keys. Equal ones belong together, and then those with the same name, in their order."""
    old, new = (list(items) if isinstance(items, list) else [] for items in step[:2])
    for get_key in (_write, _get_name):
        new_by_key: dict[str, list[Any]] = {}
        for item in reversed(new):
            new_by_key.setdefault(get_key(item), []).append(item)
        unpaired = []
        for item in old:
            if (key := get_key(item)) and new_by_key.get(key):
                yield step._replace(old=item, new=new_by_key[key].pop())
            else:
                unpaired.append(item)
        old, new = unpaired, [item for items in new_by_key.values() for item in reversed(items)]
    yield from (step._replace(old=item, new=None) for item in old)
    yield from (step._replace(old=None, new=item) for item in new)


def _write(item: Any) -> str:
    return json.dumps(item, sort_keys=True, default=str)


def _get_name(item: Any) -> str:
    return f"{item.get('in')} {item['name']}" if isinstance(item, dict) and "name" in item else ""


def _get_reference(value: Any) -> str:
    reference = value.get("$ref") if isinstance(value, dict) else None
    return reference if isinstance(reference, str) else ""


def _get_last_name(reference: str) -> str:
    return reference.replace("#", "/").rstrip("/").rpartition("/")[2].removesuffix(".json")
