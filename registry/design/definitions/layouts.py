"""The layout of a fixed-width file: its record types, with their gaps and overlaps."""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple

from ..record.columns import Column
from ..record.contracts import Definition

UNUSED_NAME = re.compile(
    r"(filler|reserved|spare|unused|not used|blanks?|padding)([\s_-]*\d+| for future use)?", re.IGNORECASE
)
"""Only a reason to propose a filler: in a file of stock, Reserved is a quantity."""


class Field(NamedTuple):
    row: int
    """Its index among all columns."""
    column: Column

    @property
    def name(self) -> str:
        return self.column.name or f"Row {self.row + 1}"


class PositionProblem(NamedTuple):
    """The gap before a field, or the positions that it shares with another one."""

    positions: range
    field: Field
    overlapped: Field | None = None


@dataclass(frozen=True, slots=True)
class RecordLayout:
    """One kind of line. Its name is empty if no record type is stated."""

    name: str
    fields: list[Field]
    """Those with start and length, from left to right."""

    @property
    def length(self) -> int:
        return max(field.column.positions[-1] for field in self.fields)

    def iter_position_problems(self) -> Iterator[PositionProblem]:
        next_free, rightmost = 1, None
        for field in self.fields:
            positions = field.column.positions
            if positions.start > next_free:
                yield PositionProblem(range(next_free, positions.start), field)
            elif positions.start < next_free:
                yield PositionProblem(range(positions.start, min(next_free, positions.stop)), field, rightmost)
            if positions.stop > next_free:
                next_free, rightmost = positions.stop, field


def list_records(columns: Sequence[Column]) -> list[RecordLayout]:
    fields_by_type = defaultdict(list)
    for row, column in enumerate(columns):
        if column.positions:
            fields_by_type[column.record_type or ""].append(Field(row, column))
    return [
        RecordLayout(name, sorted(fields, key=lambda field: field.column.positions.start))
        for name, fields in fields_by_type.items()
    ]


def is_positional(definition: Definition) -> bool:
    return definition.file_format == "fixed_width" or (
        definition.file_format is None and any(column.start for column in definition.columns)
    )


def has_layout(definition: Definition) -> bool:
    """Whether a reader could be written from the stated positions."""
    columns = definition.columns
    return bool(columns) and is_positional(definition) and all(column.positions for column in columns)


def format_positions(positions: range) -> str:
    return f"position {positions.start}" if len(positions) == 1 else f"positions {positions.start} to {positions[-1]}"
