"""Reads the HTML that a wiki or Word puts on the clipboard, with the converter of imports."""

import re
from dataclasses import dataclass

from bs4 import BeautifulSoup, Tag
from markdown_it import MarkdownIt

from registry.importers.documents.blocks import Table, split_blocks
from registry.importers.documents.pictures import take_embedded_pictures
from registry.importers.reading.web_pages import convert_html

from . import UnreadableText

MARK = "<!--clipboard-->"
"""The document's script puts it before HTML, to tell that from text with tags in it."""
_WORD_LEVEL = re.compile(r"mso-list:\s*l\d+\s+level(\d)")
_WORD_MARKER = re.compile(r"mso-list:\s*ignore", re.IGNORECASE)
_LOCAL_PICTURE = re.compile(r"!\[([^\]\n]{0,500})\]\((?:file|blob|cid):[^)\s]*\)")
_INLINE_MARKDOWN = MarkdownIt("commonmark")


@dataclass(frozen=True, slots=True)
class PastedProse:
    markdown: str
    pictures: dict[str, bytes]
    remarks: list[str]


def read_prose(html: str) -> PastedProse:
    """Raises InvalidRecord."""
    markdown, losses = convert_html(_tidy(html))
    markdown, pictures = take_embedded_pictures(markdown)
    markdown, local_count = _LOCAL_PICTURE.subn(r"\1", markdown)
    if local_count:
        losses.append("The pictures were not pasted with the text. Copy and paste each one separately.")
    return PastedProse(markdown.strip(), pictures, losses)


def read_rows(html: str) -> tuple[list[list[str]], list[str]]:
    """Return the rows of the first table as plain text, and remarks on the rest. Raises UnreadableText."""
    prose = read_prose(html)
    blocks = list(split_blocks(prose.markdown, lambda *_: None))
    table = next((block for block in blocks if isinstance(block, Table)), None)
    if table is None:
        raise UnreadableText("The clipboard has no table with rows and columns.")
    if len(blocks) > 1:
        prose.remarks.append("Only the first table was pasted, without the text around it.")
    rows = []
    for cells in (table.raw_head, *(row for _, row in table.rows)):
        rows.append([_to_plain_text(cell) for cell in cells])
    return rows, prose.remarks


def _to_plain_text(cell: str) -> str:
    html = _INLINE_MARKDOWN.renderInline(cell.replace("\\|", "|")).replace("<br>", "\n")
    return BeautifulSoup(f"<p>{html}</p>", "lxml").get_text().strip()


def _tidy(html: str) -> str:
    page = BeautifulSoup(re.sub(r"<!\[(?:if [^\]]{0,40}|endif)\]>|</?o:p>", "", html), "lxml", huge_tree=True)
    # Google Docs wraps everything in bold that isn't bold.
    for wrapper in page.select("b[id^=docs-internal]"):
        wrapper.unwrap()
    for element in page.select("title, meta, link"):
        element.decompose()
    # A browser makes the link beside a heading absolute when it is copied.
    for link in page.select("a[href*='#']"):
        if link.get_text().strip() in ("#", "¶", "§"):
            link.decompose()
    _build_word_lists(page)
    return str(page)


def _build_word_lists(page: BeautifulSoup) -> None:
    """Word writes the items of a list as paragraphs, each with its level and a drawn bullet."""
    open_lists: list[Tag] = []
    for paragraph in page.select("p[style*=mso-list]"):
        level = _WORD_LEVEL.search(str(paragraph["style"]))
        if level is None:
            continue
        marker = paragraph.find("span", style=_WORD_MARKER)
        label = marker.extract().get_text().strip() if marker else ""
        if not open_lists or paragraph.find_previous_sibling() is not open_lists[0]:
            open_lists = [page.new_tag("ul")]
            paragraph.insert_before(open_lists[0])
        del open_lists[max(int(level[1]), 1) :]
        if len(open_lists) < int(level[1]) and open_lists[-1].contents:
            open_lists.append(page.new_tag("ul"))
            open_lists[-2].append(open_lists[-1])
        paragraph.name = "li"
        if re.fullmatch(r"\(?[\w.]+[.)]|[\d.]+", label):
            paragraph["data-label"] = label
        open_lists[-1].append(paragraph)
