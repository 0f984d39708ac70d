"""The demo's dead letters on the screen of a laptop."""

import re

import pytest
from django.utils import timezone
from playwright.sync_api import expect

from registry.demo import letters as demo_letters
from tests import background
from tests.console.dead_letters.queues import queue as queue
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True), pytest.mark.long("browser")]


def open_demo_queue(live_server, context, queue, width=1366):
    queue.configure(masked=demo_letters.load_config()["masked"])
    queue.allow()
    origin = {"x-registry-topic": queue.topic, "x-registry-group": "shipping"}
    entries = [dict(letter.fields) for letter in demo_letters.generate_letters(timezone.now())]
    queue.fail(*({name: origin.get(name, value) for name, value in entry.items()} for entry in entries))
    background.count_depths()
    page = context.new_page()
    page.set_viewport_size({"width": width, "height": 768})
    open_as(page, live_server.url, queue.person)
    page.goto(live_server.url + queue.url)
    return page


def test_causes_a_dozen_messages_and_a_body_are_on_the_first_screen(live_server, context, queue, list_layout_problems):
    page = open_demo_queue(live_server, context, queue)
    expect(page.locator(".shared-card h3")).to_have_text(["tenantId"], timeout=15_000)
    expect(page.locator(".causes li").last).to_be_in_viewport(ratio=1)
    expect(page.locator(".queue-rows tbody tr").nth(11)).to_be_in_viewport(ratio=1)
    expect(page.locator("#message .letter-body")).to_be_in_viewport(ratio=0.9)
    for part in ("#oldest", "#trend .spark"):
        expect(page.locator(part)).to_be_in_viewport(ratio=1)
    names = page.locator("td.queue-cause, .causes .row-link")
    assert names.count() > 50 and names.evaluate_all("all => all.filter(e => e.scrollWidth > e.clientWidth)") == []
    page.locator(".causes .row-link").first.click()
    page.get_by_role("link", name=re.compile(r"Redrive \d+…")).click()
    expect(page.get_by_role("button", name="Redrive")).to_be_in_viewport(ratio=1)
    url = f"{live_server.url}{queue.url}?search=tenantId!=53*,nordic&cards=1"
    queue.open(search="tenantId!=53*,nordic")
    page.goto(url)
    page.get_by_role("link", name=re.compile(r"Redrive \d+…")).click()
    # The button follows all warnings, so the search's own pushes it down.
    expect(page.get_by_text("excluded nothing")).to_be_in_viewport(ratio=1)
    expect(page.locator("#plan .rows > li").last).to_be_in_viewport(ratio=1)
    assert list_layout_problems(page, url, "queue") == {}


def test_the_keyboard_moves_through_messages_and_each_has_an_address(live_server, context, queue):
    page = open_demo_queue(live_server, context, queue)
    ids = [letter.pk for letter in queue.source.letters.order_by("-died_at", "-pk")]
    expect(page.locator("#message")).to_contain_text(f"message {ids[0]}", timeout=15_000)
    page.locator("#tab-headers").click()
    expect(page.locator("#message .letter-headers")).to_be_visible()
    for key in ("j", "j", "ArrowDown", "k"):
        page.keyboard.press(key)
    expect(page.locator("#message")).to_contain_text(f"message {ids[2]}")
    expect(page.locator("#message .letter-headers")).to_be_visible()
    page.reload()
    expect(page.locator("tr[aria-current]")).to_have_attribute("data-message", str(ids[2]))
    page.locator("#message .reveal").click()
    expect(page.locator("#reveal-why")).to_be_focused()
    page.keyboard.type("just checking\n")
    expect(page.locator("#message .revealed")).to_contain_text("@")
    assert f"message={ids[2]}" in page.url


def test_the_place_stays_when_a_message_leaves_the_list(live_server, context, queue):
    page = open_demo_queue(live_server, context, queue)
    page.locator(".causes .row-link").first.click()
    expect(page.locator(".causes [aria-current]")).to_be_visible()
    ids = page.locator("tr[data-message]").evaluate_all("rows => rows.map(row => row.dataset.message)")
    page.locator(".queue-rows .row-link").nth(25).click()
    expect(page.locator("#message")).to_contain_text(f"message {ids[25]}", timeout=15_000)
    shared_address = page.url
    page.locator("#message summary", has_text="More").click()
    page.get_by_role("button", name="Set aside").last.click()
    expect(page.locator("#letter-why")).to_be_focused()
    page.keyboard.type("A test order")
    page.get_by_role("button", name="Set aside").last.click()
    expect(page.locator("#message")).to_contain_text(f"message {ids[26]}", timeout=15_000)
    expect(page.locator("tr[aria-current]")).to_be_in_viewport()
    expect(page.locator(".causes [aria-current]")).to_have_count(1)
    page.goto(shared_address)
    expect(page.locator("#message")).to_contain_text(f"message {ids[25]}", timeout=15_000)
    page.keyboard.press("j")
    expect(page.locator("#message")).to_contain_text(f"message {ids[26]}")


def test_a_message_that_can_not_be_loaded_does_not_leave_the_last_one_in_the_pane(live_server, context, queue):
    page = open_demo_queue(live_server, context, queue)
    expect(page.locator("#message")).to_be_visible(timeout=15_000)
    page.route("**/dead-letters/letters/**", lambda route: route.fulfill(status=200, body="A proxy's page"))
    page.keyboard.press("j")
    expect(page.locator("#pane")).to_contain_text("couldn't be loaded")
    expect(page.locator("#message")).to_have_count(0)


def test_a_phone_gets_one_part_at_a_time(live_server, context, queue):
    page = open_demo_queue(live_server, context, queue, width=390)
    page.locator(".causes .row-link").first.click()
    expect(page.locator(".causes li:visible")).to_have_count(1)
    page.locator(".queue-rows .row-link").first.click()
    expect(page).to_have_url(re.compile(r"/dead-letters/letters/\d+/"))
