"""Takes the pictures of the README and the manual from a fresh demo and an empty registry: `make pictures`."""

import argparse
import contextlib
import io
import re
import tempfile
from dataclasses import dataclass
from pathlib import Path

from PIL import Image
from playwright.sync_api import Browser, Page, expect, sync_playwright

from registry.demo import files
from server.places import PROJECT
from tests.e2e.writing import Author
from tests.running_demo import run_demo, stop
from tests.server.supervised import Registry
from tests.support import command

FOLDER = PROJECT / "docs" / "images"
WIDTH, COLORS = 1_440, 256
PAYMENTS = "/integrations/orders-to-payments"
RETRIES = "contracts.0.policy.retry"
FIRST_PASSWORD = "correct horse battery"


@dataclass(frozen=True)
class Picture:
    name: str
    username: str
    path: str
    link: str = ""
    """A link to follow on that page."""
    height: int = 760
    value: str = ""
    """The address of a value of the document to click."""


OUTAGE = Picture("problems", "ops", "/problems/")
REVIEW = Picture("review", "cora", f"{PAYMENTS}/review/", height=812)
HEALTHY = (
    Picture("overview", "ann", f"{PAYMENTS}/", height=860),
    Picture("charts", "ann", f"{PAYMENTS}/monitoring/charts/?period=month", height=860),
    Picture("map", "ann", "/landscape/", height=1_040),
    Picture("system", "ann", "/systems/order-service/"),
    Picture("editor", "ann", "/integrations/delivery-slots/design/", value="overview.impact_if_down"),
    Picture("writing", "ann", f"{PAYMENTS}/design/", value=f"{RETRIES}.max_retries", height=940),
    Picture("history", "ann", f"{PAYMENTS}/changes/"),
    Picture("teams", "ivy", "/teams/", height=600),
    Picture("access", "ivy", "/people/#access"),
    Picture("people", "ivy", "/people/"),
    Picture("person", "ivy", "/people/", link="Ivy Brandt", height=900),
    Picture("production-access", "audrey", "/people/production/"),
    Picture("live-settings", "ops", f"{PAYMENTS}/live/"),
    Picture("dead-letters", "ops", "/dead-letters/", link="orders.delivered.dead"),
    Picture("redrive", "ops", "/dead-letters/1/?search=UnknownTenantException", link="Redrive"),
    Picture("observations", "ann", "/problems/?source=differences", height=640),
)
PICTURES = (*HEALTHY, REVIEW, OUTAGE)
FIRST_STEPS = ("first-set-up", "first-new", "template", "first-draft", "first-submit", "first-token")
"""The pictures of an empty registry, on the way to its first token."""
NAMES = {picture.name for picture in PICTURES} | set(FIRST_STEPS)


def main() -> None:
    parser = argparse.ArgumentParser(prog="make pictures", description=__doc__)
    parser.add_argument("--url", help="a demo that already runs")
    url = parser.parse_args().url
    with contextlib.ExitStack() as stack:
        if url is None:
            folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="pictures-"))
            url = stack.enter_context(run_demo(Path(folder), copy_tables=False))
        playwright = stack.enter_context(sync_playwright())
        browser = playwright.chromium.launch(executable_path=command.browser(), args=["--no-sandbox"])
        take_first_steps(browser)
        pages = {
            username: open_demo_as(browser, url, username) for username in {picture.username for picture in PICTURES}
        }
        pages["ops"].goto(f"{PAYMENTS}/live/")
        expect(pages["ops"].locator("#uptake")).to_contain_text("2 of 2 instances", timeout=90_000)
        wait_for_observations(pages["ann"])
        for picture in HEALTHY:
            take(pages[picture.username], picture)
        take_review(pages["ann"], pages["cora"])
        take_outage(pages["ops"])


def take_first_steps(browser: Browser) -> None:
    with tempfile.TemporaryDirectory(prefix="pictures-") as folder:
        registry = Registry(Path(folder))
        try:
            invitation = re.findall(r"http://\S+/sign-in/invitation/\S+", registry.start())[0]
            page = browser.new_page(color_scheme="light", reduced_motion="reduce")
            page.set_viewport_size({"width": WIDTH, "height": 860})
            page.goto(invitation)
            follow_first_steps(page)
        finally:
            stop(registry)


