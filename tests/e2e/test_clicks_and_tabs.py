"""Where a click puts the caret, what a screen reader is told, and a tab that is duplicated."""

import pytest
from playwright.sync_api import expect

from registry.authoring import revisions
from registry.models import Person
from tests.console.document.blocks import load_revision, store
from tests.e2e import editor_page
from tests.e2e.editor_page import DESIGN, load_document
from tests.e2e.writing import Author, paste

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
draft, visit = editor_page.draft, editor_page.visit
FIND_LETTER = """(value, word) => {
    value.scrollIntoView({ block: "center", behavior: "instant" });
    const walker = document.createTreeWalker(value, NodeFilter.SHOW_TEXT);
    while (!walker.nextNode().data.includes(word));
    const range = document.createRange();
    const start = walker.currentNode.data.indexOf(word);
    range.setStart(walker.currentNode, start);
    range.setEnd(walker.currentNode, start + 1);
    const box = range.getBoundingClientRect();
    return [box.x + 1, box.y + box.height / 2];
}"""


def find_value(page, address):
    return page.locator(f"[data-address='{address}']")


def click_before(page, address, word):
    page.mouse.click(*find_value(page, address).evaluate(FIND_LETTER, word))


def test_typing_begins_where_the_click_was(visit, draft):
    document = draft.document | {
        "notes": [{"title": "Why", "text": "See [the **pay** list](https://a.example/pay), then payroll."}]
    }
    document["overview"]["purpose"] = "Pay for  orders."
    document["contracts"][0]["base_urls"] = [{"environment": "production", "url": "https://payments.example.com"}]
    revisions.save(draft, document, by=draft.created_by, if_match=draft.etag)
    page = visit("ann", "")
    for address, word in [
        ("overview.purpose", "ders"),
        ("contracts.0.base_urls.0.url", "ments"),
        ("notes.0.text", "roll"),
    ]:
        click_before(page, address, word)
        page.keyboard.type("x")
        Author(page).finish()
    saved = load_document()
    assert saved["overview"]["purpose"] == "Pay for  orxders."
    assert saved["contracts"][0]["base_urls"][0]["url"] == "https://payxments.example.com"
    assert saved["notes"][0]["text"].endswith("then payxroll.")


def test_the_field_that_is_clicked_after_a_paragraph_stays_open(visit):
    page = visit("ann", "")
    project = find_value(page, "overview.project")
    project.click()
    page.keyboard.press("Alt+p")
    page.keyboard.insert_text("Why.")
    project.click()
    expect(page.locator(".is-paragraph")).to_contain_text("Why.")
    page.keyboard.press("Control+a")
    paste(page, "Beta")
    Author(page).finish()
    assert load_document()["overview"]["project"] == "Beta"
    paste(page, "Gamma")
    expect(page.locator("#edit-remarks")).to_contain_text("No field is open")


def test_a_duplicated_tab_asks_before_it_overwrites_and_a_reloaded_one_stays_itself(visit, picture):
    first, address = visit("ann", ""), "contracts.0.policy.timeouts.total_ms"
    window_key = first.evaluate("sessionStorage.window")
    first.reload()
    assert first.evaluate("sessionStorage.window") == window_key
    # This copies the tab's storage, as the browser's "Duplicate tab" does.
    with first.context.expect_page() as opened:
        first.evaluate(f"window.open('{DESIGN}')")
    second = opened.value
    second.wait_for_load_state()
    Author(second).write(address, "")
    for tab, text in ((first, "21 s"), (second, "31 s")):
        Author(tab).write(address, text)
        tab.keyboard.press("Enter")
        Author(tab).wait()
    expect(second.locator("#decisions .waiting-text")).to_have_text(["31 s", "21 s"])
    picture(second, "clash-of-two-tabs")
    assert load_document()["contracts"][0]["policy"]["timeouts"]["total_ms"] == 21_000


def test_a_screen_reader_is_told_what_can_be_edited(visit, list_page_problems):
    page = visit("ann", "")
    untold = page.locator(".value[data-place]:not([aria-roledescription^=editable])")
    project = page.get_by_role("button", name=load_document()["overview"]["project"], exact=True)
    expect(untold).to_have_count(0)
    expect(page.locator(".value.is-blank").first).to_have_attribute("aria-roledescription", "editable blank")
    project.dispatch_event("click")
    expect(page.get_by_role("textbox", name="Project")).to_be_focused()
    page.keyboard.type("Beta")
    find_value(page, "sla.rto").hover()
    assert list_page_problems(page) == []
    Author(page).finish()
    expect(page.get_by_role("button", name="Beta", exact=True)).to_be_visible()
    expect(untold).to_have_count(0)


