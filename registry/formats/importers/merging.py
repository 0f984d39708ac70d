"""Merges an imported document into a draft, and finds the conflicts between them. No I/O."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from registry.design.diff.matching import find_shared_keys, match_full_keys
from registry.design.merge import Conflict, Side
from registry.design.record import documents, labels, pointers
from registry.design.record.base import Part
from registry.design.record.documents import get_part_type


@dataclass(frozen=True, slots=True)
class MergeResult:
    """The result of a merge. In a conflict, `mine` is the value in the draft, and `theirs` the imported one."""

    document: dict[str, Any]
    conflicts: tuple[Conflict, ...] = ()


def merge(into: dict[str, Any], *imported: dict[str, Any], take: Mapping[str, Side] | None = None) -> MergeResult:
    """Return `into` with the additional content of `imported`. All must be documents that `documents.parse` accepts.

    Items of lists are matched by their key. Existing fields are kept, unless `take` selects the imported value. The
    result is valid, too.
    """
    merger = _Merger(take or {})
    record: Part = documents.parse(into)
    for addition in imported:
        record = merger.merge_part(record, documents.parse(addition), "", "")
    document: dict[str, Any] = documents.dump(record)
    documents.parse(document)
    return MergeResult(document, tuple(merger.conflicts))


@dataclass(slots=True)
class _Merger:
    take: Mapping[str, Side]
    conflicts: list[Conflict] = field(default_factory=list)

    def merge_part(self, current: Part, incoming: Part, pointer: str, label: str) -> Part:
        merged = {}
        for name, info in type(current).model_fields.items():
            title = info.title or labels.format_field(name)
            field_pointer = pointers.join(pointer, name)
            field_label = f"{label} › {title}" if label else title
            merged[name] = self.merge_value(
                getattr(current, name), getattr(incoming, name), info.annotation, field_pointer, field_label
            )
        return current.model_copy(update=merged)

    def merge_value(self, current: Any, incoming: Any, annotation: Any, pointer: str, label: str) -> Any:
        if incoming in (None, ()) or current == incoming:
            return current
        if isinstance(current, Part) and isinstance(incoming, Part):
            return self.merge_part(current, incoming, pointer, label)
        if current in (None, ()):
            return incoming
        if isinstance(current, tuple) and get_part_type(annotation):
            return self.merge_items(current, incoming, pointer, label)
        self.conflicts.append(Conflict(pointer, label, None, documents.dump(current), documents.dump(incoming)))
        return incoming if self.take.get(pointer) == "theirs" else current

    def merge_items(
        self, current: tuple[Part, ...], incoming: tuple[Part, ...], pointer: str, label: str
    ) -> tuple[Part, ...]:
        """Merge items by their key. Those without a unique key are added, unless an equal one exists."""
        merged = list(current)
        steps = pointers.list_item_steps(current)
        indexes = {part.item_key: index for index, part in reversed(list(enumerate(current))) if part.item_key}
        shared_keys, origins = find_shared_keys(current, incoming), match_full_keys(current, incoming)
        for index, part in enumerate(incoming):
            position = origins.get(index) if part.item_key in shared_keys else indexes.get(part.item_key or "")
            if position is not None:
                merged[position] = self.merge_part(
                    merged[position], part, pointer + steps[position], f"{label} › {part.item_key}"
                )
            elif part not in merged:
                merged.append(part)
        return tuple(merged)
