"""Merges what a file has changed into a record, and finds where people have changed the same thing. No I/O.

`sides` is always a value in the record, in the old file and in the new file, in this order.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import Any

from registry.design.definitions.paths import PARAMETER
from registry.design.merge import Conflict, Side
from registry.design.record import DesignRecord, addresses, documents, labels, pointers
from registry.design.record.base import Part, holds_parts
from registry.design.record.contracts import BaseUrl, Contract, Operation
from registry.design.record.error_rows import ErrorRow
from registry.design.record.events import Event
from registry.design.record.operation_policies import is_guard
from registry.design.record.policy import OperationPolicy, Retry
from registry.design.record.topics import Topic
from registry.design.writing.renames import replace_names

from .pairing import pair_items

OPEN_FIELDS: dict[type[Part], tuple[str, ...]] = {
    BaseUrl: ("environment",),
    Contract: ("protocol", "consumer", "provider", "authentication"),
    ErrorRow: ("action",),
    Event: ("type", "source", "subject", "published_by", "consumed_by", "topic", "envelope", "example"),
    Topic: ("producer", "consumer_groups"),
}
"""What a file may leave for people to fill. Its silence removes no value here. Elsewhere, it says that none applies."""


@dataclass(frozen=True, slots=True)
class MergeResult:
    """The result of a merge. In a conflict, `mine` is the value in the draft, and `theirs` the imported one."""

    document: dict[str, Any]
    conflicts: tuple[Conflict, ...] = ()


def merge(into: dict[str, Any], *imported: dict[str, Any]) -> MergeResult:
    """Return `into` with the additional content of `imported`. All must be documents that `documents.parse` accepts.

    Existing values are kept. The result is valid, too.
    """
    merger = Merger()
    record = documents.parse(into)
    for addition in imported:
        record = merger.merge(record, DesignRecord(), documents.parse(addition))
    document: dict[str, Any] = documents.dump(record)
    documents.parse(document)
    return MergeResult(document, tuple(merger.conflicts))


@dataclass(slots=True)
class Merger:
    """`old` is the file as it was last imported, and `new` the file as it is now."""

    choose: Callable[[Conflict], Side] = lambda conflict: "mine"
    conflicts: list[Conflict] = field(default_factory=list)
    dropped: list[Conflict] = field(default_factory=list)
    """The items that the file no longer has. The merge leaves them in the record."""
    _new_pointers: dict[str, str] = field(default_factory=dict)

    def merge(self, record: DesignRecord, old: DesignRecord, new: DesignRecord) -> DesignRecord:
        merged = self._merge_part(record, old, new, "", "")
        places = {}
        abouts = [note.about for note in record.notes] + [answer.about for answer in record.answers]
        for about in filter(None, abouts):
            for pointer, new_pointer in self._new_pointers.items():
                if about.startswith(pointer):
                    places[about] = new_pointer + about.removeprefix(pointer)
        followed: DesignRecord = replace_names(merged, ["notes.*.about", "answers.*.about"], places)
        return followed

    def _merge_part[P: Part](self, current: P, old: P, new: P, pointer: str, label: str) -> P:
        merged: dict[str, Any] = {}
        for name, info in type(current).model_fields.items():
            sides = [getattr(part, name) for part in (current, old, new)]
            if name in OPEN_FIELDS.get(type(current), ()) and documents.dump(sides[2]) in (None, {}, []):
                continue
            if name == "policy" and isinstance(current, Contract):
                sides = _align_policies((current, old, new), merged["operations"])
            if name == "parameters" and isinstance(current, Operation):
                sides = [_rename_parameters(operation, merged["path"]) for operation in (current, old, new)]
            title = info.title or labels.format_field(name)
            merged[name] = self._merge_value(sides, pointers.join(pointer, name), f"{label} › {title}".lstrip(" ›"))
        return current.model_copy(update=merged)

    def _merge_value(self, sides: list[Any], pointer: str, label: str) -> Any:
        current, old, new = sides
        if new in (old, current):
            return current
        if isinstance(new, Part):
            return self._merge_part(current, old, new, pointer, label)
        if any(map(holds_parts, sides)):
            return self._merge_items(current, old, new, pointer, label)
        return new if current == old else self._settle(sides, pointer, label)

    def _merge_items(
        self, current: Sequence[Part], old: Sequence[Part], new: Sequence[Part], pointer: str, label: str
    ) -> tuple[Part, ...]:
        # Three maps of positions: from the record to the old file, from that to the new file, and from the record to
        # the new file.
        origins, successors = pair_items(current, old), pair_items(old, new)
        positions = _pair_with_new(current, new, origins, successors)
        merged = []
        for index, (part, step) in enumerate(zip(current, pointers.list_item_steps(current), strict=True)):
            base = old[origins[index]] if index in origins else type(part)()
            if index in positions:
                sides = [part, base, new[positions[index]]]
                merged.append(self._merge_value(sides, pointer + step, f"{label} › {part.item_key}"))
                if merged[-1].item_key != part.item_key:
                    self._new_pointers[pointer + step] = pointer + pointers.list_item_steps(merged[-1:])[0]
            elif index not in origins:
                merged.append(part)
            elif not isinstance(part, OperationPolicy):
                self.dropped.append(_build_conflict([part, base, None], pointer + step, label))
                merged.append(part)
        predecessors = {position: old[origin] for origin, position in successors.items()}
        steps = pointers.list_item_steps(new)
        for position in sorted(set(range(len(new))).difference(positions.values())):
            part, deleted = new[position], predecessors.get(position)
            if _is_listed_status(part, current):
                continue
            if deleted is None:
                merged.append(part)
            # People have deleted the item. That is only a conflict if the file has changed it since.
            elif Merger()._merge_value([deleted, deleted, part], "", "") != deleted:
                merged.append(
                    self._settle([None, deleted, part], pointer + steps[position], f"{label} › {part.item_key}")
                )
        return tuple(filter(None, merged))

    def _settle(self, sides: list[Any], pointer: str, label: str) -> Any:
        """Record a conflict, and return the value that `choose` prefers."""
        conflict = _build_conflict(sides, pointer, label)
        self.conflicts.append(conflict)
        return sides[2] if self.choose(conflict) == "theirs" else sides[0]


def _build_conflict(sides: list[Any], pointer: str, label: str) -> Conflict:
    current, old, new = map(documents.dump, sides)
    return Conflict(pointer, label, old, current, new)


def _is_listed_status(part: Part, rows: Sequence[Part]) -> bool:
    """Whether a row such as 502/503 already has this error. A second row would be one without an action."""
    if not isinstance(part, ErrorRow) or part.code or part.action:
        return False
    return any("/" in (row.item_key or "") and part.status in (row.item_key or "").split("/") for row in rows)


def _pair_with_new(
    current: Sequence[Part], new: Sequence[Part], origins: dict[int, int], successors: dict[int, int]
) -> dict[int, int]:
    """Follow the record's items through the old file. The others may still be in both the record and the new file."""
    positions = {index: successors[origin] for index, origin in origins.items() if origin in successors}
    paired = set(positions.values())
    for index, position in pair_items(current, new).items():
        if index not in positions and position not in paired:
            positions[index] = position
    return positions


