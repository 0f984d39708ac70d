"""Finds the operations of an OpenAPI file, including those behind references, and groups them for selection."""

import itertools
import json
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from ..record.base import MAX_LIST_LENGTH
from .base import Group, Ledger, Path
from .fitting import METHODS, line
from .schemas import Schemas, broken
from .source import Source

__all__ = ["Operation", "callbacks", "groups", "operations", "selected"]

VERBS = tuple(each.lower() for each in METHODS)
OTHER_VERBS = ("trace", "query")
MAX_GROUPS = 60
MAX_STEP_DEPTH = 12
MAX_TAGS = 50
"""The maximum number of tags of one operation that are used."""
MAX_SHARED = 4_000_000
"""The maximum size, in characters, of all repeated references to path items and operations."""
BUNDLE = "Import the whole folder, or choose all files together."


@dataclass(frozen=True, slots=True)
class Operation:
    """One operation, with its path (empty for a webhook) and its location in the file."""

    verb: str
    template: str
    value: dict[str, Any]
    path: Path
    shared: tuple[Any, ...]
    """The parameters for all operations of the path."""
    servers: tuple[tuple[Path, Any], ...] = ()
    """The servers of the operation, or else of its path, with their locations."""
    name: str = ""
    """The name of a webhook or callback."""

    def parameters(self, source: Source) -> list[dict[str, Any]]:
        """Return the parameters of the path and the operation. Those of the operation take precedence."""
        own = source.followed(self.value.get("parameters"), ())[0]
        stated = [*self.shared, *([own] if isinstance(own, dict) else _list(own))]
        found = [_dict(source.followed(each, ())[0]) for each in stated]
        return list({str([each.get(key) for key in ("in", "name", "$ref")]): each for each in found}.values())


def operations(source: Source, section: str, schemas: Schemas, ledger: Ledger) -> list[Operation]:
    """Return all operations in `paths` or `webhooks`. Broken references and unsupported methods are reported."""
    items = _dict(source.value.get(section))
    if isinstance(items.get("$ref"), str):
        ledger.left((section,), broken(items["$ref"]))
    return list(_Finding(items, (section,), schemas, ledger).all())


def callbacks(operation: Operation, schemas: Schemas, ledger: Ledger) -> Iterator[Operation]:
    """Yield the calls that an operation makes to its caller. Their path is what follows the caller's address."""
    for name, raw in _dict(operation.value.get("callbacks")).items():
        items, at = schemas.follow(raw, (*operation.path, "callbacks", name))
        for each in _Finding(_dict(items), at, schemas, ledger).all():
            below = re.fullmatch(r"(?:\{[^}]*\}|https?://[^/?]*)(/[^?${]*)(?:\?.*)?", each.name)
            yield replace(each, name=name, template=below[1] if below else "")


class _Finding:
    def __init__(self, items: dict[str, Any], section: Path, schemas: Schemas, ledger: Ledger) -> None:
        self.section = section
        self.has_paths = section == ("paths",)
        self.items = items
        self.schemas = schemas
        self.ledger = ledger
        self.sizes: dict[Path, int] = {}
        self.shared = 0

    def all(self) -> Iterator[Operation]:
        for name, raw in self.items.items():
            if self.has_paths and name.startswith("x-"):
                continue
            item, path = self.item(name, raw)
            if self.shared > MAX_SHARED:
                self.ledger.left((*self.section, name), "References repeat too much: the rest of the file is not read.")
                return
            yield from self.of_item(name, item, path)

    def item(self, name: str, raw: Any) -> tuple[dict[str, Any], Path]:
        """Return a path item, including the content of its reference. Fields next to the reference take precedence."""
        item, path = _dict(raw), (*self.section, name)
        if not isinstance(item.get("$ref"), str):
            return item, path
        if not item["$ref"].startswith("#"):
            said = f"{name[:200]} is in another file, {item['$ref'][:200]}: its operations are missing. {BUNDLE}"
            self.ledger.left(path, said)
            return item, path
        found, at = self.reached({"$ref": item["$ref"]}, path)
        beside = {field: value for field, value in item.items() if field != "$ref"}
        return {**found, **beside}, at if found else path

    def reached(self, reference: dict[str, Any], path: Path) -> tuple[dict[str, Any], Path]:
        """Return the target of a reference and its location. Its size counts each time it is used again."""
        found, at = self.schemas.follow(reference, path)
        if at not in self.sizes:
            self.sizes[at] = len(json.dumps(found))
        else:
            self.shared += self.sizes[at]
        return _dict(found), at

    def of_item(self, name: str, item: dict[str, Any], path: Path) -> Iterator[Operation]:
        for verb, written, raw, at in self.verbs(name, item, path):
            if verb not in VERBS:
                self.ledger.left(at, f"{written[:40]} is not a method of a contract.")
            elif isinstance(raw, dict):
                value, place = self.operation(verb, name, raw, at)
                servers = self.servers(value, place) or self.servers(item, self.place(name, path, "servers")[:-1])
                shared = tuple(_list(self.schemas.follow(item.get("parameters"), path)[0]))
                template, called = (name, "") if self.has_paths else ("", name)
                yield Operation(verb, template, value, place, shared, servers, called)

    def verbs(self, name: str, item: dict[str, Any], path: Path) -> Iterator[tuple[str, str, Any, Path]]:
        """Yield each method as written, with its operation and the operation's location."""
        for field, raw in item.items():
            if field in VERBS or field in OTHER_VERBS:
                yield field, field.upper(), raw, self.place(name, path, field)
        further = self.place(name, path, "additionalOperations")
        for written, raw in _dict(item.get("additionalOperations")).items():
            if written.lower() not in item:
                yield written.lower(), written, raw, (*further, written)

    def servers(self, holder: dict[str, Any], path: Path) -> tuple[tuple[Path, Any], ...]:
        return tuple(((*path, "servers", index), each) for index, each in enumerate(_list(holder.get("servers"))[:20]))

    def place(self, name: str, path: Path, field: str) -> Path:
        """Return the location of an item's field: next to its reference, or in the reference's target."""
        own = _dict(self.items.get(name))
        return (*self.section, name, field) if field in own else (*path, field)

    def operation(self, verb: str, name: str, raw: dict[str, Any], path: Path) -> tuple[dict[str, Any], Path]:
        """Return an operation, including the content of its reference.

        If the reference leads to another file, only the method and the path are known.
        """
        if not isinstance(raw.get("$ref"), str):
            return raw, path
        if not raw["$ref"].startswith("#"):
            said = f"{verb.upper()} {name[:200]} is described in another file, {raw['$ref'][:200]}"
            self.ledger.left(path, f"{said}: only its method and path are known. {BUNDLE}")
            return raw, path
        found, at = self.reached({"$ref": raw["$ref"]}, path)
        return {**found, **{field: value for field, value in raw.items() if field != "$ref"}}, at


