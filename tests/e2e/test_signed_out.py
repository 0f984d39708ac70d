"""If a session ends while the user types, the input is restored after signing in."""

import pytest
from django.contrib.sessions.models import Session
from playwright.sync_api import expect

from registry.demo import files

pytestmark = pytest.mark.browser
REVIEW = "/integrations/payment-status-live/review/?on=sla.latency_p99_ms"


def sign_in_again(page, password):
    page.get_by_label("Username").fill("cora")
    page.get_by_label("Password").fill(password)
    page.get_by_role("button", name="Sign in").click()


@pytest.mark.long("browser")
def test_a_comment_outlives_its_session(visit):
    page = visit("cora")
    page.goto(REVIEW)
    page.locator(".comment-form [name=text]").fill("Is 300 ms\nenough?")
    page.locator(".comment-form [name=value]").fill("450")
    Session.objects.all().delete()
    page.locator(".comment-form").get_by_role("button", name="Send", exact=True).click()
    sign_in_again(page, "not my password")
    sign_in_again(page, files.load_password())
    expect(page.locator(".comment-form [name=text]")).to_have_value("Is 300 ms\nenough?")
    expect(page.locator(".comment-form [name=value]")).to_have_value("450")
    page.locator(".comment-form").get_by_role("button", name="Send", exact=True).click()
    expect(page.locator(".thread").get_by_text("Is 300 ms")).to_be_visible()
    # Input that was sent isn't restored again.
    page.goto(REVIEW)
    expect(page.locator(".comment-form [name=text]")).to_have_value("")
