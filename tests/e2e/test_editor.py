"""The editor in a browser: it saves automatically, loses nothing, and two architects can write at the same time."""

import json
import re
from collections.abc import Callable
from contextlib import contextmanager

import pytest
from django.contrib.sessions.models import Session
from django.core.management import call_command
from playwright.sync_api import Locator, Page, Route, expect

from registry.models import Event, Person
from tests.console.browsing import sign_in
from tests.console.document.blocks import Window
from tests.e2e.code_fields import read_selected_code, set_code
from tests.e2e.editor_page import DESIGN, SAVED, YAML, find_status, load_document
from tests.e2e.editor_page import draft as draft
from tests.e2e.editor_page import visit as visit
from tests.e2e.writing import Author, use_link

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]


def find_field(page: Page, name: str) -> Locator:
    return page.locator(f"[name='{name}']")


# --- saving by itself -------------------------------------------------------------------------------------------------


def test_input_is_saved_on_blur_or_after_a_pause(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    find_field(page, "overview.purpose").fill("Left the field.")
    expect(find_status(page)).to_have_text(re.compile("Not saved yet"), use_inner_text=True)
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["purpose"] == "Left the field."
    find_field(page, "overview.purpose").fill("Rests in the field.")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=8_000)
    expect(find_field(page, "overview.purpose")).to_be_focused()
    assert load_document()["overview"]["purpose"] == "Rests in the field."
    assert Event.objects.filter(kind="revision.saved").count() == 2


@contextmanager
def delay_scripts(page, url):
    requests = []
    page.route("**/js/console.js", lambda route: requests.append(route))
    page.goto(url, wait_until="commit")
    yield
    requests.pop().continue_()
    page.wait_for_load_state()


def test_input_before_the_scripts_arrive_is_saved(visit):
    page = visit("ann", "")
    with delay_scripts(page, f"{DESIGN}?edit=overview"):
        find_field(page, "overview.criticality").select_option("critical")
        find_field(page, "overview.purpose").fill("Typed")
    page.keyboard.type(" early.")
    Author(page).finish()
    overview = load_document()["overview"]
    assert (overview["criticality"], overview["purpose"]) == ("critical", "Typed early.")


def test_yaml_typed_before_the_scripts_arrive_counts_as_unsaved(visit):
    page = visit("ann", "")
    with delay_scripts(page, YAML):
        find_field(page, "text").fill("sla: {rto: PT1H}")
    expect(find_status(page)).to_contain_text("Unsaved changes", use_inner_text=True)


def test_new_rows_are_numbered_before_they_are_saved(visit):
    page = visit("ann", "overview")
    page.context.set_offline(True)
    find_field(page, "overview.links.0.title").evaluate("entry => entry.closest('details')?.setAttribute('open', '')")
    find_field(page, "overview.links.0.title").fill("Runbook")
    expect(find_field(page, "overview.links.1.title")).to_have_accessible_name("Link 2: Title")


def test_the_editor_works_with_the_hashed_files_of_production(visit, settings, tmp_path):
    settings.STATIC_ROOT = tmp_path
    settings.WHITENOISE_SKIP_COMPRESS_EXTENSIONS = ["js", "css", "map", "svg", "txt", "woff2"]
    settings.STORAGES = settings.STORAGES | {"staticfiles": {"BACKEND": "server.static_files.Storage"}}
    page_files = []

    def serve(route):
        page_files.append(route.request.url.partition("/static/")[2])
        route.fulfill(path=tmp_path / page_files[-1])

    call_command("collectstatic", interactive=False, verbosity=0)
    page = visit("ann", "", serve_static=serve)
    page.locator(".purpose").click()
    find_field(page, "overview.purpose").fill("Hashed.")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["purpose"] == "Hashed."
    page.keyboard.press("Alt+p")
    expect(page.locator(".ProseMirror")).to_be_focused()
    page.goto(YAML)
    expect(page.locator(".cm-editor")).to_be_visible()
    assert set(page_files) <= set(json.loads((tmp_path / "staticfiles.json").read_text())["paths"].values())


