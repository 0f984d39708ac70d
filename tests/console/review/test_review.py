"""Submitting, reviewing and signing in the console without JavaScript, with the right permissions and the text that was
shown.
"""

import re
from collections.abc import Callable
from typing import Any

import pytest
from django.test import Client

from registry.authoring import integrations, revisions
from registry.models import Integration, Person, Release, Review, Revision, SignOff
from registry.review import reviews, submitting, threads
from tests import drafts, sample_data
from tests.console.browsing import form, sign_in, text
from tests.queries import QueryLimit

pytestmark = pytest.mark.quick

BASE = "/integrations/orders-to-payments"
SUBMIT, REVIEW = f"{BASE}/submit/", f"{BASE}/review/"
Signs = Callable[..., None]


def build_sign_url(role: str) -> str:
    return f"{REVIEW}sign/{role}/"


def save_section(draft: Revision, section: str, value: Any, *, by: Person) -> Revision:
    """Save another value for a section of the draft."""
    fresh = Revision.objects.select_related("integration").get(pk=draft.pk)
    return drafts.save_section(fresh, section, value, by=by, if_match=fresh.etag)


# --- submitting -------------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_submit_page_lists_the_required_signers(draft: Revision, ann: Person, zoe: Person) -> None:
    browser = sign_in(ann)
    with QueryLimit(20):
        page = browser.get(SUBMIT)
    assert page.status_code == 200
    assert (
        "Who signs Why These signatures are required by the default rule. Consumer team lead Cora Cole "
        "Provider team lead Paul Pratt Platform/infra Ivy Ives Approver Zoe Zimmer Due on You sign as author"
    ) in text(page).replace(" .", ".")


def test_a_role_nobody_can_sign_is_named_before_submission(draft: Revision, ann: Person) -> None:
    assert "Approver No one can sign this yet. There is no approver who hasn't edited it" in text(
        sign_in(ann).get(SUBMIT)
    )


@pytest.mark.slow
def test_submitting_freezes_the_draft_and_leads_to_the_review(draft: Revision, ann: Person) -> None:
    browser = sign_in(ann)
    response = browser.post(SUBMIT, form(browser.get(SUBMIT), "submit") | {"change_note": "First version"}, follow=True)
    assert response.redirect_chain == [(REVIEW, 302)]
    assert "Submitted. These people can sign: Cora Cole, Paul Pratt and Ivy Ives" in text(response)
    assert Revision.objects.get(pk=draft.pk).state == "in_review"


@pytest.mark.slow
def test_errors_lead_to_their_field_and_stop_submission(draft: Revision, ann: Person) -> None:
    save_section(draft, "overview", {}, by=ann)
    browser = sign_in(ann)
    page = browser.get(SUBMIT)
    assert f'href="{BASE}/design/?edit=overview.purpose"' in page.content.decode()
    response = browser.post(SUBMIT, form(page, "submit") | {"change_note": "Try"})
    assert response.status_code == 400
    assert form(response, "submit")["change_note"] == "Try"
    assert Revision.objects.get(pk=draft.pk).state == "draft"


@pytest.fixture
def with_a_warning(draft: Revision, ann: Person) -> Revision:
    """The draft with an intended warning: a contract of low criticality without authentication."""
    contracts = sample_data.build_document()["contracts"]
    contracts[0]["authentication"] = {}
    return save_section(draft, "contracts", contracts, by=ann)


@pytest.mark.long("review")
def test_each_warning_asks_for_a_justification_that_reviewers_read(
    with_a_warning: Revision, ann: Person, cora: Person
) -> None:
    browser = sign_in(ann)
    page = browser.get(SUBMIT)
    justification_fields = [name for name in form(page, "submit") if name.startswith("why:")]
    assert len(justification_fields) == 1
    response = browser.post(SUBMIT, form(page, "submit") | {"change_note": "First"})
    assert response.status_code == 400
    assert "A justification is missing." in text(response)
    assert form(response, "submit")["change_note"] == "First"
    browser.post(SUBMIT, form(response, "submit") | {justification_fields[0]: "The network is closed."})
    assert "The network is closed." in text(sign_in(cora).get(REVIEW))


def test_submission_requires_a_change_note(draft: Revision, ann: Person) -> None:
    browser = sign_in(ann)
    response = browser.post(SUBMIT, form(browser.get(SUBMIT), "submit") | {"change_note": "  "})
    assert response.status_code == 400
    assert "The note is missing. Write a few words." in text(response)


