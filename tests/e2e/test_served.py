"""What the environments serve, on the pages of a review in a real browser."""

import pytest
from playwright.sync_api import expect

from tests.console.review.releases import REVIEW, SIGN, roll_back, start_draft, submit
from tests.e2e.conftest import give_session
from tests.registry.releases.live_steps import approve_next

pytestmark = pytest.mark.browser


@pytest.mark.long("browser")
def test_a_roll_back_is_readable_on_the_review_and_signing_pages(
    transactional_db, context, live_server, approved, ann, zoe, sign, picture, list_page_problems
):
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(connect_ms=700, total_ms=9_000))
    roll_back(zoe)
    sign(submit(start_draft(ann), ann), "author", "consumer_lead", "provider_lead", "platform")
    give_session(context, "zoe", live_server.url)
    page = context.new_page()
    for name, path, width in (("review-rolled-back", REVIEW, 1440), ("sign-rolled-back", SIGN, 390)):
        page.set_viewport_size({"width": width, "height": 900})
        page.goto(live_server.url + path)
        expect(page.get_by_role("group", name="Effect in Production")).to_contain_text("700 ms")
        picture(page, name)
        assert list_page_problems(page) == []
