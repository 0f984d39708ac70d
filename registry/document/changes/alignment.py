"""Aligns two sequences of words or lines and finds what stayed, was removed or was added, in bounded time."""

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from typing import NamedTuple

from registry.design.diff.matching import find_longest_increasing

MAX_EDITS = 250
"""If two anchors have more differences than this between them, that stretch counts as replaced."""
Pairs = list[tuple[int, int]]


class Run(NamedTuple):
    """A stretch that is in both sequences, or one that was replaced by another."""

    is_equal: bool
    old: Sequence[str]
    new: Sequence[str]


def keep_old(runs: Iterable[Run]) -> list[Run]:
    """Return the runs of the old sequence."""
    return [run if run.is_equal else Run(False, run.old, ()) for run in runs]


def keep_new(runs: Iterable[Run]) -> list[Run]:
    """Return the runs of the new sequence."""
    return [run if run.is_equal else Run(False, (), run.new) for run in runs]


class Budget:
    """The number of comparisons left for a page. When it is used up, changed stretches count as replaced."""

    def __init__(self, comparisons: int = 800_000) -> None:
        self.left = comparisons


def align(old: Sequence[str], new: Sequence[str], budget: Budget) -> list[Run]:
    """Return the runs of both sequences in order."""
    pairs: Pairs = []
    old_start, new_start = 0, 0
    for old_anchor, new_anchor in [*_find_anchors(old, new), (len(old), len(new))]:
        matches = _match_between(old[old_start:old_anchor], new[new_start:new_anchor], budget)
        pairs += [(old_start + i, new_start + j) for i, j in matches]
        pairs.append((old_anchor, new_anchor))
        old_start, new_start = old_anchor + 1, new_anchor + 1
    return list(_group_runs(old, new, pairs))


def _find_anchors(old: Sequence[str], new: Sequence[str]) -> Pairs:
    """Return the elements that occur exactly once in both sequences, as far as their order is the same."""
    old_counts, new_counts = Counter(old), Counter(new)
    old_indexes = {token: index for index, token in enumerate(old) if old_counts[token] == new_counts[token] == 1}
    shared = [(old_indexes[token], index) for index, token in enumerate(new) if token in old_indexes]
    return [shared[index] for index in find_longest_increasing([origin for origin, _ in shared])]


def _match_between(old: Sequence[str], new: Sequence[str], budget: Budget) -> Pairs:
    """Match equal elements between two anchors: first at the start, then at the end, then with the fewest edits."""
    shorter = min(len(old), len(new))
    head = next((i for i in range(shorter) if old[i] != new[i]), shorter)
    rest = shorter - head
    tail = next((i for i in range(rest) if old[-1 - i] != new[-1 - i]), rest)
    middle = _match_with_fewest_edits(old[head : len(old) - tail], new[head : len(new) - tail], budget)
    return [
        *((i, i) for i in range(head)),
        *((head + i, head + j) for i, j in middle),
        *((len(old) - i, len(new) - i) for i in range(tail, 0, -1)),
    ]


def _match_with_fewest_edits(old: Sequence[str], new: Sequence[str], budget: Budget) -> Pairs:
    """Find the shortest edit script with Myers' algorithm. Return no matches if it is too long."""
    if not old or not new:
        return []
    # By diagonal (the position in `old` minus that in `new`), the furthest position in `old` so far.
    reach = {1: 0}
    steps = []
    for edits in range(min(MAX_EDITS, len(old) + len(new)) + 1):
        steps.append(dict(reach))
        for diagonal in range(-edits, edits + 1, 2):
            i = _advance(reach, diagonal, edits)
            start = i
            while i < len(old) and i - diagonal < len(new) and old[i] == new[i - diagonal]:
                i += 1
            budget.left -= 1 + i - start
            reach[diagonal] = i
            if i == len(old) and i - diagonal == len(new):
                return _backtrack(steps, i, i - diagonal)
        if budget.left < 0:
            break
    return []


def _advance(reach: dict[int, int], diagonal: int, edits: int) -> int:
    """Return how far one more edit reaches on a diagonal, by inserting a new element or deleting an old one."""
    return reach[diagonal + 1] if _is_insertion(reach, diagonal, edits) else reach[diagonal - 1] + 1


def _is_insertion(reach: dict[int, int], diagonal: int, edits: int) -> bool:
    return diagonal == -edits or (diagonal != edits and reach[diagonal - 1] < reach[diagonal + 1])


def _backtrack(steps: list[dict[int, int]], i: int, j: int) -> Pairs:
    pairs = []
    for edits in range(len(steps) - 1, -1, -1):
        origin = i - j + (1 if _is_insertion(steps[edits], i - j, edits) else -1)
        from_i = steps[edits][origin] if edits else 0
        from_j = from_i - origin if edits else 0
        while i > from_i and j > from_j:
            i, j = i - 1, j - 1
            pairs.append((i, j))
        i, j = from_i, from_j
    return pairs[::-1]


def _group_runs(old: Sequence[str], new: Sequence[str], pairs: Pairs) -> Iterator[Run]:
    """Group the matches into runs. The last of `pairs` must be a sentinel beyond the end of both sequences."""
    i = j = start = 0
    for old_index, new_index in pairs:
        if (old_index, new_index) == (i, j) and old_index < len(old):
            i, j = i + 1, j + 1
            continue
        if start < i:
            yield Run(True, old[start:i], old[start:i])
        if i < old_index or j < new_index:
            yield Run(False, old[i:old_index], new[j:new_index])
        start, i, j = old_index, old_index + 1, new_index + 1
