"""Documents that don't follow the template lose nothing, whether they are Markdown, Word, HTML or plain text."""

import io
import zipfile

import pytest

from registry.design.record import documents
from registry.design.record.findings import InvalidRecord
from registry.importers import read
from registry.importers.reading import archives
from tests.attached_files import PNG, PNG_DIGEST
from tests.registry.exporting.samples import export
from tests.registry.importers.documents.sample_documents import AGREEMENT, build_word, import_file, map_notes


def replace_main_part(content):
    return archives.pack((archives.unpack(build_word()) | {"word/document.xml": content}).items())


def build_expanding_archive():
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        archive.writestr("word/document.xml", bytes(60_000_000))
    return buffer.getvalue()


def test_text_becomes_notes_in_its_order_and_fills_no_field():
    imported = import_file(AGREEMENT, "agreement.md")
    notes = map_notes(imported)
    assert imported.title == "Pharmacy link"
    assert list(notes)[1:] == ["Scope", "Lab results", "Invoices"]
    assert "Signed by both hospitals." in next(iter(notes.values()))
    assert "### Open questions\n\n| Code | Meaning |" in notes["Scope"]
    assert notes["Lab results"].endswith("  Ward->>Lab: order\n```")
    assert set(documents.dump(documents.parse(imported.document))) == {"notes"}


@pytest.mark.parametrize(("export_name", "filename"), [("markdown", "a.md"), ("yaml", "a.yaml")])
def test_an_imported_document_goes_out_and_in_again_unchanged(export_name, filename):
    record = documents.parse(import_file(AGREEMENT, "agreement.md").document)
    assert documents.parse(read(export(export_name, record), filename).document) == record


def test_a_document_is_split_by_heading():
    assert list(map_notes(import_file(AGREEMENT, "a.md", only=("Invoices",)))) == ["Invoices"]
    assert list(map_notes(import_file(AGREEMENT, "a.md", without=("Invoices",))))[-1] == "Lab results"
    with pytest.raises(InvalidRecord, match="has no heading “Orders”"):
        import_file(AGREEMENT, "a.md", only=("Orders",))


def test_plain_text_is_divided_at_numbered_headings():
    notes = map_notes(import_file("Pharmacy\r\n\r\n1. Scope\r\n\r\nWards only.\r\n\r\n2. Limits\r\n\r\nNone.", "a.txt"))
    assert [text.strip() for text in notes.values()] == ["Pharmacy", "Wards only.", "None."]


def test_word_keeps_tables_pictures_and_footers():
    imported = import_file(build_word(), "agreement.docx")
    notes, picture_name = map_notes(imported), f"picture-{PNG_DIGEST[:8]}.png"
    assert imported.title == "Pharmacy link"
    assert "Codes differ by \\*ward\\*." in notes["Mapping"]
    assert "| A1 | U\\|1 |\n|  | U2 |" in notes["Mapping"]
    assert f"]({picture_name})" in notes["Mapping"]
    assert notes["Page headers and footers"] == "Confidential"
    assert imported.document["attachments"] == [{"name": picture_name, "sha256": PNG_DIGEST}]
    assert imported.attachments == {PNG_DIGEST: PNG}


def test_word_is_recognized_by_its_content():
    assert "Mapping" in map_notes(import_file(build_word(), "agreement.pdf"))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("build", "message"),
    [
        (lambda: build_word()[:5_000], "damaged"),
        (lambda: replace_main_part(b"<w:document"), "is a Word document that is damaged"),
        (lambda: replace_main_part(b"<!DOCTYPE a [<!ENTITY b 'c'>]><a/>"), "document type definition"),
        (lambda: replace_main_part(b" " * 12_000_001), "the limit is 12,000,000"),
        (build_expanding_archive, "when unpacked; the limit is"),
        (lambda: bytes.fromhex("d0cf11e0a1b11ae1") + bytes(600), "password"),
    ],
    ids=["cut", "damaged", "entities", "long", "expanding", "encrypted"],
)
def test_a_word_file_that_cannot_be_read_is_refused_with_the_cause(build, message):
    with pytest.raises(InvalidRecord) as refusal:
        import_file(build(), "agreement.docx")
    [problem] = refusal.value.problems
    assert message in f"{problem.message} {problem.fix}"


def test_a_wiki_page_loses_its_menus_and_scripts_and_keeps_cells_in_their_columns():
    page = """<html><head><meta charset="windows-1252"><title>Büro link</title></head><body>
        <nav>Home</nav><script>track()</script><h2>Mapping<a href="#mapping">¶</a></h2>
        <table><tr><th>Ours<th>Theirs<tr><td rowspan=2>A1</td><td>U1</td></tr><tr><td>U2</td></tr></table>
        </body></html>"""
    imported = import_file(page.encode("cp1252"), "page.html")
    assert imported.title == "Büro link"
    assert map_notes(imported) == {"Mapping": "| Ours | Theirs |\n| --- | --- |\n| A1 | U1 |\n|  | U2 |"}


def test_pictures_beside_a_document_are_attached():
    files = [("a.md", b"# Link\n\n## Flow\n\n![Flow](images/flow.png)"), ("images/flow.png", PNG)]
    imported = import_file(archives.pack(files), "a.zip")
    assert imported.document["attachments"] == [{"name": "flow.png", "sha256": PNG_DIGEST}]


TEMPLATE = "# Integration Design Document\n\n## 3. Service Contracts\n\n### 3.1 stock-api\n\n#### Retry Policy\n\n"


def test_settings_in_a_code_block_fill_fields():
    [contract] = import_file(f"{TEMPLATE}```\nMax retries: 4\n```\n", "a.md").document["contracts"]
    assert contract["policy"]["retry"] == {"max_retries": 4}


def test_values_that_contradict_each_other_become_a_note():
    imported = import_file(f"{TEMPLATE}- Max retries: 4\n- Max retries: 7\n", "a.md")
    assert "max_retries" not in str(imported.document)
    assert "- Max retries: 4\n- Max retries: 7" in "".join(map_notes(imported).values())


@pytest.mark.parametrize(
    ("start", "name"),
    [
        ('---\nlayout: page\ntitle: "Yard: slots"\n---', "Yard: slots"),
        ("![Logo](logo.png)\n\n**Yard slots**\n\nVersion 2", "Yard slots"),
        ("# Integration Design Document\n\nYard slots", "Yard slots"),
        ("Lorries book a dock.", ""),
    ],
)
def test_a_title_page_or_front_matter_offers_the_name(start, name):
    assert read(f"{start}\n\n## Scope\n\nA.\n\n## Risks\n\nB.\n\n## Plan\n\nC.", "a.md").title == name


def test_a_diagram_that_was_typed_as_paragraphs_is_one_code_block():
    imported = read("## 2. Topology\n\nflowchart LR\n\n\xa0\xa0DLQ\\[slots.dead]\n\nA --> DLQ\n", "a.md")
    assert imported.document["topology"] == {"dead_letter_queue": "slots.dead"}
    assert imported.document["notes"][0]["text"] == "```mermaid\nflowchart LR\nDLQ[slots.dead]\nA --> DLQ\n```"


def test_the_title_of_a_scenario_loses_its_tick():
    document = read("### 6.3 Test Scenarios\n\n- [x] A dock is booked — 201", "a.md").document
    assert document == {"testing": {"scenarios": [{"title": "A dock is booked", "expected": "201"}]}}
