"""Merges two sets of changes to the same design record, field by field. Pure functions.

`base` is the common origin of the two sides, `mine` and `theirs`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, Literal

from .diff.matching import find_successors, match
from .fields.specs import find_spec
from .record import DesignRecord, labels, pointers
from .record.base import Part
from .record.columns import Column
from .record.documents import dump
from .row_order import does_order_matter, merge_order

Side = Literal["mine", "theirs"]
_Positions = tuple[int | None, int | None, int | None]
"""The positions of an item in the base, in mine and in theirs; None if it is absent."""


@dataclass(frozen=True, slots=True)
class Conflict:
    """A field that both sides changed to different values. Values are plain data; None if the field is absent."""

    path: str
    label: str
    base: Any
    mine: Any
    theirs: Any


@dataclass(frozen=True, slots=True)
class MergeResult:
    """The result of a merge. For a conflict, `record` contains the chosen side, or theirs if none was chosen."""

    record: DesignRecord
    conflicts: tuple[Conflict, ...] = ()


@dataclass(slots=True)
class _Merger:
    take: Mapping[str, Side]
    conflicts: list[Conflict] = field(default_factory=list)

    def merge_part(self, base: Part, mine: Part, theirs: Part, path: str, label: str) -> Part:
        merged = {}
        for name, info in type(mine).model_fields.items():
            field_title = info.title or labels.format_field(name)
            title = f"{label} › {field_title}" if label else field_title
            sides = getattr(base, name), getattr(mine, name), getattr(theirs, name)
            merged[name] = self.merge_value(*sides, pointers.join(path, name), title)
        return mine.model_copy(update=merged)

    def merge_value(self, base: Any, mine: Any, theirs: Any, path: str, label: str) -> Any:
        if mine == theirs or theirs == base:
            return mine
        if mine == base:
            return theirs
        if isinstance(mine, Part) and isinstance(theirs, Part):
            return self.merge_part(base if isinstance(base, Part) else type(mine)(), mine, theirs, path, label)
        if any(isinstance(side, tuple) and side and isinstance(side[0], Part) for side in (base, mine, theirs)):
            return tuple(self.merge_items(base, mine, theirs, path, label))
        path = self._make_path_unique(path)
        self.conflicts.append(Conflict(path, label, dump(base), dump(mine), dump(theirs)))
        return mine if self.take.get(path) == "mine" else theirs

    def merge_items(self, base: Any, mine: Any, theirs: Any, path: str, label: str) -> list[Part]:
        steps = [pointers.list_item_steps(side) for side in (base, mine, theirs)]
        rows = _align_items(base, mine, theirs)
        order = merge_order(_list_side(rows, 0), _list_side(rows, 1), _list_side(rows, 2))
        merged_parts: dict[_Positions, Part] = {}
        for row in order.preferred:
            # An item is named as in theirs, or else as in mine, or else as in the base.
            step = next(steps[side][place] for side in (2, 1, 0) if (place := row[side]) is not None)
            base_item, my_item, their_item = (
                _get_item(items, place) for items, place in zip((base, mine, theirs), row, strict=True)
            )
            merged = self.merge_value(base_item, my_item, their_item, path + step, f"{label} › {step.strip('[]')}")
            if merged is not None:
                merged_parts[row] = merged
        spec = find_spec(path)
        if not (order.is_disputed and spec and does_order_matter(spec, (*mine, *theirs))):
            return list(merged_parts.values())
        my_parts = [merged_parts[row] for row in order.mine if row in merged_parts]
        their_parts = [merged_parts[row] for row in order.theirs if row in merged_parts]
        path = self._make_path_unique(path)
        self.conflicts.append(Conflict(path, f"{label} › Order", *map(_list_names, (base, my_parts, their_parts))))
        return my_parts if self.take.get(path) == "mine" else their_parts

    def _make_path_unique(self, path: str) -> str:
        """Items without a name are identified by position, which two of them may share."""
        used_paths = {conflict.path for conflict in self.conflicts}
        while path in used_paths:
            path += "~"
        return path


def _get_item(items: Sequence[Part], place: int | None) -> Part | None:
    return None if place is None else items[place]


def _list_names(parts: Sequence[Part]) -> list[str]:
    return [part.item_key or "unnamed" for part in parts]


def _list_side(rows: list[_Positions], side: int) -> list[_Positions]:
    """Return the items that one list has, in its order. `side` is 0 for the base, 1 for mine and 2 for theirs."""
    return sorted((row for row in rows if row[side] is not None), key=lambda row: row[side] or 0)


def _align_items(base: Sequence[Part], mine: Sequence[Part], theirs: Sequence[Part]) -> list[_Positions]:
    """Return the positions of each item in the three lists. Items are paired as a comparison pairs them."""
    in_mine = {origin: place for place, origin in match(base, mine).items()}
    in_theirs = {origin: place for place, origin in match(base, theirs).items()}
    # If each side has put something else in an item's place, taking both would hide a conflict.
    my_successors, their_successors = find_successors(base, mine), find_successors(base, theirs)
    for origin in my_successors.keys() & their_successors.keys():
        is_replaced = origin not in in_mine and origin not in in_theirs
        if is_replaced and _find_gap(my_successors[origin], in_mine) == _find_gap(their_successors[origin], in_theirs):
            in_mine[origin], in_theirs[origin] = my_successors[origin], their_successors[origin]
    rows: list[_Positions] = [(origin, in_mine.get(origin), in_theirs.get(origin)) for origin in range(len(base))]
    their_additions = [place for place in range(len(theirs)) if place not in in_theirs.values()]
    for place, part in enumerate(mine):
        if place in in_mine.values():
            continue
        twin = next((other for other in their_additions if _is_twin(part, theirs[other])), None)
        rows.append((None, place, twin))
        if twin is not None:
            their_additions.remove(twin)
    return rows + [(None, None, place) for place in their_additions]


def _find_gap(place: int, places_by_origin: Mapping[int, int]) -> set[int]:
    """Return the items of the base that stand before this place."""
    return {origin for origin, other in places_by_origin.items() if other < place}


def _is_twin(mine: Part, theirs: Part) -> bool:
    """Whether both sides have added the same item. Fillers share their name, so it proves nothing."""
    if isinstance(mine, Column) and mine.is_filler:
        return mine == theirs
    return mine.full_key is not None and mine.full_key == theirs.full_key


def merge(
    base: DesignRecord, mine: DesignRecord, theirs: DesignRecord, *, take: Mapping[str, Side] | None = None
) -> MergeResult:
    """Merge `mine` and `theirs`, which are both based on `base`. `take` contains the chosen side for the path of each
    conflict.

    Deleting an item that the other side changed is a conflict too, and so are two orders of steps or columns.
    """
    merger = _Merger(take or {})
    record = merger.merge_part(base, mine, theirs, "", "")
    if not isinstance(record, DesignRecord):
        raise TypeError("a merge of records is a record")
    return MergeResult(record, tuple(merger.conflicts))
