"""Printed pages."""

import subprocess
from pathlib import Path
from typing import Any

import pytest
from playwright.sync_api import BrowserContext, Page

from registry.models import Integration, Person
from tests.e2e.sessions import open_as
from tests.programs import find_program

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
PAGES = {"A4": (595, 842), "Letter": (612, 792)}


def print_pages(page: Page, size: str, to: Path) -> list[str]:
    """Return the text of each printed page."""
    page.pdf(path=to, format=size)
    reader = find_program("pdftotext")
    text = subprocess.run([reader, "-layout", to, "-"], check=True, capture_output=True, text=True).stdout
    return text.split("\f")[:-1]


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("size", PAGES)
def test_each_printed_page_shows_name_version_hash_and_page_number(
    live_server: Any, context: BrowserContext, approved: Integration, ann: Person, tmp_path: Path, size: str
) -> None:
    assert approved.current is not None
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/")
    first, *others = print_pages(page, size, tmp_path / "record.pdf")
    assert others
    for number, text in enumerate([first, *others], 1):
        assert f"sha256 {approved.current.content_hash}" in text
        assert f"{number} of {len(others) + 1}" in text
    for text in others:
        assert " ".join(text.split("\n")[0].split()) == "Orders to payments Version 1.0 · Approved"
    full_text = "\n".join([first, *others])
    assert full_text.index("Error handling") < full_text.index("Retries and timeouts")
    assert "Response 201" in full_text
    assert "Contents" not in full_text and "Sign out" not in full_text


@pytest.mark.django_db(transaction=True)
def test_print_layout_is_light_unfolded_and_fits_diagrams(
    live_server: Any, context: BrowserContext, approved: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/")
    page.emulate_media(media="print", color_scheme="dark")
    page.set_viewport_size({"width": 680, "height": 900})
    assert page.evaluate("getComputedStyle(document.body).color") == "rgb(26, 29, 33)"
    cut = "[...document.querySelectorAll('.diagram')].filter(each => each.scrollWidth > each.clientWidth + 1).length"
    assert page.evaluate(cut) == 0
    page.evaluate("dispatchEvent(new Event('beforeprint'))")
    assert page.locator("details.fold:not([open]):visible").count() == 0
    assert page.locator("nav:visible, .actions:visible, footer:visible").count() == 0


@pytest.mark.django_db(transaction=True)
def test_html_export_opens_without_the_registry(
    live_server: Any, context: BrowserContext, approved: Integration, ann: Person, tmp_path: Path
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/integrations/orders-to-payments/design/")
    page.locator("summary", has_text="Export").click()
    with page.expect_download() as download:
        page.get_by_role("link", name="Download Web page").click()
    file = tmp_path / download.value.suggested_filename
    download.value.save_as(file)
    requested_urls: list[str] = []
    page.on("request", lambda request: requested_urls.append(request.url))
    page.goto(file.as_uri())
    assert requested_urls == [file.as_uri()]
    assert page.get_by_role("heading", name="3.1 Integration: payments-api").is_visible()
    assert page.locator("svg[role=img]").first.is_visible()
    assert "1 of" in print_pages(page, "A4", tmp_path / "file.pdf")[0]
