"""The pages that show the API description work with their strict content security policy, and load nothing from
other servers.
"""

from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page, expect

from api.openapi import build_description

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
Picture = Callable[[Page, str], None]


@pytest.fixture(autouse=True)
def _description_is_built() -> None:
    """Builds the API description in advance. On a busy machine, that takes longer than a page's timeout."""
    build_description()


def test_requests_can_be_tried_in_swagger(live_server: Any, context: BrowserContext, picture: Picture) -> None:
    page = context.new_page()
    page.goto(f"{live_server.url}/api/docs/swagger/")
    expect(page.get_by_role("button", name="Authorize")).to_be_visible(timeout=30_000)
    page.get_by_placeholder("Filter by tag").fill("settings")
    page.get_by_text("Get the settings of an integration", exact=True).click()
    expect(page.get_by_text("exactly as released").first).to_be_visible()
    picture(page, "api-swagger")


def test_a_job_leads_to_its_example(live_server: Any, context: BrowserContext, list_layout_problems: Any) -> None:
    def open_job(page: Page) -> None:
        page.get_by_role("link", name="Change one value").click()
        expect(page.get_by_text("curl -i -X PATCH")).to_be_visible()

    assert list_layout_problems(context.new_page(), f"{live_server.url}/api/docs/", "api-docs", prepare=open_job) == {}
