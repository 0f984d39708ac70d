"""Writing a paragraph: formats, blocks, names, the source, and what is pasted."""

import re

import pytest
from playwright.sync_api import expect

from registry.authoring import revisions
from tests.attached_files import PNG
from tests.e2e import editor_page
from tests.e2e.editor_page import load_document
from tests.e2e.writing import Author, paste, use_link

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
draft, visit = editor_page.draft, editor_page.visit
COPY_PICTURE = """() => navigator.clipboard.write([new ClipboardItem({
    'image/png': new Promise(resolve => document.createElement('canvas').toBlob(resolve))})])"""
LIST_SCRIPTS = """performance.getEntriesByType("resource").filter(({ name }) => name.endsWith(".js"))
    .map((script) => [script.name, script.decodedBodySize])"""


def begin_paragraph(page):
    """Return the text area and the editor of a new paragraph."""
    use_link(page.get_by_role("button", name="Add a paragraph to Retries"))
    editor = page.get_by_role("textbox", name="A paragraph on Retries").and_(page.locator(".ProseMirror"))
    expect(editor).to_be_focused()
    return page.locator(".new-paragraph textarea"), editor


def visit_note(visit, draft, text, **options):
    notes = [{"title": "Open questions", "text": text}]
    revisions.save(draft, draft.document | {"notes": notes}, by=draft.created_by, if_match=draft.etag)
    return visit("ann", "", **options)


def load_text():
    return load_document()["notes"][0]["text"]


def test_a_paragraph_is_formatted_pasted_into_and_saved_on_leaving(visit, picture, list_page_problems):
    page = visit("ann", "")
    author, keyboard = Author(page), page.keyboard
    field, editor = begin_paragraph(page)
    keyboard.type("Agreed")
    keyboard.press("Shift+Home")
    page.get_by_role("button", name="Bold").click()
    keyboard.press("End")
    expect(page.get_by_role("button", name="Bold")).to_be_hidden()
    keyboard.press("Control+b")
    keyboard.type(" with @os")
    expect(page.get_by_role("option", name="Ben Osei")).to_be_visible()
    picture(page, "paragraph")
    assert list_page_problems(page) == []
    keyboard.type("\n\n- one\n- two\n\n")
    paste(page, "Why\n\nSee this", "<h2>Why</h2><p>See <a href='https://a.example/'>this</a></p>")
    text = "**Agreed** with @Ben Osei\n\n- one\n- two\n\n## Why\n\nSee [this](https://a.example/)"
    expect(field).to_have_value(text)
    page.reload()
    field.scroll_into_view_if_needed()
    expect(editor.get_by_role("link")).to_have_text("this")
    page.evaluate(COPY_PICTURE)
    editor.press("Control+End")
    keyboard.press("Enter")
    keyboard.press("Control+v")
    page.get_by_role("heading", name="Retries and timeouts").click()
    paragraph = author.find_block("contracts.0.policy.retry").locator("+ .is-paragraph")
    expect(paragraph.locator("img")).to_have_js_property("naturalWidth", 300)
    [attachment] = load_document()["attachments"]
    assert load_text() == f"{text}\n\n![]({attachment['name']})"


def test_a_table_and_a_ticked_list_are_written_without_markdown(visit, picture, list_page_problems):
    page = visit("ann", "")
    field, editor = begin_paragraph(page)
    page.get_by_role("button", name="Type / for a table").click()
    picture(page, "blocks-on-offer")
    assert list_page_problems(page) == []
    page.get_by_role("option", name="Table").click()
    page.get_by_role("button", name="Delete the column").click()
    for cell in ("Shop", "Stock", "unit", "a|b", "`on_hand`"):
        page.keyboard.type(cell)
        page.keyboard.press("Tab")
    page.keyboard.type("2 * 3\n\n/tick\nAgree on rounding\nDecide")
    editor.get_by_role("checkbox").first.click()
    table = "| Shop | Stock |\n| --- | --- |\n| unit | a\\|b |\n| `on_hand` | 2 * 3 |"
    expect(field).to_have_value(f"{table}\n\n- [x] Agree on rounding\n- [ ] Decide")
    editor.get_by_text("unit").click()
    picture(page, "table-and-ticks")
    assert list_page_problems(page) == []


