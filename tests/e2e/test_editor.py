"""The editor in a browser: it saves automatically, loses nothing, and two architects can write at the same time."""

import random
import re
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from django.contrib.sessions.models import Session
from playwright.sync_api import Browser, Locator, Page, Route, expect
from pytest_django.live_server_helper import LiveServer

from registry.design.record import SECTIONS
from registry.models import Event, Integration, Revision
from registry.services.audit import integrity
from registry.services.authoring import integrations
from tests import landscape
from tests.e2e.code_fields import read_selected_code, set_code
from tests.e2e.conftest import WatchedContext, give_session

pytestmark = pytest.mark.browser
EDIT = "/integrations/orders-to-payments/edit"


@pytest.fixture
def draft(transactional_db: None) -> Revision:
    """A complete draft, with the two architects ann and ben."""
    people = {name: landscape.create_person(name, name.title()) for name in ("cora", "paul", "ivy")}
    ada = landscape.create_person("ada", "Ada Adams", group="administrators")
    landscape.create_catalog(by=ada, **people)
    ann = landscape.create_person("ann", "Ann Archer", group="lead-architects")
    landscape.create_person("ben", "Ben Osei", group="lead-architects")
    document = landscape.build_document()
    integration = integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)
    assert integration.current is not None
    return integration.current


@pytest.fixture
def visit(browser: Browser, draft: Revision, live_server: LiveServer) -> Iterator[Callable[..., Page]]:
    """`visit("ann", "overview")` returns a page in a new browser context in which ann has opened that section."""
    windows: list[WatchedContext] = []

    def open_section(name: str, section: str, **options: Any) -> Page:
        window = WatchedContext(browser, base_url=live_server.url, **options)
        windows.append(window)
        give_session(window.context, name, live_server.url)
        page = window.context.new_page()
        page.goto(f"{EDIT}/{section}/")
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


def find_field(page: Page, name: str) -> Locator:
    return page.locator(f"[name='{name}']")


def find_status(page: Page) -> Locator:
    return page.locator("#state")


def wait_until_saved(page: Page) -> None:
    """Wait until all input is saved and the result is shown."""
    assert page.evaluate("autosave.save().then(() => true)")


SAVED = re.compile(r"^Saved \d+ s ago as 0\.1")


# --- saving by itself -------------------------------------------------------------------------------------------------


def test_input_is_saved_on_blur_or_after_a_pause(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    find_field(page, "overview.purpose").fill("Left the field.")
    expect(find_status(page)).to_have_text(re.compile("Unsaved changes"), use_inner_text=True)
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["purpose"] == "Left the field."
    find_field(page, "overview.purpose").fill("Rests in the field.")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=8_000)
    expect(find_field(page, "overview.purpose")).to_be_focused()
    assert load_document()["overview"]["purpose"] == "Rests in the field."
    expect(find_status(page)).to_have_text(re.compile("Saved [3-9] s ago"), use_inner_text=True, timeout=8_000)
    assert Event.objects.filter(kind="revision.saved").count() == 2


def test_invalid_values_are_reported_and_stay_in_the_form(visit: Callable[..., Page]) -> None:
    page = visit("ann", "sla")
    find_field(page, "sla.rto").fill("soon")
    find_field(page, "sla.rpo").fill("late")
    find_field(page, "sla.rpo").blur()
    expect(find_status(page)).to_have_text("Saved, except for 2 values", use_inner_text=True)
    expect(page.locator("#f-sla-rto-notes")).to_contain_text("is not an ISO 8601 duration")
    page.keyboard.press("Control+s")
    expect(find_field(page, "sla.rto")).to_be_focused()
    find_field(page, "sla.rto").fill("PT1H")
    find_field(page, "sla.rpo").fill("PT5M")
    page.get_by_role("button", name="Next: Topology").click()
    expect(page.get_by_role("heading", name="Topology", level=1)).to_be_visible()
    assert load_document()["sla"] == {"rto": "PT1H", "rpo": "PT5M"}


