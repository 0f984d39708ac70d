"""Ticked lists show in each format, and come back from those that can be imported."""

import re

import pytest
from bs4 import BeautifulSoup

from registry.design.record import documents
from registry.document.comparing.differences import describe_difference
from registry.document.document_view import DocumentView
from registry.exporting.note_html import render_note
from registry.importers import Folder, read_folder

from .exported_text import extract_text
from .samples import export

TASKS = "- [x] Agree on the rounding\n  - [ ] Ask *Zed*\n- No task\n- [ ] Decide"
LOOSE_TASKS = "- [x] Agree\n\n- [ ] Decide"
NUMBERED_TASKS = "1. [x] Agree\n2. [ ] Decide"


def build_record(text):
    return documents.parse({"notes": [{"title": "Open questions", "section": "testing", "text": text}]})


def list_items(text):
    page = BeautifulSoup(render_note(text, {}, heading_level=3), "html.parser")
    items = []
    for item in page.select("li"):
        box = item.find("input", recursive=False)
        items.append((len(item.find_parents("li")), box and box.has_attr("checked"), next(item.stripped_strings)))
    return items


def test_a_task_has_a_box_with_a_name_that_nobody_can_click():
    assert render_note("- [X] a\n- [ ] b\n- \\[x] c", {}, heading_level=3).splitlines()[1:-1] == [
        '<li class="task"><input type="checkbox" disabled checked aria-label="Done"> a</li>',
        '<li class="task"><input type="checkbox" disabled aria-label="Done"> b</li>',
        "<li>[x] c</li>",
    ]


@pytest.mark.long("formats")
@pytest.mark.parametrize("format_name", ["pdf", "docx"])
def test_paper_shows_the_boxes(db, format_name):
    text = extract_text(format_name, export(format_name, build_record(TASKS)))
    assert re.findall(r"([☐☒•])\s*(\w+)", text) == [("☒", "Agree"), ("☐", "Ask"), ("•", "No"), ("☐", "Decide")]


@pytest.mark.long("formats")
@pytest.mark.parametrize("format_name", ["html", "docx"])
@pytest.mark.parametrize("text", [TASKS, LOOSE_TASKS, NUMBERED_TASKS])
def test_an_export_imports_with_its_ticks(db, format_name, text):
    content = export(format_name, build_record(text))
    folder = Folder.from_upload(content.encode() if format_name == "html" else content, f"a.{format_name}")
    notes = read_folder(folder, "markdown").document["notes"]
    assert list_items(text) in [list_items(note.get("text", "")) for note in notes]


@pytest.mark.parametrize(
    ("text", "description"),
    [
        (LOOSE_TASKS.replace("[ ]", "[x]"), "ticked “Decide”"),
        ("- [ ] Agree\n\n- [x] Decide", "unticked “Agree”, ticked “Decide”"),
        ("- [x] Agree\n\n- [x] Cancel", "… [x] Agree - <del>[ ] Decide</del> <ins>[x] Cancel</ins> …"),
    ],
)
def test_the_list_of_changes_names_a_changed_tick(db, text, description):
    view = DocumentView(build_record(text), build_record(LOOSE_TASKS))
    assert describe_difference(view.root.descend("notes.0.text"), view) == description
