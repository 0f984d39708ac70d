"""Notes, answers and the list of attachments."""

import hashlib
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from urllib.parse import quote

from registry.design.record import DesignRecord, labels, pointers
from registry.design.record.base import Part
from registry.design.record.notes import Note, NoteSection

from .cells import write_heading, write_lines, write_table


@dataclass(frozen=True, slots=True)
class BlockEnd:
    """The place for the paragraphs on a block."""

    pointer: str


@dataclass(frozen=True, slots=True)
class ChapterEnd:
    """The place for the other notes of a chapter, or for those that stand on their own."""

    section: NoteSection | None


Piece = str | BlockEnd | ChapterEnd
"""Text of the document, or a mark that `insert_notes` replaces with the notes that belong there."""


def locate_items[Item: Part](parts: Sequence[Item], pointer: str) -> list[tuple[Item, str]]:
    """Return each item of the list at `pointer` with its own pointer."""
    return [(part, pointer + step) for part, step in zip(parts, pointers.list_item_steps(parts), strict=True)]


def insert_notes(record: DesignRecord, pieces: Sequence[Piece]) -> Iterator[str]:
    texts: dict[Piece, list[str]] = {piece: [] for piece in pieces if not isinstance(piece, str)}
    for number, note in enumerate(record.notes, 1):
        block_end = BlockEnd(note.about or "")
        place = block_end if block_end in texts else ChapterEnd(note.section)
        texts[place] += _write_note(note, number, is_below_block=place is block_end)
    for piece in pieces:
        yield from [piece] if isinstance(piece, str) else texts[piece]


def _write_note(note: Note, number: int, *, is_below_block: bool) -> Iterator[str]:
    """A note's text is written as it is, so comments mark where it begins and ends.

    They contain its place in the list, and a hash that can't occur in the text.
    """
    mark = f"note {number}-{hashlib.sha256((note.text or '').encode()).hexdigest()[:8]}"
    place = f" in {note.section}" if note.section else ""
    if note.about:
        place += f" {'below' if is_below_block else 'about'} {quote(note.about, safe='[]')}"
    yield f"<!-- {mark}{place}{'' if note.title else ' untitled'} -->"
    if not is_below_block:
        yield write_heading(3 if note.section else 2, "", note.title or "Note", with_name=True)
        if note.about:
            yield write_lines(("About", labels.format_path(note.about)))
    elif note.title:
        yield write_heading(5, "", note.title, with_name=True)
    yield note.text or ""
    yield f"<!-- end of {mark} -->"


def write_attachments(record: DesignRecord) -> Iterator[Piece]:
    if record.attachments:
        yield write_heading(2, "Attachments")
        rows = [(attachment.name, attachment.description, attachment.sha256) for attachment in record.attachments]
        yield write_table(("Attachment", "Description", "SHA-256"), rows)
        yield BlockEnd("attachments")
