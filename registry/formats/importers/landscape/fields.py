"""Writes the columns that a person has assigned to fields of the record or of its contract."""

import re
from collections.abc import Mapping
from typing import Any

from registry.design.quantities.numbers import strip_qualifiers
from registry.design.quantities.times import get_unit_seconds
from registry.design.record.findings import InvalidRecord
from registry.support.names import derive_slug

from ...pasted.flags import find_flags
from ..coercion import to_line
from ..documents.units import find_remark
from .assignments import UNIT, WORDS
from .editors import AssignedColumn, Field, Writing
from .model import FilePosition, Landscape, NewIntegration, UnreadCell

UNITS = {"": "Choose", "ms": "Milliseconds", "s": "Seconds", "min": "Minutes", "h": "Hours", "days": "Days"}
_NUMBERS = re.compile(r"[^\w:]*(?=.*[1-9])\d(?:\d|[^\w:])*")


def assign_column(field: Field, heading: str, cells: list[str], scope: str, landscape: Landscape) -> AssignedColumn:
    """Settle what only the whole column can tell: the unit of its numbers, and what its letters stand for."""
    column = AssignedColumn(field, heading)
    if field.spec.kind == "yesno":
        is_own_label = heading.casefold() == field.label.casefold()
        column.flags = find_flags(heading, cells, is_known_heading=is_own_label, is_requirement=False)
    if field.is_time and (numbers := list(filter(_lacks_unit, cells))):
        column.unit = find_remark(heading)
        if not get_unit_seconds(column.unit):
            column.unit = landscape.assignments.ask(UNIT, heading, UNITS, numbers, scope=scope)
    return column


def _lacks_unit(cell: str) -> bool:
    return _NUMBERS.fullmatch(strip_qualifiers(cell[:300])) is not None


class RowWriter:
    """A cell that doesn't reach its field is added to `remarks`, with its heading."""

    def __init__(
        self, integration: NewIntegration, contracts: list[dict[str, Any]], place: FilePosition, landscape: Landscape
    ) -> None:
        self.integration, self.contracts, self.place, self.landscape = integration, contracts, place, landscape
        self.cells: dict[AssignedColumn, str] = {}
        self.texts: dict[AssignedColumn, str] = {}
        self.remarks: list[tuple[str, str]] = []

    def write(self, cells: Mapping[AssignedColumn, str], other_words: list[str]) -> None:
        self.cells = dict(cells)
        for column in cells:
            self._prepare(column)
        writings = self._type_texts()
        live_columns = [column for column in self.texts if column.field.is_live]
        if live_columns and not self._may_take(live_columns, other_words, writings[0]):
            self.landscape.note(self.place, "The settings of a row with other words stay a note unless you tick them.")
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
        if field.is_time and _lacks_unit(text):
            if not column.unit:
                return self._refuse(column, "The number has no unit.")
            text = f"{text} {column.unit}"
        if column.flags and text.lower() in column.flags:
            text = "yes" if column.flags[text.lower()] else "no"
        is_new_system = field.names_system and not self.landscape.system_names.find(text)
        if is_new_system and (re.search("[,;\n]", text) or not derive_slug(text)):
            return self._refuse(column, "It takes the name of one system.")
        self.texts[column] = text
        return None

    def _type_texts(self) -> list[Writing]:
        """Return one for each contract. A text is taken by all of them, or by none."""
        assert self.landscape.editor
        while self.texts:
            texts = {column.field: text for column, text in self.texts.items()}
            writings: list[Writing] = []
            refusals: dict[Field, str] = {}
            sections = self.integration.document
            for contract in self.contracts or [{}]:
                try:
                    writings.append(self.landscape.editor.write(sections, contract, texts, self._find_slug))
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
        return self.landscape.system_names.find(name) or derive_slug(name)

    def _may_take(self, live_columns: list[AssignedColumn], other_words: list[str], writing: Writing) -> bool:
        """Any other words of the row may limit its settings, so a person decides (ADR 57)."""
        words = " · ".join((*other_words, *map(": ".join, self.remarks)))
        if not words:
            return True
        values = " · ".join(f"{column.field.label}: {writing.words[column.field]}" for column in live_columns)
        sample = f"{self.contracts[0]['consumer']} → {self.contracts[0]['provider']} · {values}"
        return bool(self.landscape.assignments.ask(WORDS, words, {"on": "Take the values"}, [sample]))

    def _note_value(self, column: AssignedColumn, writing: Writing) -> None:
        words = writing.words[column.field]
        if column.field in writing.systems:
            slug = self.landscape.mention_system(self.texts[column], self.place)
            self.integration.systems.add(slug)
            words = self.landscape.systems[slug]["name"]
        self.integration.values[column.field, to_line(words, 100) or ""] = None

    def _refuse(self, column: AssignedColumn, reason: str) -> None:
        cell = UnreadCell(self.place, self.integration.name, column.heading, self.cells[column], reason)
        self.landscape.unread_cells.append(cell)
        self._keep_as_remark(column)

    def _keep_as_remark(self, column: AssignedColumn) -> None:
        self.texts.pop(column, None)
        self.remarks.append((column.heading, self.cells[column]))
