"""The demo's story, as the manual tells it, with only the processes of `make run`. Drift needs a Prometheus."""

import re
from collections.abc import Callable
from pathlib import Path

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.e2e.conftest import WatchedContext
from tests.running_demo import run_demo

pytestmark = [pytest.mark.browser, pytest.mark.faults, pytest.mark.long("browser")]
PATIENCE_MS = 90_000


def test_newcomer_follows_the_steps_of_the_readme(
    browser: Browser, tmp_path: Path, list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    with run_demo(tmp_path, copy_tables=True) as url, WatchedContext(browser, base_url=url) as context:
        page = context.new_page()
        switch_person(page, "Ivy Brandt")
        page.goto("/problems/")
        expect(page.get_by_role("main")).not_to_contain_text("The registry:")
        context.clear_cookies()
        assert list_layout_problems(page, "/sign-in/", "demo-sign-in") == {}
        page.set_viewport_size({"width": 1440, "height": 900})
        change_retries(page)
        page.goto("/problems/")
        expect(page.locator(".notice.is-warn")).to_have_count(0)
        switch_person(page, "Oskar Petrov")
        page.get_by_role("link", name="Open the demo panel").click()
        expect(page.locator("#demo-payments")).to_contain_text("200 after 1 attempt", timeout=PATIENCE_MS)
        assert list_layout_problems(page, "/demo/", "demo-panel") == {}
        page.set_viewport_size({"width": 1440, "height": 900})
        break_provider(page)
        stop_retries(page)
        redrive(page)
        compare_lists(page)


def break_provider(page: Page) -> None:
    """An overview that is already open gets its banner by itself."""
    overview = page.context.new_page()
    overview.goto("/integrations/orders-to-payments/")
    expect(overview.locator(".outage")).to_have_count(0)
    page.get_by_role("button", name="Fails with 500").click()
    expect(page.locator("#demo-payments")).to_contain_text("Not sent: the breaker is open", timeout=PATIENCE_MS)
    expect(overview.locator(".outage")).to_contain_text("Open in", timeout=PATIENCE_MS)
    expect(overview.locator("#topology .is-breaker.is-failing")).to_be_visible()
    overview.close()
    page.get_by_role("link", name="Orders to payments").click()


def stop_retries(page: Page) -> None:
    page.locator(".outage summary").click()
    page.locator(".outage").get_by_role("link", name="Stop retries").click()
    page.get_by_label("Reason").fill("The payment service is down")
    page.get_by_role("button", name="Stop retries").click()
    expect(page.locator(".is-overridden").first).to_contain_text("overridden, was 1")
    expect(page.locator("#uptake")).to_contain_text("2 of 2 instances", timeout=PATIENCE_MS)
    page.get_by_role("link", name="Open the demo panel").click()
    page.get_by_role("form", name="Payment service").get_by_role("button", name="Works").click()
    page.get_by_role("main").get_by_role("link", name="live settings").click()
    page.get_by_role("button", name="End override").click()
    page.get_by_role("link", name="Open the demo panel").click()


def redrive(page: Page) -> None:
    page.get_by_role("form", name="Loyalty service").get_by_role("button", name="Works").click()
    page.get_by_role("main").get_by_role("link", name="Dead letters").click()
    page.get_by_role("link", name="orders.delivered.dead").first.click()
    page.get_by_role("link", name="UnknownTenantException").first.click()
    page.get_by_role("main").get_by_role("link", name=re.compile(r"^Redrive \d+…")).click()
    page.get_by_label("What has changed since they failed?").fill("Belgium has a points table now")
    page.get_by_role("button", name=re.compile(r"^Redrive \d+ messages")).click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("Finished", timeout=2 * PATIENCE_MS)
    expect(page.get_by_role("link", name=re.compile(r"^[45]\d processed$"))).to_be_visible(timeout=PATIENCE_MS)
    expect(page.get_by_role("link", name=re.compile(r"^\d+ failed again$"))).to_have_count(0)


def switch_person(page: Page, name: str) -> None:
    """Sign in as someone else, and open the list of integrations."""
    page.context.clear_cookies()
    page.goto("/sign-in/?next=/integrations/")
    page.get_by_text("More people").click()
    page.get_by_role("button", name=name).click()


def change_retries(page: Page) -> None:
    """The change takes eleven clicks and two typed values, without a password or any searching."""
    page.get_by_role("button", name="Ann Vermeer").click()
    field = page.locator("input:focus")
    expect(field).to_have_value("2")
    expect(field).to_be_in_viewport()
    page.wait_for_load_state()  # The browser focuses the field, but a script selects its text.
    page.keyboard.type("1")
    page.keyboard.press("Enter")
    page.get_by_text("Submit…").first.click()
    dialog = page.get_by_role("dialog", name="Submit for review")
    expect(dialog.locator(".change-list ins")).to_have_text("1")
    expect(dialog.get_by_text("One call from Delivery planner")).to_have_count(1)
    expect(dialog.get_by_text("One call from Delivery planner")).to_be_hidden()
    page.get_by_label("What changed, and why").fill("One retry is enough")
    click_in_view(page, "Sign and submit")
    for name in ("Cora Lindqvist", "Paul Okafor", "Ivy Brandt", "Zoe Castellan"):
        click_in_view(page, f"Continue as {name}")
        expect(page.locator(".change-list ins").first).to_be_in_viewport()
        click_in_view(page, "Sign a")
    retries = page.locator("#demo-payments [data-label=Retries]")
    expect(retries).to_have_text(["1", "1"], timeout=PATIENCE_MS)
    expect(retries.last).to_be_in_viewport()


def click_in_view(page: Page, name: str) -> None:
    button = page.get_by_role("button", name=name)
    expect(button).to_be_in_viewport()
    with page.expect_navigation():
        button.click()


def compare_lists(page: Page) -> None:
    for name, count in (("Erik Sandberg", 0), ("Audrey Klein", 1)):
        switch_person(page, name)
        expect(page.get_by_role("link", name="Vans to app", exact=True)).to_be_visible()
        expect(page.get_by_role("link", name="Orders to payments", exact=True)).to_have_count(count)
