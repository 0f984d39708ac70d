"""Settles what each column of a pasted table holds. Either its headings leave no doubt, or the person is asked."""

import hashlib
import re
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field

from registry.design.phrases import shorten_text
from registry.importers.sheets.flags import get_field_name

from . import UnreadableText, cells, rich_text
from .cells import Row, count_filled

SKIP = "skip"
PREFIX = "paste-"
"""Begins the name of each field of the question's form."""
MAX_ROWS_ABOVE_HEADINGS = 12
SHOWN_ROWS = 5
_VALUE = re.compile(r"\d[\d\s.,–-]*|[^@]*@.*", re.DOTALL)
"""A number, a range or an address, which is never a heading."""


@dataclass(frozen=True, slots=True)
class Target:
    """What a table is pasted into. A role is something that a column can hold."""

    labels: Mapping[str, str]
    """By role."""
    recognize: Callable[[Row, Sequence[Row]], list[str]]
    """Takes headings and the rows below them. Returns the role of each, or "" if it is unknown."""
    repeatable_roles: Collection[str] = ()
    arrange: Callable[[Sequence[Row]], Sequence[Row]] = list
    """Brings the headings into one row."""


@dataclass(frozen=True, slots=True)
class Choice:
    name: str
    label: str
    options: list[tuple[str, str]]
    chosen: str


@dataclass(frozen=True, slots=True)
class Question:
    message: str
    is_error: bool
    hidden_fields: dict[str, str]
    columns: list[Choice]
    shown_rows: list[tuple[int, list[str]]]
    row_count: int
    heading_number: int | None
    further_choices: list[Choice]
    other_separators: list[str]

    @property
    def focus(self) -> str:
        """The name of the first choice that is still open."""
        open_choices = [choice for choice in (*self.columns, *self.further_choices) if not choice.chosen]
        return (open_choices or self.columns)[0].name if self.message else ""


class UnclearTable(UnreadableText):
    def __init__(self, question: Question) -> None:
        super().__init__(question.message)
        self.question = question


