"""Finds the operations of an OpenAPI file, including those behind references, and groups them for selection."""

import itertools
import json
import re
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any

from registry.design.record.base import MAX_LIST_LENGTH

from ..base import Group, Offer, Path
from ..coercion import METHODS, as_dict, as_list, to_line
from ..reading.source import Source
from ..report import ImportReport
from .schemas import Schemas, describe_broken_reference

VERBS = tuple(method.lower() for method in METHODS)
OTHER_VERBS = ("trace", "query")
MAX_GROUPS = 60
MAX_STEP_DEPTH = 12
MAX_TAGS = 50
"""The maximum number of tags of one operation that are used."""
MAX_SHARED = 4_000_000
"""The maximum size, in characters, of all repeated references to path items and operations."""
FOLDER_ADVICE = "Import the whole folder, or choose all files together."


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
    item: dict[str, Any] | None = None
    """The path item around it."""

    def list_parameters(self, source: Source) -> list[dict[str, Any]]:
        """Return the parameters of the path and the operation. Those of the operation take precedence."""
        operation_params = source.follow(self.value.get("parameters"))
        raw_params = [
            *self.shared,
            *([operation_params] if isinstance(operation_params, dict) else as_list(operation_params)),
        ]
        params = [as_dict(source.follow(raw)) for raw in raw_params]
        return list({str([param.get(key) for key in ("in", "name", "$ref")]): param for param in params}.values())


def list_operations(source: Source, section: str, schemas: Schemas, report: ImportReport) -> list[Operation]:
    """Return all operations in `paths` or `webhooks`. Broken references and unsupported methods are reported."""
    items = as_dict(source.value.get(section))
    if isinstance(items.get("$ref"), str):
        report.note_left_out((section,), describe_broken_reference(items["$ref"]))
    return list(_OperationFinder(items, (section,), schemas, report).all())


def iter_callbacks(operation: Operation, schemas: Schemas, report: ImportReport) -> Iterator[Operation]:
    """Yield the calls that an operation makes to its caller. Their path is what follows the caller's address."""
    for name, raw in as_dict(operation.value.get("callbacks")).items():
        items, callback_path = schemas.follow(raw, (*operation.path, "callbacks", name))
        for callback in _OperationFinder(as_dict(items), callback_path, schemas, report).all():
            match = re.fullmatch(r"(?:\{[^}]*\}|https?://[^/?]*)(/[^?${]*)(?:\?.*)?", callback.name)
            item = as_dict(callback.item) | {"address": callback.name}
            yield replace(callback, name=name, template=match[1] if match else "", item=item)


