"""Finds the operations and events that lead to each type, without following each of them through all types.

`roots` has the types that each *user*, an operation or event, names directly. `list_inner` gives those in a type.
"""

import re
from collections.abc import Callable, Hashable, Iterable, Mapping


class Reach[Node: Hashable]:
    """Types that lead to each other have the same users, so each such group is handled once (Kosaraju's algorithm)."""

    def __init__(self, roots: Mapping[str, Iterable[Node]], list_inner: Callable[[Node], Iterable[Node]]) -> None:
        self._names = list(roots)
        own_bits: dict[Node, int] = {}
        for index, nodes in enumerate(roots.values()):
            for node in nodes:
                own_bits[node] = own_bits.get(node, 0) | 1 << index
        self._outer: dict[Node, list[Node]] = {}
        self._bits: dict[Node, int] = {}
        """One bit for each user."""
        self._users: dict[int, tuple[str, ...]] = {}
        for node in reversed(self._sort_inner_first(own_bits, list_inner)):
            if node not in self._bits:
                self._add_group(node, own_bits)

    def __contains__(self, node: Node) -> bool:
        return node in self._bits

    def list_users(self, node: Node) -> tuple[str, ...]:
        bits = self._bits.get(node, 0)
        if bits not in self._users:
            # In the reversed binary digits, the position of each 1 is the index of a user.
            self._users[bits] = tuple(self._names[bit.start()] for bit in re.finditer("1", f"{bits:b}"[::-1]))
        return self._users[bits]

    def _sort_inner_first(self, roots: Iterable[Node], list_inner: Callable[[Node], Iterable[Node]]) -> list[Node]:
        finished, entered = [], set()
        pending = [(root, False) for root in roots]
        while pending:
            node, is_finished = pending.pop()
            if is_finished:
                finished.append(node)
            elif node not in entered:
                entered.add(node)
                pending.append((node, True))
                for inner in list_inner(node):
                    self._outer.setdefault(inner, []).append(node)
                    pending.append((inner, False))
        return finished

    def _add_group(self, first: Node, own_bits: Mapping[Node, int]) -> None:
        group, bits = [first], 0
        self._bits[first] = 0
        for node in group:
            bits |= own_bits.get(node, 0)
            for outer in self._outer.get(node, ()):
                if outer not in self._bits:
                    self._bits[outer] = 0
                    group.append(outer)
                bits |= self._bits[outer]
        self._bits.update(dict.fromkeys(group, bits))
