"""History, comparison and restoring in a real browser: by keyboard, without scripts, and in all layouts."""

from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, expect

from registry.authoring import revisions
from registry.models import Integration, Person, Revision
from registry.review import reviews, submitting
from tests import sample_data
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]
BASE = "/integrations/orders-to-payments"
PAGES = {
    "history": f"{BASE}/changes/",
    "difference": f"{BASE}/diff/",
    "whole document": f"{BASE}/diff/?show=all",
    "restore": f"{BASE}/restore/?from=1.0",
    "old document": f"{BASE}/?revision=1.0",
}


@pytest.fixture
def with_history(approved: Integration, ann: Person) -> Integration:
    """An integration with 1.0 in force, a withdrawn review of 1.1, and a draft 1.2 with many changes."""
    draft = revisions.start_draft(approved, by=ann)
    document = sample_data.build_document()
    contract = document["contracts"][0]
    contract["name"] = "payments"
    contract["policy"]["circuit_breaker"]["open_seconds"] = 60
    contract["operations"][0]["request_schema"] = '{"type": "object", "properties": {"id": {"type": "string"}}}'
    document["overview"]["purpose"] = "Take the customer's money twice when an order is placed."
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    review = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Another name")
    reviews.withdraw(review, by=ann, reason="The schema is wrong")
    contract["operations"][0]["request_schema"] = '{"properties": {"id": {"type": "integer"}}, "type": "object"}'
    document["saga"] = {"steps": [{"name": name, "action": "POST /"} for name in ("reserve", "pay")]}
    draft = Revision.objects.get(pk=draft.pk)
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    return approved


def test_keyboard_moves_between_changes(
    live_server: Any, context: BrowserContext, with_history: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}{BASE}/diff/")
    current_change = page.locator(".doc-block.is-at")
    for name in ("twice", "payments-api", "integer", "Stop calling"):
        page.keyboard.press("n")
        expect(current_change).to_contain_text(name)
        expect(current_change).to_be_focused()
        expect(current_change).to_be_in_viewport()
    page.keyboard.press("p")
    expect(current_change).to_contain_text("integer")
    page.get_by_role("link", name="2 Topology: unchanged").click()
    expect(page.get_by_role("group", name="Topology diagram")).to_be_visible()


def test_versions_are_compared_and_restored_without_javascript(
    live_server: Any, browser: Browser, with_history: Integration, ann: Person
) -> None:
    with WatchedContext(browser, java_script_enabled=False) as context:
        page = context.new_page()
        open_as(page, live_server.url, ann)
        page.goto(f"{live_server.url}{BASE}/changes/")
        page.get_by_label("From", exact=True).select_option("1.1")
        page.get_by_label("to", exact=True).select_option("1.2")
        page.get_by_role("button", name="Compare").click()
        expect(page.locator(".change-list").first).to_contain_text("Request schema")
        page.locator(".unchanged-line a").first.click()
        expect(page.locator(".purpose")).to_be_visible()
        page.goto(f"{live_server.url}{BASE}/changes/")
        page.locator(".entry", has=page.get_by_role("link", name="1.0", exact=True)).get_by_text("Restore…").click()
        page.get_by_role("checkbox", name="Overview").uncheck()
        page.get_by_role("checkbox", name="Saga").uncheck()
        page.get_by_role("button", name="Restore into draft 1.2").click()
        expect(page.get_by_text("Restored from 1.0: contracts. This is draft 1.2.")).to_be_visible()
    assert with_history.revisions.latest("number").document["contracts"] == sample_data.build_document()["contracts"]


@pytest.mark.long("accessibility")
def test_every_page_is_accessible_and_fits(
    live_server: Any,
    context: BrowserContext,
    with_history: Integration,
    ann: Person,
    list_layout_problems: Callable[..., dict[str, list[str]]],
) -> None:
    page = context.new_page()
    problems: dict[str, list[str]] = {}
    open_as(page, live_server.url, ann)
    for name, path in PAGES.items():
        problems |= list_layout_problems(page, live_server.url + path, f"history-{name.replace(' ', '-')}")
    assert problems == {}
