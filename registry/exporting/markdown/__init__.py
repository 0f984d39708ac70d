"""Exports a record as Markdown with the headings, tables and lines of the Integration Design Document.

Information that the template does not provide for is added in further columns and lines, so that importing the text
restores the complete record.
"""

from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass, field
from itertools import chain

from registry.design.record import DesignRecord

from ..catalog_names import CatalogNames
from ..printing.blocks import Block
from .answers import AnswerWriter
from .cells import RawMarkdown, join_list, write_heading, write_lines, write_table
from .contracts import write_contracts
from .notes import ChapterEnd, Piece, insert_notes, write_attachments
from .sections import write_consistency, write_events, write_monitoring, write_overview, write_testing, write_topology

FULL_APPROVAL_ENDING = ", which had the last full approval:"
"""By this, an import recognizes the caption of the second table of signatures."""
EXPORT_MARK = "<!-- Exported by Integration Registry -->"
"""Tells an import that the cover, history, approvals and diagrams were generated, and need no note."""
ChapterWriter = Callable[[DesignRecord, Mapping[str, bytes], Mapping[frozenset[str], str], str], Iterable[Block]]
"""Takes a record, its attached files and the names of its types."""


@dataclass(frozen=True, slots=True)
class HistoryRow:
    """A row of the document's history. The date has the format YYYY-MM-DD."""

    version: str
    date: str
    author: str
    changes: str


@dataclass(frozen=True, slots=True)
class SignatureRow:
    """A row of the approval table. Missing signatures have empty cells."""

    role: str
    name: str = ""
    date: str = ""
    signature: str = ""
    meaning: str = ""


@dataclass(frozen=True, slots=True)
class FullApproval:
    """The last version before short reviews, which needed fewer signatures."""

    version: str
    signatures: tuple[SignatureRow, ...]
    changes_descriptive: bool = False

    @property
    def caption(self) -> str:
        changed = "wording or descriptive fields have" if self.changes_descriptive else "wording has"
        return f"Only {changed} changed since version {self.version}{FULL_APPROVAL_ENDING}"


@dataclass(frozen=True, slots=True)
class Material:
    """What documents for readers show besides the record. Files are by the attachment's name."""

    organisation: str = ""
    logo: bytes = b""
    files: Mapping[str, bytes] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Cover:
    """Information in the document that is not part of the record: the title, the history and the signatures."""

    name: str
    version: str
    date: str
    author: str
    status: str
    reviewers: tuple[str, ...] = ()
    readers: tuple[str, ...] = ()
    """Those who said "Looks good" to this text. They have signed nothing."""
    history: tuple[HistoryRow, ...] = ()
    signatures: tuple[SignatureRow, ...] = ()
    slug: str = "integration"
    full_approval: FullApproval | None = None
    load_material: Callable[[DesignRecord], Material] = field(default=lambda record: Material(), compare=False)
    load_names: Callable[[DesignRecord], CatalogNames] = field(default=lambda record: CatalogNames(), compare=False)
    load_type_names: Callable[[], Mapping[frozenset[str], str]] = field(default=dict, compare=False)
    """Returns the names of the schemas in the API descriptions, by the names of their fields."""
    write_chapters: ChapterWriter | None = field(default=None, compare=False)
    """Returns the chapters of the page that people sign. PDF and Word need it."""


def write_markdown(record: DesignRecord, cover: Cover) -> str:
    """Return the whole document, ending with a newline."""
    names = cover.load_names(record)
    answers = AnswerWriter(record)
    pieces = chain[Piece](
        _write_cover(record, cover, answers),
        write_overview(record, cover.name, names, answers),
        [ChapterEnd("overview")],
        write_topology(record, names),
        [ChapterEnd("topology")],
        write_contracts(record, names, answers),
        [ChapterEnd("contracts")],
        write_events(record, names, answers),
        [ChapterEnd("events")],
        write_consistency(record, names, answers),
        [ChapterEnd("consistency")],
        write_testing(record, names, answers),
        [ChapterEnd("testing")],
        write_monitoring(record, names, answers),
        [ChapterEnd("monitoring")],
        [ChapterEnd(None)],
        answers.write_table(),
        write_attachments(record),
        _write_approval(cover),
        [EXPORT_MARK],
    )
    answered_pieces = list(answers.insert_remaining(list(pieces)))
    return "\n\n".join(filter(None, insert_notes(record, answered_pieces))) + "\n"


def _write_cover(record: DesignRecord, cover: Cover, answers: AnswerWriter) -> Iterator[str]:
    yield write_heading(1, "Integration Design Document")
    lines = [
        ("Project", answers.fill("overview.project", record.overview.project)),
        ("Integration", cover.name),
        ("Version", cover.version),
        ("Date", cover.date),
        ("Author", cover.author),
        ("Status", cover.status),
        ("Reviewers", join_list(cover.reviewers)),
    ]
    if cover.readers:
        lines.append(("Also read by", join_list(cover.readers)))
    yield write_lines(*lines)
    yield write_heading(2, "Document History")
    rows = [(row.version, row.date, row.author, row.changes) for row in cover.history]
    yield write_table(("Version", "Date", "Author", "Changes"), rows)


def _write_approval(cover: Cover) -> Iterator[str]:
    yield write_heading(2, "Approval")
    yield _write_signatures(cover.signatures)
    if cover.full_approval:
        yield cover.full_approval.caption
        yield _write_signatures(cover.full_approval.signatures)


def _write_signatures(signatures: Iterable[SignatureRow]) -> str:
    empty = RawMarkdown(" ")
    rows = [(row.role, row.name or empty, row.date or empty, row.signature or empty) for row in signatures]
    return write_table(("Role", "Name", "Date", "Signature"), rows)