@pytest.mark.long("review")
def test_a_draft_saved_meanwhile_is_not_submitted_unread(draft: Revision, ann: Person) -> None:
    browser = sign_in(ann)
    typed = form(browser.get(SUBMIT), "submit") | {"change_note": "First"}
    save_section(draft, "sla", {"rto": "PT2H"}, by=ann)
    stale = browser.post(SUBMIT, typed)
    assert stale.status_code == 409
    assert form(stale, "submit")["change_note"] == "First"
    assert "has changed since you opened this page" in text(stale)
    assert browser.post(SUBMIT, form(stale, "submit")).status_code == 302


@pytest.mark.slow
@pytest.mark.parametrize("post", [{}, {"etag": "\x00", "change_note": "x"}, {"change_note": "\x00", "why:": "x"}])
def test_odd_submissions_submit_nothing(draft: Revision, ann: Person, post: dict[str, str]) -> None:
    assert sign_in(ann).post(SUBMIT, post).status_code in (409, 400)
    assert Revision.objects.get(pk=draft.pk).state == "draft"


# --- reviewing --------------------------------------------------------------------------------------------------------


def test_review_page_without_a_review_leads_to_the_draft(draft: Revision, ann: Person) -> None:
    page = sign_in(ann).get(REVIEW, follow=True)
    assert page.redirect_chain == [(f"{BASE}/changes/", 302)]
    assert "Submit 0.1 for review" in text(page)


@pytest.mark.slow
def test_review_page_query_counts(review: Review, cora: Person, sign: Signs) -> None:
    sign(review, "author", "provider_lead")
    browser = sign_in(cora)
    with QueryLimit(45):
        assert browser.get(REVIEW).status_code == 200
    with QueryLimit(20):
        assert browser.get(build_sign_url("consumer_lead")).status_code == 200


def list_offered_roles(page: Any) -> list[str]:
    return re.findall(r'/review/sign/(\w+)/\?seen=[0-9a-f]{64}"', page.content.decode())


@pytest.mark.long("review")
def test_each_person_is_offered_the_role_they_hold(
    review: Review, ann: Person, cora: Person, paul: Person, ivy: Person, zoe: Person, mallory: Person
) -> None:
    seen = {
        person.username: list_offered_roles(sign_in(person).get(REVIEW))
        for person in (ann, cora, paul, ivy, zoe, mallory)
    }
    assert seen == {
        "ann": ["author"],
        "cora": ["consumer_lead"],
        "paul": ["provider_lead"],
        "ivy": ["platform"],
        "zoe": ["approver"],
        "mallory": [],
    }


@pytest.mark.slow
def test_user_without_roles_reads_a_review_but_cannot_act(review: Review, mallory: Person, zoe: Person) -> None:
    browser = sign_in(mallory)
    page = text(browser.get(REVIEW))
    assert "Only approvers can sign this." in page
    assert "Request changes" not in page
    assert "Withdraw" not in page
    for action in ("request-changes", "withdraw"):
        response = browser.post(REVIEW, {"act": action, "words": "No", "review": str(review.pk)})
        assert response.status_code == 403
    assert browser.get(build_sign_url("approver")).status_code == 403
    assert (
        browser.post(build_sign_url("approver"), {"password": "mallory", "seen": review.content_hash}).status_code
        == 403
    )
    assert Review.objects.get(pk=review.pk).is_open
    assert not SignOff.objects.exists()


@pytest.mark.parametrize("url", [SUBMIT, REVIEW, build_sign_url("approver")])
def test_anonymous_user_is_redirected_to_sign_in(client: Client, review: Review, url: str) -> None:
    for response in (client.get(url), client.post(url, {})):
        assert (response.status_code, response["Location"].split("?")[0]) == (302, "/sign-in/")


@pytest.mark.long("review")
def test_changes_are_requested_with_a_comment(review: Review, cora: Person, ann: Person, sign: Signs) -> None:
    sign(review, "author")
    browser = sign_in(cora)
    form_data = {"act": "request-changes", "review": str(review.pk)}
    response = browser.post(REVIEW, form_data | {"words": " "})
    assert response.status_code == 400
    assert "The comment is missing. Write a few words." in text(response)
    assert browser.post(REVIEW, form_data | {"words": "Fewer retries, please."}).status_code == 302
    page = text(sign_in(ann).get(REVIEW))
    assert "Changes requested by Cora Cole" in page
    assert "Fewer retries, please." in page
    assert "Void: Changes requested by Cora Cole" in page


