"""The table of contents of a document, with the template's numbering and the findings of each heading."""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass

from registry.design.record import DesignRecord
from registry.design.record.findings import Finding, Severity

_WORST_FIRST = tuple(Severity)


@dataclass(frozen=True, slots=True)
class Heading:
    """A heading of the document and the headings below it."""

    number: str
    title: str
    anchor: str
    findings: tuple[Finding, ...] = ()
    below: tuple["Heading", ...] = ()
    is_unused: bool = False

    @property
    def worst(self) -> Severity | None:
        """The highest severity of the findings."""
        return min((finding.severity for finding in self.findings), key=_WORST_FIRST.index, default=None)


# Number, title, anchor, and the sections of the record that belong to the heading.
_CHAPTERS = (
    ("", "Document history", "document-history", ()),
    ("1", "Integration overview & context", "overview", ("overview", "sla", "parties")),
    ("2", "Integration topology diagram", "topology", ("topology",)),
    ("3", "Service contracts", "contracts", ("contracts",)),
    ("4", "Event-driven integrations", "events", ()),
    ("5", "Data consistency patterns", "consistency", ()),
    ("6", "Integration testing strategy", "testing", ("testing",)),
    ("7", "Monitoring & alerting", "monitoring", ("monitoring",)),
    ("", "Approval", "approval", ()),
)
_OPTIONAL_CHAPTERS = {
    "events": ("events", "topics", "ordering", "deduplication"),
    "consistency": ("consistency", "saga"),
    "testing": ("testing",),
    "monitoring": ("monitoring",),
}
_EMPTY_RECORD = DesignRecord()
_SUBHEADINGS: dict[str, tuple[tuple[str, str, str, tuple[str, ...]], ...]] = {
    "events": (
        ("4.1", "Event schemas", "event-schemas", ("events",)),
        ("4.2", "Topics / queues", "topics", ("topics",)),
        ("4.3", "Ordering guarantees", "ordering", ("ordering",)),
        ("4.4", "Idempotency strategy", "deduplication", ("deduplication",)),
    ),
    "consistency": (
        ("5.1", "Consistency model", "consistency-model", ("consistency",)),
        ("5.2", "Saga pattern", "saga", ("saga",)),
    ),
    "testing": (
        ("6.1", "Contract testing (Pact)", "pact", ()),
        ("6.2", "Test environments", "test-environments", ()),
        ("6.3", "Test scenarios", "scenarios", ()),
    ),
    "monitoring": (
        ("7.1", "Key metrics", "metrics", ()),
        ("7.2", "Distributed tracing", "tracing", ()),
        ("7.3", "Alert routing", "alert-routes", ()),
    ),
}


def build(record: DesignRecord, findings: Sequence[Finding]) -> list[Heading]:
    """Return the table of contents of a record, with the findings of each section."""
    headings = []
    for number, title, anchor, sections in _CHAPTERS:
        if anchor == "approval":
            headings += _list_notes(record, None)
            if record.attachments:
                headings.append(Heading("", "Attachments", "attachments", _filter_findings(["attachments"], findings)))
        if _is_unused(anchor, record, findings):
            headings.append(Heading(number, title, anchor, is_unused=True))
        else:
            subheadings = (*_build_subheadings(anchor, record, findings), *_list_notes(record, anchor))
            headings.append(Heading(number, title, anchor, _filter_findings(sections, findings), subheadings))
    return headings


def _list_notes(record: DesignRecord, chapter: str | None) -> list[Heading]:
    return [
        Heading("", note.title or "Untitled note", f"note-{number}")
        for number, note in enumerate(record.notes, start=1)
        if note.section == chapter
    ]


def _is_unused(chapter: str, record: DesignRecord, findings: Sequence[Finding]) -> bool:
    """Whether an optional chapter is empty, and no finding asks for it."""
    sections = _OPTIONAL_CHAPTERS.get(chapter)
    if sections is None or _filter_findings(sections, findings) or _list_notes(record, chapter):
        return False
    return all(getattr(record, section) == getattr(_EMPTY_RECORD, section) for section in sections)


def find_anchor(path: str) -> str:
    """Return the anchor in the document of the section that a pointer belongs to."""
    section = path.split(".")[0].split("[")[0]
    headings = (*_CHAPTERS, *(heading for subheadings in _SUBHEADINGS.values() for heading in subheadings))
    return next((anchor for _, _, anchor, sections in headings if section in sections), "")


def _build_subheadings(chapter: str, record: DesignRecord, findings: Sequence[Finding]) -> tuple[Heading, ...]:
    if chapter == "contracts":
        return tuple(
            Heading(f"3.{position}", contract.name or "Unnamed contract", f"contract-{position}")
            for position, contract in enumerate(record.contracts, start=1)
        )
    return tuple(
        Heading(number, title, anchor, _filter_findings(sections, findings))
        for number, title, anchor, sections in _SUBHEADINGS.get(chapter, ())
    )


def _filter_findings(sections: Iterable[str], findings: Iterable[Finding]) -> tuple[Finding, ...]:
    return tuple(finding for finding in findings if finding.section in sections)
