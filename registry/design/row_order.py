"""Merges the orders that two sides have given to the rows of one list.

`base` is the order that both began with. A *run* is a sequence of rows that only one side has.
"""

from collections.abc import Collection, Hashable, Sequence
from dataclasses import dataclass

from .fields.specs import Spec
from .record.base import Part
from .record.columns import Column


@dataclass(frozen=True, slots=True)
class MergedOrder[Row: Hashable]:
    """Both orders have the rows of both sides. They only differ where the sides disagree."""

    mine: list[Row]
    theirs: list[Row]
    has_my_moves: bool
    """Whether my side has changed the order of the rows that all three lists have."""
    is_disputed: bool
    """Whether `preferred` would undo an order that one side has decided."""

    @property
    def preferred(self) -> list[Row]:
        return self.mine if self.has_my_moves else self.theirs


def does_order_matter(spec: Spec, rows: Collection[Part]) -> bool:
    """Whether the order of a list's rows means something. Positions decide the order of the fields that have them."""
    return spec.meaning.is_ordered and not all(isinstance(row, Column) and row.positions for row in rows)


def merge_order[Row: Hashable](base: Sequence[Row], mine: Sequence[Row], theirs: Sequence[Row]) -> MergedOrder[Row]:
    """Return the merged order as each side would have it. A row that only one side has stays behind its predecessor."""
    old_rows, shared = set(base), set(mine) & set(theirs)
    my_runs, their_runs = _group_by_predecessor(mine, shared), _group_by_predecessor(theirs, shared)

    def arrange(side: Sequence[Row]) -> list[Row]:
        rows = _join_runs(my_runs[None], their_runs[None], old_rows)
        for row in _select(side, shared):
            rows += [row, *_join_runs(my_runs[row], their_runs[row], old_rows)]
        return rows

    my_order, their_order = arrange(mine), arrange(theirs)
    old_order = _select(base, shared)
    has_my_moves = _select(mine, set(old_order)) != old_order
    order, other_side = (my_order, theirs) if has_my_moves else (their_order, mine)
    is_disputed = my_order != their_order and (
        _select(other_side, set(old_order)) != old_order or _displaces_new_row(order, other_side, old_rows, shared)
    )
    return MergedOrder(my_order, their_order, has_my_moves, is_disputed)


def _select[Row: Hashable](rows: Sequence[Row], chosen: set[Row]) -> list[Row]:
    return [row for row in rows if row in chosen]


def _group_by_predecessor[Row: Hashable](rows: Sequence[Row], shared: set[Row]) -> dict[Row | None, list[Row]]:
    run: list[Row] = []
    runs: dict[Row | None, list[Row]] = {None: run}
    for row in rows:
        if row in shared:
            run = runs[row] = []
        else:
            run.append(row)
    return runs


def _join_runs[Row: Hashable](mine: list[Row], theirs: list[Row], old_rows: set[Row]) -> list[Row]:
    """A side's new rows take the place of a row that it has removed. Otherwise theirs, which are signed, come first."""
    for run, replacements in ((mine, theirs), (theirs, mine)):
        for index, row in enumerate(run):
            if row in old_rows:
                return run[:index] + replacements + run[index:]
    return theirs + mine


def _displaces_new_row[Row: Hashable](
    order: list[Row], side: Sequence[Row], old_rows: set[Row], shared: set[Row]
) -> bool:
    """Whether a row that this side has added would have other rows before it."""
    for index, row in enumerate(side):
        if row not in old_rows and shared.intersection(side[:index]) != shared.intersection(order[: order.index(row)]):
            return True
    return False
