"""Comments that are collected and sent together, viewed sections, and the next review to sign."""

import re
from typing import Any

from django.test import Client

from registry.models import Comment, Notice, PendingComment, Person, Review, Revision, Thread
from registry.services.authoring import integrations, revisions
from registry.services.review import reviews, submitting, threads
from tests import landscape
from tests.console.browsing import markup, read_fragment_form, text

BASE = "/integrations/orders-to-payments"
REVIEW_URL, THREADS, COMMENTS = f"{BASE}/review/", f"{BASE}/threads/", f"{BASE}/comments/"
RETRIES = "contracts[payments-api].policy.retry.max_retries"


def sign_in(person: Person) -> Client:
    client = Client()
    client.force_login(person)
    return client


def post_pending_comment(client: Client, path: str = RETRIES, **fields: str) -> Any:
    return client.post(THREADS, {"path": path, "text": "Why so few?", "later": "1"} | fields)


def test_pending_comments_are_sent_together_with_a_single_notice(review: Review, cora: Person, ann: Person) -> None:
    thread = threads.open_thread(review.revision, path="", text="Why now?", by=ann)
    client = sign_in(cora)
    assert post_pending_comment(client)["Location"] == f"{REVIEW_URL}#contracts"
    assert post_pending_comment(client, "sla", text="", value="").status_code == 422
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
    sign_in(paul).post(COMMENTS, {"remove": str(pending_comment.pk)})
    sign_in(cora).post(COMMENTS, {"remove": "\x00"})
    assert PendingComment.objects.exists()
    sign_in(cora).post(COMMENTS, {"remove": str(pending_comment.pk)})
    assert not PendingComment.objects.exists()


def test_invalid_pending_comment_blocks_sending_and_keeps_all(review: Review, cora: Person, ann: Person) -> None:
    client = sign_in(cora)
    post_pending_comment(client)
    post_pending_comment(client, text="", value="1")
    reviews.withdraw(review, by=ann, reason="Shorter")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    contracts = landscape.build_document()["contracts"]
    contracts[0]["policy"]["retry"] |= {"max_retries": 1}
    revisions.save_section(draft, "contracts", contracts, by=ann, if_match=draft.etag)
    response = client.post(COMMENTS)
    assert response.status_code == 422
    assert RETRIES in text(response)
    assert (PendingComment.objects.count(), Thread.objects.count()) == (2, 0)


def test_a_comment_is_written_and_read_beside_its_change(review: Review, cora: Person) -> None:
    client = sign_in(cora)
    page = client.get(REVIEW_URL, {"on": "overview.purpose"}).content.decode()
    beside = re.search(r'title="overview\.purpose".*?</li>', page, re.DOTALL)
    assert beside
    assert 'id="say"' in beside[0]
    html = client.post(THREADS, {"path": "overview.purpose", "text": "Whose money?"}, follow=True).content.decode()
    beside = re.search(r'title="overview\.purpose".*?</article>', html, re.DOTALL)
    assert beside
    assert "Whose money?" in beside[0]


def test_a_viewed_section_stays_folded_until_it_changes(review: Review, cora: Person, ann: Person) -> None:
    client = sign_in(cora)
    mark = {"review": str(review.pk), "section": "overview", "viewed": "1"}
    assert client.post(f"{REVIEW_URL}viewed/", mark).status_code == 302
    assert client.get(REVIEW_URL).context["viewed"] == {"overview"}
    assert sign_in(ann).get(REVIEW_URL).context["viewed"] == frozenset()
    reviews.withdraw(review, by=ann, reason="Another purpose")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    other = draft.document["overview"] | {"purpose": "Take money."}
    draft = revisions.save_section(draft, "overview", other, by=ann, if_match=draft.etag)
    second = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Second")
    assert client.get(REVIEW_URL).context["viewed"] == frozenset()
    client.post(f"{REVIEW_URL}viewed/", mark | {"review": str(second.pk)})
    client.post(f"{REVIEW_URL}viewed/", mark | {"review": str(second.pk), "viewed": "0"})
    assert client.get(REVIEW_URL).context["viewed"] == frozenset()
    assert client.post(f"{REVIEW_URL}viewed/", mark | {"section": "nothing"}).status_code in (400, 409, 422)
    assert client.post(f"{REVIEW_URL}viewed/", mark | {"review": "x"}).status_code == 404


def test_signing_links_to_the_next_review_to_sign(
    review: Review, ann: Person, cora: Person, sign: landscape.Signs
) -> None:
    other = integrations.create(name="Other", slug="other", document=landscape.build_document(), by=ann)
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
