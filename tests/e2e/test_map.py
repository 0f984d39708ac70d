"""The map by mouse, by keyboard and without scripts."""

from collections.abc import Callable
from typing import Any

import pytest
from playwright.sync_api import Browser, BrowserContext, Page, expect

from registry.authoring import integrations, surveys
from registry.models import Integration, Person
from tests.console.catalog.sample_records import EVENTS, create_call
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as
from tests.reporting import report_minutes

pytestmark = [pytest.mark.browser, pytest.mark.long("browser")]


@pytest.fixture
def mapped_integration(approved: Integration, ann: Person) -> Integration:
    """The integration "Orders to payments" in force, and a draft of an event-based integration from orders to mails."""
    return integrations.create(name="Orders to mail", slug="orders-to-mail", document=EVENTS, by=ann)


@pytest.mark.django_db(transaction=True)
def test_user_finds_the_dependents_of_a_system(
    live_server: Any,
    context: BrowserContext,
    mapped_integration: Integration,
    ann: Person,
    picture: Callable[[Page, str], None],
    violations: Callable[[Page], list[str]],
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.keyboard.press("g")
    page.keyboard.press("m")
    page.wait_for_url("**/landscape/")
    expect(page.get_by_role("link", name="Map", exact=True)).to_have_attribute("aria-current", "page")
    assert violations(page) == []
    picture(page, "map")
    page.get_by_label("What depends on").fill("payment-service")
    page.get_by_role("button", name="Show", exact=True).click()
    expect(page.get_by_role("heading", name="What depends on Payment Service")).to_be_visible()
    expect(page.get_by_role("complementary")).to_contain_text("mail-service through Order Service")
    assert violations(page) == []
    picture(page, "map-blast-radius")
    page.locator(".map-place[data-place='order-service'] a").click()
    expect(page.get_by_role("region", name="Selection")).to_contain_text("Orders to payments Not measured")
    assert violations(page) == []
    page.get_by_role("link", name="Open the system").click()
    page.wait_for_url("**/systems/order-service/")


@pytest.mark.django_db(transaction=True)
def test_the_map_is_zoomed_and_dragged_and_a_drag_follows_no_link(
    live_server: Any, context: BrowserContext, mapped_integration: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.set_viewport_size({"width": 700, "height": 500})
    page.goto(f"{live_server.url}/landscape/")
    frame, svg = page.locator(".map-frame"), page.locator("svg.map").first

    def get_width() -> float:
        return float(svg.get_attribute("width") or 0)

    before = get_width()
    for _ in range(4):
        page.get_by_role("button", name="Zoom in").click()
    assert get_width() > 2 * before
    frame.focus()
    page.keyboard.press("-")
    page.keyboard.press("0")
    assert get_width() < 1.2 * before
    for _ in range(5):
        page.keyboard.press("+")
    box = page.locator(".map-place").first.bounding_box()
    assert box
    scroll_left = frame.evaluate("frame => frame.scrollLeft")
    page.locator(".map-place").first.hover(force=True)
    page.mouse.down()
    page.mouse.move(box["x"] - 150, box["y"] + 5, steps=6)
    page.mouse.up()
    assert frame.evaluate("frame => frame.scrollLeft") != scroll_left
    expect(page).to_have_url(f"{live_server.url}/landscape/")


@pytest.mark.django_db(transaction=True)
def test_focused_system_highlights_its_lines_and_shows_the_rest(
    live_server: Any, context: BrowserContext, mapped_integration: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/landscape/")
    page.locator(".map-place[data-place='payment-service'] a").focus()
    expect(page.locator(".map-line.is-lit")).to_have_count(1)
    page.locator(".map-place[data-place='order-service'] a").focus()
    expect(page.locator(".map-line.is-lit")).to_have_count(2)
    page.keyboard.press("Tab")
    expect(page.locator(".map-place[data-place='payment-service'] a")).to_be_focused()
    expect(page.get_by_role("region", name="Selection")).to_contain_text("Order Service calls Payment Service REST")
    page.locator(".map-panel").focus()
    expect(page.locator(".map-line.is-lit")).to_have_count(1)
    page.keyboard.press("Escape")
    expect(page.locator(".map.has-lit")).to_have_count(0)


@pytest.mark.django_db(transaction=True)
def test_line_with_several_integrations_opens_their_list(
    live_server: Any, context: BrowserContext, mapped_integration: Integration, ann: Person
) -> None:
    integrations.create(name="Mails again", slug="mails-again", document=EVENTS, by=ann)
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.goto(f"{live_server.url}/landscape/")
    page.locator(".map-line[data-from='order-service'] a[href^='#line']").focus()
    page.keyboard.press("Enter")
    panel = page.get_by_role("region", name="Selection")
    expect(panel.get_by_role("listitem")).to_contain_text(["Mails again", "Orders to mail"])
    expect(panel).to_be_focused()
    page.keyboard.press("Escape")
    expect(panel).to_be_hidden()
    expect(page.locator(".map-line[data-from='order-service'] a[href^='#line']")).to_be_focused()


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_map_works_without_javascript_on_a_narrow_screen(
    live_server: Any,
    browser: Browser,
    mapped_integration: Integration,
    ann: Person,
    scheme: str,
    picture: Callable[[Page, str], None],
) -> None:
    with WatchedContext(browser, java_script_enabled=False, color_scheme=scheme) as context:
        page = context.new_page()
        page.set_viewport_size({"width": 390, "height": 844})
        open_as(page, live_server.url, ann)
        page.goto(f"{live_server.url}/landscape/?system=payment-service")
        expect(page.locator("svg.map").first).to_be_visible()
        expect(page.get_by_role("complementary")).to_contain_text("Order Service")
        expect(page.locator(".map-tools")).to_be_hidden()
        page.get_by_text("The map as a list").click()
        expect(page.locator("#lines ul")).to_be_visible()
        picture(page, f"map-narrow-{scheme}")


@pytest.mark.django_db(transaction=True)
def test_the_map_opens_legibly_and_has_only_names_and_states(
    live_server: Any, context: BrowserContext, mapped_integration: Integration, ann: Person
) -> None:
    page = context.new_page()
    open_as(page, live_server.url, ann)
    page.set_viewport_size({"width": 320, "height": 400})
    page.goto(f"{live_server.url}/landscape/")
    frame = page.locator(".map-frame")
    sizes = frame.locator("text").evaluate_all(
        "texts => texts.map(text => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a)"
    )
    assert min(sizes) >= 11
    page.get_by_role("button", name="Fit").click()
    overflow = frame.evaluate(
        "frame => [frame.scrollWidth - frame.clientWidth, frame.scrollHeight - frame.clientHeight]"
    )
    assert overflow == [0, 0]
    assert sorted(frame.locator("text").all_text_contents()) == sorted(
        ["Order Service", "Payment Service", "mail-service", "orders.events", *["Not measured", "Not running"] * 2]
    )


@pytest.mark.django_db(transaction=True)
@pytest.mark.parametrize("scheme", ["light", "dark"])
def test_a_large_company_answers_on_the_first_screen(
    live_server, context, approved, ann, paul, violations, scheme, monkeypatch
):
    monkeypatch.setattr("console.catalog.map_views.MAX_DRAWN_SYSTEMS", 30)
    for number in range(11):
        create_call(f"shop-{number}", "payment-service", ann)
        for app in ("app", "site"):
            create_call(f"{app}-{number}", f"shop-{number}", ann)
    surveys.run()
    report_minutes((200, 100, "closed"))
    page = context.new_page()
    page.emulate_media(color_scheme=scheme)
    open_as(page, live_server.url, paul)
    for path in ("/landscape/", "/teams/payments/", "/systems/payment-service/"):
        page.set_viewport_size({"width": 1440, "height": 900})
        page.goto(live_server.url + path)
        boxes = page.get_by_role("region", name="Used by").get_by_role("listitem")
        expect(boxes.first).to_contain_text("50 % failed")
        expect(boxes.nth(11)).to_be_in_viewport(ratio=1)
        assert page.evaluate("document.documentElement.scrollHeight") <= 1_800
        assert violations(page) == []
        page.set_viewport_size({"width": 320, "height": 900})
        assert page.evaluate("document.documentElement.scrollWidth") == 320
    page.goto(f"{live_server.url}/problems/?source=tidy")
    page.get_by_role("link", name="Conflicts between designs").click()
    expect(page.get_by_role("link", name="Retries multiply on the way to Payment Service", exact=True)).to_have_count(1)
    assert violations(page) == []