def follow_first_steps(page: Page) -> None:
    page.get_by_label("Your full name").fill("Ada Adams")
    page.get_by_label("New password", exact=True).fill(FIRST_PASSWORD)
    page.get_by_label("Alone, for trying it out").check()
    save(page, "first-set-up")
    page.get_by_role("button", name="Set up").click()

    page.get_by_role("combobox", name="Consumer", exact=True).fill("Web shop")
    page.get_by_role("combobox", name="Provider", exact=True).fill("Payments")
    page.get_by_label("Consumer's team").fill("Shop")
    page.locator("#address").fill("http://127.0.0.1:9000")
    page.get_by_label("Criticality").select_option("high")
    page.set_viewport_size({"width": WIDTH, "height": 980})
    save(page, "first-new")
    page.set_viewport_size({"width": WIDTH, "height": 860})
    page.get_by_role("button", name="Create draft").click()

    page.get_by_text("Back to the draft").click()
    save(page, "template")
    scroll_to_block(page, RETRIES)
    Author(page).write("contracts.0.policy.timeouts.total_ms", "3 s")
    Author(page).finish()
    page.locator('[id="block-contracts.0.policy.circuit_breaker"] .offer summary').click()
    save(page, "first-draft")
    page.get_by_text("Submit…").first.click()

    page.get_by_label("Confirm with your password").fill(FIRST_PASSWORD)
    save(page, "first-submit")
    page.get_by_role("button", name="Sign and approve alone").click()

    page.get_by_role("button", name="Issue a token").click()
    expect(page.get_by_text("Copy it now")).to_be_visible()
    save(page, "first-token")


def take_review(author_page: Page, reviewer_page: Page) -> None:
    """Submit the change of the README's tour, and show it to its first reviewer."""
    author_page.goto(f"{PAYMENTS}/design/")
    Author(author_page).write(f"{RETRIES}.max_retries", "1")
    Author(author_page).finish()
    author_page.get_by_text("Submit…").first.click()
    author_page.get_by_label("What changed, and why").fill("A second retry keeps customers waiting at the checkout.")
    with author_page.expect_navigation():
        author_page.get_by_role("button", name="Sign and submit").click()
    take(reviewer_page, REVIEW)


def take_outage(page: Page) -> None:
    page.goto("/demo/")
    page.get_by_role("button", name="Fails with 500").click()
    page.wait_for_timeout(100_000)  # until its alerts fire
    take(page, OUTAGE)
    page.goto("/demo/")
    page.get_by_role("form", name="Payment service").get_by_role("button", name="Works").click()


def wait_for_observations(page: Page) -> None:
    """Wait until the demo's Prometheus has counted enough calls."""
    for _ in range(90):
        page.goto("/problems/?source=differences")
        if page.get_by_text("More load than expected").count():
            return
        page.wait_for_timeout(5_000)
    raise SystemExit("The demo observes nothing. Its page Problems says why.")


def open_demo_as(browser: Browser, url: str, username: str) -> Page:
    page = browser.new_page(base_url=url, color_scheme="light", reduced_motion="reduce")
    page.goto("/sign-in/")
    page.get_by_label("Username").fill(username)
    page.get_by_label("Password").fill(files.load_password())
    page.get_by_role("button", name="Sign in", exact=True).click()
    return page


def take(page: Page, picture: Picture) -> None:
    page.set_viewport_size({"width": WIDTH, "height": picture.height})
    response = page.goto(picture.path)
    if not (response and response.ok):
        raise SystemExit(f"{picture.path} doesn't open for {picture.username}.")
    if picture.link:
        page.get_by_role("link", name=picture.link).first.click()
    if picture.value:
        Author(page).open(picture.value).select_text()
        scroll_to_block(page, picture.value)
    save(page, picture.name)


def scroll_to_block(page: Page, address: str) -> None:
    """Scroll until the block is near the top, below the page's fixed header."""
    Author(page).find_block(address).evaluate("element => scrollBy(0, element.getBoundingClientRect().top - 140)")


def save(page: Page, name: str) -> None:
    page.mouse.move(0, 0)
    page.wait_for_load_state("networkidle")
    path = FOLDER / f"{name}.png"
    screenshot = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    screenshot.quantize(COLORS, Image.Quantize.MEDIANCUT, dither=Image.Dither.NONE).save(path, optimize=True)
    print(f"{path.relative_to(PROJECT)}: {path.stat().st_size // 1_000} kB")


if __name__ == "__main__":
    main()