def test_invalid_values_are_reported_and_stay_in_the_form(visit: Callable[..., Page]) -> None:
    page = visit("ann", "sla")
    find_field(page, "sla.rto").fill("soon")
    find_field(page, "sla.rpo").fill("late")
    find_field(page, "sla.rpo").blur()
    expect(page.locator(".decision").last).to_contain_text("Write 15 minutes, 4 hours or 7 days")
    expect(find_status(page)).to_contain_text("Not everything is saved")
    author = Author(page)
    author.write("topology.gateway", "Kong")
    page.get_by_role("link", name="Submit…").click()
    expect(find_field(page, "sla.rto")).to_be_focused()
    expect(find_field(page, "sla.rto")).to_have_value("soon")
    author.fill("sla", rto="1h", rpo="PT5M")
    author.finish()
    assert (load_document()["sla"], load_document()["topology"]) == (
        {"rto": "PT1H", "rpo": "PT5M"},
        {"gateway": "Kong"},
    )


def test_a_click_opens_a_value_where_it_stands(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    address = "contracts.0.policy.retry.attempt_timeout_ms"
    value = page.locator(f"[data-address='{address}']")
    value.evaluate("value => value.scrollIntoView({block: 'center'})")
    top = value.evaluate("element => element.getBoundingClientRect().y")
    value.click()
    page.keyboard.type("9 s")
    Author(page).wait()
    expect(find_field(page, address)).to_have_value("9 s")
    assert abs(find_field(page, address).evaluate("element => element.getBoundingClientRect().y") - top) < 4
    page.get_by_role("button", name=re.compile("^Set the total")).first.click()
    Author(page).wait()
    assert load_document()["contracts"][0]["policy"]["timeouts"]["total_ms"] >= 27_600


def test_tab_leads_into_the_next_block_and_no_key_is_lost(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview.impact_if_down")
    for text in ("Nobody can pay.", "4 hours", "0"):
        page.keyboard.type(text)
        page.keyboard.press("Tab")
    expect(find_field(page, "parties.0.role")).to_be_focused()
    page.keyboard.press("Shift+Tab")
    expect(find_field(page, "sla.rpo")).to_be_focused()
    page.keyboard.press("Escape")
    expect(page.locator("[data-address='sla.rpo']")).to_be_focused()
    Author(page).wait()
    assert load_document()["overview"]["impact_if_down"] == "Nobody can pay."
    assert load_document()["sla"] == {"rto": "PT4H", "rpo": "PT0S"}


def test_a_system_is_added_from_its_picker(visit: Callable[..., Page]) -> None:
    author = Author(visit("ann", ""))
    author.add("events", "order.PAID")
    author.write("events.0.consumed_by", "返金サービス")
    author.save()
    author.press("Add it to the catalog")
    author.finish()
    expect(author.page.locator("[data-address='events.0.consumed_by']")).to_have_text("返金サービス")


def test_a_block_is_moved_deleted_and_brought_back(visit: Callable[..., Page]) -> None:
    author = Author(visit("ann", ""))
    author.add("contracts.0.operations", "GET /payments/{id}")
    author.page.keyboard.press("Alt+a")
    author.page.locator(".block-foot").get_by_role("button", name="Move up").click()
    author.wait()
    expect(find_field(author.page, "contracts.0.operations.0.path")).to_have_value("/payments/{id}")
    moved = load_document()
    author.page.locator(".block-foot").get_by_role("button", name="Delete").click()
    expect(author.page.locator("#edit-remarks")).to_contain_text("Deleted: GET /payments/{id}")
    assert len(load_document()["contracts"][0]["operations"]) == 1
    author.press("Undo")
    assert load_document() == moved


def test_the_document_is_written_without_javascript(visit: Callable[..., Page]) -> None:
    page = visit("ann", "", java_script_enabled=False)
    page.get_by_role("link", name="Edit all fields of Service levels").click()
    find_field(page, "sla.rto").fill("soon")
    page.get_by_role("button", name="Done").click()
    expect(find_field(page, "sla.rto")).to_have_attribute("aria-invalid", "true")
    find_field(page, "sla.rto").fill("4 hours")
    find_field(page, "sla.rto").press("Enter")
    expect(page.locator("[data-address='sla.rto']")).to_have_text("4 h")
    page.get_by_label("Type a method and a path").fill("GET /refunds")
    page.get_by_role("button", name="Add to Operations").click()
    expect(find_field(page, "contracts.0.operations.1.path")).to_have_value("/refunds")


def test_attaching_a_file_saves_the_block_first(visit: Callable[..., Page]) -> None:
    author = Author(page := visit("ann", "attachments"))
    for name in ("scope.txt", "terms.txt"):
        if name == "terms.txt":
            use_link(page.get_by_role("link", name="Edit all fields of Attachments"))
            author.write("attachments.0.description", "Typed last.")
        page.get_by_label("Attach files").set_input_files(
            {"name": name, "mimeType": "text/plain", "buffer": b"Refunds"}
        )
        with page.expect_navigation():
            page.get_by_role("button", name="Attach", exact=True).click()
    assert [file.get("description") for file in load_document()["attachments"]] == ["Typed last.", None]


def test_following_a_link_saves_first(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    find_field(page, "overview.purpose").fill("On the way out.")
    page.locator("summary", has_text="More").first.click()
    page.get_by_role("link", name="YAML").click()
    expect(page.locator("#text")).to_have_value(re.compile("purpose: On the way out."))
    set_code(page.locator("#text"), page.locator("#text").input_value().replace("On the way out.", "And back."))
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#flashes")).to_contain_text("Saved.")
    while page.url.endswith(YAML):
        page.go_back()
    expect(page.locator(".purpose")).to_have_text("And back.")


def test_offline_input_is_saved_after_reconnecting(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.context.set_offline(True)
    find_field(page, "overview.purpose").fill("Typed in a tunnel.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_have_text("You are offline. Your text is kept in this browser.", use_inner_text=True)
    page.context.set_offline(False)
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True, timeout=10_000)
    assert load_document()["overview"]["purpose"] == "Typed in a tunnel."


def test_text_survives_a_reload_without_a_network(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.route("**/design/edits/", lambda route: route.abort())
    page.on("dialog", lambda dialog: dialog.accept())
    find_field(page, "overview.purpose").fill("Typed before the crash.")
    find_field(page, "overview.purpose").blur()
    expect(find_status(page)).to_contain_text("You are offline.")
    page.reload()
    expect(find_field(page, "overview.purpose")).to_have_value("Typed before the crash.")
    page.unroute("**/design/edits/")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["purpose"] == "Typed before the crash."
    assert page.evaluate("Object.keys(localStorage).filter(key => !key.startsWith('open-window:'))") == []


def test_autosave_retries_after_server_errors(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    statuses = iter((429, 200))
    page.route(
        "**/design/edits/",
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
    find_field(ben, "parties.2.role").select_option("consumer")
    find_field(ann, "parties.1.contact").fill("ann@example.com")
    expect(find_status(ben)).to_have_text(SAVED, use_inner_text=True)
    find_field(ann, "parties.1.contact").blur()
    expect(find_field(ann, "parties.2.role")).to_have_value("consumer", timeout=12_000)
    find_field(ben, "parties.0.contact").fill("ben@example.com")
    find_field(ben, "parties.0.contact").blur()
    expect(find_field(ann, "parties.0.contact")).to_have_value("ben@example.com", timeout=12_000)
    assert [party.get("contact") for party in load_document()["parties"]] == [
        "ben@example.com",
        "ann@example.com",
        None,
    ]


def test_conflict_is_resolved_without_a_leftover_recovery_prompt(visit: Callable[..., Page]) -> None:
    ann, ben = visit("ann", "overview"), visit("ben", "overview")
    ann.route("**/here/", lambda route: route.abort())
    find_field(ben, "overview.purpose").fill("Ben's.")
    find_field(ben, "overview.purpose").blur()
    expect(find_status(ben)).to_have_text(SAVED, use_inner_text=True)
    find_field(ann, "overview.purpose").fill("Ann's.")
    find_field(ann, "overview.impact_if_down").fill("Ann's alone.")
    find_field(ann, "overview.impact_if_down").blur()
    expect(ann.locator("#decisions")).to_contain_text("Ben Osei changed this too.")
    assert load_document()["overview"]["purpose"] == "Ben's."
    ann.get_by_role("button", name="Keep theirs").click()
    Author(ann).wait()
    expect(find_field(ann, "overview.purpose")).to_have_value("Ben's.")
    ann.reload()
    expect(ann.locator("#decisions")).to_be_empty()
    assert (load_document()["overview"]["purpose"], load_document()["overview"]["impact_if_down"]) == (
        "Ben's.",
        "Ann's alone.",
    )


# --- tables -----------------------------------------------------------------------------------------------------------


def test_the_key_for_adding_leads_to_where_typing_adds(visit: Callable[..., Page]) -> None:
    author = Author(visit("ann", ""))
    rows_before = len(load_document()["contracts"][0]["errors"])
    author.open("contracts.0.errors.0.code")
    author.page.keyboard.press("Alt+a")
    author.page.keyboard.type("402")
    author.finish()
    assert [row["status"] for row in load_document()["contracts"][0]["errors"][rows_before:]] == ["402"]
    author.open("sla.rto")
    author.page.keyboard.press("Alt+a")
    expect(author.page.locator(".block-add [data-place] .entry").first).to_be_focused()


def test_table_is_editable_by_keyboard(visit: Callable[..., Page]) -> None:
    page = visit("ann", "contracts[payments-api].errors")
    for key, cell in (
        ("ArrowDown", "1.status"),
        ("Enter", "2.status"),
        ("ArrowUp", "1.status"),
        ("End", "1.status"),
        ("ArrowRight", "1.code"),
        ("Home", "1.code"),
        ("ArrowLeft", "1.status"),
        ("Alt+ArrowUp", "0.status"),
        ("Alt+ArrowDown", "1.status"),
        ("Alt+ArrowDown", "2.status"),
        ("Alt+Shift+ArrowDown", "3.status"),
        ("Alt+Shift+Backspace", "3.status"),
        ("Alt+Enter", "4.status"),
    ):
        page.keyboard.press(key)
        Author(page).wait()
        expect(find_field(page, f"contracts.0.errors.{cell}")).to_be_focused()
    page.keyboard.type("402")
    page.keyboard.press("Alt+Shift+Backspace")
    expect(page.locator(".form-remarks")).to_contain_text("Deleted: Error 402.")
    page.keyboard.press("Control+z")
    expect(find_field(page, "contracts.0.errors.4.status")).to_have_value("402")
    statuses = [error["status"] for error in load_document()["contracts"][0]["errors"]]
    assert statuses == ["400", "429", "401", "500", "402", "502/503"]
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
    page = visit("ann", "contracts[payments-api].errors")
    before, cell, remarks = load_document(), "contracts.0.errors.4.status", page.locator(".form-remarks")
    paste(page, cell, "402\tDECLINED\tDo not retry\n504\tLATE\tRetry\tOnce more\tsurplus\n")
    page.get_by_label("Column 5").select_option("Leave out")
    page.keyboard.press("Enter")
    expect(remarks).to_contain_text("Pasted 2 rows, 1 over existing ones.")
    expect(find_field(page, cell)).to_be_focused()
    assert load_document()["contracts"][0]["errors"][4] == {"status": "402", "code": "DECLINED", "action": "escalate"}
    page.keyboard.press("Control+z")
    expect(find_field(page, cell)).to_have_value("502/503")
    paste(page, cell, "\n".join(f"s-{row}" for row in range(10_000)))
    expect(remarks).to_contain_text("Nothing was pasted: 10,000 rows exceed")
    paste(page, cell, "x\t" * 800_000)
    expect(page.locator("#decisions")).to_contain_text("larger than the limit")
    assert load_document() == before


def test_input_typed_while_a_save_runs_is_kept(visit: Callable[..., Page]) -> None:
    page = visit("ann", "parties")
    held_requests: list[Route] = []
    page.route("**/design/edits/", lambda route: held_requests.append(route), times=1)
    with page.expect_request("**/design/edits/"):
        find_field(page, "parties.2.role").select_option("consumer")
    find_field(page, "parties.0.contact").fill("typed meanwhile")
    held_requests[0].continue_()
    expect(find_field(page, "parties.3.contact")).to_be_visible()
    expect(find_field(page, "parties.0.contact")).to_be_focused()
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["parties"][0]["contact"] == "typed meanwhile"


def test_oversized_form_is_reported_and_input_is_kept(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    find_field(page, "overview.purpose").evaluate(
        "field => { field.value = 'x'.repeat(2100000); field.dispatchEvent(new Event('input', {bubbles: true})) }"
    )
    find_field(page, "overview.project").fill("Too long")
    find_field(page, "overview.project").blur()
    expect(page.locator(".decision > p")).to_contain_text("The text is larger than the limit of 2 MB.")
    assert page.evaluate("""document.querySelector("[name='overview.purpose']").value.length""") == 2_100_000


# --- YAML -------------------------------------------------------------------------------------------------------------


def leave_unsent_yaml(visit, their_field):
    """Ann types a purpose and leaves. She returns after Ben has changed a field."""
    page = visit("ann", "yaml")
    questions = []
    page.on("dialog", lambda dialog: questions.append(dialog.type))
    page.on("dialog", lambda dialog: dialog.accept())
    text = page.locator("#text")
    set_code(text, text.input_value().replace(load_document()["overview"]["purpose"], "Mine"))
    page.get_by_role("link", name="Document", exact=True).click()
    page.wait_for_url(f"**{DESIGN}")
    assert questions == ["beforeunload"]
    Window(sign_in(Person.objects.get(username="ben"))).type(their_field, "Theirs")
    page.goto(YAML)
    expect(text).to_have_value(re.compile("purpose: Mine"))
    expect(find_status(page)).to_have_text("Unsaved changes", use_inner_text=True)
    return page


def test_unsent_yaml_returns_and_spares_what_a_colleague_has_saved_since(visit, picture):
    page = leave_unsent_yaml(visit, "overview.project")
    picture(page, "yaml-restored")
    page.get_by_role("button", name="Save").click()
    expect(page.locator("#flashes")).to_contain_text("Ben Osei also changed the draft.")
    overview = load_document()["overview"]
    assert (overview["purpose"], overview["project"]) == ("Mine", "Theirs")


@pytest.mark.parametrize("buttons", [["Discard"], ["Save", "Keep all of theirs"]])
def test_unsent_yaml_that_was_given_up_stays_away(visit, buttons):
    page = leave_unsent_yaml(visit, "overview.purpose")
    for button in buttons:
        page.get_by_role("button", name=button).wait_for()
        page.wait_for_load_state()
        page.get_by_role("button", name=button).click()
    expect(page.locator(".cm-editor")).to_contain_text("purpose: Theirs")
    page.reload()
    expect(page.locator(".cm-editor")).to_contain_text("purpose: Theirs")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)


def test_yaml_is_checked_while_typing_and_links_to_the_line(visit: Callable[..., Page]) -> None:
    page = visit("ann", "yaml")
    text = page.locator("#text")
    set_code(text, text.input_value().replace("criticality: low", "criticality: lowest"))
    mark = page.locator("#marks li").first
    expect(mark).to_contain_text("overview.criticality is not one of the choices")
    line = mark.get_by_role("link").inner_text().removeprefix("Line ")
    mark.get_by_role("link").click()
    expect(page.locator(".cm-gutterElement.has-problem")).to_have_text(line)
    expect(page.get_by_role("textbox", name="The record as YAML")).to_be_focused()
    assert "criticality: lowest" in read_selected_code(page)
    page.keyboard.press("Control+s")
    expect(page.get_by_role("alert")).to_contain_text("Nothing was saved: 1 problem to fix first.")
    expect(page.locator(".cm-gutterElement.has-problem")).to_have_text(line)
    set_code(text, text.input_value().replace("lowest", "medium"))
    page.keyboard.press("Control+s")
    expect(find_status(page)).to_have_text(SAVED, use_inner_text=True)
    assert load_document()["overview"]["criticality"] == "medium"


def unfold(page: Page) -> None:
    """Expand all sections, in a window as tall as the page, so that sticky bars cover nothing."""
    for fold in page.locator(".sheet details:not([open]) > summary").all():
        if fold.is_visible():
            fold.click()
    width, height = page.evaluate("[innerWidth, document.documentElement.scrollHeight]")
    page.set_viewport_size({"width": width, "height": height})
    page.evaluate("scrollTo({top: 0, behavior: 'instant'}); new Promise(requestAnimationFrame)")


@pytest.mark.long("accessibility")
def test_every_section_is_accessible_and_fits(
    visit: Callable[..., Page], list_layout_problems: Callable[..., dict[str, list[str]]]
) -> None:
    page = visit("ann", "overview")
    problems: dict[str, list[str]] = {}
    contract = "contracts[payments-api]"
    in_contract = ("", ".operations[create-payment]", ".errors", ".policy.retry")
    for number, pointer in enumerate(("overview", "attachments", "topics", *(contract + end for end in in_contract))):
        problems |= list_layout_problems(page, f"{DESIGN}?edit={pointer}", f"edit-{number}", prepare=unfold)
    problems |= list_layout_problems(page, YAML, "edit-yaml", prepare=unfold)
    problems |= list_layout_problems(
        page, f"{DESIGN}?submit=1", "submit-dialog", prepare=lambda page: page.get_by_role("dialog").wait_for()
    )
    assert problems == {}


def test_signed_out_user_is_sent_to_sign_in_on_interaction(visit: Callable[..., Page]) -> None:
    page = visit("ann", "overview")
    page.goto("/integrations/")
    Session.objects.all().delete()
    page.locator("#q").press_sequentially("pay")
    expect(page.get_by_label("Username")).to_be_visible()