@pytest.mark.slow
def test_the_author_withdraws_with_a_reason(review: Review, ann: Person) -> None:
    browser = sign_in(ann)
    browser.post(REVIEW, {"act": "withdraw", "words": "One field is wrong.", "review": str(review.pk)})
    assert Review.objects.get(pk=review.pk).state == "withdrawn"
    late = browser.post(REVIEW, {"act": "withdraw", "words": "Again.", "review": str(review.pk)})
    assert late.status_code == 409
    assert "This review has ended" in text(late)


@pytest.mark.slow
@pytest.mark.parametrize(
    "post", [{}, {"act": "withdraw"}, {"act": "approve", "review": "1"}, {"act": "withdraw", "review": "²\x00"}]
)
def test_invalid_review_actions_change_nothing(review: Review, ann: Person, post: dict[str, str]) -> None:
    assert sign_in(ann).post(REVIEW, post).status_code == 400
    assert Review.objects.get(pk=review.pk).is_open


@pytest.mark.long("review")
def test_older_rounds_stay_visible_with_their_void_signatures(
    review: Review, draft: Revision, ann: Person, sign: Signs
) -> None:
    sign(review, "author", "consumer_lead")
    reviews.withdraw(review, by=ann, reason="Again, better")
    fresh = save_section(draft, "sla", {"rto": "PT2H"}, by=ann)
    second = submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Second try")
    browser = sign_in(ann)
    newest = text(browser.get(REVIEW))
    assert f"submitted {second.version}" in newest
    assert "Signatures 0 of 5" in newest
    older = text(browser.get(REVIEW, {"version": review.version}))
    assert "Again, better" in older
    assert older.count("Void:") == 2
    assert browser.get(REVIEW, {"version": "9.9"}).status_code == 404
    assert browser.get(REVIEW, {"version": "\x00"}).status_code == 404


@pytest.mark.long("review")
def test_an_ended_round_shows_the_reviewed_version(review: Review, draft: Revision, ann: Person, sign: Signs) -> None:
    sign(review, "author")
    reviews.withdraw(review, by=ann, reason="Again, better")
    save_section(draft, "overview", sample_data.build_document()["overview"] | {"purpose": "Something else."}, by=ann)
    browser = sign_in(ann)
    assert "Take the customer's money once" in text(browser.get(REVIEW))
    page = browser.get(f"{BASE}/?revision={review.version}")
    assert "Take the customer's money once" in text(page)
    assert "Something else." not in text(page)
    assert "This is 0.1 as it was reviewed. It was not approved; 0.2 is based on it." in text(page)
    assert review.content_hash in text(page)
    assert "Void: Withdrawn by Ann Archer: Again, better" in text(page)
    assert "Something else." in text(browser.get(f"{BASE}/?revision=0.2"))
    printed = browser.get(f"{BASE}/paper.css?revision={review.version}").content.decode()
    assert "Version 0.1 · Withdrawn" in printed


@pytest.mark.long("review")
def test_new_round_shows_void_signatures_and_reason_to_sign_again(
    review: Review, draft: Revision, ann: Person, paul: Person, cora: Person, sign: Signs
) -> None:
    sign(review, "consumer_lead", "provider_lead")
    reviews.withdraw(review, by=ann, reason="Again, better")
    fresh = save_section(draft, "sla", {"rto": "PT2H"}, by=ann)
    submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Second try")
    page = text(sign_in(paul).get(REVIEW))
    assert "You signed an earlier text. Since then Service levels changed, which your role covers." in page
    assert page.count("Round 1. Void: Withdrawn by Ann Archer: Again, better") == 2
    assert "which your role covers" not in text(sign_in(cora).get(REVIEW))


@pytest.mark.slow
def test_changes_are_shown_against_the_revision_in_force(approved: Integration, ann: Person, cora: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    contracts = sample_data.build_document()["contracts"]
    contracts[0]["policy"]["retry"]["max_retries"] = 1
    draft = save_section(draft, "contracts", contracts, by=ann)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="One retry less")
    page = text(sign_in(cora).get(REVIEW))
    assert "1 change since 1.0" in page
    assert "maximum attempts per call 3 → 2" in page.partition("Other effects of these changes")[2]
    assert "Effects on other integrations" not in page


