"""The comparison of two records for a page: its consequences, and the changes grouped by section and part."""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Any

from console.changes import Cells, Marker
from console.changes.html import plain
from registry.diff import Change, Consequence, assess, breaks, compare, list_not_compared
from registry.diff.changes import list_fields
from registry.record import SECTIONS, DesignRecord, labels, pointers
from registry.record.base import Part
from registry.record.documents import dump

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

    @property
    def previous(self) -> int | None:
        """The number of the previous page."""
        return self.page - 1 if self.page > 1 else None

    @property
    def next(self) -> int | None:
        """The number of the next page."""
        return self.page + 1 if self.page < self.pages else None


def compared(
    before: DesignRecord | None,
    after: DesignRecord,
    *,
    section: str = "",
    only_breaking: bool = False,
    page: int = 1,
    apart: bool = False,
    limit: int = MAX_CHANGES,
) -> Comparison:
    """Compare two records, optionally only one section or only breaking changes. `page` selects the page of changes."""
    changes = compare(before, after)
    breaking = {id(each) for each in changes if before is not None and breaks(each)}
    asked = [each for each in changes if section in ("", each.section) and (not only_breaking or id(each) in breaking)]
    pages = max(1, -(-len(asked) // limit))
    page = min(max(page, 1), pages)
    shown = asked[(page - 1) * limit : page * limit]
    weighed = assess(before, after, changes)
    told, folded = weighed[:MAX_CONSEQUENCES], weighed[MAX_CONSEQUENCES : 20 * MAX_CONSEQUENCES]
    return Comparison(
        changes=tuple(changes),
        total=sum(each.kind != "reformatted" for each in changes),
        breaking=len(breaking),
        contents=tuple(_counted(changes, breaking)),
        sections=tuple(_shown(shown, after, breaking, Marker(apart=apart))),
        rest=tuple(_counted(asked[page * limit :], breaking)),
        consequences=_by_subject(told),
        more_consequences=_by_subject(folded),
        left_out=len(weighed) - len(told) - len(folded),
        worse=sum(each.verdict == "worse" for each in weighed),
        better=sum(each.verdict == "better" for each in weighed),
        section=section,
        only_breaking=only_breaking,
        page=page,
        pages=pages,
        is_apart=apart,
    )


def _by_subject(consequences: Iterable[Consequence]) -> tuple[tuple[str, tuple[Consequence, ...]], ...]:
    found: defaultdict[str, list[Consequence]] = defaultdict(list)
    for each in consequences:
        found[each.about].append(each)
    return tuple((about, tuple(each)) for about, each in found.items())


def _counted(changes: Iterable[Change], breaking: set[int]) -> Iterator[Section]:
    counts: Counter[str] = Counter()
    grave: Counter[str] = Counter()
    for each in changes:
        counts[each.section] += each.kind != "reformatted"
        grave[each.section] += id(each) in breaking
    for name in SECTIONS:
        if name in counts:
            yield Section(name, labels.format_field(name), counts[name], grave[name])


def _shown(changes: Sequence[Change], after: DesignRecord, breaking: set[int], marker: Marker) -> Iterator[Section]:
    for section in _counted(changes, breaking):
        together: defaultdict[str, list[Change]] = defaultdict(list)
        for each in changes:
            if each.section == section.name:
                together[_parent(each)].append(each)
        groups = (_group(path, each, after, breaking, marker) for path, each in together.items())
        yield replace(section, groups=tuple(groups))


def _parent(change: Change) -> str:
    """Return the path of the part or the list that the change belongs to."""
    last = pointers.split(change.path)[-1]
    return change.path.removesuffix(last).removesuffix(".")


def _group(path: str, changes: Sequence[Change], after: DesignRecord, breaking: set[int], marker: Marker) -> Group:
    above = changes[0].label.split(" › ")[1:-1]
    rows = []
    for change in changes:
        name = change.label.split(" › ")[-1]
        rows.append(Row(change, name, id(change) in breaking, marker.cells(change), not list_not_compared(change)))
    return Group(" › ".join(above), tuple(rows), tuple(_unchanged(path, {each.path for each in changes}, after)))


def _unchanged(path: str, changed: set[str], record: DesignRecord) -> Iterator[tuple[str, str]]:
    """Yield the unchanged values next to the changed ones."""
    try:
        part = pointers.resolve(record, path) if path else None
    except KeyError:
        return
    if isinstance(part, Part):
        for field in list_fields(type(part)):
            value = getattr(part, field.name)
            if pointers.join(path, field.name) not in changed and value not in (None, ()) and not _holds_parts(value):
                yield field.title, plain(dump(value), field.unit, field.widget)


def _holds_parts(value: Any) -> bool:
    return isinstance(value, Part) or (isinstance(value, tuple) and isinstance(value[0], Part))
