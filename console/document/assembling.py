"""Puts the blocks of a sheet together, in the template's chapters."""

from dataclasses import dataclass

from django.template.loader import render_to_string
from django.utils.safestring import SafeString

from console.document import change_list, contents, folding, rendering
from console.document.chapters import CHAPTERS, Chapter
from console.document.nodes import Node
from console.document.sheet import Sheet
from registry.design.record import DesignRecord


@dataclass(frozen=True, slots=True)
class DrawnChapter:
    chapter: Chapter
    html: SafeString
    is_folded: bool = False


def draw_document(sheet: Sheet) -> dict[str, object]:
    """Return the context for chapters.html, contents.html and change_list.html in console/document/."""
    free_notes = [note for note in sheet.root["notes"] if not note.stored.section]
    leading_notes = free_notes if sheet.before is None and _is_mostly_notes(sheet.record) else []
    chapters, entries = [], [contents.build_entry(note) for note in leading_notes]
    for chapter in CHAPTERS:
        notes = [note for note in sheet.root["notes"] if note.stored.section == chapter.name]
        if "notes" in chapter.sections and not leading_notes:
            notes += free_notes
        chapters.append(_draw_chapter(sheet, chapter, notes))
        if sheet.before is None:
            entries += contents.iter_entries(sheet, chapter, notes)
    return {
        "sheet": sheet,
        "chapters": chapters,
        "contents": entries,
        "leading_html": _draw_notes(sheet, leading_notes),
        "listed_changes": change_list.list_changes(sheet),
    }


def _draw_chapter(sheet: Sheet, chapter: Chapter, notes: list[Node]) -> DrawnChapter:
    if folding.is_chapter_folded(sheet, chapter, notes):
        line = folding.draw_line(sheet, chapter, f"{chapter.number} {chapter.title}")
        return DrawnChapter(chapter, line, is_folded=True)
    html = render_to_string(f"console/document/chapters/{chapter.name}.html", {"sheet": sheet, "root": sheet.root})
    return DrawnChapter(chapter, folding.join_placeholders(html.strip() + _draw_notes(sheet, notes), sheet, chapter))


def _draw_notes(sheet: Sheet, notes: list[Node]) -> SafeString:
    return SafeString("".join(rendering.render_block(sheet, note) for note in notes))


def _is_mostly_notes(record: DesignRecord) -> bool:
    """Whether notes outside the chapters have over two thirds of the prose, as after the import of a free document."""
    chapter_texts = [record.overview.purpose, record.overview.impact_if_down]
    chapter_texts += [note.text for note in record.notes if note.section]
    own_length = sum(len(note.text or "") for note in record.notes if not note.section)
    return own_length > 2 * sum(len(text or "") for text in chapter_texts)
