"""Comments that are collected and sent together, viewed sections, and the next review to sign."""

import re
from typing import Any

from django.test import Client

from registry.models import Comment, Notice, PendingComment, Person, Review, Revision, Thread
from registry.services.authoring import integrations, revisions
from registry.services.review import reviews, submitting, threads
from tests import landscape
from tests.console.browsing import form_in, markup, text

BASE = "/integrations/orders-to-payments"
WHERE, THREADS, COMMENTS = f"{BASE}/review/", f"{BASE}/threads/", f"{BASE}/comments/"
RETRIES = "contracts[payments-api].policy.retry.max_retries"


def browser(person: Person) -> Client:
    client = Client()
    client.force_login(person)
    return client


def later(client: Client, path: str = RETRIES, **given: str) -> Any:
    return client.post(THREADS, {"path": path, "text": "Why so few?", "later": "1"} | given)


def test_collected_comments_are_sent_at_once_with_one_notice(review: Review, cora: Person, ann: Person) -> None:
    asked = threads.open_thread(review.revision, path="", text="Why now?", by=ann)
    client = browser(cora)
    assert later(client)["Location"] == f"{WHERE}#contracts"
    assert later(client, "sla", text="", value="").status_code == 422
    later(client, text="Make it one.", value="1")
    client.post(f"{THREADS}{asked.pk}/", {"text": "I wonder, too.", "later": "1"})
    assert "Make it one." in text(client.get(WHERE))
    assert "Make it one." not in text(browser(ann).get(WHERE))
    assert Comment.objects.count() == 1
    told = Notice.objects.filter(person=ann, kind="thread.moved").count()
    client.post(COMMENTS)
    assert [(each.text, each.proposal) for each in Comment.objects.order_by("pk")[1:]] == [
        ("Why so few?", None),
        ("Make it one.", 1),
        ("I wonder, too.", None),
    ]
    assert not PendingComment.objects.exists()
    assert Notice.objects.filter(person=ann, kind="thread.moved").count() == told + 1


def test_a_collected_comment_is_deleted_by_its_writer_alone(review: Review, cora: Person, paul: Person) -> None:
    later(browser(cora))
    kept = PendingComment.objects.get()
    browser(paul).post(COMMENTS, {"remove": str(kept.pk)})
    browser(cora).post(COMMENTS, {"remove": "\x00"})
    assert PendingComment.objects.exists()
    browser(cora).post(COMMENTS, {"remove": str(kept.pk)})
    assert not PendingComment.objects.exists()


def test_one_that_cannot_be_sent_any_more_keeps_all(review: Review, cora: Person, ann: Person) -> None:
    client = browser(cora)
    later(client)
    later(client, text="", value="1")
    reviews.withdraw(review, by=ann, reason="Shorter")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    contracts = landscape.document()["contracts"]
    contracts[0]["policy"]["retry"] |= {"max_retries": 1}
    revisions.save_section(draft, "contracts", contracts, by=ann, if_match=draft.etag)
    refused = client.post(COMMENTS)
    assert refused.status_code == 422
    assert RETRIES in text(refused)
    assert (PendingComment.objects.count(), Thread.objects.count()) == (2, 0)


def test_a_comment_is_written_and_read_beside_its_change(review: Review, cora: Person) -> None:
    client = browser(cora)
    page = client.get(WHERE, {"on": "overview.purpose"}).content.decode()
    beside = re.search(r'title="overview\.purpose".*?</li>', page, re.DOTALL)
    assert beside
    assert 'id="say"' in beside[0]
    said = client.post(THREADS, {"path": "overview.purpose", "text": "Whose money?"}, follow=True).content.decode()
    beside = re.search(r'title="overview\.purpose".*?</article>', said, re.DOTALL)
    assert beside
    assert "Whose money?" in beside[0]


def test_a_viewed_section_stays_folded_until_it_changes(review: Review, cora: Person, ann: Person) -> None:
    client = browser(cora)
    mark = {"review": str(review.pk), "section": "overview", "viewed": "1"}
    assert client.post(f"{WHERE}viewed/", mark).status_code == 302
    assert client.get(WHERE).context["viewed"] == {"overview"}
    assert browser(ann).get(WHERE).context["viewed"] == frozenset()
    reviews.withdraw(review, by=ann, reason="Another purpose")
    draft = Revision.objects.select_related("integration").get(pk=review.revision_id)
    other = draft.document["overview"] | {"purpose": "Take money."}
    draft = revisions.save_section(draft, "overview", other, by=ann, if_match=draft.etag)
    second = submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Second")
    assert client.get(WHERE).context["viewed"] == frozenset()
    client.post(f"{WHERE}viewed/", mark | {"review": str(second.pk)})
    client.post(f"{WHERE}viewed/", mark | {"review": str(second.pk), "viewed": "0"})
    assert client.get(WHERE).context["viewed"] == frozenset()
    assert client.post(f"{WHERE}viewed/", mark | {"section": "nothing"}).status_code in (400, 409, 422)
    assert client.post(f"{WHERE}viewed/", mark | {"review": "x"}).status_code == 404


def test_signing_in_place_leads_to_what_is_to_be_signed_next(
    review: Review, ann: Person, cora: Person, sign: landscape.Signs
) -> None:
    other = integrations.create(name="Other", slug="other", document=landscape.document(), by=ann)
    assert other.current is not None
    submitting.submit(other.current, by=ann, if_match=other.current.etag, change_note="Other")
    client = browser(cora)

    def signed_on_the_page(integration: str) -> Any:
        page = markup(client.get(f"/integrations/{integration}/review/"))
        address, _, controls = page.split('id="sign"')[1].partition('action="')[2].partition('">')
        given = form_in(controls.split("</form>")[0]) | {"password": cora.username}
        return client.post(address, given, follow=True)

    signed = signed_on_the_page("orders-to-payments")
    assert signed.context["next_to_sign"].integration == other
    assert 'href="/integrations/other/review/"' in signed.content.decode()
    signed = signed_on_the_page("other")
    assert signed.context["next_to_sign"] is None
    assert signed.context["has_signed"]
