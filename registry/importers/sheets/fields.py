"""Writes the columns that are assigned to fields of the record or of its contract."""

import re
from collections import defaultdict
from collections.abc import Mapping
from typing import Any

from registry.design.quantities.numbers import AMOUNT, strip_qualifiers
from registry.design.quantities.rates import COUNT_NOUNS
from registry.design.record.findings import InvalidRecord
from registry.support.names import derive_slug

from ..coercion import to_line
from .assignments import TAKE, UNIT, WORDS
from .columns import Column
from .editors import AssignedColumn, Field, Writing
from .flags import find_flags
from .model import FilePosition, NewIntegration, SheetContents, UnreadCell

TIME_UNITS = {"": "Choose", "ms": "Milliseconds", "s": "Seconds", "min": "Minutes", "h": "Hours", "days": "Days"}
RATE_UNITS = {"": "Choose", "/s": "Per second", "/min": "Per minute", "/h": "Per hour", "/day": "Per day"}
WORD_OPTIONS = {"": "Choose", TAKE: "Take the settings", "text": "Keep them as text"}
_NUMBERS = re.compile(r"[^\w:]*(?=.*[1-9])\d(?:\d|[^\w:%])*")
_NOT_ONE_SYSTEM = re.compile(r"[,;\n]|^(?:yes|no|direct|p2p|point.to.point)$", re.IGNORECASE)
_AMOUNT = re.compile(rf"(?!0$){AMOUNT}\s*(?i:{COUNT_NOUNS})?")


def assign_column(field: Field, column: Column, cells: list[str], contents: SheetContents) -> AssignedColumn:
    """Settle what only the whole column can tell: the unit of its numbers, and what its letters stand for."""
    heading = column.heading
    assigned = AssignedColumn(field, heading.text)
    if field.spec.kind == "yesno":
        is_own_label = heading.text.casefold() == field.label.casefold()
        assigned.flags = find_flags(heading.text, cells, is_known_heading=is_own_label, is_requirement=False)
    numbers = list(filter(_lacks_unit, cells)) if field.spec.quantity else []
    if not numbers:
        return assigned
    if field.takes_unit(heading.unit):
        assigned.unit = heading.unit
    elif field.is_time or field.is_rate:
        units = TIME_UNITS if field.is_time else RATE_UNITS
        question = contents.assignments.ask(UNIT, heading.text, units, numbers, scope=column.scope, count=len(numbers))
        assigned.unit = question.answer
        if not question.answer:
            assigned.unit_problem, assigned.unit_question = "The number has no unit.", question.key
    elif heading.unit:
        assigned.unit_problem = f"“{heading.unit}” in the heading is not a unit of this field."
    return assigned


def _lacks_unit(cell: str) -> bool:
    """True for `30`, `1, 2, 4`, `1.2k` and `50 calls`. Zero needs no unit."""
    text = strip_qualifiers(cell[:300])
    return bool(_NUMBERS.fullmatch(text) or _AMOUNT.fullmatch(text))


class RowWriter:
    """Writes the assigned cells of one row.

    A cell that doesn't reach its field is added to `remarks`, with its heading.
    """

    def __init__(
        self, integration: NewIntegration, contracts: list[dict[str, Any]], place: FilePosition, contents: SheetContents
    ) -> None:
        self.integration, self.contracts, self.place, self.contents = integration, contracts, place, contents
        self.cells: dict[AssignedColumn, str] = {}
        self.texts: dict[AssignedColumn, str] = {}
        self.remarks: list[tuple[str, str]] = []

    def write(self, cells: Mapping[AssignedColumn, str], other_words: list[tuple[str, str]]) -> None:
        """`other_words` are the free texts of the row, each after its heading."""
        self.cells = dict(cells)
        for column in cells:
            self._prepare(column)
        writings = self._type_texts()
        live_columns = [column for column in self.texts if column.field.is_live]
        if live_columns and not self._may_take(len(live_columns), other_words):
            for column in live_columns:
                self._keep_as_remark(column)
            writings = self._type_texts()
        for contract, writing in zip(self.contracts or [{}], writings, strict=False):
            contract.clear()
            contract.update(writing.contract)
            self.integration.document.update(writing.sections)
        for column in self.texts:
            self._note_value(column, writings[0])

    def _prepare(self, column: AssignedColumn) -> None:
        """Turn a cell into the text that its author would type."""
        field, text = column.field, self.cells[column]
        if field.is_in_contract and not self.contracts:
            return self._refuse(column, "This field belongs to a contract, and the row gives none.")
        if column.unit_problem and _lacks_unit(text):
            return self._refuse(column, column.unit_problem, column.unit_question)
        if column.unit and _lacks_unit(text):
            text = f"{strip_qualifiers(text)} {column.unit}"
        if column.flags and text.lower() in column.flags:
            text = "yes" if column.flags[text.lower()] else "no"
        is_new_system = field.names_system and not self.contents.system_names.find(text)
        if is_new_system and (_NOT_ONE_SYSTEM.search(text) or not derive_slug(text)):
            return self._refuse(column, "It takes the name of one system.")
        self.texts[column] = text
        return None

    def _type_texts(self) -> list[Writing]:
        """Type the texts into each contract, and return the results. A text that one refuses is dropped for all."""
        while self.texts:
            texts = {column.field: text for column, text in self.texts.items()}
            writings: list[Writing] = []
            refusals: dict[Field, str] = {}
            sections = self.integration.document
            for contract in self.contracts or [{}]:
                try:
                    writings.append(self.contents.editor.write(sections, contract, texts, self._find_slug))
                except InvalidRecord as error:
                    self.place.refuse(error.problems[0].message, error.problems[0].fix)
                sections = writings[-1].sections
                refusals |= writings[-1].refusals
            if not refusals:
                return writings
            for column in [column for column in self.texts if column.field in refusals]:
                self._refuse(column, refusals[column.field])
        return []

    def _find_slug(self, name: str) -> str:
        return self.contents.system_names.find(name) or derive_slug(name)

    def _may_take(self, setting_count: int, other_words: list[tuple[str, str]]) -> bool:
        """Whether the row's live settings may be imported.

        Any other words of the row may limit its settings, so each of their columns needs an answer (ADR 57).
        """
        cells_by_heading = defaultdict(list)
        for heading, cell in (*other_words, *self.remarks):
            cells_by_heading[heading].append(cell)
        questions = [
            self.contents.assignments.ask(WORDS, heading, WORD_OPTIONS, cells, count=setting_count)
            for heading, cells in cells_by_heading.items()
        ]
        return all(question.answer == TAKE for question in questions)

    def _note_value(self, column: AssignedColumn, writing: Writing) -> None:
        words = writing.words[column.field]
        if column.field in writing.systems:
            slug = self.contents.mention_system(self.texts[column], self.place)
            self.integration.systems.add(slug)
            words = self.contents.systems[slug]["name"]
        self.integration.values[column.field, to_line(words, 100) or ""] = None

    def _refuse(self, column: AssignedColumn, reason: str, question: str = "") -> None:
        cell = UnreadCell(self.place, self.integration.name, column.heading, self.cells[column], reason, question)
        self.contents.unread_cells.append(cell)
        self._keep_as_remark(column)

    def _keep_as_remark(self, column: AssignedColumn) -> None:
        self.texts.pop(column, None)
        self.remarks.append((column.heading, self.cells[column]))
