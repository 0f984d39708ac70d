"""PDF and Word files contain the document, and users' text as text."""

import io
import subprocess
import zipfile

import pytest
from hypothesis import given, settings

from registry.exporters import CannotExport
from registry.record import documents
from tests.programs import find_program
from tests.registry.exporters.samples import export, load_demo
from tests.strategies import records

MARKUP = '#read("x") *a* $b$ <w:p> @c Заказ'


def extract_text(name, content):
    if name == "pdf":
        return subprocess.check_output([find_program("pdftotext"), "-raw", "-", "-"], input=content).decode()
    import docx

    document = docx.Document(io.BytesIO(content))
    cells = [cell for table in document.tables for row in table.rows for cell in row.cells]
    return "\n".join(block.text for block in (*document.paragraphs, *cells, *document.sections[0].footer.paragraphs))


@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_the_document_is_complete(name):
    record = load_demo()["orders-to-payments"]
    text = extract_text(name, export(name, record))
    expected = (
        "Integration Design Document",
        "payments-api",
        '"orderId"',
        "\nVerified: ",
        "Approval",
        documents.hash_content(record),
    )
    assert [phrase for phrase in expected if phrase not in text] == []


@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_markup_stays_text_and_invisible_characters_are_shown(name):
    text = extract_text(name, export(name, {"overview": {"project": f"{MARKUP} \u202e1"}}))
    assert MARKUP in text
    assert "U+202E" in text


def test_the_files_do_not_depend_on_the_clock():
    assert b"(D:20260102" in export("pdf", {}) == export("pdf", {})
    with zipfile.ZipFile(io.BytesIO(export("docx", {}))) as parts:
        assert {entry.date_time[0] for entry in parts.infolist()} == {1980}
        assert parts.read("docProps/core.xml").count(b"2026-01-02") == 2


def test_a_character_without_a_font_is_refused_instead_of_lost():
    with pytest.raises(CannotExport, match="font"):
        export("pdf", {"overview": {"project": "\U00030edd\U00018cd5"}})


def test_a_huge_document_is_refused():
    with pytest.raises(CannotExport, match="20,000 lines"):
        export("pdf", {"events": [{"name": "a", "example": "[" + "\n" * 20_000 + "]"}]})


@settings(max_examples=3)
@given(records())
def test_any_record_opens_in_word(record):
    assert "Approval" in extract_text("docx", export("docx", record))
