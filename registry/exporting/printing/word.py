"""Exports the document for Word, with its built-in styles, so that a company's template applies."""

import io
import re
import zipfile
from datetime import datetime
from typing import Any

import docx
from docx.document import Document as WordDocument
from docx.enum.section import WD_ORIENT
from docx.enum.style import WD_STYLE_TYPE
from docx.enum.text import WD_ALIGN_PARAGRAPH
from docx.opc.constants import RELATIONSHIP_TYPE
from docx.oxml import OxmlElement
from docx.oxml.ns import qn
from docx.section import Section
from docx.shared import Mm, Pt
from docx.text.paragraph import Paragraph

from registry.design.record import DesignRecord
from registry.support.zip_files import write_zip

from ..markdown import Cover
from .blocks import PORTRAIT_MM, SIDEWAYS_MM, Block, Cell
from .document import Document, build_document
from .pictures import render_png
from .typesetting import TypesettingError
from .word_direction import set_directions

CODE_STYLE = "macro"
CONTENTS_DEPTH = 2
RULE_COLOR = "DFE2E6"
HEAD_COLOR = "F0F2F4"
NOT_XML = re.compile("[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1f\\ufffe\\uffff]")


def write_word(record: DesignRecord, cover: Cover) -> bytes:
    content = build_document(record, cover)
    document = _create_document(content, cover)
    _add_cover(document, content)
    _add_contents(document, content.blocks)
    was_sideways = None
    for number, block in enumerate(content.blocks):
        if block.is_sideways != was_sideways:
            _set_page(document.add_section(), is_sideways=block.is_sideways)
        was_sideways = block.is_sideways
        _add_block(document, block, number)
    set_directions(document)
    buffer = io.BytesIO()
    document.save(buffer)
    # The library stores the current time with each part.
    with zipfile.ZipFile(buffer) as parts:
        return write_zip((name, parts.read(name)) for name in parts.namelist())


def _create_document(content: Document, cover: Cover) -> WordDocument:
    document = docx.Document()
    properties = document.core_properties
    page = document.sections[0]
    properties.title = _to_xml_text(cover.name)[:255]
    properties.author = _to_xml_text(cover.author)[:255]
    properties.comments = ""
    properties.created = properties.modified = datetime.fromisoformat(cover.date)
    _set_page(page, is_sideways=False)
    page.header.paragraphs[0].text = _to_xml_text(f"{content.title} · {content.header}")
    footer = page.footer.paragraphs[0]
    footer.text = f"{content.footer} · Page "
    footer._p.append(_build_element("fldSimple", instr="PAGE"))
    document.styles["Normal"].font.name = "Calibri"
    document.styles["Normal"].paragraph_format.space_after = Pt(5)
    for style, size in (("Normal", 10), ("Header", 8), ("Footer", 8), (CODE_STYLE, 8)):
        document.styles[style].font.size = Pt(size)
    return document


def _set_page(section: Section, *, is_sideways: bool) -> None:
    section.orientation = WD_ORIENT.LANDSCAPE if is_sideways else WD_ORIENT.PORTRAIT
    section.page_width, section.page_height = (Mm(297), Mm(210)) if is_sideways else (Mm(210), Mm(297))
    section.left_margin = section.right_margin = Mm(16)
    section.top_margin = section.bottom_margin = Mm(20)


def _add_cover(document: WordDocument, content: Document) -> None:
    if content.logo:
        document.add_picture(io.BytesIO(content.logo.picture), height=Mm(16))._inline.docPr.set("descr", "Logo")
    document.add_paragraph(_to_xml_text(content.organisation)).paragraph_format.space_after = Mm(55)
    document.add_paragraph("Integration design", "Subtitle")
    document.add_heading(_to_xml_text(content.title), 0)
    _add_table(document, content.facts)


def _add_contents(document: WordDocument, blocks: list[Block]) -> None:
    """Add a table of contents with links. Only Word knows the page numbers, and adds them when the field is updated."""
    document.add_paragraph("Contents", "TOC Heading").paragraph_format.page_break_before = True
    for level in range(1, CONTENTS_DEPTH + 1):
        style = document.styles.add_style(f"toc {level}", WD_STYLE_TYPE.PARAGRAPH, builtin=True)
        style.base_style = document.styles["Normal"]
        style.paragraph_format.left_indent = Mm(5 * (level - 1))
    begin, separator, end = (_build_element("fldChar", fldCharType=name) for name in ("begin", "separate", "end"))
    instruction = _build_element("instrText")
    instruction.text = f'TOC \\o "1-{CONTENTS_DEPTH}" \\h'
    entries: list[Any] = []
    for number, block in enumerate(blocks):
        if block.kind == "heading" and block.level <= CONTENTS_DEPTH:
            entry = document.add_paragraph(style=f"toc {block.level}")
            for element in () if entries else (begin, instruction, separator):
                entry.add_run()._r.append(element)
            link = _build_element("hyperlink", anchor=f"_Toc{number}")
            _wrap_in_link(entry.add_run(_to_xml_text(block.text))._r, link)
            entries.append(entry)
    entries[-1].add_run()._r.append(end)