def test_a_link_a_picture_and_a_diagram_show_while_they_are_written(visit):
    page = visit("ann", "")
    field, editor = begin_paragraph(page)
    page.keyboard.type("Runbook")
    page.keyboard.press("Shift+Home")
    expect(page.get_by_role("button", name="Link", exact=True)).to_be_visible()
    page.keyboard.press("Control+k")
    page.keyboard.type("wiki.example/run\n for order.id \n")
    with page.expect_file_chooser() as chooser:
        page.keyboard.type("/pic\n")
    chooser.value.set_files({"name": "Call flow.png", "mimeType": "image/png", "buffer": PNG})
    expect(editor.get_by_alt_text("Call flow")).not_to_have_js_property("naturalWidth", 0)
    page.keyboard.type("\n/flow\n --> d[Last]")
    expect(editor.locator(".drawing img")).to_have_attribute("src", re.compile("Last"), timeout=30_000)
    expect(field).to_have_value(
        "[Runbook](https://wiki.example/run) for order.id\n\n![Call flow](<Call flow.png>)\n\n"
        "```mermaid\nflowchart LR\n  a[First step] --> b[Second step]\n  b --> c[Third step] --> d[Last]\n```"
    )
    page.keyboard.type(" --> two words")
    expect(editor).to_contain_text("This diagram can't be drawn. Line 3 can't be read.")


def test_typed_signs_only_format_words(visit):
    page = visit("ann", "")
    begin_paragraph(page)
    formulas = "qty * 2 * factor, net *1.21* qty, *.csv and *.xml, __type__ and _id_, 2 ** 3 ** 4"
    page.keyboard.type(f"{formulas} **bold** *slanted words*")
    page.keyboard.press("Control+Enter")
    text = page.locator(".is-paragraph .value > .free-text > p")
    expect(text).to_have_text(f"{formulas} bold slanted words")
    expect(text.locator("*")).to_have_text(["bold", "slanted words"])


@pytest.mark.parametrize(
    "html", ["", "<table><tr><td>a</td><td>b</td></tr><tr><td>1</td><td>2</td></tr></table>"], ids=["text", "html"]
)
def test_cells_are_pasted_as_a_table_and_into_one(visit, html):
    page = visit("ann", "")
    field, editor = begin_paragraph(page)
    paste(page, "a\tb\n1\t2\n", html)
    expect(field).to_have_value("| a | b |\n| --- | --- |\n| 1 | 2 |")
    editor.get_by_text("2").click()
    paste(page, "a\tb\n1\t2\n", html)
    expect(field).to_have_value("| a | b |  |\n| --- | --- | --- |\n| 1 | a | b |\n|  | 1 | 2 |")


def test_text_is_pasted_plainly_without_the_registry(visit):
    page = visit("ann", "")
    field, _ = begin_paragraph(page)
    page.context.set_offline(True)
    paste(page, "Why", "<h2>Why</h2>")
    expect(page.locator("#edit-remarks")).to_contain_text("Pasted as plain text")
    expect(field).to_have_value("Why")


@pytest.mark.parametrize(
    "text",
    ["*a* _b_ `c`", "# 1. - x", "<b>x</b> &amp; <!-- y", r"C:\in\*a* x://a/_b_", "[ ] [a](b)", "---"],
)
def test_pasted_signs_stay_text(visit, text):
    page = visit("ann", "")
    begin_paragraph(page)
    paste(page, text)
    page.keyboard.press("Control+Enter")
    expect(page.locator(".is-paragraph .value > .free-text > p")).to_have_text(text)
    expect(page.locator(".is-paragraph .value > .free-text > p > *")).to_have_count(0)


