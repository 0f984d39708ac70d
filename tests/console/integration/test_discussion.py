"""Threads, proposed values, carried-over signatures and changes since the last visit, on the review page."""

from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
from django.core.cache import cache
from django.test import Client
from django.utils import timezone

from registry.accounts import delegations
from registry.models import ApprovalRule, Comment, Person, Review, Revision, Role, SignOff, Thread, Visit
from registry.review import approvals, reviews, submitting, threads
from tests import sample_data
from tests.console.browsing import markup, sign_in
from tests.console.document.blocks import parse
from tests.drafts import save_section

REVIEW_URL = "/integrations/orders-to-payments/review/"
RETRIES = "contracts[payments-api].policy.retry.max_retries"


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()


@pytest.fixture
def by_cora(client: Client, cora: Person) -> Client:
    client.force_login(cora)
    return client


def get_html(response: Any) -> str:
    return str(response.content.decode())


def post_comment(client: Client, **given: str) -> Any:
    return client.post("/integrations/orders-to-payments/threads/", {"path": RETRIES, "text": "Why so few?"} | given)


@pytest.mark.long("monitoring")
def test_field_thread_is_opened_answered_and_resolved(by_cora: Client, review: Review, ann: Person) -> None:
    response = post_comment(by_cora)
    thread = Thread.objects.get()
    assert response["Location"] == f"{REVIEW_URL}#thread-{thread.pk}"
    html = get_html(by_cora.get(REVIEW_URL))
    assert "Max retries" in parse(html).select_one(".thread summary").text
    assert "1 open point" in html
    by_ann = sign_in(ann)
    assert 'name="resolve"' in html
    assert 'name="resolve"' not in get_html(by_ann.get(REVIEW_URL))
    by_ann.post(f"/integrations/orders-to-payments/threads/{thread.pk}/", {"text": "It is a pilot."})
    assert "It is a pilot." in get_html(by_cora.get(REVIEW_URL))
    by_cora.post(f"/integrations/orders-to-payments/threads/{thread.pk}/", {"resolve": "1"})
    assert "Resolved by Cora Cole" in get_html(by_cora.get(REVIEW_URL))


@pytest.mark.long("monitoring")
def test_proposed_value_is_parsed_and_accepted_into_a_new_round(
    by_cora: Client, review: Review, ann: Person, sign: Callable[..., None]
) -> None:
    sign(review, "consumer_lead", "platform")
    post_comment(by_cora, text="", propose="on", value="1")
    comment = Comment.objects.get()
    assert (comment.proposes, comment.proposal) == (True, 1)
    by_ann = sign_in(ann)
    html = markup(by_ann.get(REVIEW_URL))
    assert "<del>2</del> <ins>1</ins>" in html
    accepted = by_ann.post(f"/integrations/orders-to-payments/proposals/{comment.pk}/", {"take": "1"}, follow=True)
    assert "Applied, and submitted again" in get_html(accepted)
    following = Review.objects.open().get()
    assert (following.round, following.record.contracts[0].policy.retry.max_retries) == (2, 1)
    assert "Applied by Ann Archer" in get_html(by_ann.get(REVIEW_URL))


def test_a_list_is_proposed_as_it_is_typed(by_cora: Client, review: Review) -> None:
    post_comment(by_cora, path="contracts[payments-api].policy.retry.retry_on_statuses", propose="on", value="500, 503")
    assert Comment.objects.get().proposal == [500, 503]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"propose": "on", "value": "many"}, "The suggested value is not a whole number"),
        ({"propose": "on", "value": "99"}, "The suggested value is more than 10"),
        ({"propose": "on", "value": "2"}, "is the current value"),
        ({"propose": "on", "path": "contracts", "value": "x"}, "has to be about one value"),
        ({"propose": "on", "path": "nonsense", "value": "x"}, "has to be about one value"),
        ({"path": "nonsense"}, "is not a field of this record"),
        ({"text": "  "}, "The text is missing"),
        ({"text": "a\x00b"}, "cannot be displayed"),
    ],
)
def test_invalid_comment_is_refused_and_keeps_the_input(
    by_cora: Client, review: Review, fields: dict[str, str], message: str
) -> None:
    response = post_comment(by_cora, **fields)
    assert response.status_code == 400
    html = get_html(response)
    assert message in html
    assert "Why so few?" in html or "text" in fields
    assert not Thread.objects.exists()


def test_a_declined_value_stays_in_the_thread(by_cora: Client, review: Review, ann: Person) -> None:
    post_comment(by_cora, propose="on", value="1")
    comment = Comment.objects.get()
    sign_in(ann).post(f"/integrations/orders-to-payments/proposals/{comment.pk}/decline/")
    assert "Declined by Ann Archer" in get_html(by_cora.get(REVIEW_URL))


def test_non_participant_cannot_comment(review: Review, cora: Person, mallory: Person) -> None:
    thread = threads.open_thread(review.revision, path="", text="Why?", by=cora)
    client = sign_in(mallory)
    assert 'name="text"' not in client.get(REVIEW_URL).content.decode()
    assert post_comment(client).status_code == 400
    assert client.post(f"/integrations/orders-to-payments/threads/{thread.pk}/", {"text": "x"}).status_code == 400
    assert Comment.objects.count() == 1