def test_submit_saves_the_open_paragraph_first(visit):
    page = visit("ann", "")
    find_value(page, "overview.project").click()
    page.keyboard.press("Alt+p")
    page.keyboard.insert_text("Why.")
    page.keyboard.press("Tab")
    page.locator("#draft-bar [data-submits]").click()
    etag = page.locator("#submit-dialog [name=etag]").input_value()
    expect(page.locator(".is-paragraph")).to_contain_text("Why.")
    assert etag == load_revision().etag


def test_typing_goes_on_in_a_value_that_was_undone(visit):
    author = Author(visit("ann", ""))
    author.write("overview.project", "Wrong")
    author.finish()
    author.page.keyboard.press("Control+z")
    author.wait()
    author.page.keyboard.type("Right")
    author.finish()
    assert load_document()["overview"]["project"] == "Right"


def test_a_bare_number_keeps_the_unit_beside_it_whatever_is_saved_meanwhile(visit, picture):
    author, address = Author(visit("ann", "")), "contracts.0.policy.timeouts.total_ms"
    author.write(address, "4 s")
    author.finish()
    author.open(address).select_text()
    # The first number is saved as "5 min".
    for digits, total_ms in (("300", 300_000), ("0", 3_000_000)):
        author.page.keyboard.type(digits)
        author.page.keyboard.press("Control+s")
        author.wait()
        expect(find_value(author.page, address).locator(".unit")).to_have_text("s")
        assert load_document()["contracts"][0]["policy"]["timeouts"]["total_ms"] == total_ms
    picture(author.page, "bare-number")


def test_yes_alone_chooses_no_answer_and_names_both(visit):
    author = Author(visit("ann", ""))
    author.write("contracts.0.idempotent", "no")
    author.finish()
    control = author.open("contracts.0.idempotent")
    control.focus()
    author.page.keyboard.type("Yes")
    both = "Choose “Yes, with the header Idempotency-Key” or “Yes, by its nature”."
    expect(author.page.locator("#edit-remarks")).to_contain_text(both)
    expect(control).to_have_value("no")
    author.finish()
    author.open("contracts.0.idempotent").focus()
    author.page.keyboard.type("Yes, b")
    author.finish()
    assert load_document()["contracts"][0]["idempotent_by_nature"]


def test_a_contract_without_operations_shows_where_to_type_one(visit, draft):
    draft.document["contracts"][0]["operations"] = []
    store(draft.document, Person.objects.get(username="ann"))
    line = visit("ann", "").locator("[data-block='contracts.~0.operations'].is-unused > .block-body")
    expect(line).to_have_css("opacity", "1")


def test_a_sentence_typed_into_a_choice_chooses_nothing(visit):
    author, before = Author(visit("ann", "")), load_document()
    author.open("contracts.0.authentication.type").focus()
    author.page.keyboard.type("optional: basic")
    expect(author.page.locator("#edit-remarks")).to_contain_text("takes one of its choices")
    author.finish()
    assert load_document() == before


LIST_COVERED = """menu => {
    const own = menu.getBoundingClientRect();
    const overlaps = (box) =>
        box.left < own.right && box.right > own.left && box.top < own.bottom && box.bottom > own.top;
    const values = [...document.querySelectorAll(".value")].filter((value) => value.checkVisibility());
    return values.filter((value) => [...value.getClientRects()].some(overlaps)).map(({ id }) => id);
}"""


def test_a_values_menu_covers_no_value_and_can_be_reached(visit):
    page = visit("ann", "")
    for value in page.locator(".policy .value:visible, [data-list=parties] .value:not(.is-new)").all()[::-1]:
        value.hover(position={"x": 2, "y": 8})
        assert value.locator(".value-link").evaluate(LIST_COVERED) == []
    value = find_value(page, "contracts.0.policy.timeouts.connect_ms")
    value.hover()
    link = value.get_by_role("link", name="Comment")
    box = link.bounding_box()
    page.mouse.move(box["x"] + 5, box["y"] + 8, steps=12)
    link.click()
    expect(page.locator(".comment-form [name=path]")).to_have_value("contracts.~0.policy.timeouts.connect_ms")


def test_tab_reaches_the_values_and_a_message_ends(visit):
    page = visit("ann", "")
    Author(page).wait()
    page.clock.install()
    page.locator("#document").focus()
    purpose = find_value(page, "overview.purpose")
    for _ in range(3):
        if not purpose.evaluate("value => value === document.activeElement"):
            page.keyboard.press("Tab")
    expect(purpose).to_be_focused()
    page.keyboard.press("x")
    expect(page.locator("#edit-remarks")).to_contain_text("No field is open.")
    page.clock.fast_forward(12_000)
    expect(page.locator("#edit-remarks")).to_be_empty()
    page.keyboard.press("Enter")
    expect(purpose.locator(".entry")).to_be_focused()


def test_a_new_operation_offers_its_response(visit):
    author = Author(visit("ann", ""))
    author.add("contracts.0.operations", "POST /bikes")
    author.page.get_by_role("button", name="Add a response").last.click()
    expect(author.page.locator("[name$='.responses.0.status']")).to_be_focused()
