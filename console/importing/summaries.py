"""What the preview of an import says about the file: what was read, what was left out, and what is missing."""

import re
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import suppress
from dataclasses import dataclass

from console.importing.outline import build_outline
from registry.design.phrases import shorten_text
from registry.design.record import DesignRecord, documents, labels
from registry.design.record.findings import Finding, InvalidRecord, Severity
from registry.importers import Folder, ImportResult, Note
from registry.support.shortening import shorten

MAX_ITEMS = 12
MAX_LINE_LENGTH = 160
MAX_LINES_PER_REASON = 5


class FileLines:
    """The lines of an uploaded file, or of the files in an archive. Files that can't be read have none."""

    def __init__(self, content: bytes, encoding: str) -> None:
        self._lines: dict[str, list[str]] = {}
        self._folder = Folder({})
        with suppress(InvalidRecord):
            self._folder = Folder.from_upload(content, "", encoding)

    def get(self, file: str) -> list[str]:
        path = file if self._folder.main is None else self._folder.main
        if path in self._folder.files and path not in self._lines:
            with suppress(InvalidRecord):
                self._lines[path] = self._folder.read_text(path).split("\n")
        return self._lines.get(path, [])


@dataclass(frozen=True, slots=True)
class Reason:
    """A reason why something was not imported, and the affected lines."""

    text: str
    kind: str
    lines: tuple[tuple[int, str, str], ...]
    """The number, text and file of each line."""
    more: int
    """The number of lines that are not shown."""


def list_unquoted(parsed: ImportResult) -> list[Note]:
    """Return what was left out, except the lines that the preview already quotes beside the live settings."""
    remarks: dict[int | None, str] = {}
    for block in parsed.setting_blocks:
        remarks |= {row.line: row.quotation for row in block.rows if not row.values}
    return [note for note in parsed.left_out if remarks.get(note.line) != note.text.partition(": ")[2]]


def group_by_reason(notes: Iterable[Note], files: FileLines) -> list[Reason]:
    """Group what was not imported by reason, each with its first lines from the file."""
    grouped: dict[tuple[str, str], set[tuple[str, int]]] = defaultdict(set)
    for note in notes:
        grouped[note.kind, note.text].add((note.file, note.line or 0))
    return [
        Reason(text, kind, tuple(_quote_lines(sorted(places), files)), max(len(places) - MAX_LINES_PER_REASON, 0))
        for (kind, text), places in grouped.items()
    ]


def _quote_lines(places: list[tuple[str, int]], files: FileLines) -> Iterator[tuple[int, str, str]]:
    for file, number in places[:MAX_LINES_PER_REASON]:
        lines = files.get(file)
        text = lines[number - 1].strip() if number and number <= len(lines) else ""
        yield number, shorten_text(text, MAX_LINE_LENGTH + 1), file


@dataclass(frozen=True, slots=True)
class ImportedSection:
    """What was imported into one section of the record, in the order of the file."""

    section: str
    label: str
    names: tuple[str, ...]
    notes: tuple[Note, ...]

    @property
    def guesses(self) -> tuple[Note, ...]:
        """Values that the user should check."""
        return tuple(note for note in self.notes if note.kind == "guessed")


def list_imported_sections(parsed: ImportResult, record: DesignRecord) -> list[ImportedSection]:
    """Return the sections that the file contributes to, each with its content."""
    notes: dict[str, list[Note]] = defaultdict(list)
    shown_lines: set[int] = set()
    for block in parsed.setting_blocks:
        shown_lines.update(setting.line for setting in block.settings)
    for note in parsed.understood:
        if note.kind == "guessed" or note.line not in shown_lines:
            notes[re.split(r"[.\[]", note.target_pointer, maxsplit=1)[0]].append(note)
    sections = []
    for entry in build_outline(record):
        part = documents.dump(getattr(record, entry.section))
        stated_fields = tuple(map(labels.format_field, part)) if isinstance(part, dict) else ()
        section_notes = tuple(notes[entry.section])
        sections.append(ImportedSection(entry.section, entry.label, entry.names or stated_fields, section_notes))
    return sections


@dataclass(frozen=True, slots=True)
class SectionSummary:
    """A section with a short summary."""

    label: str
    count: int
    words: tuple[str, ...]


def summarize_missing(findings: Iterable[Finding], severity: Severity) -> list[SectionSummary]:
    """Summarize what is still missing in each section."""
    grouped: dict[str, list[str]] = defaultdict(list)
    for finding in findings:
        if finding.severity == severity:
            grouped[finding.section].append(finding.message)
    return [
        SectionSummary(
            labels.format_field(section) or "The whole",
            len(messages),
            tuple(shorten(list(dict.fromkeys(messages)), MAX_ITEMS, "findings")),
        )
        for section, messages in grouped.items()
    ]


def annotate_lines(
    parsed: ImportResult, file: str, lines: list[str], numbers: range
) -> list[tuple[int, str, list[Note]]]:
    """Return the number, the text and the notes of each of these lines."""
    notes: dict[int | None, list[Note]] = defaultdict(list)
    for note in (*parsed.understood, *parsed.left_out):
        if note.file == file:
            notes[note.line].append(note)
    return [(number, lines[number - 1][:1_000], shorten(notes[number], MAX_ITEMS, "notes")) for number in numbers]
