"""Tests with a real browser and a live server, which can save screenshots."""

import os
import re
from collections.abc import Callable, Generator, Iterator, Sequence
from pathlib import Path
from typing import Any

import pytest
from axe_playwright_python.base import AXE_SCRIPT
from django.conf import settings
from django.test import Client
from playwright.sync_api import Browser, BrowserContext, Error, Page, expect, sync_playwright
from pytest_django.live_server_helper import LiveServer

from registry.models import Person
from tests import states
from tests.programs import skip_without
from tests.support import command

# Playwright runs an event loop in this thread. Without this setting, Django would refuse synchronous database calls.
os.environ["DJANGO_ALLOW_ASYNC_UNSAFE"] = "1"
PROJECT = Path(__file__).resolve().parents[2]
# Allow for slow responses on a busy machine.
expect.set_options(timeout=20_000)
PICTURES = Path(os.environ.get("ARTIFACTS", PROJECT / "var" / "pictures"))
ARE_PICTURES_WANTED = bool(os.environ.get("ARTIFACTS"))
WIDE, NARROW = {"width": 1440, "height": 900}, {"width": 390, "height": 844}
REDUCED_MOTION = {"reduced_motion": "reduce"}
"""Disables smooth scrolling, which would move elements away from the mouse."""
ACCESSIBILITY = Path(__file__).with_name("accessibility.js").read_text(encoding="utf-8")
FEWER_PROCESSES = (
    *("--disable-gpu", "--in-process-gpu", "--disable-site-isolation-trials"),
    "--js-flags=--max-optimized-bytecode-size=0,--single-threaded-gc,--min-semi-space-size=32",
)
"""Pages live for a second here, which is too short for helper processes and optimizing compilers to pay off."""
POSITION_REVIEW_BAR = "position => document.querySelector('.review-bar')?.style.setProperty('position', position)"
SCROLL_TO = "([left, top]) => scrollTo({left, top, behavior: 'instant'})"
RULES = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa"]


@pytest.fixture(scope="package")
def browser() -> Iterator[Browser]:
    """A browser for this package's tests. While it is open, no other event loop can run in this thread."""
    path = command.browser()
    if path is None:
        skip_without("chromium")
    with sync_playwright() as playwright:
        flags = ["--no-sandbox", "--disable-dev-shm-usage", "--disable-background-networking"]
        browser = playwright.chromium.launch(executable_path=path, args=[*flags, *FEWER_PROCESSES])
        yield browser
        browser.close()


@pytest.fixture
def context(browser: Browser, live_server: object) -> Iterator[BrowserContext]:
    """A browser context for one user. The test fails if a page logs an error."""
    with WatchedContext(browser) as context:
        yield context


class WatchedContext:
    """A browser context that collects console errors and failed requests. There must be none at the end."""

    def __init__(self, browser: Browser, **options: object) -> None:
        self.context = browser.new_context(viewport=WIDE, **REDUCED_MOTION | options)  # type: ignore[arg-type]
        self.errors: list[str] = []
        self.context.on("console", lambda message: self.record_error(message.text) if message.type == "error" else None)
        self.context.on("weberror", lambda error: self.errors.append(str(error.error)))

    def record_error(self, message: str) -> None:
        """Collect an error. Ignores 4xx responses, which are expected for invalid input.

        When a page is left, its requests are cancelled, which htmx reports twice.
        """
        if message.startswith("htmx:sendAbort"):
            self.errors = [error for error in self.errors if not error.startswith("htmx:afterRequest")]
        elif "the server responded with a status of 4" not in message:
            self.errors.append(message)

    def __enter__(self) -> BrowserContext:
        return self.context

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        self.context.close()
        if kind is None:
            assert self.errors == []


def give_session(context: BrowserContext, username: str, url: str) -> None:
    """Sign a user in without the sign-in page, which saves two page loads. test_signed_out uses the page."""
    client = Client()
    client.force_login(Person.objects.get(username=username))
    name = settings.SESSION_COOKIE_NAME
    context.add_cookies([{"name": name, "value": client.cookies[name].value, "url": url}])


@pytest.fixture
def demo(transactional_db: None) -> None:
    """The data of the demo, as loaded by `make run`."""
    states.restore_demo()


@pytest.fixture
def visit(browser: Browser, demo: None, live_server: LiveServer) -> Iterator[Callable[..., Page]]:
    """`visit("ann")` returns an empty page in a new browser context in which ann is signed in."""
    windows: list[WatchedContext] = []

    def open_page(name: str, **options: Any) -> Page:
        window = WatchedContext(browser, base_url=live_server.url, **options)
        windows.append(window)
        give_session(window.context, name, live_server.url)
        return window.context.new_page()

    yield open_page
    for window in windows:
        window.__exit__(None)


