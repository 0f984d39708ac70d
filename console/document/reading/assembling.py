"""Puts the blocks of a sheet together, in the template's chapters."""

from dataclasses import dataclass

from django.template.loader import render_to_string
from django.utils.safestring import SafeString

from console.document.chapters import CHAPTERS, Chapter
from console.document.comparing import change_list, folding
from console.document.nodes import Node
from console.document.reading import contents, rendering
from console.document.reading.values import count_blanks
from console.document.sheet import Sheet


@dataclass(frozen=True, slots=True)
class DrawnChapter:
    chapter: Chapter
    html: SafeString
    is_folded: bool = False


def draw_document(sheet: Sheet) -> dict[str, object]:
    """Return the context for chapters.html, contents.html and change_list.html in console/document/."""
    chapters = [_draw_chapter(sheet, chapter) for chapter in CHAPTERS]
    leading_html = _draw_notes(sheet, sheet.placed_notes.leading)
    return {
        "sheet": sheet,
        "chapters": chapters,
        "blank_count": count_blanks(leading_html) + sum(count_blanks(chapter.html) for chapter in chapters),
        "contents": contents.list_entries(sheet),
        "leading_html": leading_html,
        "listed_changes": change_list.list_changes(sheet),
    }


def _draw_chapter(sheet: Sheet, chapter: Chapter) -> DrawnChapter:
    notes = sheet.placed_notes.by_chapter[chapter]
    if folding.is_chapter_folded(sheet, chapter):
        line = folding.draw_line(sheet, chapter, f"{chapter.number} {chapter.title}")
        return DrawnChapter(chapter, line, is_folded=True)
    html = render_to_string(f"console/document/chapters/{chapter.name}.html", {"sheet": sheet, "root": sheet.root})
    return DrawnChapter(chapter, folding.join_placeholders(html.strip() + _draw_notes(sheet, notes), sheet, chapter))


def _draw_notes(sheet: Sheet, notes: list[Node]) -> SafeString:
    return SafeString("".join(rendering.render_block(sheet, note) for note in notes))
