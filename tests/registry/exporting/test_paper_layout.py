"""Judges the layout by where Poppler finds each word on the pages."""

import io
import subprocess
from itertools import pairwise

import docx
import pytest
from bs4 import BeautifulSoup

from tests.programs import find_program
from tests.registry.exporting.exported_text import extract_text
from tests.registry.exporting.samples import export
from tests.wide_tables import build_layout, build_wide_note

pytestmark = [pytest.mark.django_db, pytest.mark.programs]
MARGIN_PT = 45


def read_pages(pdf):
    boxes = subprocess.check_output([find_program("pdftotext"), "-bbox", "-", "-"], input=pdf)
    return BeautifulSoup(boxes, "html.parser").find_all("page")


def assert_legible(pdf, words):
    printed_words = set()
    for page in read_pages(pdf):
        boxes = sorted((float(word["ymin"]), float(word["xmin"]), float(word["xmax"])) for word in page("word"))
        assert max(right for _, _, right in boxes) <= float(page["width"]) - MARGIN_PT + 3
        assert [
            box for box, following in pairwise(boxes) if box[0] == following[0] and box[2] > following[1] + 0.5
        ] == []
        printed_words |= {word.text for word in page("word")}
    assert words - printed_words == set()


@pytest.mark.long("document")
@pytest.mark.parametrize("column_count", [3, 8, 12, 17, 40])
def test_no_word_of_a_table_is_broken_overprinted_or_outside_the_page(column_count):
    record, words = build_wide_note(column_count)
    assert_legible(export("pdf", record), words)


def test_word_turns_the_page_for_a_wide_table_and_uses_its_width():
    record, words = build_wide_note(17)
    content = export("docx", record)
    document = docx.Document(io.BytesIO(content))
    assert words <= set(extract_text("docx", content).split())
    assert max(section.page_width.mm for section in document.sections if section.page_width) == pytest.approx(
        297, abs=1
    )
    assert sum(column.width.mm for column in document.tables[1].columns) == pytest.approx(265, abs=1)


@pytest.mark.long("document")
@pytest.mark.parametrize("box_count", [3, 7, 14])
def test_a_flat_diagram_shares_its_page(box_count):
    diagram = " --> ".join(f"Station{number}" for number in range(box_count))
    notes = [
        {"title": "Flow", "text": f"```mermaid\ngraph LR\n{diagram}\n```"},
        {"title": "Next", "text": "Afterwards"},
    ]
    [page] = [page for page in read_pages(export("pdf", {"notes": notes})) if "Station1" in page.text]
    assert "Afterwards" in page.text


@pytest.mark.long("document")
def test_a_long_layout_is_one_table_with_its_head_on_each_page():
    pdf = export("pdf", build_layout(500))
    assert_legible(pdf, {f"SETTLEMENT_AMOUNT_{number}" for number in range(500)})
    assert {page.text.count("Length") for page in read_pages(pdf) if "9(10)V99" in page.text} == {1}
