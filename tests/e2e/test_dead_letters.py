"""A dead letter in a real stream is collected and redriven by an on-call engineer, in a real browser."""

import re
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from django.conf import settings
from django.urls import reverse
from django.utils import timezone
from playwright.sync_api import Browser, BrowserContext, expect

from registry.dead_letters import edits, ledger, sources
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import sending
from registry.models import Broker, DeadLetterSource, Environment, Integration, Person, RedriveJob
from tests import letters, sample_data
from tests.e2e.conftest import WatchedContext
from tests.e2e.sessions import open_as
from tests.e2e.streams import design_document as design_document
from tests.e2e.streams import stream as stream
from tests.registry.dead_letters.failure_headers import samples
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import Stream

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]


@pytest.fixture
def source(approved: Integration, stream: Stream, ada: Person) -> DeadLetterSource:
    broker = letters.create_broker(Environment.objects.get(slug="production"), url=settings.REDIS_URL)
    defined_source = sources.define(approved, broker, topic=stream.name, place=f"{stream.name}.dead", by=ada)
    return sources.change_mode(defined_source, "cursor", agreed=True, by=ada)


def test_letter_redriven_in_the_browser_reaches_its_stream(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, stream: Stream, ops: Person
) -> None:
    ops.groups.add(sample_data.get_group("on-call"))
    stream.client.xadd(source.place, {"body": '{"order": 7}', "message-id": "evt-7"})
    assert collecting.collect(source.pk) == 1
    page = context.new_page()
    open_as(page, live_server.url, ops)
    page.goto(live_server.url + reverse("redrive-new", args=[source.pk]))
    page.get_by_label(f"Send to {stream.name}").check()
    expect(page.get_by_role("heading", level=1)).to_have_text("Redrive 1 message")
    expect(page.get_by_text("payment-workers gets 1 message again")).to_be_visible()
    page.get_by_role("button", name="Redrive").dblclick()
    expect(page.get_by_role("heading", name="Preparing", exact=True)).to_be_visible()
    job = RedriveJob.objects.get()
    sending.advance(job.pk)
    page.evaluate("document.activeElement.blur()")
    expect(page.get_by_role("heading", level=1)).to_contain_text("Sent", timeout=15_000)
    expect(page.get_by_role("img", name="1 sent")).to_be_visible()
    assert [(message["message-id"], message["body"]) for message in stream.messages()] == [("evt-7", '{"order": 7}')]


def test_the_plan_follows_the_typed_limit(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, stream: Stream, ops: Person
) -> None:
    ops.groups.add(sample_data.get_group("on-call"))
    for _ in range(3):
        letters.create_letter(source)
    page = context.new_page()
    open_as(page, live_server.url, ops)
    page.goto(live_server.url + reverse("redrive-new", args=[source.pk], query={"to:none": stream.name}))
    page.get_by_text("Change", exact=True).click()
    for limit, count in (("2", 2), ("", 3), ("2", 2)):
        page.get_by_label("Limit to the oldest").fill(limit)
        expect(page.get_by_role("heading", level=1)).to_have_text(f"Redrive {count} messages")
    page.get_by_role("button", name="Redrive").click()
    expect(page.get_by_role("heading", name="Preparing", exact=True)).to_be_visible()
    assert RedriveJob.objects.get().selector["limit"] == 2


def test_error_message_survives_auto_refresh(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, ops: Person
) -> None:
    ops.groups.add(sample_data.get_group("on-call"))
    job = redriving.start_redrive(source, letters.create_letter(source), by=ops)
    page = context.new_page()
    open_as(page, live_server.url, ops)
    page.goto(live_server.url + reverse("redrive", args=[job.pk]))
    panel = page.locator("#redrive")
    expect(panel).to_have_attribute("data-refreshes", "")
    page.get_by_label("Reason").fill("x" * 500)
    page.get_by_label("Reason").evaluate("each => { each.maxLength = 600; each.value += '\\nyz'; }")
    page.get_by_role("button", name="Cancel").click()
    refusal = page.get_by_role("alert")
    expect(refusal).to_contain_text("“Reason” is longer than 500 characters.")
    page.evaluate("document.activeElement.blur()")
    page.wait_for_timeout(4_500)
    expect(refusal).to_be_visible()
    expect(page.get_by_label("Reason")).to_have_value("x" * 500 + "\nyz")
    page.get_by_role("link", name="Refresh").click()
    expect(panel).to_have_attribute("data-refreshes", "")
    expect(page.get_by_label("Reason")).to_have_value("x" * 500 + "\nyz")
    page.get_by_role("button", name="Discard").click()
    page.get_by_role("button", name="Pause").click()
    expect(page.get_by_text("By Otto Ops, without a reason.")).to_be_visible()


