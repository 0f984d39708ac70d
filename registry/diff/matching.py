"""Matches the items of two lists, by key or else by content, without comparing each item with all others."""

from bisect import bisect_left
from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, Generic, NamedTuple, TypeVar

from ..record import pointers
from ..record.base import Part

ALIKE = 0.7
"""The minimum share of equal values for items with different names to be matched."""
MIN_ALIKE = 2
"""The minimum number of values both items must have, because a single equal value proves nothing."""
COMMON = 20
"""Values that occur in more items than this are ignored, because they don't distinguish items."""
MAX_CANDIDATES = 5

Trait = tuple[str, Any]
P = TypeVar("P", bound=Part)


def match(old: Sequence[Part], new: Sequence[Part]) -> dict[int, int]:
    """Map the index of each item in `new` to the index of the same item in `old`, in the order of `new`."""
    old_steps = {step: index for index, step in enumerate(pointers.list_item_steps(old))}
    pairs, unmatched = {}, {}
    for index, step in enumerate(pointers.list_item_steps(new)):
        if step in old_steps and not step.startswith("[#"):
            pairs[index] = old_steps.pop(step)
        else:
            unmatched[step] = index
    if old_steps and unmatched:
        _match_the_rest(old, new, old_steps, unmatched, pairs)
    return dict(sorted(pairs.items()))


class Kept(NamedTuple, Generic[P]):
    """An item that is in both lists, and its step in the new one."""

    was: P
    now: P
    step: str


def sort_out(old: Sequence[P], new: Sequence[P]) -> tuple[list[Kept[P]], list[P], list[P]]:
    """Return the items in both lists, those only in the new one, and those only in the old one. All empty if the lists
    are equal.
    """
    if old == new:
        return [], [], []
    pairs, steps = match(old, new), pointers.list_item_steps(new)
    kept = [Kept(old[origin], new[index], steps[index]) for index, origin in pairs.items()]
    origins = set(pairs.values())
    come = [each for index, each in enumerate(new) if index not in pairs]
    return kept, come, [each for index, each in enumerate(old) if index not in origins]


def _match_the_rest(
    old: Sequence[Part],
    new: Sequence[Part],
    old_steps: dict[str, int],
    new_steps: dict[str, int],
    pairs: dict[int, int],
) -> None:
    """Match equal items first, then similar ones, then items without a name at the same position."""
    for pairing in (_equal, _alike, _in_place):
        found = list(pairing(old, new, old_steps, new_steps))
        for old_step, new_step in found:
            pairs[new_steps.pop(new_step)] = old_steps.pop(old_step)


Pairs = Iterator[tuple[str, str]]
Steps = Mapping[str, int]


def _equal(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    """Match equal items that have no key. Others were already matched by key."""
    waiting: defaultdict[Part, list[str]] = defaultdict(list)
    for step, index in reversed(list(old_steps.items())):
        if step.startswith("[#"):
            waiting[old[index]].append(step)
    for step, index in new_steps.items():
        if step.startswith("[#") and (steps := waiting.get(new[index])):
            yield steps.pop(), step


def _alike(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    said = {step: _traits(old[index]) for step, index in old_steps.items()}
    saying: defaultdict[Trait, list[str]] = defaultdict(list)
    for step, traits in said.items():
        for trait in traits:
            saying[trait].append(step)
    found = []
    for step, index in new_steps.items():
        traits = _traits(new[index])
        telling = (saying[trait] for trait in traits if 0 < len(saying.get(trait, ())) <= COMMON)
        shared = Counter(each for steps in telling for each in steps)
        for candidate in sorted(shared, key=lambda each: (-shared[each], each))[:MAX_CANDIDATES]:
            likeness = _likeness(said[candidate], traits)
            if likeness >= ALIKE:
                found.append((-likeness, candidate, step))
    taken: set[str] = set()
    for _, candidate, step in sorted(found):
        # Prefixes distinguish the steps of the two lists, which may be equal.
        if f"-{candidate}" not in taken and f"+{step}" not in taken:
            taken |= {f"-{candidate}", f"+{step}"}
            yield candidate, step


def _in_place(old: Sequence[Part], new: Sequence[Part], old_steps: Steps, new_steps: Steps) -> Pairs:
    return ((step, step) for step in old_steps if step in new_steps)


def _likeness(one: frozenset[Trait], other: frozenset[Trait]) -> float:
    shared = len(one & other)
    return 2 * shared / (len(one) + len(other)) if shared >= MIN_ALIKE else 0.0


def _traits(part: Part) -> frozenset[Trait]:
    """Return the values of an item except its name, each with its path without list positions."""
    return frozenset(_values(part, "", part.KEY))


def _values(part: Part, at: str, besides: str | None) -> Iterator[Trait]:
    for name, value in part.__dict__.items():
        if name == besides or value is None or value == ():
            continue
        here = f"{at}.{name}"
        if isinstance(value, Part):
            yield from _values(value, here, None)
        elif isinstance(value, tuple) and isinstance(value[0], Part):
            for each in value:
                yield from _values(each, here, None)
        else:
            yield here, value


def moved(pairs: Mapping[int, int]) -> set[int]:
    """Return the indexes in the new list of items that moved: the smallest set that explains the new order."""
    indexes = list(pairs)
    staying = {indexes[place] for place in longest_rise(list(pairs.values()))}
    return pairs.keys() - staying


def longest_rise(numbers: Sequence[int]) -> list[int]:
    """Return the positions of a longest increasing subsequence of `numbers`."""
    ends: list[int] = []
    at: list[int] = []
    before: list[int] = []
    for place, number in enumerate(numbers):
        length = bisect_left(ends, number)
        before.append(at[length - 1] if length else -1)
        ends[length : length + 1] = [number]
        at[length : length + 1] = [place]
    rise, place = [], at[-1] if at else -1
    while place >= 0:
        rise.append(place)
        place = before[place]
    return rise[::-1]