@pytest.fixture
def picture() -> Callable[[Page, str], None]:
    """`picture(page, "review")` saves a screenshot of the full page, if ARTIFACTS is set."""
    return take_picture if ARE_PICTURES_WANTED else lambda page, name: None


def take_picture(page: Page, name: str) -> None:
    PICTURES.mkdir(parents=True, exist_ok=True)
    path = PICTURES / f"{name}.png"
    try:
        page.screenshot(path=path, full_page=True)
    except Error as error:
        # On a busy machine, the browser occasionally fails to capture a frame. Try again.
        if "Unable to capture screenshot" not in str(error):
            raise
        page.wait_for_timeout(500)
        page.screenshot(path=path, full_page=True)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(item: pytest.Item, call: pytest.CallInfo[None]) -> Generator[None, Any, Any]:
    """Add the content of all open pages to the report of a failed test, and save a screenshot of each."""
    report = yield
    browser = getattr(item, "funcargs", {}).get("browser")
    if report.when == "call" and report.failed and browser:
        pages = [page for context in browser.contexts for page in context.pages]
        for number, page in enumerate(pages, 1):
            report.sections.append((f"Page {number}: {page.url}", describe_page(page, f"failed-{item.name}-{number}")))
    return report


def describe_page(page: Page, name: str) -> str:
    try:
        snapshot = page.locator("body").aria_snapshot(timeout=2_000)
        take_picture(page, re.sub(r"[^\w.-]+", "-", name))
    except Error as error:
        return f"It could not be read: {error}"
    return f"{snapshot[:6_000]}\n(pictures are in {PICTURES})"


@pytest.fixture(scope="session")
def violations() -> Callable[..., list[str]]:
    """Return axe's violations on a page, one per line. Without `rules`, only checks colour contrast."""
    judged: set[str] = set()

    def find_violations(page: Page, rules: Sequence[str] = RULES) -> list[str]:
        if not page.evaluate("'axe' in window"):
            page.evaluate(AXE_SCRIPT)
        # A link that happens to be scrolled behind the review's sticky bar would count as too small.
        page.evaluate(POSITION_REVIEW_BAR, "static")
        # So would one behind the top bar.
        position = page.evaluate("[scrollX, scrollY]")
        page.evaluate(SCROLL_TO, [0, 0])
        problems, passed = page.evaluate(ACCESSIBILITY, {"rules": rules, "judged": list(judged)})
        page.evaluate(POSITION_REVIEW_BAR, "")
        page.evaluate(SCROLL_TO, position)
        judged.update(passed)
        return list(problems)

    return find_violations


@pytest.fixture
def list_page_problems(violations: Callable[[Page], list[str]]) -> Callable[[Page], list[str]]:
    """Return axe's violations on a page, and visible layout errors."""

    def find_problems(page: Page) -> list[str]:
        problems = violations(page)
        if page.evaluate("document.documentElement.scrollWidth > document.documentElement.clientWidth"):
            problems.append("the page scrolls sideways")
        if page.evaluate("[...document.querySelectorAll('dialog:not([open])')].some((each) => each.checkVisibility())"):
            problems.append("a dialog shows that nobody opened")
        return problems

    return find_problems


@pytest.fixture
def list_layout_problems(
    picture: Callable[[Page, str], None],
    list_page_problems: Callable[[Page], list[str]],
    violations: Callable[..., list[str]],
) -> Callable[..., dict[str, list[str]]]:
    """Return a function that lists the errors of a page by layout: wide and narrow, light and dark.

    `prepare` is called on the page before it is checked.
    """

    def check_page(
        page: Page, path: str, name: str, *, prepare: Callable[[Page], None] | None = None, status: int = 200
    ) -> dict[str, list[str]]:
        problems_by_layout = {}
        for width, size in (("wide", WIDE), ("narrow", NARROW)):
            page.set_viewport_size(size)  # type: ignore[arg-type]
            page.emulate_media(color_scheme="light")
            # Reload the page if `prepare` changed it, because the changes may not fit the other width.
            if width == "wide" or prepare:
                response = page.goto(path)
                assert response is not None
                assert response.status == status, f"{path} answered {response.status}"
            else:
                # The page's scripts only hear of the new width with the next frame.
                page.evaluate("new Promise(requestAnimationFrame)")
            # A page that opens at a field scrolls by a varying distance, and the top bar would cover other controls.
            page.evaluate(
                "document.fonts.ready.then(() => scrollTo(0, 0)).then(() => new Promise(requestAnimationFrame))"
            )
            if prepare:
                prepare(page)
            picture(page, f"{name}-{width}-light")
            problems_by_layout[f"{name}, {width}"] = list_page_problems(page)
            page.emulate_media(color_scheme="dark")
            picture(page, f"{name}-{width}-dark")
            problems_by_layout[f"{name}, {width} and dark"] = violations(page, rules=[])
        return {layout: problems for layout, problems in problems_by_layout.items() if problems}

    return check_page
