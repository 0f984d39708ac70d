"""The state of a record while a document is read: where the next value belongs, and the import report."""

import copy
import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple, get_args

from registry.design.quantities import UnclearQuantity
from registry.design.quantities.times import get_unit_seconds
from registry.design.record.pointers import format_index_step
from registry.design.record.policy import LIVE_PARTS

from ..base import ImportOptions
from ..invalid_values import drop_invalid_values
from ..report import ImportReport
from .blanks import PLACEHOLDER, is_blank, is_template_text, remove_blank_entries, remove_blank_values
from .blocks import strip_markdown
from .comments import MARK
from .headings import CONDITION
from .leftovers import PlacedHeading
from .parsed_values import AnnotatedValues, ExplicitItem
from .phrases import CHOICES
from .template import ValueParser, Values
from .units import add_unit_of_label, find_remark, has_own_remark, refuse_guessed_unit

NOTHING = re.compile(r"\s*(?:—|–|-+)?\s*")
DERIVED_FIELDS = ("delays_ms", "listed")
"""Fields whose values are kept in another form."""
LIVE_FIELDS = {
    "contract": ("idempotent", "idempotent_by_nature", "retries_only_queries", "idempotency_header"),
    "contract.base_urls": ("url",),
    "contract.errors": ("action",),
    "operation": ("path",),
    "topics": ("broker", "kind", "key", "dead_letter", "retry"),
    "ordering": ("guarantee", "scope"),
    "deduplication": ("window",),
    "monitoring.tracing": ("headers", "sampling"),
}
"""What services follow, apart from a contract's policy."""


class LiveValue(NamedTuple):
    """The live `values` of one line, by field. They are stored in `holder`, the part at `pointer` in the record."""

    line: int
    place: PlacedHeading
    pointer: str
    holder: Values
    values: Values


class Frame(NamedTuple):
    """Structural `lines`, such as a table's header. They count as imported once all lines of their `content` are."""

    lines: tuple[int, ...]
    content: tuple[int, ...]