def test_one_click_ticks_a_box_or_enters_an_empty_cell(visit, draft):
    page = visit_note(visit, draft, "* [ ] _One_\n* [ ] Two\n\n|A|B|\n|-|-|\n||x|")
    page.locator(".free-text input").last.scroll_into_view_if_needed()
    box = page.locator(".free-text input").last.bounding_box()
    page.mouse.click(box["x"] + 5, box["y"] + 5)
    expect(page.locator(".ProseMirror input").last).to_be_checked()
    Author(page).finish()
    assert load_text() == "* [ ] _One_\n* [x] Two\n\n|A|B|\n|-|-|\n||x|"
    page.locator(".free-text td").first.click()
    page.keyboard.type("y")
    Author(page).finish()
    assert load_text().endswith("| y | x |")


def test_the_source_can_be_shown_and_is_the_field_if_the_editor_doesnt_load(visit, draft):
    author = Author(page := visit_note(visit, draft, "One _two_"))
    editor = author.open_prose("notes.0.text")
    page.get_by_role("button", name="Show the source").click()
    page.keyboard.press("Control+End")
    page.keyboard.type(" **three**")
    page.keyboard.press("Control+/")
    expect(editor.locator("strong")).to_have_text("three")
    author.finish()
    page = visit("ben", "")
    page.route("**/tiptap.js", lambda route: route.abort())
    Author(page).open("notes.0.text").press("End")
    page.keyboard.type(" four")
    Author(page).finish()
    assert load_text() == "One _two_ **three** four"


def test_undo_takes_back_the_editors_own_steps_first(visit, draft):
    author = Author(page := visit_note(visit, draft, "One"))
    author.write("sla.rto", "2 hours")
    author.finish()
    saved_document = load_document()
    editor = author.open_prose("notes.0.text")
    page.keyboard.press("Enter")
    page.keyboard.press("Control+z")
    expect(editor.locator("p")).to_have_count(1)
    author.finish()
    assert load_document() == saved_document


def test_a_new_block_stays_apart_from_an_open_fence_and_from_another_list(visit, draft):
    author = Author(page := visit_note(visit, draft, "- a\n\nGap\n\n- b\n\n```\ncode"))
    editor = author.open_prose("notes.0.text")
    editor.locator("> p").last.click()
    page.keyboard.type("After")
    editor.get_by_text("Gap").click()
    page.keyboard.press("End")
    for _ in "Gap":
        page.keyboard.press("Backspace")
    author.finish()
    assert load_text() == "- a\n\n* b\n\n```\ncode\n```\n\nAfter"


def test_reading_loads_no_editor(visit, draft):
    page = visit_note(visit, draft, "One")
    Author(page).wait()
    scripts = page.evaluate(LIST_SCRIPTS)
    assert not [name for name, _ in scripts if "/vendor/" in name]
    assert 0 < sum(size for _, size in scripts) < 325_000


def test_unreadable_text_is_kept_in_words_and_a_block_is_removed(visit):
    author = Author(visit("ann", ""))
    author.write("sla.rto", "until the shop opens")
    author.save()
    author.press("Save it as text")
    use_link(author.page.get_by_role("button", name="Doesn't apply: Circuit breaker"))
    expect(author.find_block("contracts.0.policy.circuit_breaker").locator(".is-answer")).to_have_text("None")
    assert load_document()["answers"] == [
        {"about": "sla.rto", "words": "until the shop opens"},
        {"about": "contracts[payments-api].policy.circuit_breaker", "kind": "none"},
    ]


def test_a_vendors_table_is_pasted_by_its_header_and_undone_whole(visit):
    page = visit("ann", "")
    author, errors = Author(page), load_document()["contracts"][0]["errors"]
    page.keyboard.press("Control+a")
    expect(author.open("contracts.0.errors.0.status")).to_be_focused()
    rows = "<tr><td>410<td>Gone<td>No<tr><td>Network error<td>No answer<td>Yes - later"
    paste(page, "A table", f"<table><tr><th>Response Code<th>Description<th>Retry?{rows}</table>")
    page.get_by_role("button", name="Keep them").click()
    author.wait()
    assert {"status": "410", "action": "escalate", "notes": "Gone"} in load_document()["contracts"][0]["errors"]
    expect(page.locator("#decisions")).to_contain_text("Say under Retries")
    author.press("Undo")
    expect(page.locator("#decisions")).to_be_empty()
    assert load_document()["contracts"][0]["errors"] == errors
