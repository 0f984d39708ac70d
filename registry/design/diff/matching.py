"""Matches the items of two lists, by key or else by content, without comparing each item with all others."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, NamedTuple

from ..record import pointers
from ..record.base import Part, holds_parts
from ..record.columns import Column
from ..record.contracts import Operation
from ..record.error_rows import ErrorRow

MIN_SIMILARITY = 0.7
"""The minimum share of equal values for items with different names to be matched."""
MIN_SHARED_TRAITS = 2
"""The minimum number of values both items must have, because a single equal value proves nothing."""
MAX_TRAIT_OCCURRENCES = 20
"""Values that occur in more items than this are ignored, because they don't distinguish items."""
MAX_CANDIDATES = 5

Trait = tuple[str, Any]
"""One value of an item, with the path of its field."""


def match(old: Sequence[Part], new: Sequence[Part]) -> dict[int, int]:
    """Map the index of each item in `new` to the index of the same item in `old`, in the order of `new`."""
    pairs = _match_namesakes(old, new)
    origins = set(pairs.values())
    old_steps = {step: index for index, step in enumerate(pointers.list_item_steps(old)) if index not in origins}
    unmatched = {}
    for index, step in enumerate(pointers.list_item_steps(new)):
        if index in pairs:
            continue
        if step in old_steps and not step.startswith("[#"):
            pairs[index] = old_steps.pop(step)
        else:
            unmatched[step] = index
    if old_steps and unmatched:
        _match_the_rest(old, new, old_steps, unmatched, pairs)
    return dict(sorted(pairs.items()))


def find_successors(old: Sequence[Part], new: Sequence[Part]) -> dict[int, int]:
    """Map the index of each item in `old` to that of the item which has taken its place.

    Beyond `match`, this follows an item with too few values to prove a rename. That is safe across a single edit.
    """
    if old == new:
        return {index: index for index in range(len(old))}
    successors = {origin: index for index, origin in match(old, new).items()}
    free = sorted(set(range(len(new))) - set(successors.values()))
    for origin in sorted(set(range(len(old))) - successors.keys()):
        index = next((candidate for candidate in free if _is_alike(old[origin], new[candidate])), None)
        if index is not None:
            successors[origin] = index
            free.remove(index)
    if len(old) == len(new):
        successors |= {index: index for index in free if index not in successors}
    return successors


def trace_back(old: Part, new: Part, pointer: str) -> str:
    """Return the pointer that a place of `new` had in `old`, where the items on its way may have had other names."""
    old_node: Any = old
    new_node: Any = new
    old_pointer = ""
    for step in pointers.split(pointer):
        if not step.startswith("["):
            old_pointer = pointers.join(old_pointer, step)
            old_node, new_node = getattr(old_node, step, ()), getattr(new_node, step, ())
            continue
        new_steps = pointers.list_item_steps(new_node) if holds_parts(new_node) else []
        index = new_steps.index(step) if step in new_steps else -1
        origin = match(old_node, new_node).get(index) if new_steps else None
        if origin is None:
            old_pointer += step
            old_node = new_node = ()
        else:
            old_pointer += pointers.list_item_steps(old_node)[origin]
            old_node, new_node = old_node[origin], new_node[index]
    return old_pointer


def _is_alike(old: Part, new: Part) -> bool:
    """Whether more than half of the values are equal, ignoring the name."""
    pairs = [
        (getattr(old, name), getattr(new, name), info.default)
        for name, info in type(old).model_fields.items()
        if name != old.KEY
    ]
    set_pairs = [(before, after) for before, after, absent in pairs if before != absent or after != absent]
    same = [pair for pair in set_pairs if pair[0] == pair[1]]
    return len(same) * 2 > len(set_pairs)


def _match_namesakes(old: Sequence[Part], new: Sequence[Part]) -> dict[int, int]:
    """Match errors of one status by code, and columns of one name by their positions or else by their neighbours."""
    pairs: dict[int, int] = {}
    if old and isinstance(old[0], ErrorRow):
        return match_full_keys(old, new)
    if not old or not isinstance(old[0], Column):
        return pairs
    counts = Counter(part.item_key for part in old) | Counter(part.item_key for part in new)
    names = {name for name, count in counts.items() if name and count > 1}
    origins = set()
    for old_marks, new_marks in zip(_index_landmarks(old, names), _index_landmarks(new, names), strict=True):
        for mark, index in new_marks.items():
            if mark in old_marks and index not in pairs and old_marks[mark] not in origins:
                pairs[index] = old_marks[mark]
                origins.add(old_marks[mark])
    return pairs


def match_full_keys(old: Sequence[Part], new: Sequence[Part]) -> dict[int, int]:
    """Like `match`, but only for items whose full keys are equal."""
    origins = {part.full_key: index for index, part in reversed(list(enumerate(old))) if part.full_key}
    return {index: origins.pop(part.full_key) for index, part in enumerate(new) if part.full_key in origins}


def find_shared_keys(*lists: Sequence[Part]) -> set[str | None]:
    """Return the keys that several items of one list have, such as a status with several error codes."""
    shared: set[str | None] = set()
    for parts in lists:
        shared.update(key for key, count in Counter(part.item_key for part in parts).items() if count > 1)
    return shared


def _index_landmarks(columns: Sequence[Part], names: set[str]) -> list[dict[Trait, int]]:
    """Index the columns with these names by their start, their end, their predecessor and their successor."""
    indexes: list[dict[Trait, int]] = [{}, {}, {}, {}]
    keys = [None, *(column.item_key for column in columns), None]
    for index, column in enumerate(columns):
        if not isinstance(column, Column) or column.item_key not in names:
            continue
        marks = column.start, column.positions.stop, keys[index], keys[index + 2]
        for by_mark, mark in zip(indexes, marks, strict=True):
            if mark and mark not in names:
                by_mark[column.item_key, mark] = index
    return indexes


