"""Common tasks in the console, by keyboard only."""

import re

import pytest
from playwright.sync_api import Page, expect

from registry.demo import files

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


def press(page: Page, *keys: str) -> None:
    # Keys work once the page's scripts have run.
    page.wait_for_load_state()
    for key in keys:
        page.keyboard.press(key)


def test_review_is_signed_from_the_inbox_by_keyboard(visit):
    page = visit("paul")
    page.goto("/")
    first = page.locator("[data-rows] .row-link").first.inner_text()
    press(page, "j", "Enter")
    expect(page).to_have_url(re.compile("/review/"))
    expect(page.get_by_role("heading", name=first)).to_be_visible()
    press(page, "s")
    page.keyboard.type(files.load_password())
    press(page, "Enter")
    expect(page.locator(".seats .is-signed", has_text="Provider team lead")).to_be_visible()
    expect(page.locator(".signed :focus")).to_be_visible()


def test_a_change_is_commented_on_and_its_section_marked_by_keys(visit):
    page = visit("zoe")
    page.goto("/integrations/shop-to-catalogue/review/")
    press(page, "n", "r")
    expect(page.locator(".comment-form [name=text]")).to_be_focused()
    page.keyboard.type("Why this project?")
    page.keyboard.press("Control+Enter")
    expect(page.locator(".doc-block .thread").first).to_contain_text("Why this project?")
    press(page, "v")
    expect(page.locator(".viewed button").first).to_have_attribute("aria-pressed", "true")


def test_palette_opens_pages_and_runs_page_actions(visit):
    page = visit("ann")
    page.goto("/integrations/delivery-slots/?show=overview")
    press(page, "Control+k")
    dialog = page.get_by_role("dialog", name="Search everything")
    dialog.get_by_role("combobox").fill("edit dr")
    expect(dialog.get_by_role("option", selected=True)).to_have_text("Edit draft")
    press(page, "Enter")
    expect(page).to_have_url(re.compile("/delivery-slots/design/"))
    press(page, "Control+k")
    dialog.get_by_role("combobox").fill("dlq")
    expect(dialog.get_by_role("option", selected=True)).to_have_text("Dead letters")
    press(page, "Enter")
    expect(page).to_have_url(re.compile("/dead-letters/$"))


def test_chart_is_keyboard_readable_and_palette_works_without_waiting(visit):
    page = visit("ops")
    page.goto("/problems/")
    page.get_by_role("link", name="dead letters in").first.press("Enter")
    page.locator("a[href*='/causes/']", has_text="UnknownTenantException").first.click()
    page.wait_for_url(re.compile("/causes/"))
    page.locator(".chart").focus()
    press(page, "End", "ArrowLeft")
    expect(page.locator(".chart-value")).to_have_text(page.locator(".chart title").all_text_contents()[-2])
    press(page, "Control+k", *"redrive", "Enter")
    expect(page).to_have_url(re.compile("/redrive/"))
