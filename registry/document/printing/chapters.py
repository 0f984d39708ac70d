"""Walks the drawn page. Only source texts and diagrams are laid out anew for paper."""

from collections.abc import Iterator, Mapping
from dataclasses import replace
from itertools import groupby

from bs4 import BeautifulSoup
from bs4.element import PageElement, Tag

from registry.design.definitions.bodies import WITH_JSON, get_body
from registry.design.phrases import join_words
from registry.design.record import DesignRecord
from registry.design.record.notes import Note
from registry.document.document_view import DocumentView
from registry.document.nodes import Node
from registry.document.note_places import find_explained_block
from registry.document.pickers import Names
from registry.document.printing.texts import has_class, is_for_screen, read_runs, write_table
from registry.document.reading.assembling import draw_document
from registry.document.reading.diagrams import draw_svg
from registry.document.templating import render_template
from registry.document.text.highlight import format_code
from registry.exporting.printing.blocks import PAIR_WIDTHS, Block, build_code, build_heading, build_paragraph, join_runs
from registry.exporting.printing.bodies import BodyWriter
from registry.exporting.printing.notes import NoteWriter
from registry.exporting.printing.pictures import build_generated_diagram
from registry.support.names import derive_slug

LEVELS = {"h2": 1, "h3": 2, "h4": 3}
BLOCK_TAGS = (*LEVELS, "h5", "section", "div", "details", "p", "dl", "table")
UNTITLED_BLOCKS = ("parties", "overview.custom_fields")
"""Blocks that only get a heading on paper, where they would otherwise seem to belong to the previous one."""
GROUPED_BLOCKS = ("contracts.*.policy.", "contracts.*.operations.", "contracts.*.definition.frames.")
MAX_KEPT_LINES = 25


def write_chapters(
    record: DesignRecord, files: Mapping[str, bytes], type_names: Mapping[frozenset[str], str], slug: str
) -> Iterator[Block]:
    view = DocumentView(record, slug=slug)
    view.is_on_paper = True
    page = BeautifulSoup(render_template("document/chapters.html", draw_document(view)), "html.parser")
    bodies = BodyWriter(record, type_names)
    yield from _PageWriter(view, files, bodies).write_children(page, view.root)
    yield from bodies.write_appendix()


def _write_signed_names(names: Names) -> list[Block]:
    """The hash covers the slug of a system or team, but not its name. So a name that differs comes with its slug."""
    pairs = []
    for kind in ("systems", "teams"):
        for slug, name in names.get_by_slug(kind).items():
            if derive_slug(name) != slug:
                pairs.append(f"{name} as “{slug}”")
    if not pairs:
        return []
    return [build_paragraph(f"These are today's names. The signed record has {join_words(pairs)}.")]


