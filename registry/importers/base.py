"""The options and the result of every importer: a partial record, with notes on what was imported and what was not."""

import hashlib
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from typing import Any, Literal, NamedTuple

from registry.design import secret_text
from registry.design.compatibility import Interface

from .reading.folders import MainFile
from .reference.entries import Entry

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
    """What can be selected as a whole: operations or channels with their number, or a heading with its word count."""

    name: str
    count: int
    parent: str = ""
    """The heading above a heading."""


@dataclass(frozen=True, slots=True, kw_only=True)
class Offer:
    """One operation, channel or service that a person can choose."""

    selector: str
    """What selects it in `ImportOptions.only`."""
    name: str
    is_selected: bool
    group: str = ""
    method: str = ""
    summary: str = ""
    contract: str = ""


@dataclass(frozen=True, slots=True)
class Suggestion:
    """A line of a design document, the operation that it seems to state, and a record with only that."""

    line: int
    quotation: str
    text: str
    document: dict[str, Any]
    headings: str = ""

    @property
    def key(self) -> str:
        return hashlib.sha256(repr(self.document).encode()).hexdigest()[:16]


class Setting(NamedTuple):
    """A line of a design document, with the fields and live values that it states."""

    line: int
    values: list[tuple[str, Any]]
    quotation: str


class SettingBlock(NamedTuple):
    """The live values below one heading of a design document, and the surrounding text that may restrict them."""

    title: str
    settings: list[Setting]
    rows: list[Setting]
    """The settings and the surrounding text, in the order of the document."""
    word_lines: tuple[int, ...]
    """The lines of the surrounding text. A setting's own line may be among them."""
    is_policy: bool
    """Whether the settings belong to a contract's policy."""

    @property
    def needs_ticks(self) -> bool:
        """Whether a person has to accept each setting before it is imported."""
        return bool(self.word_lines)


@dataclass(frozen=True, slots=True)
class DescribedApi:
    """All that a description offers, and the names of the operations, channels and events that weren't selected."""

    interface: Interface
    unselected: frozenset[str] = frozenset()


@dataclass(frozen=True, slots=True)
class Description:
    """An API description: its files with the main one first, and what was imported from them."""

    name: str
    format: str
    title: str
    files: dict[str, bytes]
    document: dict[str, Any]
    left_out: tuple[Note, ...]
    options: ImportOptions
    reference: Callable[[], Iterable[Entry]] = field(compare=False)
    build_api: Callable[[], DescribedApi] | None = field(compare=False)
    archive_name: str | None = ""
    """The `archive_name` of its `Folder`, if the folder was read as a whole."""

    def locate_secrets(self) -> str:
        """Return the first places that have a key or a password, in words."""
        places = []
        for path, content in self.files.items():
            file_name = secret_text.mask(path) or self.name
            places += [f"line {number} of {file_name}" for number in secret_text.list_secret_lines(content)]
        return secret_text.join_places(places)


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
    build_api: Callable[[], DescribedApi] | None = field(default=None, compare=False)
    """Returns what two versions are compared by. None if the record contains all of that."""
    descriptions: tuple[Description, ...] = ()
    main_files: tuple[str, ...] = ()
    """The files of a folder that an import can start from."""
    missing: tuple[tuple[str, int | None, str], ...] = ()
    """References to files that don't exist: the referring file, its line, and the reference."""
    attachments: dict[str, bytes] = field(default_factory=dict)
    """The content of the document's attachments, by hash."""
    suggestions: tuple[Suggestion, ...] = ()
    """They are not part of `document`."""
    setting_blocks: tuple[SettingBlock, ...] = ()
    spellings: dict[str, str] = field(default_factory=dict)
    """By slug, the names of systems as the file writes them."""
    offers: tuple[Offer, ...] = ()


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
    """Tags, prefixes of paths, channels or headings to import. Empty for all."""
    sides: Sides = Sides()
    topic: str = ""
    """The topic of events whose file names none."""
    envelope: str = ""
    """The envelope of events whose file states none."""
    encoding: str = ""
    """That of the folder, which is kept with a description."""
    main: str = ""
    """The file of a folder to start from. Empty for all descriptions in it."""
    file: MainFile | None = None
    """The place of the text in its folder, for references to other files."""
    without: tuple[str, ...] = ()
    """Headings of a design document to leave out."""
    ticked_lines: Collection[int] = ()
    """The lines whose live values are accepted, although the surrounding text may restrict them."""
    has_only_contract: bool = True
    """Whether the draft has one place for the settings of a document that names no contract."""
    find_slugs: Callable[[str, str], list[str]] | None = None
    """Returns the catalog's "systems", "teams" or "environments" that a name may mean."""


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
