"""Notes, answers and the list of attachments."""

import hashlib
from collections.abc import Iterator
from urllib.parse import quote

from registry.design.record import DesignRecord, documents, labels
from registry.design.record.notes import NoteSection

from .cells import format_choice, write_heading, write_lines, write_table


def write_notes(record: DesignRecord, section: NoteSection | None) -> Iterator[str]:
    """Write the notes of a chapter, or those that stand on their own.

    A note's text is written as it is, so comments mark where it begins and ends. They contain its place in the list,
    and a hash that can't occur in the text.
    """
    for number, note in enumerate(record.notes, 1):
        if note.section != section:
            continue
        mark = f"note {number}-{hashlib.sha256((note.text or '').encode()).hexdigest()[:8]}"
        place = f" in {section}" if section else ""
        if note.about:
            place += f" about {quote(note.about, safe='[]')}"
        yield f"<!-- {mark}{place} -->"
        yield write_heading(3 if section else 2, "", note.title, with_name=True)
        if note.about:
            yield write_lines(("About", labels.format_path(note.about)))
        yield note.text or ""
        yield f"<!-- end of {mark} -->"


def write_attachments(record: DesignRecord) -> Iterator[str]:
    if record.attachments:
        yield write_heading(2, "Attachments")
        rows = [(attachment.name, attachment.description, attachment.sha256) for attachment in record.attachments]
        yield write_table(("Attachment", "Description", "SHA-256"), rows)


def write_answers(record: DesignRecord) -> Iterator[str]:
    if answers := documents.end_answers(record).answers:
        yield write_heading(2, "Answers in place of values")
        rows = [(answer.about, format_choice(answer.kind), answer.words) for answer in answers]
        yield write_table(("About", "Answer"), rows, optional=("In words",))