class _OperationFinder:
    def __init__(self, items: dict[str, Any], section: Path, schemas: Schemas, report: ImportReport) -> None:
        self.section = section
        self.has_paths = section == ("paths",)
        self.items = items
        self.schemas = schemas
        self.report = report
        self.sizes: dict[Path, int] = {}
        self.repeated_size = 0
        """What references to the same target have added so far, in characters."""

    def all(self) -> Iterator[Operation]:
        for name, raw in self.items.items():
            if self.has_paths and name.startswith("x-"):
                continue
            item, path = self.resolve_item(name, raw)
            if self.repeated_size > MAX_SHARED:
                self.report.note_left_out(
                    (*self.section, name), "References repeat too much: the rest of the file is not read."
                )
                return
            yield from self.iter_operations(name, item, path)

    def resolve_item(self, name: str, raw: Any) -> tuple[dict[str, Any], Path]:
        """Return a path item, including the content of its reference. Fields next to the reference take precedence."""
        item = as_dict(raw)
        path = (*self.section, name)
        if not isinstance(item.get("$ref"), str):
            return item, path
        if not item["$ref"].startswith("#"):
            note = f"{name[:200]} is in another file, {item['$ref'][:200]}: its operations are missing. {FOLDER_ADVICE}"
            self.report.note_left_out(path, note)
            return item, path
        target, target_path = self.follow_reference({"$ref": item["$ref"]}, path)
        siblings = {field: value for field, value in item.items() if field != "$ref"}
        return {**target, **siblings}, target_path if target else path

    def follow_reference(self, reference: dict[str, Any], path: Path) -> tuple[dict[str, Any], Path]:
        """Return the target of a reference and its location. Its size counts each time it is used again."""
        target, target_path = self.schemas.follow(reference, path)
        if target_path not in self.sizes:
            self.sizes[target_path] = len(json.dumps(target))
        else:
            self.repeated_size += self.sizes[target_path]
        return as_dict(target), target_path

    def iter_operations(self, name: str, item: dict[str, Any], path: Path) -> Iterator[Operation]:
        for verb, method, raw, verb_path in self.iter_verbs(name, item, path):
            if verb not in VERBS:
                self.report.note_left_out(verb_path, f"{method[:40]} is not a method of a contract.")
            elif isinstance(raw, dict):
                value, operation_path = self.resolve_operation(verb, name, raw, verb_path)
                servers = self.list_servers(value, operation_path) or self.list_servers(
                    item, self.locate_field(name, path, "servers")[:-1]
                )
                shared = tuple(as_list(self.schemas.follow(item.get("parameters"), path)[0]))
                template, webhook_name = (name, "") if self.has_paths else ("", name)
                yield Operation(verb, template, value, operation_path, shared, servers, webhook_name, item)

    def iter_verbs(self, name: str, item: dict[str, Any], path: Path) -> Iterator[tuple[str, str, Any, Path]]:
        """Yield each method as written, with its operation and the operation's location."""
        for field, raw in item.items():
            if field in VERBS or field in OTHER_VERBS:
                yield field, field.upper(), raw, self.locate_field(name, path, field)
        additional_path = self.locate_field(name, path, "additionalOperations")
        for method, raw in as_dict(item.get("additionalOperations")).items():
            if method.lower() not in item:
                yield method.lower(), method, raw, (*additional_path, method)

    def list_servers(self, holder: dict[str, Any], path: Path) -> tuple[tuple[Path, Any], ...]:
        return tuple(
            ((*path, "servers", index), server) for index, server in enumerate(as_list(holder.get("servers"))[:20])
        )

    def locate_field(self, name: str, path: Path, field: str) -> Path:
        """Return the location of an item's field: next to its reference, or in the reference's target."""
        path_item = as_dict(self.items.get(name))
        return (*self.section, name, field) if field in path_item else (*path, field)

    def resolve_operation(self, verb: str, name: str, raw: dict[str, Any], path: Path) -> tuple[dict[str, Any], Path]:
        """Return an operation, including the content of its reference.

        If the reference leads to another file, only the method and the path are known.
        """
        if not isinstance(raw.get("$ref"), str):
            return raw, path
        if not raw["$ref"].startswith("#"):
            note = f"{verb.upper()} {name[:200]} is described in another file, {raw['$ref'][:200]}"
            self.report.note_left_out(path, f"{note}: only its method and path are known. {FOLDER_ADVICE}")
            return raw, path
        target, target_path = self.follow_reference({"$ref": raw["$ref"]}, path)
        return {**target, **{field: value for field, value in raw.items() if field != "$ref"}}, target_path


def select_operations(operations: list[Operation], only: tuple[str, ...]) -> list[Operation]:
    """Return the operations that match a tag, a method with a path, or the beginning of a path. If `only` is empty,
    return all.

    A path matches only whole segments, so `/orders` does not match `/orders-archive`, unless nothing else matches.
    """
    if not only:
        return operations
    paths = tuple(selector for selector in only if selector[:1] == "/")
    full_paths = {path for path in paths if any(_is_below(operation.template, path) for operation in operations)}
    prefixes = tuple(path for path in paths if path not in full_paths)
    return [
        operation
        for operation in operations
        if not get_tags(operation).isdisjoint(only)
        or _format_call(operation) in only
        or any(_is_below(operation.template, step) for step in full_paths)
        or (prefixes and operation.template.startswith(prefixes))
    ]


