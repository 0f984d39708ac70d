"""Puts the blocks of a view together, in the template's chapters."""

from dataclasses import dataclass

from django.utils.safestring import SafeString

from registry.document.chapters import CHAPTERS, Chapter
from registry.document.comparing import change_list, folding
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.reading import contents, rendering
from registry.document.templating import render_template


@dataclass(frozen=True, slots=True)
class DrawnChapter:
    chapter: Chapter
    html: SafeString
    is_folded: bool = False


def draw_document(view: DocumentView) -> dict[str, object]:
    """Return the context for chapters.html, contents.html and change_list.html."""
    chapters = [_draw_chapter(view, chapter) for chapter in CHAPTERS]
    leading_html = _draw_notes(view, view.placed_notes.leading)
    return {
        "view": view,
        "chapters": chapters,
        "contents": contents.list_entries(view),
        "leading_html": leading_html,
        "listed_changes": change_list.list_changes(view),
    }


def _draw_chapter(view: DocumentView, chapter: Chapter) -> DrawnChapter:
    notes = view.placed_notes.by_chapter[chapter]
    if folding.is_chapter_folded(view, chapter):
        line = folding.draw_line(view, chapter, f"{chapter.number} {chapter.title}")
        return DrawnChapter(chapter, line, is_folded=True)
    html = render_template(f"document/chapters/{chapter.name}.html", {"view": view, "root": view.root})
    return DrawnChapter(chapter, folding.join_placeholders(html.strip() + _draw_notes(view, notes), view, chapter))


def _draw_notes(view: DocumentView, notes: list[Node]) -> SafeString:
    return SafeString("".join(rendering.render_block(view, note) for note in notes))
