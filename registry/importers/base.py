"""The result of every importer: a partial record, and a report of what was imported and what was not, line by line."""

from collections import Counter
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any, Literal

from ..record import documents
from ..record.base import MAX_LIST_LENGTH
from ..record.findings import InvalidRecord, Problem
from .folders import MainFile
from .reference.entries import Entry
from .reference.interfaces import Interface

__all__ = [
    "OPPOSITE",
    "OTHER_FILE",
    "Description",
    "Group",
    "ImportOptions",
    "ImportReport",
    "ImportResult",
    "Importer",
    "Kind",
    "Note",
    "Path",
    "Role",
    "Sides",
    "accept_nothing",
    "drop_invalid_values",
]

MAX_NOTES = 2_000
MAX_GROUPS = 200
MAX_ROUNDS = 60
Kind = Literal["taken", "guessed", "left", "passed"]
""""taken": imported as stated. "guessed": imported, but should be checked. "left": not imported. "passed": not needed
in a design record.
"""
Role = Literal["provider", "consumer"]
OPPOSITE: dict[Role, Role] = {"provider": "consumer", "consumer": "provider"}
Path = tuple[str | int, ...]
"""A location in the data of a source, such as ("paths", "/pets", "get")."""
OTHER_FILE = "$file"
"""Begins a location in another file, followed by the path and the stem of that file."""


@dataclass(frozen=True, slots=True)
class Note:
    """An entry of the import report: the line in the source, what happened to it, and the location in the record."""

    line: int | None
    path_in_source: str
    target_pointer: str
    text: str
    kind: Kind = "taken"
    file: str = ""
    """The file of the line, if there are several."""


@dataclass(frozen=True, slots=True)
class Group:
    """A group of operations or channels that can be selected together, and their number."""

    name: str
    count: int


@dataclass(frozen=True, slots=True)
class Description:
    """An API description: its files with the main one first, and what was imported from them."""

    name: str
    format: str
    title: str
    files: dict[str, bytes]
    document: dict[str, Any]
    left_out: tuple[Note, ...]
    options: "ImportOptions"
    reference: Callable[[], Iterable[Entry]] = field(compare=False)
    interface: Callable[[], Interface] = field(compare=False)


@dataclass(frozen=True, slots=True)
class ImportResult:
    """A document that `documents.parse` accepts, with the import report."""

    format: str
    document: dict[str, Any]
    understood: tuple[Note, ...] = ()
    left_out: tuple[Note, ...] = ()
    title: str = ""
    groups: tuple[Group, ...] = ()
    reference: Callable[[], Iterable[Entry]] | None = field(default=None, compare=False)
    """Returns the entries of the reference page. None if the file is not kept."""
    interface: Callable[[], Interface] = field(default=lambda: Interface({}), compare=False)
    """Returns what callers rely on. It is empty for formats that a record holds in full."""
    descriptions: tuple[Description, ...] = ()
    main_files: tuple[str, ...] = ()
    """The files of a folder that an import can start from."""
    missing: tuple[tuple[str, int | None, str], ...] = ()
    """References to files that don't exist: the referring file, its line, and the reference."""
    questions: tuple[str, ...] = ()
    """The pointers of fields and parts whose text was not understood. They get no default values."""


@dataclass(frozen=True, slots=True)
class Sides:
    """The systems on both sides, empty if unknown, and the side that the file describes, or None if unknown."""

    provider: str = ""
    consumer: str = ""
    described: Role | None = None

    @property
    def own(self) -> str:
        """The system that the file describes."""
        return self.consumer if self.described == "consumer" else self.provider

    @property
    def other(self) -> str:
        """The system on the opposite side."""
        return self.provider if self.described == "consumer" else self.consumer


@dataclass(frozen=True, slots=True)
class ImportOptions:
    """Options for the import, which the file itself does not contain."""

    only: tuple[str, ...] = ()
    """Tags, prefixes of paths, or channels to import. Empty for all."""
    sides: Sides = Sides()
    domain: str = ""
    """The domain that owns the events, in reverse order: com.example."""
    main: str = ""
    """The file of a folder to start from. Empty for all descriptions in it."""
    file: MainFile | None = None
    """The place of the text in its folder, for references to other files."""


@dataclass(frozen=True, slots=True)
class Importer:
    """A format: how to recognize it, and how to read it."""

    name: str
    label: str
    accepts: Callable[[str, str], bool]
    """Recognizes the format by the file name and the first characters."""
    read: Callable[[str, ImportOptions], ImportResult]
    names: tuple[tuple[str, ...], ...] = ()
    """Top-level names that identify the format. All names in any one of the groups have to be present."""
    max_length: int = 2_000_000


def accept_nothing(filename: str, head: str) -> bool:
    """Accept no file by its beginning. For formats that are only recognized by their top-level names."""
    return False


