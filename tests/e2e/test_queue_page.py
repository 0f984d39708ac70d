"""The demo's dead letters on the screen of a laptop."""

import pytest
from django.utils import timezone
from playwright.sync_api import expect

from registry.demo import letters as demo_letters
from tests.console.dead_letters.queues import queue as queue
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True)]


def test_five_messages_and_the_redrive_button_are_on_the_first_screen(
    live_server, context, queue, list_layout_problems
):
    queue.configure(masked=demo_letters.load_config()["masked"])
    queue.allow()
    queue.fail(*(dict(letter.fields) for letter in demo_letters.generate_letters(timezone.now())))
    page = context.new_page()
    page.set_viewport_size({"width": 1366, "height": 768})
    open_as(page, live_server.url, queue.person)
    page.goto(live_server.url + queue.url)
    expect(page.locator(".shared-card h3")).to_have_text(["Error", "tenantId"], timeout=15_000)
    expect(page.locator(".queue-rows tbody tr").nth(4)).to_be_in_viewport(ratio=1)
    url = f"{live_server.url}{queue.url}?search=tenantId!=53*,nordic&cards=1"
    queue.open(search="tenantId!=53*,nordic")
    page.goto(url)
    page.get_by_role("link", name="Redrive these").click()
    expect(page.get_by_role("button", name="Redrive")).to_be_in_viewport(ratio=1)
    assert list_layout_problems(page, url, "queue") == {}
