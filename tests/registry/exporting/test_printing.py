"""PDF and Word files contain the document, and users' text as text."""

import io
import re
import subprocess
import sys
import zipfile
from dataclasses import replace

import docx
import pytest
from hypothesis import given, settings

from registry import exporting
from registry.design.record import documents
from registry.exporting import CannotExport
from registry.exporting.markdown import Material
from registry.exporting.printing import pictures
from tests.attached_files import PNG, build_png
from tests.programs import find_program
from tests.registry.exporting.exported_text import extract_text
from tests.registry.exporting.samples import COVER, export, load_demo
from tests.strategies import records

pytestmark = pytest.mark.django_db
MARKUP = '#read("x") *a* $b$ <w:p> @c Заказ'


@pytest.mark.long("document")
@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_the_document_is_complete(name):
    record = load_demo()["orders-to-payments"]
    text = extract_text(name, export(name, record))
    expected = (
        "Orders",
        "Contents",
        "payments-api",
        "orderId",
        "Provider times out",
        "No one has signed this version.",
        documents.hash_content(record),
    )
    assert [phrase for phrase in expected if phrase not in text] == []
    assert [form for form in ("$schema", "PT15M", "retry_with_backoff", "Not stated") if form in text] == []


@pytest.mark.long("document")
@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_struck_text_is_marked_wherever_it_stands(name):
    note = "# 1.2 ~~Old~~\n\n<table><caption><s>Fees</s></caption><tr><td>1</table>\n\n<pre>a\n<del>30</del></pre>"
    text = extract_text(name, export(name, {"notes": [{"title": "Paths", "text": note}]}))
    assert [word for word in ("Old", "Fees", "30") if f"[deleted: {word}]" not in text] == []
    assert text.count("Old") == text.count("[deleted: Old]")


@pytest.mark.long("document")
@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_an_empty_chapter_keeps_its_number_and_has_no_blocks(name):
    text = extract_text(name, export(name, {"overview": {"purpose": "To pay."}}))
    assert "\n4 Events (nothing stated)\n5 Data" in text
    assert [title for title in ("Parties", "Topics") if title in text] == []


@pytest.mark.long("document")
@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_notes_are_printed_with_their_tables_pictures_and_diagrams(name):
    note = "**Bold**\n\n| Ours |\n| - |\n| A1 |\n\n![Flow](flow.png)\n\n```mermaid\ngraph LR\n  Ward --> Lab\n```"
    record = documents.parse({"notes": [{"title": "Mapping", "text": note}]})
    cover = replace(COVER, load_material=lambda _: Material(logo=build_png("red"), files={"flow.png": PNG}))
    exporter = exporting.find(name)
    assert exporter
    content = exporting.File(exporter).write(record, cover)
    assert isinstance(content, bytes)
    text = extract_text(name, content)
    assert [phrase for phrase in ("Mapping", "Bold", "A1", "**", "-->") if phrase in text] == ["Mapping", "Bold", "A1"]
    if name == "pdf":
        images = subprocess.check_output([find_program("pdfimages"), "-list", "-"], input=content).decode()
        assert (len(re.findall(r"image +120 +40 ", images)), "Ward" in text) == (2, True)
    else:
        assert len(docx.Document(io.BytesIO(content)).inline_shapes) == 3


@pytest.mark.programs
@pytest.mark.parametrize("name", ["pdf", "docx"])
def test_markup_stays_text_and_invisible_characters_are_shown(name):
    text = extract_text(name, export(name, {"overview": {"project": f"{MARKUP} \u202e1"}}))
    assert MARKUP in text
    assert "U+202E" in text


@pytest.mark.long("document")
def test_the_files_do_not_depend_on_the_clock():
    assert b"(D:20260102" in export("pdf", {}) == export("pdf", {})
    with zipfile.ZipFile(io.BytesIO(export("docx", {}))) as parts:
        assert {entry.date_time[0] for entry in parts.infolist()} == {1980}
        assert parts.read("docProps/core.xml").count(b"2026-01-02") == 2


@pytest.mark.long("document")
@pytest.mark.programs
def test_a_character_without_a_font_is_printed_by_its_number():
    text = extract_text("pdf", export("pdf", {"overview": {"project": "Zoë \U00018cd5"}}))
    assert re.search(r"Zoë \[U\+18CD5\]", text)
    assert "the server has no font for" in text


@pytest.mark.long("document")
@pytest.mark.programs
def test_a_diagram_with_a_label_without_a_font_is_printed_as_text_and_others_are_drawn():
    diagrams = [f"```mermaid\nsequenceDiagram\n G->>Y: {label}\n```" for label in ("find \U00018cd5", "Zoë")]
    text = extract_text("pdf", export("pdf", {"notes": [{"title": "Flow", "text": "\n\n".join(diagrams)}]}))
    assert text.count("This diagram could not be drawn") == text.count("G->>Y") == 1
    assert "G->>Y: find [U+18CD5]" in text
    assert "Zoë" in text


@pytest.mark.skipif(sys.platform != "linux", reason="Only Linux limits the memory of a process")
def test_diagrams_are_drawn_with_limited_memory(monkeypatch):
    assert pictures.draw_mermaid(["graph LR\n A --> B"])
    monkeypatch.setattr(pictures, "MAX_DRAWING_BYTES", 1_000_000)
    assert not pictures.draw_mermaid(["graph LR\n A --> B"])


@pytest.mark.programs
def test_boxes_are_printed_and_emoji_do_not_stop_the_pdf():
    assert "☐☑☒" in extract_text("pdf", export("pdf", {"overview": {"project": "☐☑☒ ✔️ 1️⃣ 👩‍💻"}}))


def test_powers_are_not_printed_as_digits():
    assert "10^(6)" in extract_text("docx", export("docx", {"notes": [{"title": "a", "text": "10<sup>6</sup>"}]}))


def test_a_huge_document_is_refused():
    with pytest.raises(CannotExport, match="20,000 lines"):
        export("pdf", {"notes": [{"title": "a", "text": "```" + "\na" * 20_001 + "\n```"}]})


@pytest.mark.long("document")
@settings(max_examples=3)
@given(records())
def test_any_record_opens_in_word(record):
    assert "History and approval" in extract_text("docx", export("docx", record))