@dataclass(slots=True)
class ImportReport:
    """Collects the notes of an import. `line_at` returns the line of a location in the source."""

    line_at: Callable[[Path], int | None] = lambda path: None
    shown: Callable[[Path], str] = lambda path: to_json_pointer(path)
    file_at: Callable[[Path], str] = lambda path: ""
    counts: Counter[Kind] = field(default_factory=Counter)
    understood: list[Note] = field(default_factory=list)
    left_out: list[Note] = field(default_factory=list)

    @classmethod
    def by_line(cls) -> "ImportReport":
        """Return a ledger for locations that start with their line number: (12, "KV", "Range")."""
        return cls(
            lambda path: path[0] if path and isinstance(path[0], int) else None,
            lambda path: " › ".join(str(step)[:100] for step in path[1:]),
        )

    def note_taken(self, path: Path, target: str, text: str) -> None:
        """Report that something was imported, and where it is in the record."""
        self._add(self.understood, path, target, text, "taken")

    def note_guessed(self, path: Path, target: str, text: str) -> None:
        """Report that something was inferred that the source does not state explicitly."""
        self._add(self.understood, path, target, text, "guessed")

    def left(self, path: Path, text: str, target: str = "") -> None:
        """Report that something was not imported, and why."""
        self._add(self.left_out, path, target, text, "left")

    def note_skipped(self, path: Path, text: str) -> None:
        """Report that something was skipped because a design record does not need it."""
        self._add(self.left_out, path, "", text, "passed")

    def finish(
        self,
        format: str,  # noqa: A002
        document: dict[str, Any],
        *,
        title: str = "",
        groups: Iterable[Group] = (),
        reference: Callable[[], Iterable[Entry]] | None = None,
        interface: Callable[[], Interface] = lambda: Interface({}),
    ) -> ImportResult:
        """Finish the import and return its result."""
        valid_document = drop_invalid_values(document, self)
        understood, left_out = tuple(_sort_notes(self.understood)), tuple(_sort_notes(self.left_out))
        return ImportResult(
            format, valid_document, understood, left_out, title, tuple(groups)[:MAX_GROUPS], reference, interface
        )

    def _add(self, notes: list[Note], path: Path, target: str, text: str, kind: Kind) -> None:
        self.counts[kind] += 1
        if self.counts[kind] <= MAX_NOTES:
            notes.append(Note(self.line_at(path), self.shown(path), target, text, kind, self.file_at(path)))
        elif self.counts[kind] == MAX_NOTES + 1:
            notes.append(Note(None, "", "", f"More than {MAX_NOTES:,} notes; the rest is not listed.", kind))


def _sort_notes(notes: list[Note]) -> Iterable[Note]:
    return sorted(dict.fromkeys(notes), key=lambda note: (note.file, note.line is None, note.line or 0))


def to_json_pointer(path: Path) -> str:
    """Return a location as a JSON pointer: `/paths/~1pets/get`."""
    return "".join("/" + str(step).replace("~", "~0").replace("/", "~1") for step in path)


def drop_invalid_values(document: dict[str, Any], report: ImportReport) -> dict[str, Any]:
    """Return `document` without the values that are invalid in a record, and report each of them."""
    for _ in range(MAX_ROUNDS):
        try:
            valid_document: dict[str, Any] = documents.dump(documents.parse(document))
        except InvalidRecord as error:
            if not all(problem.location for problem in error.problems):
                raise
            _drop_values(document, error.problems, report)
        else:
            return valid_document
    message = "has too many values that can't be imported"
    raise InvalidRecord([Problem("", message, "Correct the file, or import a part of it.")])


def _drop_values(document: dict[str, Any], problems: list[Problem], report: ImportReport) -> None:
    for problem in sorted(problems, key=lambda entry: _get_sort_key(entry.location), reverse=True):
        remark = _remove(document, problem.location)
        report.left(problem.location, f"{problem.path}: {problem.message}{remark}"[:5_000], problem.path)


def _get_sort_key(location: Path) -> list[tuple[bool, int, str]]:
    return [(isinstance(step, int), step if isinstance(step, int) else 0, str(step)) for step in location]


def _remove(document: Any, location: Path) -> str:
    """Remove the value at `location`. If it is a list that is too long, remove only its end, and name those items."""
    node = document
    for step in location[:-1]:
        if not _has_step(node, step) or not isinstance(node[step], dict | list):
            _delete(node, step)
            return ""
        node = node[step]
    last = location[-1]
    if _has_step(node, last) and isinstance(node[last], list) and len(node[last]) > MAX_LIST_LENGTH:
        return _shorten(node[last])
    _delete(node, last)
    return ""


def _shorten(items: list[Any]) -> str:
    """Keep the first items, and return a remark that names the others."""
    names = [str(entry.get("name", "")) if isinstance(entry, dict) else str(entry) for entry in items[MAX_LIST_LENGTH:]]
    del items[MAX_LIST_LENGTH:]
    return f"; the first {MAX_LIST_LENGTH} are kept, left out: {', '.join(names)}"


def _has_step(node: Any, step: str | int) -> bool:
    if isinstance(step, int):
        return isinstance(node, list) and step < len(node)
    return isinstance(node, dict) and step in node


def _delete(node: Any, step: str | int) -> None:
    if _has_step(node, step):
        del node[step]