@pytest.mark.long("review")
def test_submit_and_review_pages_show_effects_on_other_integrations(
    approved: Integration, ann: Person, cora: Person
) -> None:
    shop = sample_data.build_document()
    shop["parties"][0]["system"], shop["parties"][1]["system"] = "shop", "order-service"
    shop["contracts"][0] |= {"name": "orders-api", "consumer": "shop", "provider": "order-service"}
    integrations.create(name="Shop to orders", slug="shop-to-orders", document=shop, by=ann)
    contracts = sample_data.build_document()["contracts"]
    contracts[0]["policy"]["retry"]["max_retries"] = 1
    save_section(revisions.start_draft(approved, by=ann), "contracts", contracts, by=ann)
    effect = (
        "One call from shop can become 6 calls to Payment Service (9 before), by the stated retries: "
        "shop → Order Service → Payment Service."
    )
    browser = sign_in(ann)
    submit_page = browser.get(SUBMIT)
    justifications = {name: "As before." for name in form(submit_page, "submit") if name.startswith("why:")}
    assert (
        browser.post(
            SUBMIT, form(submit_page, "submit") | justifications | {"change_note": "One retry less"}
        ).status_code
        == 302
    )
    for page in (submit_page, sign_in(cora).get(REVIEW)):
        assert effect in text(page).partition("What gets better")[2]
        assert "Max retries" in text(page).partition("What gets better")[0]
        assert 'href="/integrations/shop-to-orders/design/?revision=0.1#' in page.content.decode()


@pytest.mark.slow
def test_submit_shows_a_change_with_what_it_makes_worse(approved: Integration, ann: Person) -> None:
    contracts = sample_data.build_document()["contracts"]
    contracts[0]["policy"]["retry"]["max_retries"] = 4
    save_section(revisions.start_draft(approved, by=ann), "contracts", contracts, by=ann)
    change = text(sign_in(ann).get(SUBMIT)).partition("Worse")[2]
    assert "Max retries" in change.partition("Worst-case time per call")[0]
    assert change.count("Worst-case time per call") == 1


# --- signing ----------------------------------------------------------------------------------------------------------


@pytest.mark.long("review")
def test_fifth_signature_approves_and_releases_the_version(
    review: Review, ann: Person, cora: Person, paul: Person, ivy: Person, zoe: Person
) -> None:
    people = {"author": ann, "consumer_lead": cora, "provider_lead": paul, "platform": ivy, "approver": zoe}
    for role, person in people.items():
        browser = sign_in(person)
        page = browser.get(build_sign_url(role), {"seen": review.content_hash})
        last = role == "approver"
        assert (
            "This is the last signature. When you sign, "
            "draft 0.1 is approved as 1.0 and goes live in Local, Staging and Production immediately." in text(page)
        ) == last
        response = browser.post(build_sign_url(role), form(page) | {"password": person.username}, follow=True)
        assert response.redirect_chain == [(f"{REVIEW}?signed={role}", 302)]
    assert "Approved as 1.0" in text(response)
    assert "Signatures 5 of 5" in text(response)
    assert Release.objects.count() == 3


def test_sign_page_shows_the_statement_and_hash(review: Review, cora: Person) -> None:
    page = text(sign_in(cora).get(build_sign_url("consumer_lead")))
    assert "My team accepts the consumer's obligations" in page
    assert review.content_hash in page
    assert "After you, 4 signatures are still missing before it is approved." in page


@pytest.mark.slow
def test_a_wrong_password_signs_nothing(review: Review, cora: Person) -> None:
    browser = sign_in(cora)
    typed = form(browser.get(build_sign_url("consumer_lead")))
    for password in ("wrong", "", "\x00"):
        response = browser.post(build_sign_url("consumer_lead"), typed | {"password": password})
        assert response.status_code == 403
        assert "Wrong password." in text(response)
    assert not SignOff.objects.exists()


@pytest.mark.long("review")
def test_signing_is_refused_if_the_text_changed_meanwhile(
    review: Review, draft: Revision, ann: Person, cora: Person
) -> None:
    browser = sign_in(cora)
    typed = form(browser.get(build_sign_url("consumer_lead"), {"seen": review.content_hash})) | {"password": "cora"}
    reviews.withdraw(review, by=ann, reason="Better")
    fresh = save_section(draft, "sla", {"rto": "PT2H"}, by=ann)
    submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Second try")
    for stale in (
        browser.post(build_sign_url("consumer_lead"), typed),
        browser.get(build_sign_url("consumer_lead"), typed),
    ):
        assert stale.status_code == 409
        assert "Nothing was signed" in text(stale)
        assert "RTO (acceptable downtime)" in text(stale)
    assert not SignOff.objects.exists()


