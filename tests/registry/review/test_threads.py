"""Threads on fields of a design record, and proposed values."""

from collections.abc import Callable
from typing import Any

import pytest
from django.core.cache import cache

from registry.authoring import integrations
from registry.models import (
    Comment,
    Event,
    Integration,
    OutboxMessage,
    PendingComment,
    Person,
    Review,
    Revision,
    SignOff,
    Thread,
)
from registry.review import pending, proposals, reviews, threads
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.states import shared_fixture

RETRIES = "contracts[payments-api].policy.retry.max_retries"


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()


def open_thread(review: Review, by: Person, path: str = RETRIES, **fields: Any) -> Thread:
    defaults: dict[str, Any] = {"text": "Why so few?"}
    return threads.open_thread(review.revision, path=path, by=by, **(defaults | fields))


@pytest.mark.slow
def test_the_last_signature_waits_for_open_threads(
    review: Review, cora: Person, zoe: Person, sign: Callable[..., None]
) -> None:
    thread = open_thread(review, cora)
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    with pytest.raises(Conflict, match="1 thread is still unresolved"):
        sign(review, "approver")
    assert SignOff.objects.filter(role="approver").count() == 0
    threads.resolve(thread, by=cora)
    sign(review, "approver")
    assert Integration.objects.get().in_force is not None


def test_opener_or_approver_resolves_a_thread_and_a_reply_reopens(
    review: Review, ann: Person, cora: Person, paul: Person, zoe: Person
) -> None:
    thread = open_thread(review, cora)
    for by in (ann, paul):
        with pytest.raises(NotAllowed):
            threads.resolve(thread, by=by)
    threads.resolve(thread, by=zoe)
    with pytest.raises(Conflict):
        threads.resolve(thread, by=zoe)
    threads.reply(thread, text="Not yet.", by=paul)
    thread.refresh_from_db()
    assert not thread.is_resolved
    assert [comment.text for comment in thread.comments.all()] == ["Why so few?", "Not yet."]
    assert list(Event.objects.filter(kind__startswith="thread").order_by("id").values_list("kind", flat=True)) == [
        "thread.opened",
        "thread.resolved",
        "thread.answered",
    ]


@pytest.mark.slow
def test_accepting_a_proposal_starts_the_next_round(
    review: Review, ann: Person, cora: Person, sign: Callable[..., None]
) -> None:
    sign(review, "consumer_lead")
    thread = open_thread(review, cora, text="", proposal=1)
    following = proposals.accept(thread.comments.get(), by=ann)
    assert following is not None
    assert (following.round, following.version, following.submitted_by) == (2, "0.2", ann)
    assert following.record.contracts[0].policy.retry.max_retries == 1
    assert (
        following.change_note == "First version\n\nAccepted the value Cora Cole proposed for payments-api, Max retries."
    )
    assert (
        SignOff.objects.get().void_reason
        == "Withdrawn by Ann Archer: Accepted the value Cora Cole proposed for payments-api, Max retries"
    )
    thread.refresh_from_db()
    assert thread.is_resolved
    with pytest.raises(Conflict):
        proposals.accept(thread.comments.get(), by=ann)


@pytest.mark.slow
def test_proposal_that_breaks_a_rule_leaves_a_draft(review: Review, ann: Person, cora: Person) -> None:
    thread = open_thread(review, cora, path="contracts[payments-api].policy.timeouts.total_ms", proposal=10)
    assert proposals.accept(thread.comments.get(), by=ann) is None
    revision = Revision.objects.get()
    assert (revision.state, revision.record.contracts[0].policy.timeouts.total_ms) == ("draft", 10)
    assert Review.objects.get().state == "withdrawn"


@pytest.mark.slow
def test_a_value_is_taken_into_a_draft_without_a_round(draft: Revision, ann: Person, cora: Person) -> None:
    thread = threads.open_thread(draft, path="sla.rto", text="", proposal="PT4H", by=cora)
    assert proposals.accept(thread.comments.get(), by=ann) is None
    assert Revision.objects.get().record.sla.rto == "PT4H"
    assert not Review.objects.exists()


@pytest.mark.slow
def test_a_proposal_may_clear_a_field_and_may_be_declined(review: Review, ann: Person, cora: Person) -> None:
    thread = open_thread(review, cora, path="overview.project", proposal=None)
    comment = thread.comments.get()
    proposals.decline(comment, by=ann)
    comment.refresh_from_db()
    assert (comment.outcome, comment.decided_by) == (Comment.Outcome.DECLINED, ann)
    assert not Thread.objects.get().is_resolved
    assert Review.objects.get().is_open


@pytest.mark.parametrize(
    ("path", "proposal", "problem"),
    [
        (RETRIES, "three", "is not a whole number"),
        (RETRIES, 99, "is more than 10"),
        (RETRIES, 2, "is the current value"),
        ("", 2, "needs a field"),
    ],
)
def test_a_value_that_does_not_fit_is_refused(
    review: Review, cora: Person, path: str, proposal: Any, problem: str
) -> None:
    with pytest.raises(Invalid) as raised:
        open_thread(review, cora, path=path, proposal=proposal)
    assert [(actual.path, actual.message) for actual in raised.value.problems] == [("proposal", problem)]


@pytest.mark.parametrize("path", ["nothing", "contracts[#9]", "contracts[", "overview.purpose.x", "x" * 600])
def test_unknown_path_is_refused(review: Review, cora: Person, path: str) -> None:
    with pytest.raises(Invalid):
        open_thread(review, cora, path=path)


def test_threads_need_permission_and_an_unapproved_version(
    review: Review, cora: Person, mallory: Person, approved: Integration
) -> None:
    with pytest.raises(Conflict, match="is approved and can't be changed"):
        open_thread(review, cora)
    with pytest.raises(NotAllowed):
        open_thread(review, mallory)


@pytest.mark.slow
def test_participants_are_notified_of_comments(review: Review, ann: Person, cora: Person) -> None:
    OutboxMessage.objects.all().delete()
    thread = open_thread(review, cora)
    threads.reply(thread, text="Because.", by=ann)
    recipients = OutboxMessage.objects.filter(kind="mail").order_by("id").values_list("payload__to", flat=True)
    assert list(recipients) == ["ann@example.com", "cora@example.com"]


@pytest.mark.slow
def test_only_the_author_revises_a_text_in_review(review: Review, cora: Person) -> None:
    with pytest.raises(NotAllowed):
        reviews.revise(review, review.record, by=cora, reason="x")


@shared_fixture
def other_draft(review, ann):
    return integrations.create(name="Refunds", slug="refunds", document=sample_data.build_document(), by=ann).current


@pytest.mark.long("review")
def test_an_approval_leaves_the_threads_of_another_integration_open(review, other_draft, zoe, sign):
    threads.open_thread(other_draft, path="", text="Why now?", by=zoe)
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    reviews.sign(review, role="approver", by=zoe, password="zoe", seen_hash=review.content_hash, resolve_own=True)
    assert (Review.objects.get().state, Thread.objects.get().is_resolved) == ("approved", False)


@pytest.mark.long("review")
def test_an_approval_leaves_the_comments_on_another_integration_pending(review, other_draft, cora, sign):
    comment = pending.add(other_draft, text="Why now?", by=cora)
    sign(review)
    assert list(PendingComment.objects.all()) == [comment]


def test_an_approver_does_not_resolve_an_objection_to_their_own_text(review, ann, cora):
    ann.groups.add(sample_data.get_group("approvers"))
    thread = open_thread(review, cora)
    with pytest.raises(NotAllowed):
        threads.resolve(thread, by=Person.objects.get(pk=ann.pk))