def _is_below(template: str, step: str) -> bool:
    return template == step or template.startswith(step if step.endswith("/") else f"{step}/")


def get_tags(operation: Operation) -> set[str]:
    """Return the tags of an operation, as they are offered for selection."""
    return {to_line(tag, 100) or "" for tag in as_list(operation.value.get("tags"))[:MAX_TAGS]} - {""}


def iter_offers(operations: list[Operation], only: tuple[str, ...], contract: str) -> Iterator[Offer]:
    """Each operation stands under its first tag, or else under the beginning of its path."""
    selected_ids = set(map(id, select_operations(operations, only)))
    for depth in (1, 2, 3, 4):
        prefixes = [_get_prefix(operation.template, depth) for operation in operations]
        if len(set(prefixes)) > 1:
            break
    for operation, prefix in zip(operations, prefixes, strict=True):
        first_tag = to_line(next(iter(as_list(operation.value.get("tags"))), None), 100)
        yield Offer(
            selector=_format_call(operation),
            name=(operation.template or operation.name)[:200],
            is_selected=id(operation) in selected_ids,
            group=(first_tag or prefix) if operation.template else "Webhooks",
            method=operation.verb.upper(),
            summary=to_line(operation.value.get("summary"), 100) or "",
            contract=contract,
        )


def build_groups(operations: list[Operation]) -> list[Group]:
    """Group the operations by tag, or by the beginning of their paths if they have no tags.

    Groups with too many operations for one contract are divided by further segments of the paths. Returns nothing if
    there is no choice.
    """
    tags = Counter(tag for operation in operations for tag in get_tags(operation))
    small = {tag: count for tag, count in tags.items() if count <= MAX_LIST_LENGTH}
    ungrouped = [operation for operation in operations if get_tags(operation).isdisjoint(small)]
    prefix_counts = Counter(dict(_count_by_prefix(ungrouped)))
    group_counts = [*Counter(small).most_common(MAX_GROUPS), *prefix_counts.most_common(MAX_GROUPS)]
    return [Group(name, count) for name, count in sorted(group_counts)] if len(group_counts) > 1 else []


def _count_by_prefix(operations: list[Operation]) -> Iterator[tuple[str, int]]:
    """Group by the segments before the first parameter, using as few as result in more than three groups."""
    by_prefix: dict[str, list[Operation]] = {}
    for depth in (1, 2, 3, 4):
        by_prefix = _group_by_name(operations, [_get_prefix(operation.template, depth) for operation in operations])
        if len(by_prefix) > 3:
            break
    for name, members in by_prefix.items():
        yield from _split_group(name, members, name.count("/") + 1)


def _split_group(name: str, operations: list[Operation], depth: int) -> Iterator[tuple[str, int]]:
    """Divide a group by the next segment of the paths. Operations without one are named by their method and path."""
    if len(operations) <= MAX_LIST_LENGTH or depth > MAX_STEP_DEPTH:
        yield name, len(operations)
        return
    ending = [operation for operation in operations if operation.template.count("/") < depth]
    longer = [operation for operation in operations if operation.template.count("/") >= depth]
    for operation in ending:
        yield _format_call(operation), 1
    parts = ["/".join(operation.template.split("/")[: depth + 1])[:200] for operation in longer]
    for part, below in _group_by_name(longer, parts).items():
        yield from _split_group(part, below, depth + 1)


def _group_by_name(operations: list[Operation], names: list[str]) -> dict[str, list[Operation]]:
    by_name: dict[str, list[Operation]] = {}
    for name, operation in zip(names, operations, strict=True):
        by_name.setdefault(name, []).append(operation)
    return by_name


def _format_call(operation: Operation) -> str:
    return f"{operation.verb.upper()} {operation.template or operation.name}"[:200]


def _get_prefix(template: str, depth: int) -> str:
    steps = template.split("/")[1 : depth + 1]
    fixed = list(itertools.takewhile(lambda step: "{" not in step, steps))
    return to_line("/" + "/".join(fixed), 200) or "/"