@pytest.mark.slow
def test_signing_is_refused_if_a_new_round_started(review: Review, draft: Revision, ann: Person, cora: Person) -> None:
    browser = sign_in(cora)
    typed = form(browser.get(build_sign_url("consumer_lead"))) | {"password": "cora"}
    reviews.withdraw(review, by=ann, reason="Another reason for it")
    fresh = Revision.objects.get(pk=draft.pk)
    again = submitting.submit(fresh, by=ann, if_match=fresh.etag, change_note="Because of something else")
    assert again.content_hash == review.content_hash
    response = browser.post(build_sign_url("consumer_lead"), typed)
    assert response.status_code == 409
    assert "This review has ended: withdrawn by Ann Archer" in text(response)
    assert not SignOff.objects.exists()


@pytest.mark.long("review")
def test_a_review_that_ended_meanwhile_is_not_signed(review: Review, ann: Person, cora: Person) -> None:
    browser = sign_in(cora)
    typed = form(browser.get(build_sign_url("consumer_lead"))) | {"password": "cora"}
    reviews.withdraw(review, by=ann, reason="Better")
    response = browser.post(build_sign_url("consumer_lead"), typed)
    assert response.status_code == 409
    assert "This review has ended: withdrawn by Ann Archer" in text(response)


@pytest.mark.slow
def test_nobody_signs_twice(review: Review, cora: Person, sign: Signs) -> None:
    browser = sign_in(cora)
    typed = form(browser.get(build_sign_url("consumer_lead"))) | {"password": "cora"}
    sign(review, "consumer_lead")
    assert browser.post(build_sign_url("consumer_lead"), typed).status_code == 409
    again = browser.get(build_sign_url("consumer_lead"))
    assert (again.status_code, "You signed this" in text(again)) == (200, True)
    assert SignOff.objects.count() == 1


@pytest.mark.parametrize("post", [{}, {"seen": "\x00"}, {"seen": "x" * 500, "password": "cora"}])
def test_odd_signatures_sign_nothing(review: Review, cora: Person, post: dict[str, str]) -> None:
    assert sign_in(cora).post(build_sign_url("consumer_lead"), post).status_code in (403, 409)
    assert not SignOff.objects.exists()


def test_unknown_roles_are_not_found(review: Review, cora: Person) -> None:
    assert sign_in(cora).get(build_sign_url("king")).status_code == 404


def test_nothing_is_signed_before_a_review(draft: Revision, cora: Person) -> None:
    assert sign_in(cora).get(build_sign_url("consumer_lead")).status_code == 404


@pytest.mark.long("review")
def test_open_threads_hide_the_password_field_from_the_last_signer(
    review: Review, cora: Person, zoe: Person, sign: Signs
) -> None:
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    thread = threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    browser = sign_in(zoe)
    assert 'name="password"' not in browser.get(build_sign_url("approver")).content.decode()
    for url in (REVIEW, build_sign_url("approver")):
        assert "Whoever opened a comment can resolve it" in text(browser.get(url))
    threads.resolve(thread, by=cora)
    assert 'name="password"' in browser.get(build_sign_url("approver")).content.decode()


@pytest.mark.slow
def test_sign_action_comes_first_in_the_sidebar(review: Review, cora: Person, mallory: Person) -> None:
    side = sign_in(cora).get(REVIEW).content.decode().split('<aside class="side"')[1]
    assert side.index("/review/sign/consumer_lead/") < side.index('id="signatures"')
    assert f"{REVIEW}sign/" not in sign_in(mallory).get(REVIEW).content.decode()


@pytest.mark.slow
@pytest.mark.parametrize("is_from_earlier_release", [False, True])
def test_a_statement_that_changed_since_the_page_is_not_signed(review, cora, monkeypatch, is_from_earlier_release):
    browser, url = sign_in(cora), build_sign_url("consumer_lead")
    typed = form(browser.get(url)) | {"password": "cora"}
    if is_from_earlier_release:
        del typed["meaning"]
    monkeypatch.setattr(Review, "get_meaning", lambda *_: "I accept other words.")
    page = browser.post(url, typed)
    assert (page.status_code, SignOff.objects.count()) == (409, 0)
    assert "The statement that you would sign has changed" in text(page)
    browser.post(url, form(page) | {"password": "cora"})
    assert SignOff.objects.get().meaning == "I accept other words."
