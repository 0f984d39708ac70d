"""An urgent change beside a draft, and the draft's return, in a browser."""

from copy import deepcopy

import pytest
from playwright.sync_api import expect

from registry.authoring import revisions
from registry.models import Review
from tests.e2e.conftest import give_session

pytestmark = [pytest.mark.browser, pytest.mark.django_db(transaction=True)]
BASE = "/integrations/orders-to-payments/"
CHANGE = f"{BASE}live/change/?environment=production"


@pytest.mark.long("browser")
def test_one_form_makes_room_and_one_brings_the_draft_back(
    approved, ann, sign, context, live_server, list_layout_problems
):
    draft = revisions.start_draft(approved, by=ann)
    document = deepcopy(draft.document)
    document["contracts"][0]["policy"]["timeouts"] |= {"total_ms": 12_000, "connect_ms": 400}
    revisions.save(draft, document, by=ann, if_match=draft.etag)
    give_session(context, "ann", live_server.url)
    page = context.new_page()

    def type_timeout(page):
        page.get_by_label("Total timeout", exact=True).fill("15000")
        expect(page.locator("#statement")).to_contain_text("→ 15 s")

    assert list_layout_problems(page, live_server.url + CHANGE, "change-beside-draft", prepare=type_timeout) == {}
    page.get_by_label("Why").fill("The bank is slow")
    page.get_by_label("Confirm with your password").fill("ann")
    page.get_by_role("button", name="Put the draft aside, and submit this").click()
    expect(page.get_by_text("is signed and in review")).to_be_visible()
    assert list_layout_problems(page, live_server.url + CHANGE, "change-beside-review") == {}
    sign(Review.objects.get(state="open"), "consumer_lead", "provider_lead", "platform", "approver")

    page.goto(f"{live_server.url}{BASE}changes/")
    page.get_by_role("link", name="Take up…").click()
    page.wait_for_url("**/put-aside/*/")
    assert list_layout_problems(page, page.url, "take-up") == {}
    page.get_by_label("Signed in 1.2").check()
    page.get_by_role("button", name="Take up the draft").click()
    expect(page.get_by_text("The draft is back, as 1.3.")).to_be_visible()
    timeouts = approved.revisions.get(state="draft").record.contracts[0].policy.timeouts
    assert (timeouts.total_ms, timeouts.connect_ms) == (15_000, 400)