def test_an_open_queue_says_when_it_can_no_longer_be_read(live_server, context, source, stream, ops):
    ops.groups.add(sample_data.get_group("on-call"))
    stream.client.xadd(source.place, {"body": '{"order": 7}'})
    collecting.collect(source.pk)
    page = context.new_page()
    page.clock.install()
    open_as(page, live_server.url, ops)
    page.goto(live_server.url + reverse("source", args=[source.pk]))
    expect(page.locator("#queue-facts")).to_contain_text("read just now")
    tick = page.locator("input[name=letter]")
    tick.check()

    Broker.objects.update(url="redis://127.0.0.1:1/0")
    collecting.collect(source.pk)
    page.clock.run_for(11_000)
    expect(page.locator("#queue-remarks")).to_contain_text("Can't be read", timeout=15_000)
    expect(page.locator("#queue-facts")).not_to_contain_text("read just now")
    expect(tick).to_be_checked()


def test_a_page_that_stops_updating_says_since_when_and_why(
    live_server: Any, browser: Browser, approved: Integration, ops: Person
) -> None:
    window = WatchedContext(browser)
    with window as context:
        page = context.new_page()
        page.clock.install()
        open_as(page, live_server.url, ops)
        page.goto(live_server.url + reverse("problems"))
        notice = page.locator(".stale-notice")

        page.locator("#board").select_text()
        page.clock.run_for(20_000)
        expect(notice).to_contain_text(
            re.compile(r"Not updated since \d\d:\d\d:\d\d UTC. Updates pause while you select")
        )
        page.evaluate("getSelection().removeAllRanges()")
        page.clock.run_for(5_000)
        expect(notice).to_be_empty(timeout=15_000)

        page.route("**/problems/**", lambda route: route.abort())
        page.clock.run_for(20_000)
        expect(notice).to_contain_text("The registry doesn't answer.", timeout=15_000)
        page.unroute("**/problems/**")
        expect(notice).to_be_empty(timeout=15_000)
        # The browser logs the requests that were cut off on purpose.
        window.errors = [
            error for error in window.errors if not re.search("net::ERR_|htmx:(sendError|afterRequest)", error)
        ]


@pytest.mark.long("accessibility")
def test_every_page_of_dead_letters_and_redrives_is_accessible_and_fits(
    live_server: Any,
    context: BrowserContext,
    source: DeadLetterSource,
    ada: Person,
    list_layout_problems: Callable[..., dict[str, list[str]]],
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 1)
    ada.groups.add(sample_data.get_group("on-call"))
    keyed, unprocessable = (
        letters.create_letter(source, key=b"7"),
        letters.create_letter(source, message="HTTP 400 VALIDATION_ERROR"),
    )
    DeadLetterSource.objects.update(masked=["email"], read_through_at=timezone.now())
    fixed = letters.create_letter(source, body=b'{"email": "x", "order": 1}', headers=[("tenant", "a\u202eb")])
    edits.edit(fixed, body='{"email": "y", "order": 2}', headers=[("tenant", "c\u200b")], reason="Wrong", by=ada)
    letters_by_family = {
        name: letters.create_letter(source, headers=samples.decode_headers(samples.load(name)["headers"]))
        for name in ("spring-kafka", "nservicebus", "rabbitmq-quorum")
    }
    finished = redriving.start_redrive(source, keyed, by=ada)
    running = redriving.start_redrive(source, letters.create_letter(source), letters.create_letter(source), by=ada)
    waiting = redriving.start_redrive(source, fixed, by=ada)
    for job in (finished, running, waiting):
        sending.advance(job.pk)
    states = [RedriveJob.objects.get(pk=job.pk).state for job in (finished, running, waiting)]
    assert states == ["finished", "canary", "awaiting_approval"]
    selecting = redriving.start_redrive(source, letters.create_letter(source), by=ada)
    finished.items.update(broker_note="The consumer group payment-workers has not taken it.", evidence="WAITING")
    RedriveJob.objects.filter(pk=running.pk).update(question="not_taken")
    ledger.mark_result_unknown([keyed.pk], reason="It wasn't taken in time.")
    envelope = letters.create_letter(source, body=b'{"originalMessage": {"order": 1}, "error": "No price"}')
    plain = letters.create_letter(source, headers=[("tenant", "nl")])
    # Create an urgent problem for the home page.
    DeadLetterSource.objects.update(open_since=timezone.now() - timedelta(days=2), trouble="Redis is not responding")
    slug = letters.get_integration(source).slug
    pages = {
        "home-burning": reverse("home"),
        "dead-letters": reverse("dead-letters"),
        "source": reverse("source", args=[source.pk]),
        "destinations": reverse("source-destinations", args=[source.pk]),
        "conventions": reverse("source-conventions", args=[source.pk]),
        "queues": reverse("broker-queues", args=[source.broker_id]),
        "no-matches": reverse("source", args=[source.pk], query={"search": "no such order"}),
        "duplicates": reverse("source", args=[source.pk], query={"state": "duplicate"}),
        "duplicate": reverse("letter", args=[letters.create_letter(source, state="parked", twin_id=plain.pk).pk]),
        "search": reverse("dead-letters-search"),
        "all": reverse("letters-all", args=[source.pk]),
        "all-discard": reverse("letters-all", args=[source.pk], query={"act": "discard"}),
        "letter": reverse("letter", args=[unprocessable.pk]),
        **{f"letter-{name}": reverse("letter", args=[letter.pk]) for name, letter in letters_by_family.items()},
        "letter-edit": reverse("letter-edit", args=[unprocessable.pk]),
        "letter-fixed": reverse("letter", args=[fixed.pk]),
        "letter-fixed-edit": reverse("letter-edit", args=[fixed.pk]),
        "plan-fixed": reverse("redrive-new", args=[source.pk], query={"letters": fixed.pk}),
        "plan": reverse("redrive-new", args=[source.pk], query={"letters": unprocessable.pk}),
        "plan-envelope": reverse(
            "redrive-new", args=[source.pk], query={"letters": [envelope.pk, plain.pk], "to:none": source.topic}
        ),
        "conventions-suggested": reverse("source-conventions", args=[source.pk], query={"suggest": 1}),
        "letter-unknown": reverse("letter", args=[keyed.pk]),
        "redrive": reverse("redrive", args=[selecting.pk]),
        "redrive-running": reverse("redrive", args=[running.pk]),
        "redrive-finished": reverse("redrive", args=[finished.pk]),
        "redrive-waiting": reverse("redrive", args=[waiting.pk]),
        "redrives": reverse("redrives"),
        "brokers": reverse("connections"),
        "broker-edit": reverse("broker-edit", args=[source.broker_id]),
        "sources": reverse("integration-dead-letters", args=[slug]),
        "source-new": reverse("source-new", args=[slug]),
        "source-settings": reverse("source-settings", args=[source.pk]),
    }
    page = context.new_page()
    open_as(page, live_server.url, ada)
    page.goto(live_server.url)
    expect(page.get_by_role("region", name="Waiting for you")).to_contain_text("oldest")
    problems: dict[str, list[str]] = {}
    for name, address in pages.items():
        # Messages can't be edited during a redrive.
        status = 409 if name == "letter-fixed-edit" else 200
        problems |= list_layout_problems(page, live_server.url + address, name, status=status)
    assert problems == {}


