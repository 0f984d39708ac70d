"""Typed text stays until its form is sent, and Back shows whole pages."""

import pytest
from playwright.sync_api import expect

from registry.models import Comment, Review, Revision
from registry.review import reviews
from tests.change_sets.steps import submit_alone

pytestmark = [pytest.mark.browser, pytest.mark.long("editing")]
REVIEW = "/integrations/payment-status-live/review/"


def start_comment(page, position, text):
    page.locator(".value").nth(position).click()
    page.locator(".comment-form [name=text]").nth(position).fill(text)


def list_comment_texts(page):
    return page.locator(".comment-form [name=text]").evaluate_all("boxes => boxes.map(box => box.value)")


def test_half_written_comments_outlive_other_controls(visit):
    page = visit("cora")
    page.goto(REVIEW)
    start_comment(page, 0, "First thought")
    start_comment(page, 1, "Second thought")
    page.get_by_text("Request changes…").click()
    page.get_by_label("What needs to change").fill("Almost there")
    page.get_by_text("Mark sections as viewed").click()
    with page.expect_navigation():
        page.locator(".viewed button").last.click()
    expect(page.locator(".comment-form [data-restored]")).to_have_count(2)
    assert list_comment_texts(page) == ["First thought", "Second thought"]
    expect(page.get_by_label("What needs to change")).to_have_value("Almost there")
    expect(page.locator(".comment-form :focus")).to_have_count(0)
    page.locator(".comment-form").first.get_by_role("button", name="Send", exact=True).click()
    expect(page.locator(".comment-form [data-restored]")).to_have_count(1)
    assert list_comment_texts(page) == ["Second thought"]
    assert Comment.objects.filter(text__endswith=" thought").get().text == "First thought"
    page.locator(".comment-form").get_by_role("button", name="Discard").click()
    page.reload()
    expect(page.get_by_label("What needs to change")).to_have_value("Almost there")
    list_subjects = "async (action) => (await import('/static/js/typed.js')).typedForms.listSubjects(action)"
    assert page.evaluate(list_subjects, REVIEW.replace("review", "threads")) == []


def test_requesting_changes_asks_about_a_half_written_comment(visit):
    page = visit("cora")
    page.goto(REVIEW)
    start_comment(page, 0, "First thought")
    page.get_by_text("Request changes…").click()
    page.get_by_label("What needs to change").fill("See my comments")
    questions = []
    page.on("dialog", lambda dialog: questions.append(dialog.message))
    page.on("dialog", lambda dialog: dialog.dismiss())
    page.get_by_role("button", name="Request changes").click()
    assert questions == [
        "You have typed a comment that is not sent. Once the version is approved, it is lost. Continue without it?"
    ]
    assert Review.objects.open().filter(integration__slug="payment-status-live").exists()


def test_any_form_keeps_its_text_until_it_is_cancelled_but_never_a_password(visit):
    page = visit("cora")
    page.goto("/account/security/passkeys/new/")
    page.get_by_label("Name", exact=True).fill("Work laptop")
    page.get_by_label("Current password").fill("plum-harbour-41")
    page.reload()
    expect(page.get_by_label("Name", exact=True)).to_have_value("Work laptop")
    assert "plum-harbour-41" not in page.evaluate("JSON.stringify(sessionStorage)")
    page.get_by_role("link", name="Cancel").click()
    page.goto("/account/security/passkeys/new/")
    expect(page.get_by_label("Name", exact=True)).to_have_value("")


@pytest.mark.parametrize("address", ["/integrations/", "/systems/", "/search/"])
def test_back_shows_the_whole_page_after_a_search(visit, address):
    page = visit("cora")
    page.goto(address)
    page.locator("main #q").fill("pay")
    page.wait_for_url("**q=pay*")
    page.goto("/account/")
    page.go_back()
    expect(page.locator("main #q")).to_have_value("pay")


def test_unsent_text_of_an_override_stays_with_its_subject(visit, picture):
    page, address = visit("ops"), "/integrations/orders-to-payments/live/override/?environment="
    page.goto(f"{address}staging")
    page.get_by_label("Force open").check()
    page.get_by_label("Reason").fill("The bank is down")
    page.goto(f"{address}production")
    expect(page.get_by_label("Force open")).not_to_be_checked()
    expect(page.get_by_label("Reason")).to_have_value("")
    page.goto(f"{address}staging&contract=payments-api")
    expect(page.get_by_label("Force open")).to_be_checked()
    expect(page.get_by_label("Reason")).to_have_value("The bank is down")
    expect(page.locator("[data-restored]")).to_be_in_viewport()
    picture(page, "override-restored")


def test_unsent_text_stays_with_the_query_of_its_form(visit):
    page = visit("cora")
    page.goto("/account/security/passkeys/new/?a=1&b=2")
    page.get_by_label("Name", exact=True).fill("Work laptop")
    for query, name in (("a=2&b=2", ""), ("b=2&a=1", "Work laptop")):
        page.goto(f"/account/security/passkeys/new/?{query}")
        expect(page.get_by_label("Name", exact=True)).to_have_value(name)


def test_unsent_text_stays_with_its_round_of_review(visit):
    page = visit("cora")
    page.goto(REVIEW)
    page.get_by_text("Request changes…").click()
    page.get_by_label("What needs to change").fill("Almost there")
    review = Review.objects.open().get(integration__slug="payment-status-live")
    reviews.withdraw(review, by=review.submitted_by, reason="Not yet.")
    submit_alone(Revision.objects.get(pk=review.revision_id), review.submitted_by)
    page.reload()
    expect(page.get_by_label("What needs to change")).to_have_value("")
