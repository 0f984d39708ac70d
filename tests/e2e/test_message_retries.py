"""A topic's retries are typed into their sentence, and their picture follows."""

import pytest
from playwright.sync_api import expect

from registry.models import Person
from tests.console.document.blocks import store
from tests.consumed_topic import TOPIC, build_consumer_document
from tests.e2e.editor_page import draft as draft
from tests.e2e.editor_page import visit as visit

pytestmark = pytest.mark.browser


@pytest.mark.long("browser")
def test_the_picture_follows_the_retries_and_their_topic(visit, list_page_problems):
    store(build_consumer_document({}), Person.objects.get(username="ann"))
    page = visit("ann", "")
    page.get_by_label(f"Add Retries of {TOPIC}").click()
    for name, text in {"max_retries": "3", "delays_ms": "10 s, 30 s, 1 min"}.items():
        page.locator(f"[name='topics.0.retry.{name}']").fill(text)
        page.keyboard.press("Tab")
    block = page.locator("[id='block-topics.0.retry']")
    expect(block).to_contain_text("4 attempts and 100 s of delays")
    expect(block.locator("rect.attempt")).to_have_count(4)
    page.locator("[data-address='topics.0.dead_letter']").click()
    page.locator("[name='topics.0.dead_letter']").fill("parked")
    page.keyboard.press("Tab")
    expect(block).to_contain_text("Then the message goes to parked.")
    assert list_page_problems(page) == []
