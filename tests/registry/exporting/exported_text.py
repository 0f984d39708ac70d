"""Reads the text of exports."""

import io
import re
import subprocess

import docx

from registry.design.record import DesignRecord, documents
from registry.exporting.printing.blocks import join_runs
from registry.exporting.printing.document import build_document
from tests.programs import find_program
from tests.registry.exporting.samples import COVER, export


def list_printed_texts(record: DesignRecord) -> list[str]:
    """Return what Word and PDF are written from, without pictures and without the hash in the footer."""
    document = build_document(record, COVER)
    texts = []
    for block in (document.facts, *document.blocks):
        if block.kind != "picture":
            texts += [block.text, *(join_runs(cell) for row in block.rows for cell in row)]
    return texts


def write_text(name: str, record: DesignRecord) -> str:
    if name == "markdown":
        return re.sub(rf"(?s)```mermaid.*?```|<!--.*?-->|{documents.hash_content(record)}", "", export(name, record))
    return "\n".join(list_printed_texts(record))


def extract_text(name, content):
    if name == "pdf":
        return subprocess.check_output([find_program("pdftotext"), "-raw", "-", "-"], input=content).decode()
    document = docx.Document(io.BytesIO(content))
    cells = [cell for table in document.tables for row in table.rows for cell in row.cells]
    return "\n".join(block.text for block in (*document.paragraphs, *cells, *document.sections[0].footer.paragraphs))
