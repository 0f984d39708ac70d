"""Where each note stands: below its block, at the end of its chapter, or before all chapters."""

from dataclasses import dataclass, field

from registry.design.record import DesignRecord
from registry.design.record.notes import Note
from registry.document.chapters import CHAPTER_OF_SECTION, CHAPTERS, Chapter
from registry.document.nodes import Node


@dataclass(slots=True)
class PlacedNotes:
    by_chapter: dict[Chapter, list[Node]]
    by_block: dict[Node, list[Node]] = field(default_factory=dict)
    leading: list[Node] = field(default_factory=list)


def place_notes(root: Node, *, is_compared: bool) -> PlacedNotes:
    placed = PlacedNotes({chapter: [] for chapter in CHAPTERS})
    free_notes = []
    for note in root["notes"]:
        if block := find_explained_block(note):
            placed.by_block.setdefault(block, []).append(note)
        elif note.stored.section:
            placed.by_chapter[find_chapter(note)].append(note)
        else:
            free_notes.append(note)
    if not is_compared and _is_mostly_notes(root.stored):
        placed.leading = free_notes
    else:
        placed.by_chapter[CHAPTERS[0]] += free_notes
    return placed


def find_explained_block(note: Node) -> Node | None:
    if not isinstance(note.stored, Note) or note.stored.about is None:
        return None
    block = note.root.find(note.stored.about)
    if block and block.is_block and block.block.takes_paragraph:
        return block
    return None


def find_chapter(block: Node) -> Chapter:
    if block.pattern != "notes.*":
        return CHAPTER_OF_SECTION[block.pattern.partition(".")[0]]
    if explained_block := find_explained_block(block):
        return find_chapter(explained_block)
    return CHAPTER_OF_SECTION[block.stored.section or "notes"]


def _is_mostly_notes(record: DesignRecord) -> bool:
    """Whether notes outside the chapters have over two thirds of the prose, as after the import of a free document."""
    chapter_texts = [record.overview.purpose, record.overview.impact_if_down]
    chapter_texts += [note.text for note in record.notes if note.section]
    own_length = sum(len(note.text or "") for note in record.notes if not note.section)
    return own_length > 2 * sum(len(text or "") for text in chapter_texts)
