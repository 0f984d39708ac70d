"""The comparison of two records for a page: its consequences, and the changes grouped by section and part."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace

from console import policy_picture
from console.changes import Cells, Marker
from console.changes.html import format_value
from registry.design.diff import Change, Consequence, Verdict, assess, compare, judge_records
from registry.design.diff.changes import list_fields
from registry.design.record import SECTIONS, DesignRecord, labels, pointers
from registry.design.record.base import Part, holds_parts
from registry.design.record.documents import dump
from registry.services.authoring.verdicts import apply_enum_rule

MAX_CHANGES = 100
"""The maximum number of changes on a page."""
MAX_CONSEQUENCES = 24
"""The number of consequences shown at first. Up to 20 times as many can be expanded."""
SIGNS = {"added": "+", "removed": "−", "moved": "⇅", "renamed": "→", "reformatted": "≈"}


@dataclass(frozen=True, slots=True)
class Row:
    """One change."""

    change: Change
    name: str
    breaks: bool
    cells: Cells
    is_compared: bool

    @property
    def sign(self) -> str:
        """The sign in front of the change."""
        return SIGNS.get(self.change.kind, "~")


@dataclass(frozen=True, slots=True)
class Group:
    """The changes of one part or of one list's items, and the unchanged values next to them."""

    title: str
    rows: tuple[Row, ...]
    unchanged: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Section:
    """The number of changes in a section, and those that are shown."""

    name: str
    title: str
    count: int
    breaking: int
    groups: tuple[Group, ...] = ()


@dataclass(frozen=True, slots=True)
class Comparison:
    """The differences between two records, as shown on a page."""

    changes: tuple[Change, ...]
    """All changes, including those on other pages."""
    total: int
    """The number of changes, not counting those that only affect formatting."""
    breaking: int
    contents: tuple[Section, ...]
    sections: tuple[Section, ...]
    rest: tuple[Section, ...]
    """The number of changes by section on the following pages."""
    consequences: tuple[tuple[str, tuple[Consequence, ...]], ...]
    more_consequences: tuple[tuple[str, tuple[Consequence, ...]], ...]
    left_out: int
    worse: int
    better: int
    section: str = ""
    only_breaking: bool = False
    page: int = 1
    pages: int = 1
    is_apart: bool = False
    pictures: tuple[policy_picture.Picture, ...] = ()

    @property
    def has_notes(self) -> bool:
        return any(section.name == "notes" for section in self.sections)

    @property
    def previous(self) -> int | None:
        """The number of the previous page."""
        return self.page - 1 if self.page > 1 else None

    @property
    def next(self) -> int | None:
        """The number of the next page."""
        return self.page + 1 if self.page < self.pages else None


def build_comparison(
    before: DesignRecord | None,
    after: DesignRecord,
    *,
    section: str = "",
    only_breaking: bool = False,
    page: int = 1,
    side_by_side: bool = False,
    limit: int = MAX_CHANGES,
    verdict: Verdict | None = None,
    are_files_stored: bool = True,
) -> Comparison:
    """Compare two records, optionally only one section or only breaking changes. `page` selects the page of changes.

    A page that shows a `verdict` passes it. Otherwise the effects of changed schemas are listed among the consequences.
    """
    changes = compare(before, after)
    judged = verdict or apply_enum_rule(judge_records(before, after, changes=changes))
    breaking = {id(change) for change in changes if judged.get_for_change(change) == "breaking"}
    matching = [
        change
        for change in changes
        if section in ("", change.section) and (not only_breaking or id(change) in breaking)
    ]
    pages = max(1, -(-len(matching) // limit))
    page = min(max(page, 1), pages)
    page_changes = matching[(page - 1) * limit : page * limit]
    consequences = assess(before, after, () if verdict else judged.definition_effects)
    visible, folded = consequences[:MAX_CONSEQUENCES], consequences[MAX_CONSEQUENCES : 20 * MAX_CONSEQUENCES]
    marker = Marker(side_by_side=side_by_side, attachments=after.attachments if are_files_stored else ())
    return Comparison(
        changes=tuple(changes),
        total=sum(change.kind != "reformatted" for change in changes),
        breaking=len(breaking),
        contents=tuple(_count_by_section(changes, breaking)),
        sections=tuple(_build_sections(page_changes, after, breaking, judged, marker)),
        rest=tuple(_count_by_section(matching[page * limit :], breaking)),
        consequences=_group_by_subject(visible),
        more_consequences=_group_by_subject(folded),
        left_out=len(consequences) - len(visible) - len(folded),
        worse=sum(consequence.verdict == "worse" for consequence in consequences),
        better=sum(consequence.verdict == "better" for consequence in consequences),
        section=section,
        only_breaking=only_breaking,
        page=page,
        pages=pages,
        is_apart=side_by_side,
        pictures=tuple(policy_picture.draw_changes(before, after)),
    )


def _group_by_subject(consequences: Iterable[Consequence]) -> tuple[tuple[str, tuple[Consequence, ...]], ...]:
    groups: defaultdict[str, list[Consequence]] = defaultdict(list)
    for consequence in consequences:
        groups[consequence.about].append(consequence)
    return tuple((about, tuple(group)) for about, group in groups.items())


def _count_by_section(changes: Iterable[Change], breaking: set[int]) -> Iterator[Section]:
    counts: Counter[str] = Counter()
    breaking_counts: Counter[str] = Counter()
    for change in changes:
        counts[change.section] += change.kind != "reformatted"
        breaking_counts[change.section] += id(change) in breaking
    for name in SECTIONS:
        if name in counts:
            yield Section(name, labels.format_field(name), counts[name], breaking_counts[name])


def _build_sections(
    changes: Sequence[Change], after: DesignRecord, breaking: set[int], verdict: Verdict, marker: Marker
) -> Iterator[Section]:
    for section in _count_by_section(changes, breaking):
        by_parent: defaultdict[str, list[Change]] = defaultdict(list)
        for change in changes:
            if change.section == section.name:
                by_parent[_get_parent_path(change)].append(change)
        groups = (_build_group(path, siblings, after, verdict, marker) for path, siblings in by_parent.items())
        yield replace(section, groups=tuple(groups))


def _get_parent_path(change: Change) -> str:
    """Return the path of the part or the list that the change belongs to."""
    last = pointers.split(change.path)[-1]
    return change.path.removesuffix(last).removesuffix(".")


def _build_group(path: str, changes: Sequence[Change], after: DesignRecord, verdict: Verdict, marker: Marker) -> Group:
    parent_labels = changes[0].label.split(" › ")[1:-1]
    rows = []
    for change in changes:
        name = change.label.split(" › ")[-1]
        judged = verdict.get_for_change(change)
        rows.append(Row(change, name, judged == "breaking", marker.render_cells(change), judged != "not_compared"))
    return Group(
        " › ".join(parent_labels), tuple(rows), tuple(_list_unchanged(path, {change.path for change in changes}, after))
    )


def _list_unchanged(path: str, changed: set[str], record: DesignRecord) -> Iterator[tuple[str, str]]:
    """Yield the unchanged values next to the changed ones."""
    try:
        part = pointers.resolve(record, path) if path else None
    except KeyError:
        return
    if isinstance(part, Part):
        for field in list_fields(type(part)):
            value = getattr(part, field.name)
            if pointers.join(path, field.name) not in changed and value not in (None, ()) and not holds_parts(value):
                yield field.title, format_value(dump(value), field.unit, field.widget)
