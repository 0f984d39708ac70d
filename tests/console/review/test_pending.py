"""Comments that are collected and sent together, viewed sections, and the next review to sign."""

from typing import Any

import pytest
from django.contrib.auth.models import Group
from django.test import Client

from registry.authoring import integrations
from registry.models import Comment, Notice, PendingComment, Person, Review, Revision, Role, Thread
from registry.review import proposals, reviews, submitting, threads
from registry.support.errors import Conflict, NotAllowed
from tests import sample_data
from tests.console.browsing import markup, read_fragment_form, sign_in, text
from tests.drafts import save_section

pytestmark = pytest.mark.slow

BASE = "/integrations/orders-to-payments"
REVIEW_URL, THREADS, COMMENTS = f"{BASE}/review/", f"{BASE}/threads/", f"{BASE}/comments/"
RETRIES = "contracts[payments-api].policy.retry.max_retries"


def post_pending_comment(client: Client, path: str = RETRIES, **fields: str) -> Any:
    return client.post(THREADS, {"path": path, "text": "Why so few?", "later": "1"} | fields)


def test_pending_comments_are_sent_together_with_a_single_notice(review: Review, cora: Person, ann: Person) -> None:
    thread = threads.open_thread(review.revision, path="", text="Why now?", by=ann)
    client = sign_in(cora)
    assert post_pending_comment(client)["Location"] == f"{REVIEW_URL}#block-contracts.0.policy.retry"
    assert post_pending_comment(client, "sla", text="", value="").status_code == 400
    post_pending_comment(client, text="Make it one.", value="1")
    client.post(f"{THREADS}{thread.pk}/", {"text": "I wonder, too.", "later": "1"})
    assert "Make it one." in text(client.get(REVIEW_URL))
    assert "Make it one." not in text(sign_in(ann).get(REVIEW_URL))
    assert Comment.objects.count() == 1
    notice_count = Notice.objects.filter(person=ann, kind="thread.moved").count()
    client.post(COMMENTS)
    assert [(comment.text, comment.proposal) for comment in Comment.objects.order_by("pk")[1:]] == [
        ("Why so few?", None),
        ("Make it one.", 1),
        ("I wonder, too.", None),
    ]
    assert not PendingComment.objects.exists()
    assert Notice.objects.filter(person=ann, kind="thread.moved").count() == notice_count + 1


def test_only_the_writer_deletes_a_pending_comment(review: Review, cora: Person, paul: Person) -> None:
    post_pending_comment(sign_in(cora))
    pending_comment = PendingComment.objects.get()
    sign_in(paul).post(f"{COMMENTS}delete/", {"remove": str(pending_comment.pk)})
    sign_in(cora).post(f"{COMMENTS}delete/", {"remove": "\x00"})
    assert PendingComment.objects.exists()
    sign_in(cora).post(f"{COMMENTS}delete/", {"remove": str(pending_comment.pk)})
    assert not PendingComment.objects.exists()


def test_invalid_pending_comment_blocks_sending_and_keeps_all(review: Review, cora: Person, ann: Person) -> None:
    client = sign_in(cora)
    post_pending_comment(client)
    post_pending_comment(client, text="", value="1")
    reviews.withdraw(review, by=ann, reason="Shorter")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    contracts = sample_data.build_document()["contracts"]
    contracts[0]["policy"]["retry"] |= {"max_retries": 1}
    save_section(draft, "contracts", contracts, by=ann, if_match=draft.etag)
    response = client.post(COMMENTS, follow=True)
    assert RETRIES in text(response)
    assert (PendingComment.objects.count(), Thread.objects.count()) == (2, 0)


def test_a_viewed_section_stays_ticked_until_it_changes(review: Review, cora: Person, ann: Person) -> None:
    client = sign_in(cora)
    mark = {"review": str(review.pk), "section": "overview", "viewed": "1"}
    assert client.post(f"{REVIEW_URL}viewed/", mark).status_code == 302
    assert client.get(REVIEW_URL).context["viewed"] == {"overview"}
    assert sign_in(ann).get(REVIEW_URL).context["viewed"] == frozenset()
    reviews.withdraw(review, by=ann, reason="Another purpose")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    other = draft.document["overview"] | {"purpose": "Take money."}
    draft = save_section(draft, "overview", other, by=ann, if_match=draft.etag)
    second = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Second")
    assert client.get(REVIEW_URL).context["viewed"] == frozenset()
    client.post(f"{REVIEW_URL}viewed/", mark | {"review": str(second.pk)})
    client.post(f"{REVIEW_URL}viewed/", mark | {"review": str(second.pk), "viewed": "0"})
    assert client.get(REVIEW_URL).context["viewed"] == frozenset()
    assert client.post(f"{REVIEW_URL}viewed/", mark | {"section": "nothing"}).status_code in (400, 409)
    assert client.post(f"{REVIEW_URL}viewed/", mark | {"review": "x"}).status_code == 404


