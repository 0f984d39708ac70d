"""The editor's number leads to what has to be filled in, in a real browser."""

import pytest
from playwright.sync_api import expect

from tests.e2e.writing import Author

pytestmark = pytest.mark.browser
RETRY = "contracts.0.policy.retry"


@pytest.mark.long("browser")
def test_the_number_leads_to_a_yellow_blank_and_goes_with_it(visit, violations, picture):
    page = visit("ann")
    author = Author(page)
    page.goto("/integrations/orders-to-payments/design/")
    author.write(f"{RETRY}.attempt_timeout_ms", "")
    author.write("contracts.0.operations.1.path", "")
    author.write("contracts.0.operations.0.path", "")
    author.finish()
    number = page.locator("#obstacles")
    expect(number).to_have_text("Must fix: 3")
    assert violations(page) == []
    number.click()
    expect(page.locator('[data-address="contracts.0.operations.0.path"] .entry')).to_be_focused()
    picture(page, "obstacles")
    page.keyboard.type("/payments")
    author.finish()
    expect(number).to_have_text("Must fix: 2")
    number.click()
    expect(page.locator('[data-address="contracts.0.operations.1.path"] .entry')).to_be_focused()
    page.keyboard.type("/payments/{paymentId}/captures")
    author.finish()
    # The warning comes last.
    expect(number).to_have_text("Must fix: 1")
    expect(number).to_have_attribute("data-next", ".remark.is-warning")
    expect(page.locator(".document .remark.is-warning")).to_have_count(1)
