"""The state of a record while a document is read: where the next value belongs, and the import report."""

import copy
import re
from collections.abc import Iterator
from typing import Any, NamedTuple, get_args

from registry.design.quantities import UnclearQuantity

from ..invalid_values import drop_invalid_values
from ..report import ImportReport
from .blocks import strip_markdown
from .parsed_values import AnnotatedValues, ExplicitItem, FieldParser
from .phrases import CHOICES
from .template import ValueParser, Values

NOTHING = re.compile(r"\s*(?:—|–|-+)?\s*")
PLACEHOLDER = re.compile(r"\{\{\s*\w+\s*\}\}")
DERIVED_FIELDS = ("delays_ms", "listed")
"""Fields whose values are kept in another form."""


class Frame(NamedTuple):
    """Lines such as the header of a table, which are used if all of their content is."""

    lines: tuple[int, ...]
    content: tuple[int, ...]


class DocumentBuilder:
    """The document so far, with the contract, operation and event that are currently described."""

    def __init__(self, *, is_template: bool, is_export: bool) -> None:
        self.is_template = is_template
        self.is_export = is_export
        self.taken_lines: set[int] = set()
        self.left_lines: set[int] = set()
        """Lines of which something filled no field."""
        self.doubtful_lines: set[int] = set()
        """Lines that contradict each other, and tables that only resemble the template's."""
        self.frames: list[Frame] = []
        self.values_by_line: list[tuple[int, str, Any]] = []
        self._lines_by_field: dict[tuple[int, str], list[int]] = {}
        self.report = ImportReport.by_line()
        self.document: Values = {}
        self.place = "cover"
        self.heading = ""
        self.contract: Values = {}
        self.operation: Values = {}
        self.event: Values = {}
        self.response: Values | None = None
        self.policy: Values = {}
        self.questions: list[str] = []

    def note_taken(self, line: int, target: str, text: str) -> None:
        self.taken_lines.add(line)
        self.report.note_taken((line, self.heading), target, text)

    def note_guessed(self, line: int, target: str, text: str) -> None:
        self.report.note_guessed((line, self.heading), target, text[:300])

    def note_left_out(self, line: int, text: str) -> None:
        """Keep a line for a note. It is only reported where the template leads one to expect a field."""
        self.left_lines.add(line)
        if self.is_template and self.place != "other":
            self.report.note_left_out((line, self.heading), text[:300])

    def pass_over(self, line: int, target: str, text: str) -> None:
        """Handle what the registry generates. Only its own export can do without it."""
        if self.is_export:
            self.note_taken(line, target, text)
        else:
            self.left_lines.add(line)

    def add_note(self, line: int, note: Values) -> None:
        self.document.setdefault("notes", []).append(note)
        word_count = len((note["text"] or "").split())
        self.report.note_taken((line, ""), f"notes[{note['title']}]", f"{note['title']}: {word_count:,} words")

    def store(self, line: int, part: Values, values: Values) -> None:
        for field, value in values.items():
            if value is None:
                continue
            lines = self._lines_by_field.setdefault((id(part), field), [])
            if lines and (part.get(field, value) != value or lines[0] in self.doubtful_lines):
                self.doubtful_lines.update((line, *lines))
                del lines[1:]
            lines.append(line)
            part[field] = value
            self.values_by_line.append((line, field, value))

    def list_used_lines(self) -> set[int]:
        """Return the lines whose whole content is in fields. A value may have been invalid, or have had no part."""
        valid_document = drop_invalid_values(drop_empty(copy.deepcopy(self.document)), lambda *dropped: None)
        valid_values = set(_iter_values(valid_document))
        lost_lines = {
            line
            for line, field, value in self.values_by_line
            if field not in DERIVED_FIELDS and not valid_values.issuperset(_iter_values({field: value}))
        }
        used_lines = self.taken_lines - self.left_lines - lost_lines
        for frame in self.frames:
            if used_lines.issuperset(frame.content) and self.left_lines.isdisjoint(frame.lines):
                used_lines.update(frame.lines)
            else:
                used_lines.difference_update(frame.lines)
        return used_lines

    def add(self, section: str, item: Values, name: str | None) -> Values:
        item["name"] = name
        self.document.setdefault(section, []).append(item)
        return item

    def begin_operation(self, item: Values, name: str | None = None) -> None:
        item["name"] = name
        self.operation = item
        self.response = None
        self.contract.setdefault("operations", []).append(self.operation)
        self.place = "operation"

    def get_target(self) -> str:
        if self.place == "event":
            return f"events[{self.event.get('name')}]"
        return f"contracts[{self.contract.get('name')}]" if self.contract else self.place

    def resolve_pointer(self, target: str) -> str:
        """Return the path in the record that `contract.authentication` or `retry` currently stands for."""
        first, _, rest = target.partition(".")
        if first in get_args(CHOICES["policy"]):
            return f"{self.get_target()}.policy.{target}"
        if first not in ("contract", "operation", "event"):
            return target
        return f"{self.get_target()}.{rest}" if rest else self.get_target()

    def resolve_part(self, path: str) -> Values:
        """Return the part of the document that `contract.authentication` or `sla` currently stands for."""
        first, *rest = path.split(".")
        node: Values | None = {
            "contract": self.contract,
            "operation": self.operation,
            "response": self.response,
            "event": self.event,
            **{name: self.policy.setdefault(name, {}) for name in get_args(CHOICES["policy"]) if first == name},
        }.get(first)
        if node is None:
            node = self.document.setdefault(first, {})
        for step in rest:
            node = node.setdefault(step, {})
        return node

    def fill(self, line: int, label: str, raw: str, target: str, parser: ValueParser) -> None:
        """Read one value into its part, or report why that is not possible."""
        if NOTHING.fullmatch(raw):
            self.note_taken(line, self.resolve_pointer(target), f"{label}: nothing is stated.")
        elif line in self.doubtful_lines:
            self.note_left_out(line, f"{label} is stated more than once, with different values.")
            self.questions.append(_build_question(parser, self.resolve_pointer(target)))
        elif PLACEHOLDER.search(raw):
            self.note_left_out(line, f"{label} still has a placeholder: {strip_markdown(raw)}")
        elif (values := self.read(line, label, raw, parser, self.resolve_pointer(target))) is not None:
            if target:
                self.store(line, self.resolve_part(target), values)
            self.note_taken(line, self.resolve_pointer(target), f"{label}: {strip_markdown(raw)[:200]}")

    def read(self, line: int, label: str, raw: str, parser: ValueParser, pointer: str) -> Values | None:
        """Parse a value of the part at `pointer`. If it is not understood or ambiguous, report that and return
        None.
        """
        question = _build_question(parser, pointer)
        try:
            values = parser(raw)
        except UnclearQuantity as error:
            self.note_left_out(line, f"{label} {error.message}: {strip_markdown(raw)}. {error.fix}")
            self.questions.append(question)
            return None
        if values is None:
            self.note_left_out(line, f"{label} was not recognized: {strip_markdown(raw)}")
            self.questions.append(question)
        elif isinstance(values, AnnotatedValues):
            if values.left_out:
                self.note_left_out(line, f"{label}: this part was not kept: {values.left_out}")
                self.questions.append(question)
            if values.guessed:
                self.note_guessed(line, "contracts", f"{label}: {values.guessed}")
        return values


def _build_question(parser: ValueParser, pointer: str) -> str:
    return f"{pointer}.{parser.field}" if isinstance(parser, FieldParser) else pointer


def _iter_values(node: Any, field: str = "") -> Iterator[tuple[str, str]]:
    """Yield every value as text, with the name of its field."""
    if isinstance(node, dict):
        for name, child in node.items():
            yield from _iter_values(child, name)
    elif isinstance(node, list | tuple):
        for child in node:
            yield from _iter_values(child, field)
    elif text := "" if node is None else " ".join(str(node).split()):
        yield field, text


def drop_empty(value: Any) -> Any:
    if isinstance(value, dict):
        return {name: cleaned for name, raw in value.items() if (cleaned := drop_empty(raw)) not in (None, "", {}, [])}
    if isinstance(value, list):
        pairs = ((raw, drop_empty(raw)) for raw in value)
        return [cleaned for raw, cleaned in pairs if cleaned not in (None, {}) or isinstance(raw, ExplicitItem)]
    return value
