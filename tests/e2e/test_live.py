"""The live status page, releases and overrides in a real browser: accessible, updated automatically, and usable without
scripts.
"""

import re
from collections.abc import Callable
from typing import Any
from urllib.parse import urlsplit

import pytest
from playwright.sync_api import Browser, Page, expect

from registry.demo import files
from registry.demo.live import report_instances
from registry.models import Environment, Integration, Override, Person
from registry.releases import releases
from tests.e2e.conftest import WatchedContext
from tests.fleet import Fleet

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]
LIVE = "/integrations/orders-to-payments/live/"
PAGES = {
    "problems": "/problems/",
    "live": LIVE,
    "live-promoted": f"{LIVE}?environment=belgium",
    "live-overridden": "/integrations/orders-to-stock/live/",
    "changes": "/integrations/orders-to-payments/changes/",
    "release-diff": f"{LIVE}diff/?environment=production&to=3",
    "release-diff-whole": f"{LIVE}diff/?environment=production&to=3&show=all",
    "release": f"{LIVE}release/?environment=belgium",
    "roll-back": f"{LIVE}roll-back/?environment=production&to=2",
    "override": "/integrations/orders-to-stock/live/overrides/{running}/",
    "override-over": "/integrations/vans-to-app/live/overrides/{over}/",
    "environments": "/environments/",
    "home": "/",
}
ON_CALL = {"override-new": f"{LIVE}override/?environment=production", "live-on-call": LIVE}
ARCHITECT = {"live-change": f"{LIVE}change/?environment=production"}


@pytest.mark.long("accessibility")
def test_every_page_is_accessible_and_fits(
    visit: Callable[..., Page], list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    zoe, ops = visit("zoe"), visit("ops")
    report_instances(files.load_live_config())
    keys = {"running": Override.objects.running().get().pk, "over": Override.objects.to_review().get().pk}
    problems: dict[str, list[str]] = {}
    for page, addresses in ((zoe, PAGES), (ops, ON_CALL), (visit("ann"), ARCHITECT)):
        for name, address in addresses.items():
            problems |= list_layout_problems(page, address.format(**keys), name)
    assert problems == {}


def test_board_refreshes_automatically_except_while_focused(visit: Callable[..., Page]) -> None:
    page = visit("zoe")
    report_instances(files.load_live_config())
    page.goto(LIVE)
    expect(page.locator("#uptake")).to_contain_text(re.compile(r"1 of \d+ instances? uses 1\.1"))
    payments = Integration.objects.select_related("in_force").get(slug="orders-to-payments")
    production = Environment.objects.get(slug="production")
    first = payments.revisions.get(major=1, minor=0)
    # While an element of the board has the focus, the board isn't updated.
    page.get_by_role("link", name="Refresh").focus()
    releases.publish(first, production, by=Person.objects.get(username="zoe"))
    page.wait_for_timeout(6_000)
    expect(page.locator("#uptake h2")).to_contain_text("1.1")
    page.evaluate("document.activeElement.blur()")
    expect(page.locator("#uptake h2")).to_contain_text("1.0", timeout=12_000)
    expect(page.get_by_text("The newest approved version is 1.1.")).to_be_visible()


def test_override_is_started_and_ended_from_the_board(
    visit: Callable[..., Page], picture: Callable[[Page, str], None]
) -> None:
    page = visit("ops")
    page.goto(LIVE)
    page.get_by_text("Override", exact=True).click()
    page.get_by_role("link", name="Other values…").click()
    page.get_by_label("Max retries").fill("40")
    page.get_by_label("Reason").fill("The bank answers slowly")
    page.get_by_role("button", name="Override Production now").click()
    expect(page.get_by_text("Is more than 10. Write 10 or less.").first).to_be_visible()
    picture(page, "override-refused")
    page.get_by_label("Max retries").fill("0")
    expect(page.get_by_text("With the override.")).to_be_visible()
    page.get_by_label("Force open").check()
    page.get_by_role("button", name="Override Production now").click()
    expect(page.get_by_text("Production is overridden until")).to_be_visible()
    expect(page.locator(".is-overridden").first).to_contain_text("overridden, was 2")
    page.get_by_role("button", name="End override").click()
    expect(page.get_by_text("1.1 is live again in Production")).to_be_visible()
    expect(page.locator(".is-overridden")).to_have_count(0)
    page.goto("/problems/?source=overrides")
    page.get_by_role("link", name="Override of Orders to payments").first.click()
    expect(page.get_by_role("main")).to_contain_text("payments-api: is forced open")
    expect(page.get_by_text("needs a follow-up review")).to_be_visible()


def test_override_is_extended(
    visit: Callable[..., Page], list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    page = visit("ops")
    page.goto(LIVE)
    page.get_by_text("Override", exact=True).click()
    page.get_by_role("link", name="Stop retries").click()
    page.locator("[name=reason]").fill("The bank is overloaded")
    page.get_by_role("button", name="Stop retries").click()
    page.get_by_role("link", name="Extend…").click()
    path = urlsplit(page.url).path
    assert list_layout_problems(page, path, "override-extend") == {}
    page.get_by_label("How long from now").select_option("480")
    page.get_by_role("button", name="Extend").click()
    expect(page.get_by_text("The override in Production is extended until")).to_be_visible()
    assert list_layout_problems(page, path.removesuffix("extend/"), "override-extended") == {}
    expect(page.get_by_role("region", name="Extensions")).to_contain_text("The bank is overloaded")


def test_without_scripts_a_release_is_rolled_back(live_server: Any, browser: Browser, demo: None) -> None:
    with WatchedContext(browser, java_script_enabled=False) as context:
        page = context.new_page()
        page.goto(f"{live_server.url}/sign-in/")
        page.get_by_label("Username").fill("zoe")
        page.get_by_label("Password").fill(files.load_password())
        page.get_by_role("button", name="Sign in").click()
        page.goto(f"{live_server.url}{LIVE}")
        page.get_by_role("link", name="Refresh").click()
        page.get_by_role("link", name="Roll back…").click()
        expect(page.locator(".change-effect", has_text="Worst-case time per call")).to_be_visible()
        page.get_by_label("Reason").fill("Payments is overloaded")
        page.get_by_role("button", name="Roll back to 1.0").click()
        expect(page.get_by_text("1.0 is live again in Production")).to_be_visible()


def test_a_rollout_is_started_and_rolled_back(
    visit: Callable[..., Page], list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    page, fleet = visit("zoe"), Fleet(Person.objects.get(username="zoe"))
    release = f"{LIVE}release/?environment=production"
    problems = list_layout_problems(
        page,
        release,
        "rollout-new",
        prepare=lambda current_page: current_page.get_by_role("radio", name="Gradually").dispatch_event("click"),
    )
    page.get_by_label("Share of instances").fill("50")
    page.get_by_role("button", name="Release 1.1").click()
    page.wait_for_url("**/rollouts/*/")
    rollout = urlsplit(page.url).path
    fleet.call()
    fleet.call(failures=3)
    problems |= list_layout_problems(page, LIVE, "live-rollout") | list_layout_problems(page, rollout, "rollout")
    page.get_by_role("button", name="Roll back").click()
    expect(page.get_by_role("heading", name="Rolled back")).to_be_visible()
    assert problems == {}
