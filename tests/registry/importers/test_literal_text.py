"""A note reads as the document did, where Markdown has no sign for it or takes one for formatting."""

import pytest
from bs4 import BeautifulSoup

from registry.exporting.note_html import render_note
from registry.importers import read
from registry.importers.reading.web_pages import convert_html


def draw_note(source, name):
    if name.endswith(".html"):
        source, _ = convert_html(source)
    [note] = read(source, "a.md").document["notes"]
    return BeautifulSoup(render_note(note["text"], {}, heading_level=3), "lxml")


@pytest.mark.parametrize("path", [r"\\depot.example\out\*_booked_*.csv", r"D:\in\_new\*.xml", "/out/*_booked_*.csv"])
@pytest.mark.parametrize(("name", "form"), [("a.txt", "Files go to {}"), ("a.md", "`{}`"), ("a.html", "<p>To {}</p>")])
def test_a_path_keeps_its_signs(path, name, form):
    assert path in draw_note(form.format(path), name).text


def test_a_merged_number_holds_for_all_its_columns():
    table = "<table><tr><th>Setting<th>Staging<th>Production<tr><td>Retries<td colspan=2>4</table>"
    assert [cell.text for cell in draw_note(table, "a.html").select("td")] == ["Retries", "4", "4"]


def test_nothing_is_suggested_from_a_part_that_is_out_of_use():
    text = (
        "# Prices\n\n## Today\n\nGET /prices\n\n## Removed in v2\n\nDELETE /prices\n\n## The old system\n\nAuth: Basic"
    )
    assert [suggestion.text for suggestion in read(text, "a.md").suggestions] == ["GET /prices"]
