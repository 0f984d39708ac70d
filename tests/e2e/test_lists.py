"""A list is filtered, saved as a view, and labelled in bulk, with and without scripts."""

import re
from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect

from registry.authoring import integrations
from registry.models import Integration, Person
from tests.console.catalog.sample_records import PLACED, build_event, build_record, build_topic
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]
Violations = Callable[[Page], list[str]]


@pytest.fixture
def feeds(approved: Integration, ann: Person) -> list[Integration]:
    """Five integrations in addition to "Orders to payments"."""
    return [integrations.create(name=f"Feed {n}", slug=f"feed-{n}", by=ann) for n in range(5)]


def test_rows_are_chosen_by_mouse_and_keyboard_and_tagged_at_once(
    live_server: Any, context: BrowserContext, feeds: list[Integration], ann: Person, violations: Violations
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/")
    bar = page.locator(".choosing")
    height = bar.bounding_box()
    page.get_by_label("Choose Feed 1").click()
    page.get_by_label("Choose Feed 3").click(modifiers=["Shift"])
    expect(page.get_by_text("3 chosen")).to_be_visible()
    assert bar.bounding_box() == height
    page.keyboard.press("j")
    page.keyboard.press("x")
    expect(page.get_by_label("Choose Feed 0")).to_be_checked()
    expect(page.get_by_text("4 chosen")).to_be_visible()
    assert violations(page) == []
    page.get_by_role("button", name="Tag…", exact=True).click()
    expect(page.get_by_role("heading", name="Tag 4 integrations")).to_be_visible()
    page.get_by_label("Tags").fill("pci Peak-Season")
    assert violations(page) == []
    page.get_by_role("button", name="Tag 4 integrations").click()
    expect(page.get_by_text("4 integrations tagged.")).to_be_visible()
    page.get_by_text("Filters", exact=True).click()
    page.locator("#filter-tag").select_option("peak-season")
    expect(page.get_by_text("4 integrations", exact=True)).to_be_visible()
    expect(page).to_have_url(re.compile(r"\?tag=peak-season$"))


def test_saved_view_can_become_the_default(
    live_server: Any, context: BrowserContext, feeds: list[Integration], ann: Person, violations: Violations
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/")
    page.locator("summary", has_text="Columns").click()
    page.locator("#column-owner").check()
    page.get_by_role("button", name="Show").click()
    expect(page.get_by_role("columnheader", name="Owner")).to_be_visible()
    page.get_by_text("Filters", exact=True).click()
    page.locator("#filter-status").select_option("stage:running")
    expect(page.get_by_text("1 integration", exact=True)).to_be_visible()
    page.locator("summary", has_text="Save view").click()
    page.get_by_label("Name").fill("What runs")
    page.get_by_label("Share with everyone").check()
    assert violations(page) == []
    page.locator("form[action$='/views/'] .is-main").click()
    expect(page.get_by_text("View “What runs” is saved, shared with everyone.")).to_be_visible()
    page.goto(f"{live_server.url}/lists/integrations/views/")
    assert violations(page) == []
    page.get_by_role("button", name="Make default").click()
    page.goto(f"{live_server.url}/integrations/")
    expect(page.get_by_role("link", name="What runs")).to_have_attribute("aria-current", "true")
    expect(page.get_by_role("columnheader", name="Owner")).to_be_visible()


@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_without_scripts_rows_are_ticked_and_sent(
    live_server: Any, browser: Browser, feeds: list[Integration], ann: Person, scheme: str, violations: Violations
) -> None:
    with WatchedContext(browser, java_script_enabled=False, color_scheme=scheme) as context:
        page = context.new_page()
        page.set_viewport_size({"width": 390, "height": 844})
        open_as(page, live_server.url, ann)
        page.goto(f"{live_server.url}/integrations/")
        page.get_by_label("Choose Feed 1").check()
        page.get_by_role("button", name="Owner…").click()
        page.get_by_label("Owner").fill("ann")
        page.get_by_role("button", name="Set owner of 1 integration").click()
        expect(page.get_by_text("1 integration assigned to that owner.")).to_be_visible()
        page.get_by_label("All results").check()
        page.get_by_role("button", name="Tag…", exact=True).click()
        expect(page.get_by_role("heading", name="Tag 6 integrations")).to_be_visible()
        page.goto(f"{live_server.url}/integrations/?owner=~me")
        assert page.evaluate("document.documentElement.scrollWidth") <= 390


@pytest.mark.long("accessibility")
def test_catalogs_are_accessible_and_fit(
    live_server: Any,
    context: BrowserContext,
    approved: Integration,
    ann: Person,
    list_layout_problems: Callable[..., dict[str, list[str]]],
) -> None:
    documents = [
        build_record("payment-service", build_topic(partitions=partitions), events=[build_event()])
        for partitions in (6, 12)
    ]
    for number, document in enumerate(documents):
        integrations.create(name=f"Feed {number}", slug=f"feed-{number}", document=document, by=ann)
    page = context.new_page()
    problems: dict[str, list[str]] = {}
    open_as(page, live_server.url, ann)
    for path in CATALOGS:
        problems |= list_layout_problems(page, live_server.url + path, f"catalog-{path.strip('/').replace('/', '-')}")
    assert problems == {}


CATALOGS = (
    "/systems/",
    "/systems/order-service/",
    "/teams/",
    "/teams/checkout/",
    "/topics/",
    "/topics/orders.events/",
    "/events/",
    f"/events/{PLACED}/",
    "/environments/",
    "/environments/production/",
    "/environments/production/?show=releases",
    "/organisation/",
)