def _rename_parameters(operation: Any, path: str | None) -> tuple[Part, ...]:
    """Return the operation's parameters with the names that their places have in `path`."""
    old_names, names = (PARAMETER.findall(text or "") for text in (operation.path, path))
    gone, added = [name for name in old_names if name not in names], [name for name in names if name not in old_names]
    new_names = dict(zip(gone, added, strict=True)) if len(gone) == len(added) else {}
    parameters = []
    for parameter in operation.parameters:
        new_name = new_names.get(parameter.name) if parameter.location == "path" else None
        parameters.append(parameter.model_copy(update={"name": new_name}) if new_name else parameter)
    return tuple(parameters)


def _align_policies(contracts: Sequence[Any], operations: Sequence[Operation]) -> list[Any]:
    """Return the three policies, with the names that the merged operations have.

    A guard against retries is added wherever nobody has decided about the operation's retries.
    """
    current, old, new = (_rename_operations(contract, operations) for contract in contracts)
    own = {policy.operation: policy for policy in current.operations}
    unedited = tuple(policy for policy in old.operations if own.get(policy.operation) == policy)
    names = {operation.name for operation in operations}
    incoming = []
    for policy in new.operations:
        has_operation = policy.path or policy.operation in names
        existing = own.get(policy.operation, policy)
        is_undecided = existing == policy or (existing.idempotent is None and existing.retry == Retry())
        if not is_guard(policy) or (has_operation and is_undecided):
            incoming.append(policy)
    return [
        current,
        addresses.replace(old, "operations", unedited),
        addresses.replace(new, "operations", tuple(incoming)),
    ]


def _rename_operations(contract: Contract, operations: Sequence[Operation]) -> Any:
    new_names = {}
    for index, position in pair_items(contract.operations, operations).items() if contract.policy.operations else ():
        if (name := contract.operations[index].name) and (new_name := operations[position].name):
            new_names[name] = new_name
    return replace_names(contract.policy, ["operations.*.operation"], new_names)
