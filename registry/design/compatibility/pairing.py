"""Finds the new version of each old operation, channel or message."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable

from .budget import spend


class Pairing[Thing]:
    """Pairs old things with new ones in several steps, each of which works on what the earlier ones have left.

    `removed` and `added` begin as all old and all new things, and end as those without a partner.
    """

    def __init__(self, old: Iterable[Thing], new: Iterable[Thing]) -> None:
        self.removed, self.added = list(old), list(new)
        self.pairs: list[tuple[Thing, Thing]] = []

    def match_by(self, get_key: Callable[[Thing], Hashable]) -> None:
        """Pair by a key where it is unique on both sides. None is no key."""
        old, new = _index_unique(self.removed, get_key), _index_unique(self.added, get_key)
        self._take([(thing, new[key]) for key, thing in old.items() if key in new])

    def match_equal(self, is_equal: Callable[[Thing, Thing], bool]) -> None:
        for old in self.removed:
            # Ten trials count as one step of the comparison's budget.
            spend(len(self.added) // 10)
            if (new := next((new for new in self.added if is_equal(old, new)), None)) is not None:
                self._take([(old, new)])

    def _take(self, pairs: list[tuple[Thing, Thing]]) -> None:
        self.pairs += pairs
        old_ids, new_ids = {id(old) for old, _ in pairs}, {id(new) for _, new in pairs}
        self.removed = [thing for thing in self.removed if id(thing) not in old_ids]
        self.added = [thing for thing in self.added if id(thing) not in new_ids]


def _index_unique[Thing](things: list[Thing], get_key: Callable[[Thing], Hashable]) -> dict[Hashable, Thing]:
    keys = list(map(get_key, things))
    counts = Counter(keys)
    return {key: thing for key, thing in zip(keys, things, strict=True) if key is not None and counts[key] == 1}
