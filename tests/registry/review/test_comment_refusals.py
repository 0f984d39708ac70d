"""Comments and suggestions whose subject or writer doesn't fit, or no longer does."""

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.design.record import documents
from registry.models import Comment, CommentVersion, PendingComment, Revision, Thread
from registry.review import comment_versions, pending, proposals, threads
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests.drafts import save_section

CONTRACT = "contracts[payments-api]"
RETRIES = f"{CONTRACT}.policy.retry.max_retries"


@pytest.fixture
def thread(draft, cora):
    return threads.open_thread(draft, path=RETRIES, text="One is enough.", proposal=1, by=cora)


def save_contracts(draft, contracts, by):
    return save_section(draft, "contracts", contracts, by=by, if_match=draft.etag)


def test_only_its_writer_changes_a_comment(thread, ann):
    with pytest.raises(NotAllowed, match="only change your own comments"):
        comment_versions.edit(thread.comments.get(), text="Two are fine.", by=ann)
    with pytest.raises(NotAllowed, match="only change your own comments"):
        comment_versions.delete(thread.comments.get(), by=ann)
    assert not CommentVersion.objects.exists()


def test_who_may_not_comment_collects_no_comments(draft, mallory):
    with pytest.raises(NotAllowed, match="can comment here"):
        pending.add(draft, text="Why?", by=mallory)


def test_a_pending_comment_needs_a_field_of_the_record(draft, cora):
    with pytest.raises(Invalid, match="is not a field of this record"):
        pending.add(draft, path="contracts[refunds-api]", text="Why?", by=cora)


def test_pending_comments_are_limited_for_each_writer(draft, cora, paul):
    baker.make(PendingComment, 100, revision=draft, person=cora, text="Why?", at=timezone.now(), _bulk_create=True)
    with pytest.raises(Conflict, match="already have 100 comments"):
        pending.add(draft, text="And why?", by=cora)
    assert pending.add(draft, text="And why?", by=paul).person == paul


def test_a_comment_on_a_deleted_field_keeps_all_from_being_sent(draft, ann, cora):
    pending.add(draft, text="Looks good.", by=cora)
    pending.add(draft, path=RETRIES, text="Why two?", by=cora)
    save_contracts(draft, [], ann)
    with pytest.raises(Conflict, match="can't be sent: its path is not a field"):
        pending.send(draft, by=cora)
    assert (PendingComment.objects.count(), Comment.objects.count()) == (2, 0)


@pytest.mark.parametrize("is_from_older_release", [False, True])
def test_a_deleted_field_takes_no_suggestion(draft, thread, ann, paul, without_triggers, is_from_older_release):
    save_contracts(draft, [], ann)
    if is_from_older_release:
        without_triggers("UPDATE registry_thread SET place = ''")
    with pytest.raises(Invalid, match="is not a field of this record"):
        threads.reply(thread, text="", proposal=3, by=paul)
    with pytest.raises(Invalid, match="is not a field of this record"):
        pending.add(draft, thread=Thread.objects.get(), text="", proposal=3, by=paul)


def test_a_suggestion_is_not_applied_if_the_record_has_no_room_left(draft, ann, cora, monkeypatch):
    size = len(documents.to_canonical_bytes(documents.dump(draft.record)))
    monkeypatch.setattr(documents, "MAX_DOCUMENT_SIZE", size + 150)
    thread = threads.open_thread(draft, path="overview.project", text="", proposal="Renewal, " * 15 + "2", by=cora)
    edited = save_section(draft, "sla", {"support_hours": "Mondays, " * 9}, by=ann, if_match=draft.etag)
    with pytest.raises(Invalid, match="bytes long; the limit is"):
        proposals.accept(thread.comments.get(), by=ann)
    assert Revision.objects.get().content_hash == edited.content_hash


@pytest.mark.long("review")
def test_a_suggestion_does_not_change_an_approved_version(review, thread, sign, ann, cora):
    threads.resolve(thread, by=cora)
    sign(review)
    with pytest.raises(Conflict, match=r"1\.0 is approved"):
        proposals.accept(thread.comments.get(), by=ann)