class _PageWriter:
    """`node` is always the block of the record in which an element stands, or the root."""

    def __init__(self, view: DocumentView, files: Mapping[str, bytes], bodies: BodyWriter) -> None:
        self.view = view
        self.bodies = bodies
        self.purpose = Note(text=view.record.overview.purpose)
        self.notes = NoteWriter([*view.record.notes, self.purpose], files)
        self.heading_level = 1
        self.last_block = view.root

    def write_children(self, parent: Tag, node: Node) -> Iterator[Block]:
        stresses_values = node.is_block and node.block.is_row
        for are_blocks, children in groupby(parent.children, _is_block):
            if are_blocks:
                for child in children:
                    if isinstance(child, Tag) and not is_for_screen(child):
                        yield from self._write_element(child, node)
            elif cell := read_runs(children, stresses_values=stresses_values):
                yield Block("paragraph", rows=[[cell]])

    def _write_element(self, element: Tag, node: Node) -> Iterator[Block]:
        if has_class(element, "doc-block"):
            block = self.view.root.descend(str(element["id"]).removeprefix("block-"))
            if explained_block := find_explained_block(block):
                yield from self._write_paragraph(element, block, explained_block)
            else:
                yield from self._write_block(element, block)
        elif has_class(element, "is-unused") and element.h2:
            yield replace(self._write_heading(element.h2, node), legend="(nothing stated)")
        elif element.name in (*LEVELS, "h5"):
            yield self._write_heading(element, node)
        elif element.name == "dl":
            yield from self._write_pairs(element, node)
        elif element.name == "table":
            yield from write_table(element)
        elif has_class(element, "is-code"):
            yield from self._write_source(self.view.root.descend(str(element["data-address"])))
        elif has_class(element, "diagram"):
            yield build_generated_diagram(draw_svg(self.view, str(element["id"]).removesuffix("-diagram")))
        elif has_class(element, "inline-facts"):
            for fact in element.find_all("span", recursive=False):
                yield from self.write_children(fact, node)
        elif has_class(element, "purpose") and "\n\n" in (self.purpose.text or ""):
            # A purpose with several paragraphs comes from an API description, and is Markdown.
            yield from self.notes.write(self.purpose, level=2)
        else:
            yield from self.write_children(element, node)

    def _write_paragraph(self, element: Tag, note: Node, block: Node) -> Iterator[Block]:
        """The page has no heading for an empty block, and names it above the paragraph instead."""
        if block is not self.last_block:
            self.last_block = block
            yield self._begin_section(block.block_title, f"h{block.block.heading_level or 3}", block)
        if label := element.find("p", class_="term"):
            label.extract()
        blocks = list(self.write_children(element, note))
        yield from (*_keep_with_next(blocks[:-1]), *blocks[-1:])

    def _write_block(self, element: Tag, node: Node) -> list[Block]:
        self.last_block = node
        fold = element.find(class_="operation-fold")
        if fold and (other_values := fold.find(class_="other-values")):
            # After the last response, an operation's headers and parameters would read as that response's.
            fold.insert(0, other_values)
        blocks = list(self.write_children(element, node))
        if blocks and node.pattern in UNTITLED_BLOCKS:
            blocks.insert(0, build_heading(2, node.block_title))
        if node.pattern == "parties":
            blocks += _write_signed_names(self.view.names)
        if node in self.view.placed_notes.by_block:
            return _keep_with_next(blocks)
        if node.block.is_row:
            return [*_keep_with_next(blocks[:-1]), *blocks[-1:]]
        return blocks

    def _write_heading(self, heading: Tag, node: Node) -> Block:
        title = join_runs(read_runs(heading.children))
        if heading.name not in LEVELS or find_explained_block(node):
            return build_paragraph(title, is_caption=True)
        if node.pattern == "notes.*" and not node.stored.title:
            title = node.block.title
        return self._begin_section(title, heading.name, node)

    def _begin_section(self, title: str, tag_name: str, node: Node) -> Block:
        self.heading_level = 4 if node.pattern.startswith(GROUPED_BLOCKS) else LEVELS[tag_name]
        return build_heading(self.heading_level, title)

    def _write_pairs(self, pairs: Tag, node: Node) -> Iterator[Block]:
        """A table or a source text needs the whole width, so its label stands above it."""
        labeled = zip(pairs.find_all("dt"), pairs.find_all("dd"), strict=True)
        for are_wide, group in groupby(labeled, lambda pair: pair[1].div is not None):
            if are_wide:
                for label, content in group:
                    yield build_paragraph(label.get_text().strip(), is_caption=True)
                    yield from self.write_children(content, node)
            else:
                rows = [[read_runs([label]), read_runs([content])] for label, content in group]
                yield Block("pairs", rows=rows, widths=PAIR_WIDTHS)

    def _write_source(self, source: Node) -> Iterator[Block]:
        owner = source.parent
        assert owner is not None
        body = get_body(owner.stored) if isinstance(owner.stored, WITH_JSON) else None
        text = format_code(source.stored, source.spec.language)
        if isinstance(owner.stored, Note):
            yield from self.notes.write(owner.stored, self.heading_level)
        elif body and source.spec.name == body.schema_field:
            yield from self.bodies.write_fields(source.stored, source.full_name if owner.is_block else owner.full_name)
        elif body and source.spec.name == body.example_field:
            yield from self.bodies.write_example(text, body.schema)
        else:
            yield build_code(text)


def _is_block(element: PageElement) -> bool:
    return isinstance(element, Tag) and element.name in BLOCK_TAGS


def _keep_with_next(blocks: list[Block]) -> list[Block]:
    """Prevent a page break between values and the text that restricts them, for the last `MAX_KEPT_LINES` lines."""
    marked_blocks: list[Block] = []
    line_count = 0
    for block in reversed(blocks):
        line_count += block.estimate_lines()
        marked_blocks.insert(0, replace(block, keeps_with_next=True) if line_count <= MAX_KEPT_LINES else block)
    return marked_blocks
