"""Tables of several JSON Schemas, in which fields that recur together are described once, as a named type."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import count
from typing import NamedTuple

from ..phrases import upper_first
from .properties import Row, Table, build_table

MAX_ROWS = 2_000
MIN_FIELDS = 2
_UNNAMED = re.compile(r"form \d+|[(\[/].*")
"""The rows that the table names itself: alternatives, positions in a list, and patterns."""


class Node(NamedTuple):
    row: Row
    children: tuple[Node, ...]


class NamedTypes:
    """Builds the tables of several schemas, and collects their shared types in `tables`.

    Imports resolve references, so types are recognized by their content. `file_names` has the names that the API
    description gives to sets of fields. Other types are named after their first use.
    """

    def __init__(self, schemas: Iterable[str], file_names: Mapping[frozenset[str], str] | None = None) -> None:
        self._file_names = file_names or {}
        self.tables: dict[str, Table] = {}
        """The types that the tables built so far refer to."""
        self._names: dict[tuple[Node, ...], str] = {}
        self._uses: Counter[tuple[Node, ...]] = Counter()
        for schema in dict.fromkeys(schemas):
            self._count(_build_tree(build_table(schema, MAX_ROWS).rows))

    def build_table(self, schema: str, place: str) -> Table:
        """Return the fields of the body at `place`. It has no rows if the schema is invalid or describes no content."""
        table = build_table(schema, MAX_ROWS)
        return Table(tuple(self._iter_rows(_build_tree(table.rows), place, depth=0)), table.is_cut)

    def _count(self, nodes: tuple[Node, ...]) -> None:
        self._uses[nodes] += 1
        if self._uses[nodes] == 1:
            for node in nodes:
                self._count(node.children)

    def _iter_rows(self, nodes: tuple[Node, ...], place: str, depth: int) -> Iterator[Row]:
        for node in nodes:
            row = replace(node.row, depth=depth)
            if len(node.children) >= MIN_FIELDS and self._uses[node.children] > 1:
                name = self._get_name(node, place)
                yield replace(row, type=f"list of {name}" if row.type.startswith("list") else name)
            else:
                yield row
                yield from self._iter_rows(node.children, _name_use(node.row, place), depth + 1)

    def _get_name(self, node: Node, place: str) -> str:
        if node.children not in self._names:
            name = next(name for name in self._propose_names(node, place) if name not in self._names.values())
            self._names[node.children] = name
            self.tables[name] = Table(tuple(self._iter_rows(node.children, name, depth=0)))
        return self._names[node.children]

    def _propose_names(self, node: Node, place: str) -> Iterator[str]:
        if file_name := self._file_names.get(frozenset(child.row.name for child in node.children)):
            yield file_name
        use = _name_use(node.row, place)
        name = upper_first(use)
        yield name
        if not name.endswith(f" of {place}"):
            name = f"{name} of {place}"
            yield name
        for number in count(2):
            yield f"{name} ({number})"


def _name_use(row: Row, place: str) -> str:
    name = row.name.rpartition(": ")[2]
    return f"{name} of {place}" if _UNNAMED.fullmatch(name) else name


def _build_tree(rows: Sequence[Row]) -> tuple[Node, ...]:
    starts = [index for index, row in enumerate(rows) if row.depth <= rows[0].depth]
    spans = zip(starts, [*starts[1:], len(rows)], strict=False)
    return tuple(Node(replace(rows[start], depth=0), _build_tree(rows[start + 1 : end])) for start, end in spans)
