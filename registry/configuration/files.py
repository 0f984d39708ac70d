"""Reads and writes configuration files: lists of entries, each under the name of its kind."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from typing import Any

from registry.configuration.base import Fields, Resource
from registry.configuration.resources import RESOURCES
from registry.configuration.validation import parse_entry, suggest
from registry.design.record.findings import InvalidRecord, Problem
from registry.importers.reading.source import Source, read_source
from registry.support.errors import Invalid

MAX_ENTRIES = 20_000
Location = tuple[str | int, ...]


@dataclass(frozen=True, slots=True)
class FileProblem:
    """Why a file can't be applied."""

    file: str
    line: int
    path: str
    message: str
    fix: str


@dataclass(frozen=True, slots=True)
class EntryLocation:
    """A list or an entry in a file."""

    file: str
    source: Source
    location: Location

    @property
    def line(self) -> int:
        return self.source.get_line(self.location) or 1

    def locate(self, problem: Problem, subject: str = "") -> FileProblem:
        """Add the file and line to a problem of the entry or one of its fields."""
        inner_location = problem.location or tuple(filter(None, problem.path.split(".")))
        line = self.source.get_line((*self.location, *inner_location)) or 1
        path = ".".join(filter(None, (subject, problem.path)))
        return FileProblem(self.file, line, path, f"{problem.message.removesuffix('.')}.", problem.fix)


@dataclass(frozen=True, slots=True)
class FileEntry:
    """An entry as it is written. Only a new one needs more than its key."""

    place: EntryLocation
    raw_fields: Fields
    key: tuple[str, ...]
    deletes: bool


@dataclass(slots=True)
class Contents:
    """The entries of all files by the name of their list, and where each list first appears."""

    entries: dict[str, list[FileEntry]] = field(default_factory=dict)
    lists: dict[str, EntryLocation] = field(default_factory=dict)
    problems: list[FileProblem] = field(default_factory=list)
    count: int = 0


def read_files(texts: Mapping[str, str]) -> Contents:
    contents = Contents()
    for file in sorted(texts):
        try:
            source = read_source(texts[file], is_one_of_many=True)
        except InvalidRecord as error:
            problem = error.problems[0]
            contents.problems.append(FileProblem(file, problem.line or 1, "", f"{problem.message}.", problem.fix))
        else:
            contents.problems.extend(_read_lists(EntryLocation(file, source, ()), contents))
    return contents


def _read_lists(root: EntryLocation, contents: Contents) -> Iterator[FileProblem]:
    if not isinstance(root.source.value, dict):
        yield root.locate(Problem("", "is not a configuration", "Write lists such as teams and systems."))
        return
    for name, raw_entries in root.source.value.items():
        if name not in RESOURCES:
            yield root.locate(
                Problem(name[:100], "is not a list of the configuration", suggest(name, RESOURCES), (name,))
            )
        elif not isinstance(raw_entries, list):
            yield root.locate(Problem(name, "is not a list", "Begin each entry with a hyphen, or write [] for none."))
        elif contents.count + len(raw_entries) > MAX_ENTRIES:
            yield root.locate(
                Problem(name, f"the files have more than {MAX_ENTRIES:,} entries", "Apply them in parts.")
            )
        else:
            contents.count += len(raw_entries)
            yield from _read_entries(
                RESOURCES[name], EntryLocation(root.file, root.source, (name,)), raw_entries, contents
            )


def _read_entries(
    resource: Resource[Any], list_place: EntryLocation, raw_entries: list[Any], contents: Contents
) -> Iterator[FileProblem]:
    contents.lists.setdefault(resource.name, list_place)
    entries = contents.entries.setdefault(resource.name, [])
    for index, raw_fields in enumerate(raw_entries):
        place = EntryLocation(list_place.file, list_place.source, (resource.name, index))
        try:
            entries.append(_read_entry(resource, place, raw_fields))
        except Invalid as error:
            yield from (place.locate(problem, resource.name) for problem in error.problems)


def _read_entry(resource: Resource[Any], place: EntryLocation, raw_entry: Any) -> FileEntry:
    if not isinstance(raw_entry, dict):
        fix = f"Write its fields, as in `- {resource.key[0]}: …`."
        raise Invalid([Problem("", "has an entry without fields", fix)])
    raw_fields = dict(raw_entry)
    deletes = raw_fields.pop("delete", False)
    if not isinstance(deletes, bool):
        raise Invalid([Problem("delete", "is neither true nor false", "Write true, or leave it out.")])
    try:
        parse_entry(resource.entry, raw_fields)
    except Invalid as error:
        optional_names = resource.entry.model_fields.keys() - raw_fields.keys() - set(resource.key)
        if problems := [problem for problem in error.problems if problem.path not in optional_names]:
            raise Invalid(problems) from None
    return FileEntry(place, raw_fields, tuple(part.strip() for part in resource.get_key(raw_fields)), deletes)


def dump_list(resource: Resource[Any]) -> dict[str, list[Fields]]:
    """Return the content of a file with all entries of this kind, without the fields that have their default."""
    rows = [row for row in resource.select() if not resource.is_deleted(row)]
    return {resource.name: [resource.drop_defaults(resource.read(row)) for row in rows]}