def test_the_preview_of_conventions_follows_typing(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, ada: Person
) -> None:
    ada.groups.add(sample_data.get_group("on-call"))
    letters.create_letter(source, body=b'{"failure": {"text": "No stock"}}', headers=[("x-tries", "3")])
    page = context.new_page()
    open_as(page, live_server.url, ada)
    page.goto(live_server.url + reverse("source-conventions", args=[source.pk]))
    preview, field = page.get_by_role("region", name="Preview"), page.locator("[name=error_message_header]")
    field.fill("failure.txt")
    expect(preview).to_contain_text("failure.txt matches nothing")
    field.fill("failure.text")
    expect(preview.get_by_text("No stock", exact=True)).to_be_visible()
    expect(field).to_be_focused()
    assert DeadLetterSource.objects.get(pk=source.pk).error_message_header == ""


def test_untouched_edit_form_round_trips_byte_for_byte(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, ada: Person
) -> None:
    ada.groups.add(sample_data.get_group("on-call"))
    headers = [("lines", " a\nb\r\rc "), ("\u0007bell ", b"\xff"), ("nul", "\x00"), ("n", 3), ("t", {"a": [1]})]
    page = context.new_page()
    open_as(page, live_server.url, ada)
    for body in ("\n\none\rtwo\r\n\x0c\x1b \u202e\u2028\x85\ufeff", '{"a":1.10,\r\n"\u202e":"\\u0007"}', "\x00", "\r"):
        letter = letters.create_letter(source, body=body.encode(), headers=headers)
        page.goto(live_server.url + reverse("letter-edit", args=[letter.pk]))
        page.get_by_label("Reason").fill("Untouched")
        page.get_by_role("button", name="Save").click()
        expect(page.get_by_role("alert")).to_contain_text("No changes.")


def test_letters_are_selected_by_checkbox_and_keyboard(
    live_server: Any, context: BrowserContext, source: DeadLetterSource, ops: Person
) -> None:
    ops.groups.add(sample_data.get_group("on-call"))
    for _ in range(3):
        letters.create_letter(source)
    page = context.new_page()
    open_as(page, live_server.url, ops)
    page.goto(live_server.url + reverse("source", args=[source.pk]))
    counter, select_all = page.locator("[data-count]"), page.get_by_label("Select all on this page")
    select_all.check()
    expect(counter).to_have_text("3 chosen")
    select_all.uncheck()
    expect(counter).to_be_hidden()
    page.evaluate("document.activeElement.blur()")
    for key in ("x", "j", "j", "Shift+X"):
        page.keyboard.press(key)
    expect(counter).to_have_text("3 chosen")
    expect(page.locator("[name=letter]:checked")).to_have_count(3)
