"""What the mails of a review say about its rounds and comments."""

import pytest

from registry.models import Notice, Revision
from registry.review import comment_versions, pending, reviews, threads
from registry.support.errors import Invalid
from registry.withholding import acts
from tests.change_sets import steps
from tests.console.browsing import sign_in
from tests.drafts import save_section

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("empty_cache")]


def receive_mails():
    return {mail.to[0].partition("@")[0]: mail.body for mail in steps.deliver_mails()}


def submit_again(review, rto):
    receive_mails()
    draft = Revision.objects.get(pk=review.revision_id)
    draft = save_section(draft, "sla", {"rto": rto}, by=review.submitted_by, if_match=draft.etag)
    return steps.submit_alone(draft, review.submitted_by)


@pytest.mark.long("authoring")
def test_each_signer_reads_what_changed_since_their_own_round(review, sign, cora, paul, ivy):
    sign_in(ivy).get("/integrations/orders-to-payments/review/")
    reviews.request_changes(review, by=cora, comment="Too fast")
    second = submit_again(review, "PT7H")
    reviews.request_changes(second, by=paul, comment="Still too fast")
    submit_again(second, "PT9H")
    mails = receive_mails()
    for username in ("cora", "ivy"):
        assert "Changes since you last read this version" in mails[username]
        assert "→ 9 h" in mails[username]
        assert "7 h" not in mails[username]
    assert "7 h → 9 h" in mails["paul"]
    assert "since you last read this version" not in mails["zoe"]


@pytest.mark.long("authoring")
def test_open_comments_are_enough_to_request_changes_and_are_mailed(review, ann, cora, paul):
    question = threads.open_thread(review.revision, path="sla.rto", text="Why so fast?", by=paul)
    threads.reply(question, text="The bank wants it.", by=ann)
    threads.resolve(threads.open_thread(review.revision, path="", text="A typo", by=cora), by=cora)
    receive_mails()
    with pytest.raises(Invalid, match="is missing"):
        reviews.request_changes(review, by=cora, comment="")
    pending.add(review.revision, text="Name the owner.", by=cora)
    reviews.request_changes(review, by=cora, comment="")
    to_author = receive_mails()["ann"]
    submit_again(review, "PT7H")
    for mail in (to_author, receive_mails()["ivy"]):
        for words in ("2 unresolved comments", "Why so fast?", "replied: The bank wants it.", "Name the owner."):
            assert words in mail
        assert "A typo" not in mail


@pytest.mark.parametrize("removal", ["deleted", "withheld"])
def test_removed_text_leaves_a_waiting_mail(removal, review, cora, ada):
    comment = threads.open_thread(review.revision, path="", text="Hello", by=cora).comments.get()
    comment_versions.edit(comment, text="Log in with walrus-4711-tango.", by=cora)
    reviews.request_changes(review, by=cora, comment="")
    assert Notice.objects.filter(text__contains="walrus").exists()
    if removal == "deleted":
        comment_versions.delete(comment, by=cora)
        assert not Notice.objects.filter(text__contains="walrus").exists()
    else:
        acts.withhold("walrus-4711-tango", reason="A password", by=ada)
    assert "walrus" not in receive_mails()["ann"]
