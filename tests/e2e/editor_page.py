"""Opens the editor, and reads what it has saved."""

import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page
from pytest_django.live_server_helper import LiveServer

from registry.authoring import integrations
from registry.models import Integration, Revision
from tests import sample_data
from tests.e2e.conftest import WatchedContext, give_session

DESIGN = "/integrations/orders-to-payments/design/"
YAML = "/integrations/orders-to-payments/edit/yaml/"


@pytest.fixture
def draft(transactional_db: None) -> Revision:
    """A complete draft, with the two architects ann and ben."""
    people = {name: sample_data.create_person(name, name.title()) for name in ("cora", "paul", "ivy")}
    ada = sample_data.create_person("ada", "Ada Adams", group="administrators")
    sample_data.create_catalog(by=ada, **people)
    ann = sample_data.create_person("ann", "Ann Archer", group="lead-architects")
    sample_data.create_person("ben", "Ben Osei", group="lead-architects")
    document = sample_data.build_document()
    integration = integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)
    assert integration.current is not None
    return integration.current


@pytest.fixture
def visit(browser: Browser, draft: Revision, live_server: LiveServer) -> Iterator[Callable[..., Page]]:
    """`visit("ann", "overview")` returns a page in a new browser context in which ann has opened that block."""
    windows: list[WatchedContext] = []

    def open_section(name: str, section: str, serve_static: Any = None, **options: Any) -> Page:
        window = WatchedContext(browser, base_url=live_server.url, **options)
        windows.append(window)
        give_session(window.context, name, live_server.url)
        page = window.context.new_page()
        if serve_static:
            page.route("**/static/**", serve_static)
        page.goto(YAML if section == "yaml" else f"{DESIGN}?edit={section}" if section else DESIGN)
        return page

    yield open_section
    for window in windows:
        # Ignore the errors of connections and sessions that were interrupted on purpose.
        window.errors = [error for error in window.errors if not re.search("net::ERR_|Error Code 401", error)]
        window.__exit__(None)


def load_document() -> dict[str, Any]:
    current = Integration.objects.select_related("current").get(slug="orders-to-payments").current
    assert current is not None
    return dict(current.document)


def find_status(page: Page) -> Locator:
    return page.locator("#save-state, #state")


SAVED = re.compile(r"^Saved")
