"""Folds what a reviewer needn't read: unchanged rows, blocks and chapters."""

import re

from django.utils.html import format_html
from django.utils.safestring import SafeString

from registry.design.phrases import join_first
from registry.document.chapters import Chapter
from registry.document.compared_nodes import has_changes
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.note_places import find_chapter
from registry.document.wording import format_contract_title

MAX_NAMED = 5
MAX_UNCHANGED_ROWS = 4
_FOLDED = re.compile(r"<folded>([^<]*)</folded>\s*")
_RUN_OF_FOLDED = re.compile(rf"(?:{_FOLDED.pattern})+")


def is_folded(view: DocumentView, block: Node) -> bool:
    if view.before is None or has_changes(block) or block.address in view.addresses_with_remarks:
        return False
    return not _is_unfolded(view, find_chapter(block))


def is_chapter_folded(view: DocumentView, chapter: Chapter) -> bool:
    if view.before is None or _is_unfolded(view, chapter):
        return False
    nodes = [view.root[section] for section in chapter.sections if section != "notes"]
    nodes += [note for note in view.root["notes"] if find_chapter(note) == chapter]
    if any(node.change or node.moved_from for node in nodes):
        return False
    return all(find_chapter(view.root.descend(address)) != chapter for address in view.addresses_with_remarks)


def fold_rows(view: DocumentView, block: Node, rows: list[Node]) -> tuple[list[Node], SafeString]:
    """Return the rows of a table that are drawn, and the link that unfolds the others."""
    if view.before is None or not view.own_url or block.address in view.addresses_with_remarks:
        return rows, SafeString()
    chapter = find_chapter(block)
    changed_rows = [row for row in rows if row.change or row.moved_from]
    unchanged_count = len(rows) - len(changed_rows)
    if not changed_rows or unchanged_count <= MAX_UNCHANGED_ROWS or _is_unfolded(view, chapter):
        return rows, SafeString()
    return changed_rows, draw_line(view, chapter, f"{unchanged_count} other rows")


def _is_unfolded(view: DocumentView, chapter: Chapter) -> bool:
    return "all" in view.unfolded or chapter.name in view.unfolded


def draw_placeholder(view: DocumentView, block: Node) -> SafeString:
    """`join_placeholders` turns each run of these into one line. A contract keeps its heading."""
    if block is block.contract:
        return format_html(
            '<h3 class="contract-title" id="contract-{0}"><span class="section-number">3.{0}</span>{1} '
            '<span class="secondary">{2}</span></h3>',
            block.numbers[0],
            format_contract_title(block, view.names),
            block.short_title,
        )
    if block.block.prompt or not block.is_stated:
        return SafeString()
    return format_html("<folded>{}</folded>", block.block_title)


def join_placeholders(html: str, view: DocumentView, chapter: Chapter) -> SafeString:
    if view.before is None:
        return SafeString(html)

    def join_run(run: re.Match[str]) -> str:
        titles = _FOLDED.findall(run[0])
        return draw_line(view, chapter, SafeString(join_first(titles, MAX_NAMED)))

    return SafeString(_RUN_OF_FOLDED.sub(join_run, html))


def draw_line(view: DocumentView, chapter: Chapter, titles: str) -> SafeString:
    """Draw the link that unfolds unchanged blocks. A comparison that is embedded in another page has none."""
    if not view.own_url:
        return SafeString()
    line = '<p class="unchanged-line"><a href="{0}&amp;show={1}#{1}" data-shows="{1}">{2}: unchanged</a></p>'
    return format_html(line, view.own_url, chapter.name, titles)