def test_a_thread_of_another_integration_is_not_found(by_cora: Client, review: Review, cora: Person) -> None:
    thread = threads.open_thread(review.revision, path="", text="Why?", by=cora)
    assert by_cora.post(f"/integrations/another/threads/{thread.pk}/", {"text": "x"}).status_code == 404


def test_comment_markup_is_escaped(by_cora: Client, review: Review) -> None:
    post_comment(by_cora, text="<script>alert(1)</script>")
    assert "<script>alert" not in get_html(by_cora.get(REVIEW_URL))


# --- since one looked -----------------------------------------------------------------------------------------------


def start_next_round(review: Review, ann: Person) -> Review:
    reviews.withdraw(review, by=ann, reason="A better text")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    draft = save_section(draft, "consistency", {"model": "strong"}, by=ann, if_match=draft.etag)
    return submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Better")


@pytest.mark.slow
def test_review_can_show_only_changes_since_the_last_visit(by_cora: Client, review: Review, ann: Person) -> None:
    assert "since you opened" not in get_html(by_cora.get(REVIEW_URL))
    start_next_round(review, ann)
    threads.open_thread(review.revision, path="sla", text="See?", by=ann)
    alone = get_html(by_cora.get(f"{REVIEW_URL}?since=seen"))
    assert "1 change since you opened it" in " ".join(alone.split())
    assert Visit.objects.get().review.round == 2


def test_new_comments_are_marked_until_seen(by_cora: Client, review: Review, ann: Person) -> None:
    by_cora.get(REVIEW_URL)
    threads.open_thread(review.revision, path="sla", text="See?", by=ann)
    assert ">New</span>" in get_html(by_cora.get(REVIEW_URL))
    assert ">New</span>" not in get_html(by_cora.get(REVIEW_URL))


# --- signatures -----------------------------------------------------------------------------------------------------


@pytest.mark.slow
def test_an_untouched_roles_signature_is_carried_over_with_the_password(
    by_cora: Client, review: Review, ann: Person, cora: Person, sign: Callable[..., None]
) -> None:
    sign(review, "consumer_lead", "provider_lead")
    second = start_next_round(review, ann)
    assert "Carry my signature over" in get_html(by_cora.get(REVIEW_URL))
    form_data = {
        "review": str(second.pk),
        "seen": second.content_hash,
        "meaning": second.get_meaning(Role.CONSUMER_LEAD),
    }
    url = "/integrations/orders-to-payments/review/carry/consumer_lead/"
    assert 'name="password"' in get_html(by_cora.get(url))
    for password in ({}, {"password": "wrong"}):
        assert by_cora.post(url, form_data | password).status_code == 403
    assert not SignOff.objects.filter(review=second).exists()
    response = by_cora.post(url, form_data | {"password": "cora"}, follow=True)
    assert "also applies to this text" in get_html(response)
    assert "carried over" in get_html(response)
    assert SignOff.objects.filter(review=second).get().carried_from is not None


def test_a_stale_page_carries_nothing_over(
    by_cora: Client, review: Review, ann: Person, sign: Callable[..., None]
) -> None:
    sign(review, "consumer_lead")
    start_next_round(review, ann)
    form_data = {"review": str(review.pk), "seen": review.content_hash, "password": "cora"}
    response = by_cora.post("/integrations/orders-to-payments/review/carry/consumer_lead/", form_data)
    assert response.status_code == 409
    assert SignOff.objects.filter(voided_at__isnull=True).count() == 0


def test_a_review_shows_the_roles_its_rule_asks_for(
    by_cora: Client, draft: Revision, ann: Person, ada: Person, mallory: Person
) -> None:
    approvals.save_rule(name="Small", weight=1, minimums={"author": 1, "platform": 2, "approver": 1}, by=ada)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="x")
    html = get_html(by_cora.get(REVIEW_URL))
    assert "rule “Small”" in html
    assert "2 of 2 missing" in html
    assert "Consumer team lead" not in html.split("Signatures")[-1]
    assert ApprovalRule.objects.count() == 1


def test_review_page_names_the_person_a_delegate_signs_for(review: Review, cora: Person, mia: Person) -> None:
    now = timezone.now()
    delegations.delegate(to=mia, starts_at=now, ends_at=now + timedelta(days=3), reason="Leave", by=cora)
    html = get_html(sign_in(mia).get(REVIEW_URL))
    assert "on behalf of <strong>Cora Cole</strong>" in html
    reviews.sign(review, role="consumer_lead", by=mia, password="mia", seen_hash=review.content_hash)
    assert "for Cora Cole (cora), who is away until" in get_html(sign_in(cora).get(REVIEW_URL))


def test_the_fields_under_discussion_can_be_linked_to(by_cora: Client, review: Review) -> None:
    html = get_html(by_cora.get(f"{REVIEW_URL}?on={sample_data.DOCUMENT['contracts'][0]['name']}", follow=True))
    assert "Comment" in html
    html = get_html(by_cora.get(REVIEW_URL, {"on": RETRIES}, follow=True))
    assert '<option value="contracts.~0.policy.retry.max_retries" selected>' in html


def test_value_is_proposed_even_without_the_checkbox(by_cora: Client, review: Review) -> None:
    assert post_comment(by_cora, value="1").status_code == 302
    assert (Comment.objects.get().proposes, Comment.objects.get().proposal) == (True, 1)
