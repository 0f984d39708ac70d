"""Exports the document for Word, with its built-in styles, so that a company's template applies."""

import io
import re
import zipfile
from datetime import datetime

import docx
from docx.document import Document
from docx.oxml import OxmlElement
from docx.shared import Emu, Mm, Pt
from docx.text.paragraph import Paragraph

from ...record import DesignRecord
from ...record.documents import hash_content
from ..archives import write_zip
from ..markdown import Cover
from .blocks import Block, Run, split_blocks
from .pdf import render_png

TEXT_WIDTH, TEXT_HEIGHT = Mm(178), Mm(230)
CODE_STYLE = "macro"
NOT_XML = re.compile("[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1f\\ufffe\\uffff]")


def write_word(record: DesignRecord, cover: Cover) -> bytes:
    document = _create_document(cover, hash_content(record))
    for block in split_blocks(record, cover):
        _add_block(document, block)
    buffer = io.BytesIO()
    document.save(buffer)
    # The library stores the current time with each part.
    with zipfile.ZipFile(buffer) as parts:
        return write_zip((name, parts.read(name)) for name in parts.namelist())


def _create_document(cover: Cover, digest: str) -> Document:
    document = docx.Document()
    properties, page = document.core_properties, document.sections[0]
    properties.title, properties.author, properties.comments = (
        _to_xml_text(cover.name)[:255],
        _to_xml_text(cover.author)[:255],
        "",
    )
    properties.created = properties.modified = datetime.fromisoformat(cover.date)
    page.page_width, page.page_height, page.left_margin, page.right_margin = Mm(210), Mm(297), Mm(16), Mm(16)
    page.header.paragraphs[0].text = _to_xml_text(f"{cover.name} · Version {cover.version} · {cover.status}")
    page.footer.paragraphs[0].text = f"sha256 {digest}"
    document.styles["Normal"].font.name = "Calibri"
    for style, size in (("Normal", 10), ("Header", 8), ("Footer", 8), (CODE_STYLE, 8)):
        document.styles[style].font.size = Pt(size)
    return document


def _add_block(document: Document, block: Block) -> None:
    match block.kind:
        case "heading":
            document.add_heading(_to_xml_text(block.text), block.level)
        case "code":
            document.add_paragraph(_to_xml_text(block.text), CODE_STYLE)
        case "diagram":
            picture = document.add_picture(io.BytesIO(render_png(_to_xml_text(block.svg))), width=TEXT_WIDTH)
            if picture.height > TEXT_HEIGHT:
                picture.width, picture.height = Emu(TEXT_WIDTH * TEXT_HEIGHT // picture.height), TEXT_HEIGHT
            picture._inline.docPr.set("descr", _to_xml_text(block.text))
        case "table":
            _add_table(document, block)
        case _:
            for (runs,) in block.rows:
                paragraph = document.add_paragraph(style="List Bullet" if block.kind == "list" else None)
                paragraph.paragraph_format.keep_with_next = block.text.endswith(":")
                _add_runs(paragraph, runs)


def _add_table(document: Document, block: Block) -> None:
    table = document.add_table(0, len(block.widths), "Table Grid")
    table.autofit = False
    for column, share in zip(table.columns, block.widths, strict=True):
        column.width = Emu(round(TEXT_WIDTH * share))
    for row in block.rows:
        for cell, runs in zip(table.add_row().cells, row, strict=True):
            _add_runs(cell.paragraphs[0], runs, size=Pt(7 if len(row) > 7 else 9))
    table.rows[0]._tr.get_or_add_trPr().append(OxmlElement("w:tblHeader"))
    document.add_paragraph()


def _add_runs(paragraph: Paragraph, runs: list[Run], size: Pt | None = None) -> None:
    for source_run in runs:
        run = paragraph.add_run(_to_xml_text(source_run.text))
        run.bold, run.font.size = source_run.is_bold or None, size


def _to_xml_text(text: str) -> str:
    return NOT_XML.sub(lambda match: f"U+{ord(match[0]):04X}", text)
