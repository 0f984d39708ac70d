"""A reviewer resolves their own point while signing, and takes the signature back."""

import pytest
from playwright.sync_api import expect

from registry.models import Thread
from tests.e2e.sessions import open_as

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True)]


@pytest.mark.long("browser")
def test_a_reviewer_comments_signs_and_withdraws(live_server, context, review, cora, violations):
    page = context.new_page()
    open_as(page, live_server.url, cora)
    page.get_by_role("region", name="Waiting for you").get_by_role("link", name="Orders to payments").click()
    page.wait_for_load_state()
    page.locator(".review-bar").get_by_role("link", name="Comment").click()
    page.wait_for_load_state()
    page.locator(".comment-form [name=text]").fill("Is this final?")
    page.keyboard.press("Control+Enter")
    page.get_by_label("Resolve it with my signature").check()
    page.get_by_label("Confirm with your password").fill("cora")
    page.get_by_role("button", name="Sign as consumer team lead").click()
    page.get_by_text("Withdraw my signature…").click()
    assert Thread.objects.get().is_resolved
    assert violations(page) == []
    page.get_by_role("button", name="Withdraw my signature", exact=True).click()
    expect(page.get_by_role("button", name="Sign as consumer team lead")).to_be_visible()
