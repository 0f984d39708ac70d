"""The tree of a form: controls in groups and lists, with everything that their templates show."""

from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace

from django.utils.safestring import SafeString

from console.policy_picture import Picture
from registry.design.record.contracts import Contract
from registry.design.record.findings import Finding, Problem, Severity
from registry.design.record.policy import EnvironmentPolicy
from registry.telemetry.estimates import Estimate

from . import relevance
from .chapters import CHAPTER_OF_SECTION
from .specs import Kind, Spec, get_section_spec, get_specs

MAX_TABLE_COLUMNS = 7


@dataclass(frozen=True, slots=True)
class Node:
    """What controls, groups and lists have in common."""

    spec: Spec
    name: str
    pointer: str

    @property
    def id(self) -> str:
        """The element's ID. Related elements add a suffix."""
        return build_element_id(self.name)

    @property
    def label(self) -> str:
        return self.spec.label

    @property
    def heading(self) -> str:
        """The HTML element of a heading, one level lower for each part that the field is nested in."""
        section, *steps = self.name.split(".")
        return f"h{min(2 + len(steps) - _is_inline(section), 6)}"


@dataclass(frozen=True, slots=True)
class Control(Node):
    """A form field."""

    text: str
    problem: Problem | None = None
    findings: tuple[Finding, ...] = ()
    focused: bool = False
    fits: bool = False
    """Whether the field is an example that was validated against its schema."""
    estimate: Estimate | None = None
    """What was measured, and what the value would have done."""
    threads: tuple[SafeString, ...] = ()
    """The open comments of reviewers, rendered."""

    @property
    def is_stated(self) -> bool:
        """Whether the field has a value."""
        return bool(self.text.strip())

    @property
    def kind(self) -> Kind:
        return self.spec.kind

    @property
    def hiding_classes(self) -> str:
        return "" if self.is_stated or _count_own_notes(self) else self.spec.hiding_classes

    @property
    def range(self) -> str:
        """The allowed range in words, if it is small enough to be useful before typing."""
        low, high = self.spec.lowest, self.spec.highest
        return f"{low:,} to {high:,}" if low is not None and high is not None and high <= 100_000 else ""

    @property
    def choices(self) -> tuple[tuple[str, str], ...]:
        """The choices. An unknown current value is added at the end."""
        options = self.spec.choices
        return (
            options
            if not self.text or self.text in dict(options)
            else (*options, (self.text, f"{self.text} (unknown)"))
        )

    @property
    def yes_no(self) -> tuple[tuple[str, str], ...]:
        """Yes and No. An unknown current value is added at the end."""
        options = (("yes", "Yes"), ("no", "No"))
        return options if self.text in ("yes", "no", "") else (*options, (self.text, f"{self.text} (unknown)"))

    @property
    def is_area(self) -> bool:
        """Whether the control has several lines."""
        return self.kind in ("prose", "code", "lines")

    @property
    def fits_summary(self) -> bool:
        """Whether the value is short enough for the summary of a collapsed block."""
        return self.kind in ("line", "choice") and 0 < len(self.text.strip()) <= 60

    @property
    def display_text(self) -> str:
        return dict(self.spec.choices).get(self.text, self.text)

    @property
    def rows(self) -> int:
        """The initial number of lines of a text area."""
        min_rows, max_rows = {"code": (4, 18), "prose": (3, 10)}.get(self.kind, (2, 8))
        return max(min_rows, min(max_rows, self.text.count("\n") + 1 + len(self.text) // 90))


@dataclass(frozen=True, slots=True)
class Group(Node):
    """A group of related fields. As an item of a list, it has an index and can be moved."""

    fields: tuple["Field", ...]
    findings: tuple[Finding, ...] = ()
    problem: Problem | None = None
    title: str = ""
    index: int | None = None
    is_last: bool = False
    open_text: str = ""
    has_focus: bool = False
    act_focused: str = ""
    picture: Picture | None = None
    """The worst case, if the group is a contract's policy."""

    @property
    def label(self) -> str:
        return self.title or self.spec.label

    @property
    def is_compact(self) -> bool:
        """Whether the group has only short fields, so that it fits on a card in a grid."""
        return all(isinstance(field, Control) and field.spec.is_short for field in self.fields)

    @property
    def is_side_by_side(self) -> bool:
        """Whether several of its groups are compact, so that they are shown side by side."""
        return sum(isinstance(field, Group) and field.is_compact for field in self.fields) > 1

    @property
    def controls(self) -> tuple[Control, ...]:
        """The controls directly in this group."""
        return tuple(field for field in self.fields if isinstance(field, Control))

    @property
    def parts(self) -> tuple["Group | Items", ...]:
        """The groups and lists directly in this group."""
        return tuple(field for field in self.fields if not isinstance(field, Control))

    @property
    def is_stated(self) -> bool:
        """Whether any field in the group has a value."""
        return any(field.is_stated for field in self.fields)

    @property
    def hiding_classes(self) -> str:
        return "" if self.is_stated or self.notes else self.spec.hiding_classes

    @property
    def runs(self) -> tuple["Group", ...]:
        """The group in the pieces that are shown one after the other. A contract begins with address and policy."""
        if self.spec.inner is not Contract:
            return (self,)
        protocol = next(control.text for control in self.controls if control.spec.name == "protocol")
        leading_names = (*relevance.CONTRACT_IDENTITY, *relevance.list_leading_parts(protocol))
        leading = tuple(field for field in self.fields if field.spec.name in leading_names)
        others = tuple(field for field in self.fields if field.spec.name not in leading_names)
        return replace(self, fields=leading), replace(self, fields=others)

    @property
    def is_inline(self) -> bool:
        """Whether the group begins a chapter, so that the page's heading already names it."""
        return _is_inline(self.name)

    @property
    def essential_controls(self) -> list[Control]:
        return [control for control in self.controls if not control.spec.is_secondary]

    @property
    def secondary_controls(self) -> list[Control]:
        return [control for control in self.controls if control.spec.is_secondary]

    @property
    def is_more_open(self) -> bool:
        """Whether a secondary control has a value, a note or the focus."""
        return any(
            control.is_stated or _count_own_notes(control) or control.focused for control in self.secondary_controls
        )

    @property
    def count(self) -> int:
        """The number of fields with a value, at all levels."""
        return sum(bool(field.text.strip()) if isinstance(field, Control) else field.count for field in self.fields)

    @property
    def notes(self) -> int:
        """The number of problems and findings, at all levels."""
        return _count_own_notes(self) + sum(
            _count_own_notes(field) if isinstance(field, Control) else field.notes for field in self.fields
        )

    @property
    def worst(self) -> str:
        """The highest severity of its problems and findings."""
        return _get_worst_severity(self)

    @property
    def needs_attention(self) -> bool:
        """Whether the group contains an invalid value or an open comment."""
        return any(field.problem or getattr(field, "threads", ()) for field in walk(self))

    @property
    def opened(self) -> bool:
        """Whether the block is expanded: as the user left it, or else if it has values, problems or findings."""
        if self.has_focus or self.needs_attention:
            return True
        if self.open_text:
            return self.open_text == "1"
        if self.index is None:
            return bool(self.count or self.notes)
        if self.spec.inner is EnvironmentPolicy:  # It repeats all fields of the policy, and most stay empty.
            return bool(self.notes)
        return self.index == 0 and (self.is_last or self.name.count(".") == 1)

    @property
    def gist(self) -> str:
        """The summary next to the title of a collapsed block: its first three short values."""
        key = self.spec.inner.KEY
        texts = [control.display_text for control in self.controls if control.spec.name != key and control.fits_summary]
        return " · ".join(texts[:3])

    @property
    def template(self) -> str:
        return "console/authoring/edit/group.html"


@dataclass(frozen=True, slots=True)
class ListMessage:
    """The result of the last action on a list, and the sealed item that Undo restores."""

    message: str
    undo: str = ""


@dataclass(frozen=True, slots=True)
class Items(Node):
    """A list of items, shown as a table if each item has only a few short fields, or else as blocks."""

    items: tuple[Group, ...]
    findings: tuple[Finding, ...] = ()
    problem: Problem | None = None
    last_action: ListMessage | None = None
    add_focused: bool = False

    @property
    def one(self) -> str:
        """The name of a single item."""
        title = self.spec.inner.TITLE
        return title[:1].lower() + title[1:]

    @property
    def worst(self) -> str:
        """The highest severity of its problems and findings."""
        return _get_worst_severity(self)

    @property
    def hiding_classes(self) -> str:
        return "" if self.is_stated or self.notes else self.spec.hiding_classes

    @property
    def article(self) -> str:
        """The indefinite article for the name of a single item."""
        return "an" if self.one.startswith(("a", "e", "i", "o", "u")) else "a"

    @property
    def is_whole_chapter(self) -> bool:
        """Whether the list is the whole chapter, so that the page's heading already names it."""
        chapter = CHAPTER_OF_SECTION.get(self.name)
        return chapter is not None and chapter.sections == (self.name,)

    @property
    def columns(self) -> tuple[Spec, ...]:
        return get_specs(self.spec.inner)

    @property
    def is_table(self) -> bool:
        """Whether each item fits in a table row."""
        return is_table(self.spec)

    @property
    def is_stated(self) -> bool:
        """Whether the list has items."""
        return bool(self.items)

    @property
    def count(self) -> int:
        """The number of fields with a value, at all levels."""
        return sum(group.count for group in self.items)

    @property
    def notes(self) -> int:
        """The number of problems and findings, at all levels."""
        return _count_own_notes(self) + sum(group.notes for group in self.items)

    @property
    def template(self) -> str:
        """The template that renders the list."""
        if self.spec.name in ("custom_fields", "attachments"):
            return f"console/authoring/edit/{self.spec.name}.html"
        return "console/authoring/edit/table.html" if self.is_table else "console/authoring/edit/stack.html"


Field = Control | Group | Items


def is_table(spec: Spec) -> bool:
    """Whether each item of a list fits in a table row."""
    columns = get_specs(spec.inner)
    return len(columns) <= MAX_TABLE_COLUMNS and all(column.is_short for column in columns)


def _count_own_notes(field: Field) -> int:
    return len(field.findings) + (field.problem is not None) + len(getattr(field, "threads", ()))


def _get_worst_severity(field: Field) -> str:
    """Return the highest severity of the problems and findings, at all levels."""
    descendants = list(walk(field))
    if any(node.problem for node in descendants):
        return "error"
    severities = [finding.severity for node in descendants for finding in node.findings]
    return min(severities, key=list(Severity).index, default=Severity.HINT).value


def _is_inline(name: str) -> bool:
    chapter = CHAPTER_OF_SECTION.get(name)
    return chapter is not None and chapter.name == name and get_section_spec(name).kind == "group"


def build_element_id(name: str) -> str:
    """Return the ID of the HTML element for the field `name`."""
    return "f-" + name.replace(".", "-")


def _get_children(field: Field) -> Iterable[Field]:
    if isinstance(field, Group):
        return field.fields
    return field.items if isinstance(field, Items) else ()


def walk(field: Field) -> Iterator[Field]:
    """Yield `field` and everything in it, in the order of the page."""
    yield field
    for child in _get_children(field):
        yield from walk(child)


def walk_with_labels(field: Field, parent_labels: tuple[str, ...] = ()) -> Iterator[tuple[Field, tuple[str, ...]]]:
    """Yield `field` and everything in it, each with the labels of the items that contain it."""
    yield field, parent_labels
    child_labels = (
        (*parent_labels, field.label) if isinstance(field, Group) and field.index is not None else parent_labels
    )
    for child in _get_children(field):
        yield from walk_with_labels(child, child_labels)