@pytest.mark.long("review")
def test_signing_links_to_the_next_review_to_sign(
    review: Review, ann: Person, cora: Person, sign: sample_data.Signs
) -> None:
    other = integrations.create(name="Other", slug="other", document=sample_data.build_document(), by=ann)
    assert other.current is not None
    submitting.submit(other.current, by=ann, if_match=other.current.etag, change_note="Other")
    client = sign_in(cora)

    def sign_on_page(integration: str) -> Any:
        page = markup(client.get(f"/integrations/{integration}/review/"))
        address, _, controls = page.split('id="sign"')[1].partition('action="')[2].partition('">')
        form_data = read_fragment_form(controls.split("</form>")[0]) | {"password": cora.username}
        return client.post(address, form_data, follow=True)

    signed = sign_on_page("orders-to-payments")
    assert signed.context["next_to_sign"].integration == other
    assert 'href="/integrations/other/review/"' in signed.content.decode()
    signed = sign_on_page("other")
    assert signed.context["next_to_sign"] is None
    assert signed.context["has_signed"]


def list_sent_texts() -> list[str]:
    return list(Comment.objects.order_by("pk").values_list("text", flat=True))


def sign(review: Review, role: str, by: Person) -> None:
    reviews.sign(review, role=role, by=by, seen_hash=review.content_hash, password=by.username)


def test_requesting_changes_sends_only_the_own_comments(
    review: Review, cora: Person, paul: Person, ann: Person
) -> None:
    post_pending_comment(sign_in(cora))
    post_pending_comment(sign_in(paul), text="Still thinking.")
    sign_in(cora).post(REVIEW_URL, {"review": review.pk, "act": "request-changes", "words": "See my comments"})
    assert list_sent_texts() == ["Why so few?"]
    assert "Why so few?" in Notice.objects.get(person=ann, kind="thread.moved").text
    assert PendingComment.objects.get().person == paul


def test_signing_sends_comments_unless_it_is_refused(review: Review, cora: Person) -> None:
    post_pending_comment(sign_in(cora))
    with pytest.raises(NotAllowed):
        sign(review, Role.APPROVER, cora)
    assert list_sent_texts() == []
    sign(review, Role.CONSUMER_LEAD, cora)
    assert list_sent_texts() == ["Why so few?"]


def test_the_last_signer_sends_comments_and_waits_until_they_are_resolved(
    review: Review, cora: Person, paul: Person, ivy: Person, zoe: Person, ann: Person
) -> None:
    sign(review, Role.AUTHOR, ann)
    for role, signer in ((Role.CONSUMER_LEAD, cora), (Role.PROVIDER_LEAD, paul), (Role.PLATFORM, ivy)):
        sign(review, role, signer)
    post_pending_comment(sign_in(zoe))
    post_pending_comment(sign_in(paul), text="An afterthought.", value="1")
    with pytest.raises(Conflict, match=r"1 comment sent\. 1 thread is still unresolved"):
        sign(review, Role.APPROVER, zoe)
    sign_in(zoe).post(f"{THREADS}{Thread.objects.get().pk}/", {"text": "Fine after all.", "resolve": "1"})
    sign(review, Role.APPROVER, zoe)
    assert list_sent_texts() == ["Why so few?", "Fine after all."]
    notice = Notice.objects.get(text__contains="An afterthought. (proposed: 1)")
    assert (notice.person, notice.title) == (paul, "Not sent: your comments on Orders to payments 1.0")
    assert not PendingComment.objects.exists()


def test_withdrawing_and_submitting_send_comments(review: Review, ann: Person) -> None:
    post_pending_comment(sign_in(ann), text="Too early.")
    reviews.withdraw(review, by=ann, reason="Shorter")
    assert list_sent_texts() == ["Too early."]
    post_pending_comment(sign_in(ann), text="Ready now.")
    draft = Revision.objects.get(pk=review.revision_id)
    submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Again", justifications=review.justifications)
    assert list_sent_texts() == ["Too early.", "Ready now."]


def test_restarting_sends_comments(review: Review, ada: Person) -> None:
    ada.groups.add(Group.objects.get(name="approvers"))
    post_pending_comment(sign_in(ada))
    reviews.restart(review, by=ada, reason="New rules")
    assert list_sent_texts() == ["Why so few?"]


def test_accepting_a_value_sends_the_reply_and_leaves_its_thread_resolved(
    review: Review, cora: Person, ann: Person
) -> None:
    thread = threads.open_thread(review.revision, path="overview.purpose", text="Better?", proposal="Pay.", by=cora)
    sign_in(ann).post(f"{THREADS}{thread.pk}/", {"text": "Yes.", "later": "1"})
    proposals.accept(thread.comments.get(), by=ann)
    assert list_sent_texts() == ["Better?", "Yes."]
    assert Thread.objects.get().is_resolved