def selected(found: list[Operation], only: tuple[str, ...]) -> list[Operation]:
    """Return the operations that match a tag, a method with a path, or the beginning of a path. If `only` is empty,
    return all.

    A path matches only whole segments, so `/orders` does not match `/orders-archive`, unless nothing else matches.
    """
    if not only:
        return found
    steps = tuple(each for each in only if each[:1] == "/")
    whole = {each for each in steps if any(_is_below(operation.template, each) for operation in found)}
    begun = tuple(each for each in steps if each not in whole)
    return [
        each
        for each in found
        if not tags_of(each).isdisjoint(only)
        or _called(each) in only
        or any(_is_below(each.template, step) for step in whole)
        or (begun and each.template.startswith(begun))
    ]


def _is_below(template: str, step: str) -> bool:
    return template == step or template.startswith(step if step.endswith("/") else f"{step}/")


def tags_of(operation: Operation) -> set[str]:
    """Return the tags of an operation, as they are offered for selection."""
    return {line(each, 100) or "" for each in _list(operation.value.get("tags"))[:MAX_TAGS]} - {""}


def groups(found: list[Operation]) -> list[Group]:
    """Group the operations by tag, or by the beginning of their paths if they have no tags.

    Groups with too many operations for one contract are divided by further segments of the paths. Returns nothing if
    there is no choice.
    """
    tags = Counter(tag for each in found for tag in tags_of(each))
    small = {tag: count for tag, count in tags.items() if count <= MAX_LIST_LENGTH}
    bare = [each for each in found if tags_of(each).isdisjoint(small)]
    begun = Counter(dict(_by_beginning(bare)))
    listed = [*Counter(small).most_common(MAX_GROUPS), *begun.most_common(MAX_GROUPS)]
    return [Group(name, count) for name, count in sorted(listed)] if len(listed) > 1 else []


def _by_beginning(found: list[Operation]) -> Iterator[tuple[str, int]]:
    """Group by the segments before the first parameter, using as few as result in more than three groups."""
    begun: dict[str, list[Operation]] = {}
    for depth in (1, 2, 3, 4):
        begun = _apart(found, [_beginning(each.template, depth) for each in found])
        if len(begun) > 3:
            break
    for name, held in begun.items():
        yield from _divided(name, held, name.count("/") + 1)


def _divided(name: str, held: list[Operation], depth: int) -> Iterator[tuple[str, int]]:
    """Divide a group by the next segment of the paths. Operations without one are named by their method and path."""
    if len(held) <= MAX_LIST_LENGTH or depth > MAX_STEP_DEPTH:
        yield name, len(held)
        return
    ending = [each for each in held if each.template.count("/") < depth]
    longer = [each for each in held if each.template.count("/") >= depth]
    for each in ending:
        yield _called(each), 1
    parts = ["/".join(each.template.split("/")[: depth + 1])[:200] for each in longer]
    for part, below in _apart(longer, parts).items():
        yield from _divided(part, below, depth + 1)


def _apart(found: list[Operation], names: list[str]) -> dict[str, list[Operation]]:
    held: dict[str, list[Operation]] = {}
    for name, each in zip(names, found, strict=True):
        held.setdefault(name, []).append(each)
    return held


def _called(operation: Operation) -> str:
    return f"{operation.verb.upper()} {operation.template}"[:200]


def _beginning(template: str, depth: int) -> str:
    steps = template.split("/")[1 : depth + 1]
    fixed = list(itertools.takewhile(lambda step: "{" not in step, steps))
    return line("/" + "/".join(fixed), 200) or "/"


def _dict(value: Any) -> dict[str, Any]:
    return value if isinstance(value, dict) else {}


def _list(value: Any) -> list[Any]:
    return value if isinstance(value, list) else []
