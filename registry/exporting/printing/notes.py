"""Converts notes to blocks."""

import re
from collections.abc import Iterable, Iterator, Mapping

from bs4 import BeautifulSoup
from bs4.element import Comment, NavigableString, PageElement, Tag

from registry.design.record.characters import reveal_hidden
from registry.design.record.notes import Note
from registry.support.html_tables import list_rows, read_number

from ..note_html import MERMAID_CLASS, render_note
from . import pictures
from .blocks import Block, Cell, Run, build_code, build_heading, build_paragraph, join_runs, trim_runs

HEADINGS = ("h1", "h2", "h3", "h4", "h5", "h6")
CONTAINERS = ("p", "div", "blockquote", "details", "summary", "dl", "dt", "dd", "hr")
MARKS = {"s": ("[deleted: ", "]"), "del": ("[deleted: ", "]"), "sup": ("^(", ")"), "sub": ("_(", ")")}
MAX_DEPTH = 40
PLAIN = Run("")
_FILE = "file/"


class NoteWriter:
    """Has the pictures and the diagrams of all notes of a record."""

    def __init__(self, notes: Iterable[Note], files: Mapping[str, bytes]) -> None:
        self.contents = {f"{_FILE}{number}": content for number, content in enumerate(files.values())}
        addresses = dict(zip(files, self.contents, strict=True))
        self.pages = {
            note: BeautifulSoup(render_note(reveal_hidden(note.text or ""), addresses, heading_level=1), "html.parser")
            for note in notes
        }
        for element in (element for page in self.pages.values() for element in page.find_all(list(MARKS))):
            element.insert(0, MARKS[element.name][0])
            element.append(MARKS[element.name][1])
        sources = [code.get_text() for page in self.pages.values() for code in page.find_all(class_=MERMAID_CLASS)]
        self.diagrams = pictures.draw_mermaid(list(dict.fromkeys(sources)))

    def write(self, note: Note, level: int) -> Iterator[Block]:
        """Yield the text below a title of this level."""
        return self._write_children(self.pages[note], level, depth=0)

    def _write_children(self, parent: Tag, level: int, depth: int, marker: str = "") -> Iterator[Block]:
        """Text between blocks becomes paragraphs, of which the first gets the `marker` of a list item."""
        runs: Cell = []
        for child in (*parent.children, None):
            is_block = isinstance(child, Tag) and child.name in (*HEADINGS, *CONTAINERS, "ul", "ol", "pre", "table")
            if child is not None and (not is_block or len(list(child.parents)) > MAX_DEPTH):
                runs += _collect_runs(child)
                continue
            if isinstance(child, Tag) and child.name == "p" and marker and not join_runs(runs).strip():
                yield from self._write_children(child, level, depth, marker)
                marker = ""
                continue
            if cell := trim_runs(runs):
                yield Block("item", marker, [[cell]], depth) if depth else Block("paragraph", rows=[[cell]])
                marker = ""
            yield from self._write_pictures(run.url for run in runs if run.url.startswith(_FILE))
            runs = []
            if isinstance(child, Tag):
                yield from self._write_block(child, level, depth)

    def _write_block(self, element: Tag, level: int, depth: int) -> Iterator[Block]:
        if element.name in HEADINGS:
            yield build_heading(min(level + int(element.name[1]), 6), " ".join(element.get_text().split()))
        elif element.name in ("ul", "ol"):
            start = read_number(element, "start")
            for number, item in enumerate(element.find_all("li", recursive=False), start):
                marker = f"{number}." if element.name == "ol" else "•"
                if box := item.find("input", recursive=False):
                    # The box takes the place of a bullet, but not of a number.
                    sign = "☒" if box.has_attr("checked") else "☐"
                    if element.name == "ol":
                        (item.find("p", recursive=False) or item).insert(0, sign + " ")
                    else:
                        marker = sign
                yield from self._write_children(item, level, depth + 1, marker)
        elif element.name == "pre" and element.find(class_=MERMAID_CLASS):
            diagram = self.diagrams.get(element.get_text())
            yield from [diagram] if diagram else pictures.write_as_text(element.get_text().rstrip())
        elif element.name == "pre":
            yield build_code(element.get_text().rstrip())
        elif element.name == "table":
            yield from _write_table(element)
        else:
            yield from self._write_children(element, level, depth)
        if element.name in (*HEADINGS, "table"):
            yield from self._write_pictures(str(image.get("src")) for image in element.find_all("img", src=True))

    def _write_pictures(self, addresses: Iterable[str]) -> Iterator[Block]:
        for address in addresses:
            picture = pictures.build_picture(self.contents[address], "Picture in a note")
            yield picture or build_paragraph("[A picture that can't be printed]")


def _collect_runs(node: PageElement, style: Run = PLAIN, depth: int = 0) -> Cell:
    """A picture becomes a run without text, with its address."""
    if isinstance(node, Comment):
        return []
    if isinstance(node, NavigableString) or not isinstance(node, Tag) or depth > MAX_DEPTH:
        return [style._replace(text=re.sub(r"[^\S\xa0]+", " ", node.get_text()))]
    if node.name == "br":
        return [Run("\n")]
    if node.name == "img":
        return [Run("", url=str(node["src"]))] if node.get("src") else [Run(f"[Picture: {node.get('alt', '')}]")]
    address = str(node.get("href", ""))
    inner_style = style._replace(
        is_bold=style.is_bold or node.name in ("strong", "b"),
        is_italic=style.is_italic or node.name in ("em", "i"),
        is_code=style.is_code or node.name in ("code", "kbd"),
        url=address or style.url,
    )
    runs = [run for child in node.children for run in _collect_runs(child, inner_style, depth + 1)]
    return [*runs, Run("\n")] if node.name in (*CONTAINERS, "li", "tr") else runs


def _write_table(table: Tag) -> Iterator[Block]:
    if caption := table.find("caption"):
        yield build_paragraph(caption.get_text(), is_caption=True)
    if rows := [[trim_runs(_collect_runs(cell)) if cell else [] for cell in row] for row in list_rows(table)]:
        yield Block("table", rows=rows)
