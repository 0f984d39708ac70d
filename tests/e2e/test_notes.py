"""A note with a diagram is written and read in a real browser, under the policy of the page."""

import pytest
from playwright.sync_api import expect

pytestmark = pytest.mark.browser


@pytest.mark.long("browser")
def test_diagrams_are_drawn_as_pictures_and_the_pages_are_accessible(visit, list_page_problems):
    page = visit("ann")
    page.goto("/integrations/orders-to-payments/design/")
    picture = page.locator(".free-text .drawing img")
    expect(picture).to_be_attached(timeout=30_000)
    page.wait_for_function("picture => picture.naturalWidth > 100", arg=picture.element_handle())
    assert list_page_problems(page) == []
