"""A click gives a real field at once, and no answer disturbs it."""

import re

import pytest
from playwright.sync_api import Route, expect

from registry.models import Comment, Person
from registry.review import submitting
from tests.console.browsing import sign_in
from tests.console.document.blocks import Window, load_revision
from tests.e2e import editor_page
from tests.e2e.editor_page import DESIGN, SAVED, find_status, load_document
from tests.e2e.writing import Author

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
draft, visit = editor_page.draft, editor_page.visit
ERRORS = "contracts.0.errors"


def click(page, address):
    page.locator(f"[data-address='{address}']").click()


def open_bens_window():
    return Window(sign_in(Person.objects.get(username="ben")))


def load_codes():
    return {row.get("status"): row.get("code") for row in load_document()["contracts"][0]["errors"]}


def test_values_rows_and_deletions_are_entered_offline(visit):
    page = visit("ann", "")
    page.context.set_offline(True)
    for address, keys in (("retry.max_retries", "1"), ("circuit_breaker.open_seconds", "45")):
        click(page, f"contracts.0.policy.{address}")
        page.keyboard.type(keys)
    click(page, "contracts.0.authentication.type")
    page.keyboard.type("Mu")
    click(page, f"{ERRORS}.5.status")
    for status in ("402", "403"):
        page.keyboard.type(status)
        page.keyboard.press("Enter")
    for status in ("400", "429"):
        page.locator(f'[data-title="Error {status}"] > .row-buttons').hover()
        page.get_by_label(f"Delete: Error {status}").click()
    page.context.set_offline(False)
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    contract = load_revision().record.contracts[0]
    assert (contract.policy.retry.max_retries, contract.policy.circuit_breaker.open_seconds) == (1, 45)
    assert (contract.authentication.type, list(load_codes())) == ("mtls", ["401", "500", "502/503", "402", "403"])


def test_the_caret_stays_while_a_colleague_deletes_rows_and_at_last_this_one(visit, list_page_problems, picture):
    author, ben = Author(page := visit("ann", "")), open_bens_window()
    click(page, f"{ERRORS}.2.code")
    page.keyboard.press("Control+a")
    page.keyboard.type("AC")
    page.keyboard.press("ArrowLeft")
    ben.press("delete", f"{ERRORS}.0")
    author.save()
    page.keyboard.type("B")
    author.save()
    assert load_codes()["429"] == "ABC"
    ben.look()
    ben.press("delete", f"{ERRORS}.1")
    codes = load_codes()
    page.keyboard.type("!")
    author.save()
    expect(page.locator(".decision")).to_contain_text("Ben Osei deleted this error.AB!C")
    picture(page, "deleted-row")
    assert (load_codes(), list_page_problems(page)) == (codes, [])
    page.reload()
    author.press("Bring it back, with my text")
    assert load_codes()["429"] == "AB!C"


def test_a_link_to_a_deleted_value_does_not_disturb_a_new_row(visit):
    author = Author(page := visit("ann", ""))
    held_requests: list[Route] = []
    page.goto("about:blank")
    page.route(re.compile("show="), lambda route: held_requests.append(route), times=1)
    page.goto(f"{DESIGN}#events[gone].name")
    click(page, f"{ERRORS}.5.status")
    page.keyboard.type("4")
    with page.expect_request_finished(lambda request: "show=" in request.url):
        held_requests[0].continue_()
    author.wait()
    page.keyboard.type("02")
    author.finish()
    assert list(load_codes())[5:] == ["402"]


def test_letters_of_a_mac_and_the_enter_of_a_composition_are_no_shortcuts(visit):
    author = Author(page := visit("ann", ""))
    click(page, "overview.project")
    page.keyboard.press("Control+a")
    devtools = page.context.new_cdp_session(page)
    for letter, code in (("ą", "KeyA"), ("ż", "KeyZ")):
        devtools.send("Input.dispatchKeyEvent", {"type": "keyDown", "key": letter, "code": code, "modifiers": 1})
        page.keyboard.insert_text(letter)
    devtools.send("Input.dispatchKeyEvent", {"type": "rawKeyDown", "key": "Enter", "windowsVirtualKeyCode": 229})
    page.keyboard.type("e")
    author.finish()
    assert load_document()["overview"]["project"] == "ąże"


def test_text_waits_when_a_review_begins_and_a_comment_needs_no_line(visit, draft):
    author = Author(page := visit("ann", ""))
    click(page, "topology.gateway")
    submitting.submit(draft, by=draft.created_by, if_match=draft.etag, change_note="First.")
    page.keyboard.type("Kong")
    author.save()
    page.reload()
    expect(page.locator(".decision .waiting-text")).to_have_text("Kong")
    page.goto("/integrations/orders-to-payments/review/")
    page.context.set_offline(True)
    click(page, "contracts.0.policy.retry.max_retries")
    page.keyboard.type("is this enough?")
    page.get_by_label("Suggested value").fill("3")
    page.context.set_offline(False)
    page.get_by_role("button", name="Send", exact=True).click()
    expect(page.locator(".thread")).to_be_visible()
    assert list(Comment.objects.values_list("text", "proposal")) == [("is this enough?", 3)]


def test_a_new_note_takes_text_at_once_and_two_changes_to_it_can_both_be_kept(visit, picture):
    author, text = Author(page := visit("ann", "")), "We run it on the first Monday, and again before the holidays."
    page.context.set_offline(True)
    page.get_by_label("Add a note to Testing").click()
    page.keyboard.type("Load test?\n")
    page.keyboard.insert_text(text)
    expect(find_status(page)).to_contain_text("Not saved yet")
    author.press("Add the note")
    page.keyboard.type("g i ")
    expect(page.locator("#edit-remarks")).to_contain_text("No field is open")
    page.context.set_offline(False)
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["notes"] == [{"title": "Load test?", "section": "testing", "text": text}]
    author.open("notes.0.text")
    open_bens_window().type("notes.0.text", f"{text} Bottom.")
    expect(page.locator(".ProseMirror:focus")).to_be_visible()
    page.keyboard.press("Control+Home")
    page.keyboard.insert_text("Top. ")
    author.save()
    expect(page.locator(".decision ins")).to_have_text(["Top.", "Bottom."])
    picture(page, "clash-in-prose")
    author.press("Keep both changes")
    assert load_document()["notes"][0]["text"] == f"Top. {text} Bottom."


def test_typing_after_a_new_note_continues_its_text(visit):
    author = Author(page := visit("ann", ""))
    page.get_by_label("Add a note to Testing").click()
    page.keyboard.type("Plan\nOne.")
    page.keyboard.press("Control+Enter")
    author.wait()
    page.keyboard.type(" Two.")
    author.finish()
    assert load_document()["notes"] == [{"title": "Plan", "section": "testing", "text": "One. Two."}]


@pytest.mark.long("accessibility")
def test_the_history_is_accessible_and_fits(visit, list_layout_problems):
    page, ben = visit("ann", ""), open_bens_window()
    problems = list_layout_problems(page, f"{DESIGN}history/", "draft-history-empty")
    Window(sign_in(Person.objects.get(username="ann"))).type("sla.rto", "1 hour")
    ben.type("contracts.0.policy.retry.max_retries", "1")
    ben.press("delete", f"{ERRORS}.0")
    assert problems | list_layout_problems(page, f"{DESIGN}history/", "draft-history") == {}
