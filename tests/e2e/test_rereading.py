"""A lead maps a consumer's own header, sets a destination, and waits for the dialog."""

import json

import pytest
from django.urls import reverse
from playwright.sync_api import expect

from registry.dead_letters.collection import refreshing
from tests.console.dead_letters.dialog_steps import add_letters
from tests.console.dead_letters.dialog_steps import lead as lead
from tests.console.dead_letters.team_source import TOPIC
from tests.console.dead_letters.team_source import broker as broker
from tests.console.dead_letters.team_source import source as source
from tests.console.dead_letters.team_source import valkey as valkey
from tests.e2e.sessions import open_as
from tests.on_call import ops_on_call as ops_on_call

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True)]


@pytest.mark.long("browser")
def test_the_dialog_opens_by_itself_when_the_messages_are_reread(
    live_server, context, source, valkey, lead, list_page_problems
):
    failure = json.dumps({"type": "CardClosed", "message": "The card is closed"})
    add_letters(valkey, source, 6 * refreshing.FEW, **{"x-failure": failure, "x-origin": TOPIC})
    page = context.new_page()
    page.set_viewport_size({"width": 1366, "height": 768})
    open_as(page, live_server.url, lead)

    page.goto(live_server.url + reverse("source-conventions", args=[source.pk]))
    page.get_by_role("button", name="Fill these in").click()
    expect(page.locator("#id_error_message_header")).to_have_value("x-failure.message")
    page.get_by_role("button", name="Save the suggestions").click()
    expect(page.get_by_text("being reread")).to_be_visible()
    assert list_page_problems(page) == []

    page.goto(live_server.url + reverse("source-destinations", args=[source.pk]))
    page.get_by_label("Send to").fill(TOPIC)
    page.get_by_role("button", name="Set destination").click()
    expect(page.get_by_text("being reread")).to_be_visible()
    assert list_page_problems(page) == []

    page.goto(live_server.url + reverse("redrive-new", args=[source.pk]))
    expect(page.get_by_role("heading", name="being reread")).to_be_visible()
    refreshing.refresh_all()
    expect(page.locator("form#retry")).to_be_attached(timeout=15_000)
    assert source.groups.get(error_class="CardClosed").message == "The card is closed"