@dataclass(slots=True)
class Table:
    target: Target
    rows: list[list[str]]
    """All have the same number of cells."""
    checksum: str
    separator: str
    other_separators: list[str]
    losses: list[str]
    posted_fields: Mapping[str, str]
    """All that the form of the last question has sent."""
    roles: list[str] = field(default_factory=list)
    heading_number: int | None = None
    """The row of the headings, counted from 1. It is 0 if there is none, and None if that isn't known."""
    answers: Mapping[str, str] = field(default_factory=dict)
    """The posted fields, if the person has assigned the columns."""
    row_choices: list[Choice] = field(default_factory=list)

    @property
    def hidden_fields(self) -> dict[str, str]:
        return {f"{PREFIX}checksum": self.checksum, f"{PREFIX}separator": self.separator}

    @property
    def headings(self) -> Row:
        return self.rows[self.heading_number - 1] if self.heading_number else [""] * len(self.roles)

    @property
    def body(self) -> list[list[str]]:
        return self.rows[self.heading_number :]

    @property
    def lines_above(self) -> list[str]:
        return [" ".join(filter(None, row)) for row in self.rows[: self.heading_number or 0][:-1]]

    def require_roles(self) -> None:
        """Raises UnclearTable."""
        if not self.heading_number:
            self.require_answers("The table has no headings that the registry knows.")
        if unclear := [self._name_column(index) for index, role in enumerate(self.roles) if not role]:
            raise self.ask(f"Choose what these columns hold: {', '.join(unclear)}.")
        if doubled := self._list_doubled_roles():
            rivals = [role for role in doubled if get_field_name(role) == get_field_name(doubled[0])]
            labels = " or ".join(f"“{self.target.labels[role]}”" for role in rivals)
            raise self.ask(f"Only one column can be {labels}.")
        if self.heading_number is None:
            raise self.ask("Choose the row with the headings.")
        if set(self.roles) == {SKIP}:
            raise self.ask("Every column is left out.")
        if self.separator == cells.SPACES:
            self.require_answers("The columns are aligned with spaces. Check how they were split.")
        if len(self.roles) == 1 or any(all(row) and len(set(row)) > 2 for row in self.rows[: self.heading_number][:-1]):
            self.require_answers("Check which row has the headings.")

    def require_answers(self, doubt: str) -> None:
        """Raise UnclearTable with this doubt, unless the person has already assigned the columns."""
        if not self.answers:
            raise self.ask(doubt)

    def choose_for_row(self, index: int, options: Mapping[str, str]) -> str:
        """Return what the person has said that a row is, or "". The next question includes that choice."""
        name = f"{PREFIX}row-{index}"
        chosen = self.answers[name] if self.answers.get(name) in options else ""
        label = f"Row {index + 1}, “{_quote(self.rows[index])}”"
        self.row_choices.append(Choice(name, label, list(options.items()), chosen))
        return chosen

    def ask(self, message: str) -> UnclearTable:
        return UnclearTable(self.build_question(message))

    def build_question(self, message: str = "") -> Question:
        options = [*self.target.labels.items(), (SKIP, "Leave out")]
        columns = [
            Choice(f"{PREFIX}column-{index}", self._name_column(index), options, role)
            for index, role in enumerate(self.roles)
        ]
        first_rows = enumerate(self.rows[: MAX_ROWS_ABOVE_HEADINGS + 1], 1)
        places = [("0", "None"), *((str(number), f"Row {number}: {_quote(row)}") for number, row in first_rows)]
        chosen_place = "" if self.heading_number is None else str(self.heading_number)
        return Question(
            message=message,
            is_error=bool(message and self.answers),
            hidden_fields=self.hidden_fields,
            columns=columns,
            shown_rows=[(index + 1, list(map(_shorten, self.rows[index]))) for index in self._list_shown_indexes()],
            row_count=len(self.rows),
            heading_number=self.heading_number,
            further_choices=[Choice(f"{PREFIX}headings", "Headings", places, chosen_place), *self.row_choices],
            other_separators=self.other_separators,
        )

    def _list_shown_indexes(self) -> list[int]:
        """Show the first rows, and a value of each column that is empty in those."""
        body_indexes = range(self.heading_number or 0, len(self.rows))
        indexes = {*range(body_indexes.start), *body_indexes[:SHOWN_ROWS]}
        for column in range(len(self.roles)):
            indexes.add(next((index for index in body_indexes if self.rows[index][column]), 0))
        return sorted(indexes)

    def _name_column(self, index: int) -> str:
        heading = self.headings[index]
        return _shorten(heading) if heading and self.headings.count(heading) == 1 else f"Column {index + 1}"

    def _list_doubled_roles(self) -> list[str]:
        single_roles = [role for role in self.target.labels if role not in self.target.repeatable_roles]
        field_names = list(map(get_field_name, self.roles))
        return [role for role in single_roles if role in self.roles and field_names.count(get_field_name(role)) > 1]

    def take_answers(self, answers: Mapping[str, str]) -> None:
        self.answers = answers
        roles = [answers.get(f"{PREFIX}column-{index}", "") for index in range(len(self.rows[0]))]
        self.roles = [role if role in (*self.target.labels, SKIP) else "" for role in roles]
        numbers = {str(number): number for number in range(len(self.rows[: MAX_ROWS_ABOVE_HEADINGS + 1]) + 1)}
        self.heading_number = numbers.get(answers.get(f"{PREFIX}headings", ""))

    def read_headings(self) -> None:
        self.roles = [""] * len(self.rows[0])
        self.heading_number = self._find_headings()
        if self.heading_number:
            self.roles = self.target.recognize(self.headings, self.body)
        unclear_roles = ("", *self._list_doubled_roles())
        for index, role in enumerate(self.roles):
            if role in unclear_roles:
                self.roles[index] = "" if any(row[index] for row in self.body) else SKIP

    def _find_headings(self) -> int | None:
        """Prefer the row with the most known headings. Without any, propose the row of words above the first values."""
        width = len(self.roles)
        known_counts: dict[int, int] = {}
        has_values = False
        for number, row in enumerate(self.rows[: MAX_ROWS_ABOVE_HEADINGS + 1 if width > 1 else 1], 1):
            if any(map(_VALUE.fullmatch, row)):
                has_values = True
                if count_filled(row) > 2 and known_counts:
                    break
            elif len(set(row) - {""}) > 1 or number == 1 == width:
                known_count = count_filled(self.target.recognize(row, self.rows[number : number + SHOWN_ROWS]))
                if known_count > 1 or (not known_counts and 2 * count_filled(row) > width):
                    known_counts[number] = known_count
        if not known_counts:
            return 0 if has_values else None
        best = max(known_counts, key=known_counts.__getitem__)
        return best if known_counts[best] or has_values else None


def read_table(text: str, target: Target, answers: Mapping[str, str]) -> Table:
    """`answers` are the fields of the question's form. They only count while the text begins as it did."""
    first_lines = [line.strip() for line in text.splitlines() if line.strip()][:3]
    checksum = compute_checksum(first_lines)
    if answers.get(f"{PREFIX}checksum") != checksum:
        answers = {}
    if text.startswith(rich_text.MARK):
        html_rows, losses = rich_text.read_rows(text)
        splits = {"cells": html_rows}
    else:
        splits, losses = cells.split_in_every_way(text), []
    new_separator = answers.get(f"{PREFIX}split")
    separator = new_separator or answers.get(f"{PREFIX}separator", "")
    if separator not in splits:
        separator = next(iter(splits))
    rows = _make_rectangular(target.arrange(_make_rectangular(splits.pop(separator))))
    table = Table(target, rows, checksum, separator, list(splits), losses, answers)
    if f"{PREFIX}column-0" in answers and not new_separator:
        table.take_answers(answers)
    else:
        table.read_headings()
    return table


def compute_checksum(texts: Sequence[str]) -> str:
    return hashlib.sha256(ascii(texts).encode()).hexdigest()[:16]


def _make_rectangular(rows: Sequence[Row]) -> list[list[str]]:
    """An empty row only stays in a single column, where it keeps the cells below it in their rows."""
    width = 0
    for row in rows:
        width = max([width, *(number for number, cell in enumerate(row, 1) if cell)])
    if not width:
        raise UnreadableText("The clipboard is empty.")
    if width > cells.MAX_COLUMNS:
        raise UnreadableText(f"{width:,} columns exceed the limit of {cells.MAX_COLUMNS}.")
    return [[*row, *[""] * width][:width] for row in rows if any(row) or width == 1]


def _quote(row: Row) -> str:
    return _shorten(", ".join(filter(None, row)))


def _shorten(text: str) -> str:
    return shorten_text(text, 50)
