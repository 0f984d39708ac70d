"""Takes the pictures of the README and the guides from a fresh demo: `make pictures`."""

import argparse
import contextlib
import io
import tempfile
from dataclasses import dataclass
from pathlib import Path

from PIL import Image
from playwright.sync_api import Browser, Page, expect, sync_playwright

from registry.demo import files
from server.places import PROJECT
from tests.running_demo import run_demo
from tests.support import command

FOLDER = PROJECT / "docs" / "images"
WIDTH, COLORS = 1_440, 256
PAYMENTS = "/integrations/orders-to-payments"


@dataclass(frozen=True)
class Picture:
    name: str
    username: str
    path: str
    link: str = ""
    """A link to follow on that page."""
    height: int = 760


OUTAGE = Picture("problems", "ops", "/problems/")
HEALTHY = (
    Picture("overview", "ann", f"{PAYMENTS}/", height=860),
    Picture("map", "ann", "/landscape/", height=900),
    Picture("editor", "ann", "/integrations/delivery-slots/design/?edit=overview"),
    Picture("history", "ann", f"{PAYMENTS}/changes/"),
    Picture("review", "ivy", "/integrations/shop-to-catalogue/review/"),
    Picture("teams", "ivy", "/teams/", height=600),
    Picture("access", "ivy", "/people/#access"),
    Picture("people", "ivy", "/people/"),
    Picture("live-settings", "ops", f"{PAYMENTS}/live/"),
    Picture("dead-letters", "ops", "/dead-letters/", link="orders.delivered.dead"),
    Picture("observations", "ann", "/problems/?source=differences", height=640),
)
PICTURES = (*HEALTHY, OUTAGE)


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
        pages = {username: sign_in(browser, url, username) for username in {picture.username for picture in PICTURES}}
        pages["ops"].goto(f"{PAYMENTS}/live/")
        expect(pages["ops"].locator("#board")).to_contain_text("2 up to date", timeout=90_000)
        wait_for_observations(pages["ann"])
        for picture in HEALTHY:
            take(pages[picture.username], picture)
        take_outage(pages["ops"])


def take_outage(page: Page) -> None:
    page.goto("/demo/")
    page.get_by_role("button", name="Fails with 500").click()
    page.wait_for_timeout(45_000)
    take(page, OUTAGE)
    page.goto("/demo/")
    page.get_by_role("form", name="Payment service").get_by_role("button", name="Works").click()


def wait_for_observations(page: Page) -> None:
    """Wait until the demo's Prometheus has counted enough calls."""
    for _ in range(90):
        page.goto("/problems/?source=differences")
        if page.get_by_text("Load above the expected").count():
            return
        page.wait_for_timeout(5_000)
    raise SystemExit("The demo observes nothing. Its page Problems says why.")


def sign_in(browser: Browser, url: str, username: str) -> Page:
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
    page.wait_for_load_state("networkidle")
    path = FOLDER / f"{picture.name}.png"
    screenshot = Image.open(io.BytesIO(page.screenshot())).convert("RGB")
    screenshot.quantize(COLORS, Image.Quantize.MEDIANCUT, dither=Image.Dither.NONE).save(path, optimize=True)
    print(f"{path.relative_to(PROJECT)}: {path.stat().st_size // 1_000} kB")


if __name__ == "__main__":
    main()
