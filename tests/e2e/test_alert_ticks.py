"""An author adds an alert and ticks it for a route, in a real browser."""

import pytest
from playwright.sync_api import expect

from tests.e2e.writing import Author

pytestmark = pytest.mark.browser


@pytest.mark.long("browser")
def test_a_new_alert_is_for_nobody_until_it_is_ticked(visit, violations):
    page = visit("ann")
    author = Author(page)
    page.goto("/integrations/orders-to-payments/design/")
    author.wait()
    page.get_by_role("button", name="Alert on missing data").click()
    row = page.locator(".alert-coverage tr", has_text="No data from any caller")
    expect(row).to_contain_text("nobody")
    author.write("monitoring.metrics.4.lasting", "20 min")
    page.get_by_text("Choose the alerts of a route").click()
    form = page.locator(".alert-ticks").first
    form.locator("summary").click()
    checkbox = form.get_by_label("No data from any caller for 20 minutes")
    checkbox.check()
    assert violations(page) == []
    form.get_by_role("button", name="Confirm").click()
    expect(row).to_contain_text("PagerDuty checkout-on-call")
    form.locator("summary").click()
    expect(checkbox).to_be_checked()


@pytest.mark.long("browser")
def test_a_route_with_an_exception_asks_for_its_ticks(visit, violations, picture):
    page = visit("ann")
    author = Author(page)
    page.goto("/integrations/orders-to-payments/design/")
    author.wait()
    author.fill("monitoring.alert_routes.5", condition="Anything except latency", channel="slack", target="#shop")
    finding = page.get_by_text("doesn't understand all these words").first
    expect(finding).to_be_visible()
    form = page.locator(".alert-ticks:has(details[open])")
    expect(form.get_by_label("Latency p99")).not_to_be_checked()
    assert violations(page) == []
    picture(page, "route-needs-ticks")
    form.get_by_role("button", name="Confirm").click()
    expect(finding).to_be_hidden()
    expect(page.locator(".alert-coverage tr", has_text="Latency p99")).not_to_contain_text("#shop")
