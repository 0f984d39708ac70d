"""Read-only pages work by keyboard, without scripts, and in the selected theme."""

import re
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, expect

from registry.authoring import revisions
from registry.models import Integration, Person
from tests.drafts import save_section
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


@pytest.fixture
def drafted(approved: Integration, ann: Person) -> Integration:
    """The integration "Orders to payments" with 1.0 in force and a draft 1.1."""
    draft = revisions.start_draft(approved, by=ann)
    overview = {"type": "synchronous", "criticality": "low", "purpose": "Take the customer's money twice."}
    save_section(draft, "overview", overview, by=ann, if_match=draft.etag)
    return approved


@pytest.mark.django_db(transaction=True)
def test_list_supports_live_search_and_keyboard_navigation(
    live_server: Any, context: BrowserContext, drafted: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.keyboard.press("g")
    page.keyboard.press("i")
    page.wait_for_url("**/integrations/")
    page.keyboard.press("/")
    page.keyboard.type("zebra")
    expect(page.get_by_text("Nothing matches")).to_be_visible()
    expect(page).to_have_url(re.compile(r"\?q=zebra$"))
    page.locator("#q").fill("payments")
    expect(page.get_by_role("row", name=re.compile("Orders to payments"))).to_be_visible()
    page.get_by_text("Filters", exact=True).click()
    page.locator("#filter-status").select_option("stage:retired")
    expect(page.get_by_text("Nothing matches")).to_be_visible()
    page.locator("#filter-status").select_option("")
    expect(page.get_by_role("row", name=re.compile("Orders to payments"))).to_be_visible()
    page.locator("#q").blur()
    page.keyboard.press("j")
    page.keyboard.press("Enter")
    page.wait_for_url("**/integrations/orders-to-payments/")
    page.keyboard.press("?")
    expect(page.get_by_role("dialog", name="Keyboard")).to_be_visible()
    page.keyboard.press("Escape")
    page.keyboard.press("e")
    page.wait_for_url("**/integrations/orders-to-payments/design/")


@pytest.mark.django_db(transaction=True)
def test_without_scripts_the_list_is_searched_by_its_button(
    live_server: Any, browser: Browser, drafted: Integration, ann: Person
) -> None:
    with WatchedContext(browser, java_script_enabled=False) as context:
        page = context.new_page()
        open_as(page, live_server.url, ann)
        page.goto(f"{live_server.url}/integrations/")
        page.locator("#q").fill("zebra")
        page.get_by_role("button", name="Search").click()
        expect(page.get_by_text("Nothing matches")).to_be_visible()


@pytest.mark.django_db(transaction=True)
def test_chosen_theme_overrides_the_system_theme(
    live_server: Any, context: BrowserContext, drafted: Integration, ann: Person
) -> None:
    page = context.new_page()
    page.emulate_media(color_scheme="light")
    open_as(page, live_server.url, ann)
    page.locator("summary", has_text=", menu").click()
    page.get_by_role("button", name="Dark theme").click()
    expect(page.locator("html")).to_have_attribute("data-theme", "dark")
    assert page.evaluate("getComputedStyle(document.body).backgroundColor") == "rgb(12, 14, 17)"
    page.emulate_media(media="print")
    assert page.evaluate("getComputedStyle(document.body).backgroundColor") == "rgb(255, 255, 255)"


@pytest.mark.django_db(transaction=True)
def test_open_page_shows_signed_out_once_and_stops_polling(
    live_server: Any, context: BrowserContext, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.clock.install()
    page.reload()
    statuses: list[int] = []
    page.on(
        "response", lambda response: statuses.append(response.status) if "/notices/count/" in response.url else None
    )
    errors: list[str] = []
    page.on("console", lambda message: errors.append(message.text) if message.type == "error" else None)
    context.clear_cookies()
    page.clock.run_for(61_000)
    expect(page.locator(".bar-notices")).to_have_text("Signed out")
    page.clock.run_for(180_000)
    page.wait_for_timeout(200)
    assert (statuses[-1], statuses.count(286), errors) == (286, 1, [])
