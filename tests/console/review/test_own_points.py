"""Signing resolves the signer's open points if they ask for it, and only together with the signature."""

import pytest

from registry.models import Review, Thread
from registry.review import pending, threads
from tests.console.browsing import form, sign_in, text
from tests.console.review.rounds import REVIEW

SIGN = f"{REVIEW}sign/approver/"
OTHER_ROLES = ("author", "consumer_lead", "provider_lead", "platform")


def list_open_paths():
    return list(Thread.objects.filter(resolved_at=None).values_list("path", flat=True))


@pytest.mark.long("review")
def test_the_last_signer_approves_with_the_tick(review, sign, zoe):
    sign(review, *OTHER_ROLES)
    threads.open_thread(review.revision, path="sla", text="Why?", by=zoe)
    browser = sign_in(zoe)
    for url in (REVIEW, SIGN):
        assert "Resolve it with my signature" in text(browser.get(url))
    fields = form(browser.get(SIGN))
    assert browser.post(SIGN, fields | {"password": "zoe"}).status_code == 409
    refusal = browser.post(SIGN, fields | {"password": "wrong", "resolve_own": "on"})
    assert list_open_paths() == ["sla"]
    browser.post(SIGN, form(refusal) | {"password": "zoe"})
    assert (list_open_paths(), Review.objects.get().state) == ([], "approved")


@pytest.mark.long("review")
def test_a_refused_signature_resolves_nothing(review, sign, zoe, cora):
    sign(review, *OTHER_ROLES)
    threads.open_thread(review.revision, path="sla", text="Why?", by=zoe)
    fields = form(sign_in(zoe).get(SIGN)) | {"password": "zoe", "resolve_own": "on"}
    threads.open_thread(review.revision, path="overview", text="Wait.", by=cora)
    assert sign_in(zoe).post(SIGN, fields).status_code == 409
    assert list_open_paths() == ["sla", "overview"]


def test_a_comment_that_goes_out_with_the_signature_stays_open(review, zoe):
    threads.open_thread(review.revision, path="sla", text="Why?", by=zoe)
    pending.add(review.revision, path="overview", text="One more thing.", by=zoe)
    sign_in(zoe).post(SIGN, form(sign_in(zoe).get(SIGN)) | {"password": "zoe", "resolve_own": "on"})
    assert list_open_paths() == ["overview"]


@pytest.mark.long("review")
def test_a_signer_whose_open_point_blocks_the_approval_gets_a_task(review, sign, cora, ann):
    def has_task():
        return "Your comment blocks the approval." in text(sign_in(cora).get("/"))

    thread = threads.open_thread(review.revision, path="sla", text="Why?", by=cora)
    sign(review, "author", "consumer_lead")
    assert not has_task(), "the author has yet to answer"
    threads.reply(thread, text="Because.", by=ann)
    assert has_task()
    threads.resolve(thread, by=cora)
    assert not has_task()
