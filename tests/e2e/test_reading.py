"""The demo's design reads like a document, and its review like a pull request."""

import pytest
from playwright.sync_api import expect

from tests.wide_tables import LIST_BROKEN_WORDS

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
PAGES = "/integrations/orders-to-payments"
LAPTOP = {"width": 1366, "height": 768}
HEAD_HEIGHT, FOOT_HEIGHT = 220, 110
"""What the page has above and below a review, with the demo's strip."""


def test_the_review_of_a_change_is_short_and_begins_with_its_changes(visit):
    page = visit("ann")
    page.set_viewport_size(LAPTOP)
    page.goto(f"{PAGES}/review/?version=1.1")
    page.evaluate("document.fonts.ready")
    # Measured from the review's own top, because an outage of the demo may put a banner above it for a while.
    review, fifth_change = page.locator(".review").bounding_box(), page.locator(".listed-change").nth(4).bounding_box()
    assert HEAD_HEIGHT + fifth_change["y"] + fifth_change["height"] - review["y"] < LAPTOP["height"]
    assert HEAD_HEIGHT + review["height"] + FOOT_HEIGHT < 3_000


def test_tools_appear_for_the_mouse_and_the_keyboard_and_names_stay_whole(visit):
    page = visit("ann")
    page.set_viewport_size(LAPTOP)
    page.goto(f"{PAGES}/design/")
    chapter = page.locator("[data-chapter=monitoring]")
    assert chapter.evaluate(LIST_BROKEN_WORDS) == []
    for tool in (chapter.locator(".block-links").first, chapter.locator(".new-note")):
        expect(tool).to_have_css("opacity", "0")
        tool.hover()
        expect(tool).to_have_css("opacity", "1")
        page.mouse.move(0, 0)
        tool.locator("a, summary").first.focus()
        expect(tool).to_have_css("opacity", "1")
        page.evaluate("document.activeElement.blur()")


def test_a_touch_screen_keeps_the_tools_in_sight(visit):
    page = visit("ann", has_touch=True, is_mobile=True)
    page.goto(f"{PAGES}/design/")
    for selector in (".block-links", ".new-note"):
        expect(page.locator(selector).last).to_have_css("opacity", "1")