def test_findings_appear_after_a_visit_and_titles_follow_a_save(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    expect(page.get_by_role("button", name="Save", exact=True)).to_have_count(0)
    find_field(page, "overview.criticality").select_option("critical")
    wait_until_saved(page)
    expect(page.locator("#f-overview-impact_if_down-notes")).to_be_hidden()
    find_field(page, "overview.impact_if_down").focus()
    find_field(page, "overview.impact_if_down").blur()
    expect(page.locator("#f-overview-impact_if_down-notes")).to_contain_text("is not stated")
    expect(page.locator("#f-overview-impact_if_down-help")).to_be_hidden()
    page.get_by_role("link", name="Service contracts").click()
    find_field(page, "contracts.0.name").fill("refunds")
    find_field(page, "contracts.0.name").blur()
    expect(page.get_by_role("heading", name="refunds")).to_be_visible()


def test_attaching_a_file_saves_the_chapter_first(visit: Callable[..., Page]) -> None:
    page = visit("ann", "attachments")
    page.set_input_files("#file", {"name": "scope.txt", "mimeType": "text/plain", "buffer": b"Refunds"})
    find_field(page, "overview.purpose").fill("Typed last.")
    with page.expect_navigation():
        page.get_by_role("button", name="Attach", exact=True).click()
    expect(find_field(page, "attachments.0.name")).to_have_value("scope.txt")
    assert load_document()["overview"]["purpose"] == "Typed last."


def test_following_a_link_saves_first(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    find_field(page, "overview.purpose").fill("On the way out.")
    page.get_by_role("link", name="YAML", exact=True).click()
    expect(page.locator("#text")).to_have_value(re.compile("purpose: On the way out."))
    set_code(page.locator("#text"), page.locator("#text").input_value().replace("On the way out.", "And back."))
    page.get_by_role("link", name="Form", exact=True).click()
    expect(find_field(page, "overview.purpose")).to_have_value("And back.")


def test_offline_input_is_saved_after_reconnecting(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.context.set_offline(True)
    find_field(page, "overview.purpose").fill("Typed in a tunnel.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_have_text(
        "You are offline. Your text is kept in this browser. Trying again…", use_inner_text=True
    )
    page.context.set_offline(False)
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=10_000)
    assert load_document()["overview"]["purpose"] == "Typed in a tunnel."


def test_text_survives_a_reload_without_a_network(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.route("**/autosave/", lambda route: route.abort())
    page.on("dialog", lambda dialog: dialog.accept())
    find_field(page, "overview.purpose").fill("Typed before the crash.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_contain_text("You are offline.")
    page.reload()
    recovery_notice = page.locator("#kept")
    expect(recovery_notice).to_contain_text("This browser has text you typed")
    expect(find_field(page, "overview.purpose")).not_to_have_value("Typed before the crash.")
    page.unroute("**/autosave/")
    recovery_notice.get_by_role("button", name="Restore").click()
    expect(find_field(page, "overview.purpose")).to_have_value("Typed before the crash.")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["purpose"] == "Typed before the crash."
    page.reload()
    expect(page.locator("#kept")).to_be_hidden()


def test_autosave_retries_after_server_errors(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    statuses = iter((429, 200))
    page.route(
        "**/autosave/",
        lambda route: (
            route.fulfill(status=code, body="<p>A proxy's page") if (code := next(statuses, 0)) else route.continue_()
        ),
    )
    find_field(page, "overview.purpose").fill("Third time lucky.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_contain_text("The registry is not responding")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=15_000)
    assert load_document()["overview"]["purpose"] == "Third time lucky."


def test_expired_session_is_reported_and_input_is_kept(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    Session.objects.all().delete()
    find_field(page, "overview.purpose").fill("Signed out meanwhile.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_contain_text("You are signed out. Your text is kept in this browser.")
    with page.context.expect_page() as opened:
        find_status(page).get_by_role("link", name="Sign in again").click()
    other = opened.value
    other.get_by_label("Username").fill("ann")
    other.get_by_label("Password").fill("ann")
    other.get_by_role("button", name="Sign in").click()
    expect(other.get_by_role("heading", name="Inbox")).to_be_visible()
    other.close()
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=20_000)
    assert load_document()["overview"]["purpose"] == "Signed out meanwhile."


# --- two at once ------------------------------------------------------------------------------------------------------


def test_two_editors_see_each_other_and_their_changes(visit: Callable[..., Page]) -> None:
    ann, ben = visit("ann", "parties"), visit("ben", "parties")
    expect(ben.locator("#presence")).to_have_text(re.compile("Ann Archer is here too"), use_inner_text=True)
    expect(ann.locator("#presence")).to_have_text(
        re.compile("Ben Osei is here too"), use_inner_text=True, timeout=12_000
    )
    ben.get_by_role("button", name="Add a party").click()
    find_field(ben, "parties.2.system").fill("broker")
    find_field(ben, "parties.2.system").blur()
    find_field(ann, "parties.1.contact").fill("ann@example.com")
    expect(find_status(ben)).to_have_text(SAVED, use_inner_text=True)
    find_field(ann, "parties.1.contact").blur()
    expect(find_field(ann, "parties.2.system")).to_have_value("broker", timeout=12_000)
    expect(find_status(ann)).to_contain_text("Ben Osei changed")
    find_field(ben, "parties.0.contact").fill("ben@example.com")
    find_field(ben, "parties.0.contact").blur()
    expect(find_field(ann, "parties.0.contact")).to_have_value("ben@example.com", timeout=12_000)
    expect(ann.locator("td:has([name='parties.0.contact'])")).to_have_class(re.compile("is-brought"))
    assert [party.get("contact") for party in load_document()["parties"]] == [
        "ben@example.com",
        "ann@example.com",
        None,
    ]


def test_conflict_is_resolved_without_a_leftover_recovery_prompt(visit: Callable[..., Page]) -> None:
    ann, ben = visit("ann", "overview"), visit("ben", "overview")
    find_field(ben, "overview.purpose").fill("Ben's.")
    find_field(ben, "overview.purpose").blur()
    expect(find_status(ben)).to_have_text(SAVED, use_inner_text=True)
    find_field(ann, "overview.purpose").fill("Ann's.")
    find_field(ann, "overview.impact_if_down").fill("Ann's alone.")
    find_field(ann, "overview.impact_if_down").blur()
    expect(find_status(ann)).to_contain_text("Not saved: Ben Osei changed Purpose too.")
    assert load_document()["overview"]["purpose"] == "Ben's."
    find_status(ann).get_by_role("button", name="Choose…").click()
    expect(ann.get_by_role("heading", name="Ben Osei saved changes in the meantime")).to_be_visible()
    ann.get_by_role("radio", name="Theirs").check()
    ann.get_by_role("button", name="Save").click()
    expect(find_field(ann, "overview.purpose")).to_have_value("Ben's.")
    expect(ann.locator("#kept")).to_be_hidden()
    assert (load_document()["overview"]["purpose"], load_document()["overview"]["impact_if_down"]) == (
        "Ben's.",
        "Ann's alone.",
    )


def test_random_concurrent_typing_loses_no_accepted_value(visit: Callable[..., Page]) -> None:
    """Each value that was typed is either saved, was replaced by a user who saw it, or was rejected in a conflict."""
    dice = random.Random(20_261_124)
    pages = {name: visit(name, "topology") for name in ("ann", "ben")}
    names = [f"topology.{name}" for name in ("consumer_service", "provider_service", "gateway", "queue", "worker")]
    typed: set[tuple[str, str]] = set()
    given_up: set[tuple[str, str]] = set()
    for turn in range(30):
        for username in dice.sample(list(pages), 2):
            name, text = dice.choice(names), f"{username} {turn}"
            given_up.add((name, type_over(pages[username], name, text)))
            typed.add((name, text))
            if dice.random() < 0.5:
                find_field(pages[username], name).blur()
            given_up |= resolve_conflicts(pages[username], dice)
        pages[dice.choice(list(pages))].wait_for_timeout(dice.choice([0, 50, 300, 700]))
    for _ in range(3):
        for page in pages.values():
            wait_until_saved(page)
            given_up |= resolve_conflicts(page, dice)
    record = {f"topology.{name}": value for name, value in load_document()["topology"].items()}
    assert typed - given_up - set(record.items()) == set()
    assert all(find_field(page, name).input_value() == record[name] for page in pages.values() for name in names)
    assert Event.objects.filter(kind="revision.saved").count() >= 4
    assert integrity.verify().is_intact


def type_over(page: Page, name: str, text: str) -> str:
    """Type a text into a field. Return the value that it replaced."""
    seen: str = find_field(page, name).evaluate(
        """(control, words) => {
            const seen = control.value;
            control.focus();
            control.select();
            document.execCommand("insertText", false, words);
            return seen;
        }""",
        text,
    )
    return seen


def resolve_conflicts(page: Page, dice: random.Random) -> set[tuple[str, str]]:
    """Resolve conflicts at random. Return the rejected values by field."""
    choose = find_status(page).get_by_role("button", name="Choose…")
    if choose.is_visible():
        choose.click()
        page.locator(".clash").first.wait_for()
    rejected = set()
    for conflict in page.locator(".clash").all():
        label = conflict.locator("legend").inner_text().split(" › ")[1]
        choice = dice.randrange(2)
        conflict.get_by_role("radio").nth(choice).check()
        rejected.add(
            (f"topology.{label.lower().replace(' ', '_')}", conflict.locator(".value").nth(1 - choice).inner_text())
        )
    if rejected:
        with page.expect_navigation():
            page.get_by_role("button", name="Save").click()
        return rejected | resolve_conflicts(page, dice)
    return rejected


# --- tables -----------------------------------------------------------------------------------------------------------


def test_table_is_editable_by_keyboard(visit: Callable[..., Page]) -> None:
    page = visit("ann", "parties")

    def expect_focus(name: str) -> None:
        expect(find_field(page, name)).to_be_focused()

    find_field(page, "parties.0.system").focus()
    for key, name in (
        ("ArrowDown", "parties.1.system"),
        ("Enter", "parties.2.system"),
        ("ArrowUp", "parties.1.system"),
        ("ArrowRight", "parties.1.system"),
        ("End", "parties.1.system"),
        ("ArrowRight", "parties.1.team"),
        ("Home", "parties.1.team"),
        ("ArrowLeft", "parties.1.system"),
        ("Alt+ArrowUp", "parties.0.system"),
        ("Alt+ArrowDown", "parties.1.system"),
        ("Alt+ArrowDown", "parties.2.system"),
        ("Alt+Shift+ArrowDown", "parties.3.system"),
        ("Alt+Shift+Backspace", "parties.2.system"),
        ("Alt+Enter", "parties.3.system"),
    ):
        page.keyboard.press(key)
        expect_focus(name)
    page.keyboard.type("broker")
    page.keyboard.press("Alt+Shift+Delete")
    expect(page.locator(".said")).to_contain_text("Deleted broker.")
    page.keyboard.press("Alt+z")
    expect(find_field(page, "parties.3.system")).to_have_value("broker")
    wait_until_saved(page)
    systems = [party.get("system") for party in load_document()["parties"]]
    assert systems == ["order-service", "payment-service", "broker"]
    page.locator("h1").click()
    page.keyboard.press("?")
    expect(page.get_by_role("dialog", name="Keyboard")).to_contain_text("Move the row or block")


def paste(page: Page, name: str, text: str, html: str = "") -> None:
    """Simulate pasting into the field `name`. Uses a single script, because htmx may still move the focus."""
    find_field(page, name).evaluate(
        """(field, [text, html]) => {
            const data = new DataTransfer();
            data.setData("text/plain", text);
            if (html) data.setData("text/html", html);
            const event = new ClipboardEvent("paste", { clipboardData: data, bubbles: true, cancelable: true });
            field.focus();
            field.dispatchEvent(event);
        }""",
        [text, html],
    )


def test_pasted_spreadsheet_rows_are_undone_in_a_single_step(visit: Callable[..., Page]) -> None:
    page = visit("ann", "parties")
    paste(page, "parties.1.role", "Consumer\tledger\nprovider\tbroker\tmessaging\tm@example.com\tmore\n")
    expect(find_field(page, "parties.2.system")).to_have_value("broker")
    expect(find_field(page, "parties.1.role")).to_be_focused()
    expect(page.locator(".said")).to_contain_text(
        "Pasted 2 rows, 1 of them new. Not pasted, because the table has no such column: 1 value."
    )
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["parties"][2] == {
        "role": "provider",
        "system": "broker",
        "team": "messaging",
        "contact": "m@example.com",
    }
    page.keyboard.press("Alt+z")
    expect(find_field(page, "parties.1.system")).to_have_value("payment-service")
    expect(find_field(page, "parties.2.system")).to_have_count(0)
    paste(page, "parties.0.system", "\n".join(f"s-{row}" for row in range(10_000)))
    expect(page.locator(".said")).to_contain_text("Nothing was pasted: 10,000 rows exceed")
    paste(page, "parties.0.system", "x\t" * 600_000)
    expect(page.locator(".said")).to_have_text("Nothing was pasted: there are too many rows for one list.")
    expect(find_field(page, "parties.0.system")).to_have_value("order-service")


def test_input_typed_while_rows_load_is_kept(visit: Callable[..., Page]) -> None:
    page = visit("ann", "parties")

    def delay_request(route: Route) -> None:
        page.wait_for_timeout(400)
        route.continue_()

    page.route("**/edit/parties/", delay_request)
    page.get_by_role("button", name="Add a party").click(no_wait_after=True)
    find_field(page, "parties.0.contact").fill("typed meanwhile")
    expect(find_field(page, "parties.2.contact")).to_be_visible()
    expect(find_field(page, "parties.0.contact")).to_have_value("typed meanwhile")


def test_oversized_form_is_reported_and_input_is_kept(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.evaluate("""document.querySelector("[name='overview.purpose']").value = "x".repeat(2100000)""")
    find_field(page, "overview.project").fill("Too long")
    find_field(page, "overview.project").blur()
    expect(find_status(page)).to_contain_text("The form is larger than the limit of 2 MB.")
    assert page.evaluate("""document.querySelector("[name='overview.purpose']").value.length""") == 2_100_000


# --- YAML -------------------------------------------------------------------------------------------------------------


def test_yaml_is_checked_while_typing_and_links_to_the_line(visit: Callable[..., Page]) -> None:
    page = visit("ann", "yaml")
    text = page.locator("#text")
    set_code(text, text.input_value().replace("criticality: low", "criticality: lowest"))
    mark = page.locator("#marks li").first
    expect(mark).to_contain_text("overview.criticality is not one of the choices")
    line = mark.get_by_role("link").inner_text().removeprefix("Line ")
    mark.get_by_role("link").click()
    expect(page.locator(".has-problem .CodeMirror-linenumber")).to_have_text(line)
    expect(page.get_by_role("textbox", name="The record as YAML")).to_be_focused()
    assert "criticality: lowest" in read_selected_code(page)
    page.keyboard.press("Control+s")
    expect(find_status(page)).to_contain_text("Not saved: 1 problem to fix first.")
    set_code(text, text.input_value().replace("lowest", "medium"))
    page.keyboard.press("Control+s")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["criticality"] == "medium"


def unfold(page: Page) -> None:
    """Expand all sections, in a window as tall as the page, so that sticky bars cover nothing."""
    for fold in page.locator("#sheet details:not([open]) > summary").all():
        if fold.is_visible():
            fold.click()
    width, height = page.evaluate("[innerWidth, document.documentElement.scrollHeight]")
    page.set_viewport_size({"width": width, "height": height})
    page.evaluate("scrollTo({top: 0, behavior: 'instant'}); new Promise(requestAnimationFrame)")


def test_every_section_is_accessible_and_fits(
    visit: Callable[..., Page], list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    page = visit("ann", "overview")
    problems: dict[str, list[str]] = {}
    for section in (*SECTIONS, "yaml"):
        problems |= list_layout_problems(page, f"{EDIT}/{section}/", f"edit-{section}", prepare=unfold)
    assert problems == {}


def test_signed_out_user_is_sent_to_sign_in_on_interaction(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.goto("/integrations/")
    Session.objects.all().delete()
    page.locator("#q").press_sequentially("pay")
    expect(page.get_by_label("Username")).to_be_visible()