class MatchedPair[P: Part](NamedTuple):
    """An item that is in both lists, and its step in the new one."""

    old: P
    now: P
    step: str


def partition[P: Part](old: Sequence[P], new: Sequence[P]) -> tuple[list[MatchedPair[P]], list[P], list[P]]:
    """Return the items in both lists, those only in the new one, and those only in the old one. All empty if the lists
    are equal.
    """
    if old == new:
        return [], [], []
    pairs = match(old, new)
    steps = pointers.list_item_steps(new)
    matched = [MatchedPair(old[origin], new[index], steps[index]) for index, origin in pairs.items()]
    origins = set(pairs.values())
    added = [part for index, part in enumerate(new) if index not in pairs]
    return matched, added, [part for index, part in enumerate(old) if index not in origins]


def _match_the_rest(
    old: Sequence[Part],
    new: Sequence[Part],
    old_steps: dict[str, int],
    new_steps: dict[str, int],
    pairs: dict[int, int],
) -> None:
    """Match equal items first, then by route, then similar ones, then items without a name by position."""
    for pairing in (_match_equal, _match_routes, _match_similar, _match_by_position):
        step_pairs = list(pairing(old, new, old_steps, new_steps))
        for old_step, new_step in step_pairs:
            pairs[new_steps.pop(new_step)] = old_steps.pop(old_step)


Pairs = Iterator[tuple[str, str]]
Steps = Mapping[str, int]


def _match_equal(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    """Match equal items that have no key. Others were already matched by key."""
    unmatched_steps: defaultdict[Part, list[str]] = defaultdict(list)
    for step, index in reversed(list(old_steps.items())):
        if step.startswith("[#"):
            unmatched_steps[old[index]].append(step)
    for step, index in new_steps.items():
        if step.startswith("[#") and (steps := unmatched_steps.get(new[index])):
            yield steps.pop(), step


def _match_routes(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    """Match operations by method and path, if one of the two has no name."""
    old_routes = _index_routes(old, old_steps)
    for route, step in _index_routes(new, new_steps).items():
        old_step = old_routes.get(route)
        if old_step and (old_step.startswith("[#") or step.startswith("[#")):
            yield old_step, step


def _index_routes(parts: Sequence[Part], steps: Steps) -> dict[tuple[str | None, str], str]:
    routes: dict[tuple[str | None, str], str] = {}
    for step, index in steps.items():
        part = parts[index]
        if isinstance(part, Operation) and part.path:
            routes[part.method, part.path] = step
    return routes


def _match_similar(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    old_traits = {step: _collect_traits(old[index]) for step, index in old_steps.items()}
    steps_by_trait: defaultdict[Trait, list[str]] = defaultdict(list)
    for step, traits in old_traits.items():
        for trait in traits:
            steps_by_trait[trait].append(step)
    candidates = []
    for step, index in new_steps.items():
        traits = _collect_traits(new[index])
        distinctive = (
            steps_by_trait[trait] for trait in traits if 0 < len(steps_by_trait.get(trait, ())) <= MAX_TRAIT_OCCURRENCES
        )
        shared = Counter(old_step for steps in distinctive for old_step in steps)
        for candidate in sorted(shared, key=lambda old_step: (-shared[old_step], old_step))[:MAX_CANDIDATES]:
            similarity = _measure_similarity(old_traits[candidate], traits)
            if similarity >= MIN_SIMILARITY:
                candidates.append((-similarity, candidate, step))
    used: set[str] = set()
    for _, candidate, step in sorted(candidates):
        # Prefixes distinguish the steps of the two lists, which may be equal.
        if f"-{candidate}" not in used and f"+{step}" not in used:
            used |= {f"-{candidate}", f"+{step}"}
            yield candidate, step


def _match_by_position(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    return ((step, step) for step in old_steps if step in new_steps)


def _measure_similarity(old: frozenset[Trait], new: frozenset[Trait]) -> float:
    shared = len(old & new)
    return 2 * shared / (len(old) + len(new)) if shared >= MIN_SHARED_TRAITS else 0.0


def _collect_traits(part: Part) -> frozenset[Trait]:
    """Return the values of an item except its name, each with its path without list positions."""
    return frozenset(_iter_traits(part, "", part.KEY))


def _iter_traits(part: Part, path: str, skip_field: str | None) -> Iterator[Trait]:
    for name, value in part.__dict__.items():
        if name == skip_field or value is None or value == ():
            continue
        field_path = f"{path}.{name}"
        if isinstance(value, Part):
            yield from _iter_traits(value, field_path, None)
        elif isinstance(value, tuple) and isinstance(value[0], Part):
            for child in value:
                yield from _iter_traits(child, field_path, None)
        else:
            yield field_path, value


def find_moved(pairs: Mapping[int, int]) -> set[int]:
    """Return the indexes in the new list of items that moved: the smallest set that explains the new order."""
    indexes = list(pairs)
    staying = {indexes[position] for position in find_longest_increasing(list(pairs.values()))}
    return pairs.keys() - staying


def find_longest_increasing(numbers: Sequence[int]) -> list[int]:
    """Return the positions of a longest increasing subsequence, found by patience sorting."""
    ends: list[int] = []
    end_positions: list[int] = []
    predecessors: list[int] = []
    for position, number in enumerate(numbers):
        length = bisect_left(ends, number)
        predecessors.append(end_positions[length - 1] if length else -1)
        ends[length : length + 1] = [number]
        end_positions[length : length + 1] = [position]
    positions = []
    position = end_positions[-1] if end_positions else -1
    while position >= 0:
        positions.append(position)
        position = predecessors[position]
    return positions[::-1]