def _add_block(document: WordDocument, block: Block, number: int) -> None:
    match block.kind:
        case "heading":
            heading = document.add_heading(_to_xml_text(block.text), block.level)
            if block.legend:
                remark = heading.add_run(f" {block.legend}")
                remark.bold, remark.font.size = False, Pt(10)
                heading.paragraph_format.space_before, heading.paragraph_format.keep_with_next = Pt(10), False
            heading._p.append(_build_element("bookmarkStart", id=str(number), name=f"_Toc{number}"))
            heading._p.append(_build_element("bookmarkEnd", id=str(number)))
        case "code":
            paragraph = document.add_paragraph(_to_xml_text(block.text), CODE_STYLE)
            paragraph.paragraph_format.keep_with_next = block.keeps_with_next
        case "picture":
            _add_picture(document, block)
            if block.legend:
                document.add_paragraph(_to_xml_text(block.legend), "Caption")
        case "table" | "pairs":
            _add_table(document, block)
        case "item":
            paragraph = document.add_paragraph(f"{block.text}\t", "List Paragraph")
            layout = paragraph.paragraph_format
            layout.left_indent, layout.first_line_indent = Mm(7 * block.level), Mm(-7)
            _add_runs(paragraph, block.rows[0][0])
        case _:
            paragraph = document.add_paragraph()
            paragraph.paragraph_format.keep_with_next = block.keeps_with_next
            _add_runs(paragraph, block.rows[0][0])


def _add_picture(document: WordDocument, block: Block) -> None:
    try:
        raster = render_png(_to_xml_text(block.picture.decode())) if block.picture.startswith(b"<") else block.picture
    except TypesettingError:
        document.add_paragraph(_to_xml_text(f"This could not be drawn. {block.text}"), CODE_STYLE)
        return
    paragraph = document.add_paragraph()
    paragraph.alignment = WD_ALIGN_PARAGRAPH.CENTER
    picture = paragraph.add_run().add_picture(io.BytesIO(raster), width=Mm(block.size[0]))
    picture._inline.docPr.set("descr", _to_xml_text(block.text))


def _add_table(document: WordDocument, block: Block) -> None:
    table = document.add_table(0, len(block.widths))
    table.autofit = False
    borders = _build_element("tblBorders")
    for side in ("top", "bottom", "insideH"):
        borders.append(_build_element(side, val="single", sz="4", color=RULE_COLOR))
    table._tbl.tblPr.find(qn("w:tblLayout")).addprevious(borders)
    margins = _build_element("tblCellMar")  # Word's own are so wide that they break the words of many columns
    margins.extend(_build_element(side, w="50", type="dxa") for side in ("left", "right"))
    table._tbl.tblPr.find(qn("w:tblLayout")).addnext(margins)
    width_mm, _ = SIDEWAYS_MM if block.is_sideways else PORTRAIT_MM
    for column, share in zip(table.columns, block.widths, strict=True):
        column.width = Mm(width_mm * share)
    for number, cells in enumerate(block.rows):
        row = table.add_row()
        is_head = block.kind == "table" and number == 0
        if is_head:
            row._tr.get_or_add_trPr().append(_build_element("tblHeader"))
        for cell, runs in zip(row.cells, cells, strict=True):
            paragraph = cell.paragraphs[0]
            paragraph.paragraph_format.space_before = paragraph.paragraph_format.space_after = Pt(1.5)
            paragraph.paragraph_format.line_spacing = 1
            styled_runs = [run._replace(is_bold=True) for run in runs] if is_head else runs
            _add_runs(paragraph, styled_runs, size=Pt(block.font_pt))
            if is_head or block.keeps_with_next:
                paragraph.paragraph_format.keep_with_next = True
            if is_head:
                cell._tc.get_or_add_tcPr().append(_build_element("shd", val="clear", fill=HEAD_COLOR))
    spacer = document.add_paragraph().paragraph_format
    spacer.space_after, spacer.line_spacing = Pt(0), Pt(8)
    spacer.keep_with_next = block.keeps_with_next


def _add_runs(paragraph: Paragraph, runs: Cell, size: Pt | None = None) -> None:
    for source_run in runs:
        run = paragraph.add_run(_to_xml_text(source_run.text))
        run.bold = source_run.is_bold or None
        run.italic = source_run.is_italic or None
        run.font.size = size
        if source_run.is_code:
            run.font.name = "Consolas"
        if source_run.url:
            run.underline = True
            link = _build_element("hyperlink")
            address = _to_xml_text(source_run.url)
            link.set(qn("r:id"), paragraph.part.relate_to(address, RELATIONSHIP_TYPE.HYPERLINK, is_external=True))
            _wrap_in_link(run._r, link)


def _wrap_in_link(run_element: Any, link: Any) -> None:
    run_element.addprevious(link)
    link.append(run_element)


def _build_element(tag: str, /, **attributes: str) -> Any:
    return OxmlElement(f"w:{tag}", {qn(f"w:{name}"): value for name, value in attributes.items()})


def _to_xml_text(text: str) -> str:
    return NOT_XML.sub(lambda match: f"U+{ord(match[0]):04X}", text)
