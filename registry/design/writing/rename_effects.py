"""Separates renames from the references that changed with them, by replaying each rename on the earlier version."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field
from typing import Any

from ..diff import matching
from ..record import DesignRecord, addresses
from ..record.base import Part, holds_parts
from .places import RecordNode
from .renames import follow_renames

_REFERRED_TO_FIRST = ("parties", "topics", "contracts", "attachments")
"""The sections that others refer to. Their renames are replayed first."""


@dataclass(slots=True)
class RenameEffects:
    renamed: DesignRecord
    """The earlier version with the new names. All of its items keep their positions."""
    causes: dict[str, str] = field(default_factory=dict)
    """By its address, each value that has followed a name, with the address of that name."""


def trace_renames(before: DesignRecord, after: DesignRecord) -> RenameEffects:
    effects = RenameEffects(before)
    for section in dict.fromkeys((*_REFERRED_TO_FIRST, *DesignRecord.model_fields)):
        if section not in ("notes", "answers"):
            _trace(effects, after, section, getattr(after, section))
    return effects


def _trace(effects: RenameEffects, after: DesignRecord, address: str, new: Any) -> None:
    old = addresses.get(effects.renamed, address)
    if old == new or not (old and new):
        return
    if isinstance(new, Part):
        for name in type(new).model_fields:
            _trace(effects, after, f"{address}.{name}", getattr(new, name))
    elif holds_parts(new):
        for index, origin in _match(effects.renamed, after, address, new).items():
            key = new[index].KEY
            if key and getattr(old[origin], key) != getattr(new[index], key):
                _apply(effects, f"{address}.{origin}.{key}", getattr(new[index], key))
            _trace(effects, after, f"{address}.{origin}", new[index])
    elif address.endswith(".idempotency_header"):
        _apply(effects, address, new)


def _match(record: DesignRecord, after: DesignRecord, address: str, new: Sequence[Part]) -> dict[int, int]:
    """Map the indexes of a list's new items to the old ones.

    An item with few values is also recognized if only its name differs, or if a reference has followed it.
    """
    old = addresses.get(record, address)
    origins = matching.match(old, new)
    key = new[0].KEY
    if key not in ("name", "system") or len(origins) == min(len(old), len(new)):
        return origins
    for origin, index in matching.find_successors(old, new).items():
        if index in origins or origin in origins.values():
            continue
        name = getattr(new[index], key)
        is_same = old[origin].model_copy(update={key: name}) == new[index]
        if is_same or _has_follower(record, after, f"{address}.{origin}.{key}", name):
            origins[index] = origin
    return origins


def _has_follower(record: DesignRecord, after: DesignRecord, address: str, name: str | None) -> bool:
    """Whether `after` has a reference that would have followed if the item at `address` had got this name."""
    trial = RenameEffects(record)
    _apply(trial, address, name)
    for follower in trial.causes:
        with suppress(IndexError):
            if addresses.get(after, follower) == addresses.get(trial.renamed, follower):
                return True
    return False


def _apply(effects: RenameEffects, address: str, name: Any) -> None:
    before = effects.renamed
    edited = addresses.replace(before, address, name)
    effects.renamed = _follow_pointers(before, follow_renames(before, edited))
    effects.causes |= dict.fromkeys(_iter_differences(edited, effects.renamed, ""), address)


def _follow_pointers(before: DesignRecord, record: DesignRecord) -> DesignRecord:
    old_root, root = RecordNode.from_record(before), RecordNode.from_record(record)
    for row in (*old_root["notes"], *old_root["answers"]):
        if row.stored.about and (place := old_root.find(row.stored.about)):
            record = addresses.replace(record, f"{row.address}.about", root.descend(place.address).pointer)
    return record


def _iter_differences(old: Any, new: Any, address: str) -> Iterator[str]:
    if old is new or old == new:
        return
    if isinstance(new, Part):
        for name in type(new).model_fields:
            yield from _iter_differences(getattr(old, name), getattr(new, name), addresses.join(address, name))
    elif holds_parts(new):
        for index, part in enumerate(new):
            yield from _iter_differences(old[index], part, addresses.join(address, index))
    else:
        yield address
