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
from ..archives import zipped
from ..markdown import Cover
from .blocks import Block, Run, blocks
from .pdf import png

TEXT_WIDTH, TEXT_HEIGHT = Mm(178), Mm(230)
CODE_STYLE = "macro"
NOT_XML = re.compile("[\\x00-\\x08\\x0b\\x0c\\x0e-\\x1f\\ufffe\\uffff]")


def word(record: DesignRecord, cover: Cover) -> bytes:
    document = _empty(cover, hash_content(record))
    for block in blocks(record, cover):
        _add(document, block)
    saved = io.BytesIO()
    document.save(saved)
    # The library stores the current time with each part.
    with zipfile.ZipFile(saved) as parts:
        return zipped((name, parts.read(name)) for name in parts.namelist())


def _empty(cover: Cover, digest: str) -> Document:
    document = docx.Document()
    about, page = document.core_properties, document.sections[0]
    about.title, about.author, about.comments = _text(cover.name)[:255], _text(cover.author)[:255], ""
    about.created = about.modified = datetime.fromisoformat(cover.date)
    page.page_width, page.page_height, page.left_margin, page.right_margin = Mm(210), Mm(297), Mm(16), Mm(16)
    page.header.paragraphs[0].text = _text(f"{cover.name} · Version {cover.version} · {cover.status}")
    page.footer.paragraphs[0].text = f"sha256 {digest}"
    document.styles["Normal"].font.name = "Calibri"
    for style, size in (("Normal", 10), ("Header", 8), ("Footer", 8), (CODE_STYLE, 8)):
        document.styles[style].font.size = Pt(size)
    return document


def _add(document: Document, block: Block) -> None:
    match block.kind:
        case "heading":
            document.add_heading(_text(block.text), block.level)
        case "code":
            document.add_paragraph(_text(block.text), CODE_STYLE)
        case "diagram":
            picture = document.add_picture(io.BytesIO(png(_text(block.svg))), width=TEXT_WIDTH)
            if picture.height > TEXT_HEIGHT:
                picture.width, picture.height = Emu(TEXT_WIDTH * TEXT_HEIGHT // picture.height), TEXT_HEIGHT
            picture._inline.docPr.set("descr", _text(block.text))
        case "table":
            _table(document, block)
        case _:
            for (runs,) in block.rows:
                paragraph = document.add_paragraph(style="List Bullet" if block.kind == "list" else None)
                paragraph.paragraph_format.keep_with_next = block.text.endswith(":")
                _write(paragraph, runs)


def _table(document: Document, block: Block) -> None:
    table = document.add_table(0, len(block.widths), "Table Grid")
    table.autofit = False
    for column, share in zip(table.columns, block.widths, strict=True):
        column.width = Emu(round(TEXT_WIDTH * share))
    for row in block.rows:
        for cell, runs in zip(table.add_row().cells, row, strict=True):
            _write(cell.paragraphs[0], runs, size=Pt(7 if len(row) > 7 else 9))
    table.rows[0]._tr.get_or_add_trPr().append(OxmlElement("w:tblHeader"))
    document.add_paragraph()


def _write(paragraph: Paragraph, runs: list[Run], size: Pt | None = None) -> None:
    for each in runs:
        run = paragraph.add_run(_text(each.text))
        run.bold, run.font.size = each.is_bold or None, size


def _text(text: str) -> str:
    return NOT_XML.sub(lambda found: f"U+{ord(found[0]):04X}", text)