class DocumentBuilder:
    """The document so far, with the contract, operation and event that are currently described."""

    def __init__(self, lines: Sequence[str], *, is_template: bool, is_export: bool) -> None:
        self.lines = lines
        self.is_template = is_template
        self.is_export = is_export
        self.options = ImportOptions()
        self.taken_lines: set[int] = set()
        self.left_lines: set[int] = set()
        """Lines of which something filled no field."""
        self.doubtful_lines: set[int] = set()
        """Lines that contradict each other, and tables that only resemble the template's."""
        self.remainders: dict[int, str] = {}
        """What a note has in place of a diagram's line."""
        self.own_windows: dict[int, str] = {}
        """By line, the cell that states the window in which a limit's field counts."""
        self.generated_lines: set[int] = set()
        """The cover, history and approvals."""
        self.diagram_lines: set[int] = set()
        """The diagrams that an export has generated from its record."""
        self.places: list[PlacedHeading] = []
        self.live_values: list[LiveValue] = []
        self.condition = ""
        """A heading or caption that restricts the settings below it."""
        self.frames: list[Frame] = []
        self.values_by_line: list[tuple[int, str, Any]] = []
        """The line, field and value of what was read, for the accounting."""
        self._lines_by_field: dict[tuple[int, str], list[int]] = {}
        self.report = ImportReport.by_line()
        self.document: Values = {}
        self.place = "cover"
        self.heading = ""
        self.contract: Values = {}
        self.operation: Values = {}
        self.frame: Values = {}
        """The current frame of a WebSocket contract. It has nothing to do with `frames`."""
        self.event: Values = {}
        self.response: Values | None = None
        self.policy: Values = {}

    @property
    def expects_fields(self) -> bool:
        """A document of another structure only has a contract within one of the template's blocks of settings."""
        return self.is_template or bool(self.contract)

    def note_taken(self, line: int, target: str, text: str) -> None:
        self.taken_lines.add(line)
        self.report.note_taken((line, self.heading), target, text)

    def note_guessed(self, line: int, target: str, text: str) -> None:
        self.report.note_guessed((line, self.heading), target, text[:300])

    def note_left_out(self, line: int, text: str) -> None:
        """Keep a line for a note. It is only reported where the template leads one to expect a field."""
        is_expected = self.expects_fields and self.place != "other"
        source = self.lines[line - 1]
        is_unchanged = is_expected and is_template_text(source)
        if MARK in text:
            text = f"A comment fills no field: {source}"
        if is_unchanged and self.place in ("cover", "deduplication", "pact") and source[:1] not in "|`":
            self.note_taken(line, "", "The template's own text.")
        elif is_unchanged and (PLACEHOLDER.search(source) or re.search(r":.* \| ", source)):
            self.note_blank(line, text)
        else:
            self.left_lines.add(line)
            if is_expected:
                self.report.note_left_out((line, self.heading), text[:300])

    def note_blank(self, line: int, text: str) -> None:
        """List what the author has left open. It needs no note."""
        self.taken_lines.add(line)
        self.report.note_left_out((line, self.heading), text[:300])

    def pass_over(self, line: int, target: str, text: str) -> None:
        """Handle text without a field. It needs no note if the template or the registry has written it."""
        if self.is_template and is_template_text(self.lines[line - 1]):
            self.note_taken(line, target, "The template's own text.")
        elif self.is_export and self.place != "cover":
            self.note_taken(line, target, text)
        else:
            self.left_lines.add(line)
            if self.is_template and self.place == "cover":
                self.generated_lines.add(line)

    def is_blank(self, raw: str) -> bool:
        """Whether a value of a document that follows the template was left open.

        In an export, TBD is what someone has typed into that field.
        """
        return self.expects_fields and not self.is_export and is_blank(raw)

    def add_note(self, line: int, note: Values) -> None:
        self.document.setdefault("notes", []).append(note)
        word_count = len((note["text"] or "").split())
        self.report.note_taken(
            (line, ""), f"notes[{note['title']}]", f"{note['title'] or 'Paragraph'}: {word_count:,} words"
        )

    def store(self, line: int, part: Values, values: Values) -> None:
        """Put values into a part. If another line gave a field another value, both lines become doubtful."""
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

    def note_live(self, line: int, target: str, holder: Values, values: Values) -> None:
        """Remember those of the values that services follow, so that they can be withheld later."""
        fields = values if target in LIVE_PARTS else LIVE_FIELDS.get(target, ())
        stated = {field: values[field] for field in fields if values.get(field) not in (None, "")}
        if stated and self.places and (target != "operation" or "://" in stated["path"]):
            pointer = "" if self.place == "different" else self.resolve_pointer(target.removesuffix(".base_urls"))
            self.live_values.append(LiveValue(line, self.places[-1], pointer, holder, stated))

    def withhold(self, live: LiveValue) -> None:
        """Take a line's live values out of the record, and keep the line as text."""
        self.left_lines.add(live.line)
        for field in live.values:
            value = live.holder.pop(field, None)
            if field == "path" and value and "method" in live.holder and not self.is_export:
                # `implied_values.py` still takes the operation's path from it.
                live.holder["unticked_url"] = value.split()[0]

    def list_used_lines(self) -> set[int]:
        """Return the lines whose whole content is in fields. A value may have been invalid, or have had no part."""
        valid_document = drop_invalid_values(drop_empty(copy.deepcopy(self.document)), lambda *dropped: None)
        valid_values = set(_iter_values(valid_document))
        for line, field, value in self.values_by_line:
            if field not in DERIVED_FIELDS and not valid_values.issuperset(_iter_values({field: value})):
                self.left_lines.add(line)
        used_lines = self.taken_lines - self.left_lines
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
        if self.contract and not self.contract.get("name"):
            return "contracts" + format_index_step(len(self.document["contracts"]) - 1)
        return f"contracts[{self.contract.get('name')}]" if self.contract else self.place

    def resolve_pointer(self, target: str) -> str:
        """Return the path in the record that `contract.authentication` or `retry` currently stands for."""
        first, _, rest = target.partition(".")
        if first in get_args(CHOICES["policy"]):
            return f"{self.get_target()}.policy.{target}"
        if first not in ("contract", "operation", "frame", "event"):
            return target
        return f"{self.get_target()}.{rest}" if rest else self.get_target()

    def resolve_part(self, path: str) -> Values:
        """Return the part of the document that `contract.authentication` or `sla` currently stands for."""
        first, *rest = path.split(".")
        node: Values | None = {
            "contract": self.contract,
            "operation": self.operation,
            "frame": self.frame,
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
        pointer = self.resolve_pointer(target)
        if NOTHING.fullmatch(raw):
            self.note_taken(line, pointer, f"{label}: nothing is stated.")
            return
        if self.is_blank(raw):
            self.note_blank(line, f"{label} still has a placeholder: {strip_markdown(raw)}")
            return
        if doubt := self._find_doubt(line, label, target):
            self.note_left_out(line, doubt)
            return
        values = self.read(line, label, add_unit_of_label(raw, label), parser)
        if values is None:
            return
        if target in LIVE_PARTS and not self.contract:
            self.note_left_out(line, f"{label} belongs to no certain contract.")
            return
        if target:
            self.store(line, self.resolve_part(target), values)
            self.note_live(line, target, self.resolve_part(target), values)
        has_words_in_url = re.match(r"https?://\S* ", values.get("path") or "")
        if has_words_in_url or (target in (*LIVE_PARTS, *LIVE_FIELDS) and has_own_remark(label)):
            self.left_lines.add(line)
        self.note_taken(line, pointer, f"{label}: {strip_markdown(raw)[:200]}")

    def _find_doubt(self, line: int, label: str, target: str) -> str:
        """Return why the line's value can't be trusted, or ""."""
        if line in self.doubtful_lines:
            return f"{label} is stated more than once, with different values."
        remark = find_remark(label)
        if target not in LIVE_PARTS:
            if CONDITION.search(remark) and not remark.startswith("if "):
                return f"{label} has a condition."
            return ""
        if get_unit_seconds(remark) or remark.lower() in ("%", "rpm", "rps"):
            remark = ""
        if condition := self.condition or remark:
            return f"{label} may not apply to the whole contract: {condition}"
        return ""

    def read(self, line: int, label: str, raw: str, parser: ValueParser) -> Values | None:
        """Parse a value. If it is not understood or ambiguous, report that and return None."""
        if not self.is_export:
            raw = remove_blank_entries(raw)
        try:
            values = parser(raw)
            if values and MARK in raw:
                values = parser(raw.replace(MARK, "").strip())
            refuse_guessed_unit(raw, values or {})
        except UnclearQuantity as error:
            self.note_left_out(line, f"{label} {error.message}: {strip_markdown(raw)}. {error.fix}")
            return None
        if values and not self.is_export:
            remove_blank_values(values)
        if PLACEHOLDER.search(raw):
            message = f"{label} still has a placeholder: {strip_markdown(raw)}"
            if values is None or _contains_placeholder(values, raw):
                self.note_left_out(line, message)
                return None
            self.note_blank(line, message)
        if values is None:
            self.note_left_out(line, f"{label} was not recognized: {strip_markdown(raw)}")
        elif isinstance(values, AnnotatedValues):
            if not self.is_export:
                values.update(values.implied)
            if values.left_out:
                self.note_left_out(line, f"{label}: this part was not kept: {values.left_out}")
            if values.guessed:
                self.note_guessed(line, "contracts", f"{label}: {values.guessed}")
        return values


def _contains_placeholder(values: Values, raw: str) -> bool:
    """Whether a placeholder of the text has ended up in the values. A name loses its braces when it becomes a slug."""
    letters = re.sub(r"[\W_]", "", str(list(values.values()))).lower()
    return any(re.sub(r"[\W_]", "", blank).lower() in letters for blank in PLACEHOLDER.findall(raw)[:20])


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
