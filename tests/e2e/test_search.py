"""The search by keyboard: in the dialog, on the page, and without scripts."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect

from registry.models import Integration, Person
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


@pytest.mark.django_db(transaction=True)
def test_search_dialog_works_by_keyboard(
    live_server: Any,
    context: BrowserContext,
    approved: Integration,
    ann: Person,
    violations: Callable[[Page], list[str]],
    picture: Callable[[Page, str], None],
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.keyboard.press("Control+k")
    dialog = page.get_by_role("dialog", name="Search everything")
    expect(dialog).to_be_visible()
    page.keyboard.type("rate_lim")
    selected_option = dialog.locator("[role=option][aria-selected=true]")
    expect(selected_option).to_contain_text("429 RATE_LIMITED")
    assert violations(page) == []
    picture(page, "search-dialog")
    page.keyboard.press("ArrowDown")
    expect(selected_option).to_contain_text("Rate limits")
    page.keyboard.press("ArrowDown")
    expect(selected_option).to_have_text("All results")
    page.keyboard.press("ArrowDown")
    expect(selected_option).to_contain_text("429 RATE_LIMITED")
    page.keyboard.press("Enter")
    page.wait_for_url("**/integrations/orders-to-payments/design/#contract-1-error-3")
    expect(page.locator("tr:target")).to_contain_text("RATE_LIMITED")
    page.keyboard.press("Meta+k")
    expect(dialog).to_be_visible()
    page.keyboard.press("Escape")
    expect(dialog).to_be_hidden()


@pytest.mark.django_db(transaction=True)
def test_search_page_updates_while_typing(
    live_server: Any,
    context: BrowserContext,
    approved: Integration,
    ann: Person,
    violations: Callable[[Page], list[str]],
    picture: Callable[[Page, str], None],
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.keyboard.press("/")
    page.keyboard.type("payment")
    page.keyboard.press("Enter")
    page.wait_for_url("**/search/?q=payment")
    expect(page.get_by_role("heading", name="Contracts")).to_be_visible()
    assert violations(page) == []
    picture(page, "search")
    page.keyboard.press("/")
    page.keyboard.press("Control+a")
    page.keyboard.type("zzqqxx")
    expect(page.get_by_role("heading", name="No results")).to_be_visible()
    expect(page).to_have_url(re.compile(r"\?q=zzqqxx$"))
    page.keyboard.press("Control+a")
    page.keyboard.type("pyaments")
    expect(page.get_by_text("No results for “pyaments”")).to_be_visible()
    page.locator("#q").blur()
    page.keyboard.press("j")
    page.keyboard.press("Enter")
    # The team with exactly this name is the first result.
    page.wait_for_url("**/teams/payments/")


@pytest.mark.django_db(transaction=True)
def test_header_search_works_without_javascript(
    live_server: Any, browser: Browser, approved: Integration, ann: Person, violations: Callable[[Page], list[str]]
) -> None:
    with WatchedContext(browser, java_script_enabled=False) as context:
        page = context.new_page()
        page.set_viewport_size({"width": 390, "height": 844})
        open_as(page, live_server.url, ann)
        box = page.locator(".bar-search input")
        box.fill("RATE_LIMITED")
        box.press("Enter")
        page.get_by_role("link", name="429 RATE_LIMITED").click()
        page.wait_for_url("**/integrations/orders-to-payments/design/#contract-1-error-3")
