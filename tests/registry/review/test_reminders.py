"""Users are notified about pending work, and never twice."""

from collections.abc import Callable
from datetime import timedelta

import pytest
from django.core.cache import cache
from django.utils import timezone

from registry.access import signers
from registry.accounts import delegations
from registry.catalog import entries as catalogs
from registry.models import Event, Membership, Notice, OutboxMessage, Person, Review
from registry.notifications import notices
from registry.review import reminders, reviews
from tests import sample_data


@pytest.fixture(autouse=True)
def _no_tries_so_far() -> None:
    cache.clear()


def list_notified(kind: str) -> list[str]:
    return sorted(Notice.objects.filter(kind=kind).values_list("person__username", flat=True))


def remind_after(days: float, review: Review) -> int:
    return reminders.remind(now=review.submitted_at + timedelta(days=days))


def test_reviewers_get_a_notice_and_an_email_for_a_new_review(review: Review, zoe: Person) -> None:
    assert list_notified("review.opened") == ["cora", "ivy", "paul"]  # zoe was added later
    notice = Notice.objects.filter(person__username="cora").get()
    assert (notice.title, notice.url) == (
        "To sign: Orders to payments 0.1",
        "/integrations/orders-to-payments/review/?version=0.1&round=1&since=0",
    )
    mail = OutboxMessage.objects.filter(kind="mail").values_list("payload__to", flat=True)
    assert sorted(mail) == ["cora@example.com", "ivy@example.com", "paul@example.com"]


def test_person_who_opted_out_gets_no_email(draft: object, review: Review, cora: Person) -> None:
    cora.wants_mail = False
    cora.save()
    OutboxMessage.objects.all().delete()
    remind_after(3, review)
    assert "cora" in list_notified("review.reminded")
    assert "cora@example.com" not in OutboxMessage.objects.values_list("payload__to", flat=True)


def test_missing_signers_are_reminded_every_three_days(review: Review, zoe: Person, sign: Callable[..., None]) -> None:
    sign(review, "consumer_lead")
    assert remind_after(2.9, review) == 0
    assert remind_after(3, review) == 1
    assert remind_after(3.5, review) == 0
    assert list_notified("review.reminded") == ["ann", "ivy", "paul", "zoe"]
    assert remind_after(6, review) == 1
    assert list_notified("review.reminded") == sorted(["ann", "ivy", "paul", "zoe"] * 2)
    event = Event.objects.filter(kind="review.reminded").earliest("id")
    assert (event.actor, event.details["missing"]) == (None, "author, provider team lead, platform/infra, approver")


def test_overdue_review_is_escalated_to_other_team_members(
    review: Review, catalog: sample_data.Catalog, mallory: Person, zoe: Person, sign: Callable[..., None]
) -> None:
    Membership.objects.create(team=catalog.teams["payments"], person=mallory)
    sign(review, "consumer_lead")
    remind_after(7.1, review)
    assert list_notified("review.escalated") == ["ann", "ivy", "mallory", "paul", "zoe"]
    assert "signatures: author, provider team lead" in Notice.objects.filter(kind="review.escalated")[0].text
    count = Notice.objects.count()
    assert remind_after(7.2, review) == 0
    assert Notice.objects.count() == count


def test_a_review_that_ended_reminds_nobody(review: Review, ann: Person) -> None:
    reviews.withdraw(review, by=ann, reason="x")
    assert remind_after(30, review) == 0


def test_delegates_are_reminded_too(review: Review, cora: Person, mia: Person) -> None:
    now = timezone.now()
    delegations.delegate(to=mia, starts_at=now, ends_at=now + timedelta(days=9), reason="Leave", by=cora)
    remind_after(3, review)
    assert {"cora", "mia"} <= set(list_notified("review.reminded"))


def test_only_the_recipient_marks_a_notice_as_read(review: Review, cora: Person, paul: Person) -> None:
    notice_ids = list(Notice.objects.filter(person=cora).values_list("pk", flat=True))
    assert notices.mark_read(paul, notice_ids) == 0
    assert notices.mark_read(cora, notice_ids) == 1
    assert notices.mark_read(paul) == 1
    assert notices.mark_read(paul) == 0


def list_unread(person: Person) -> list[str]:
    return list(Notice.objects.filter(person=person, read_at__isnull=True).values_list("kind", flat=True))


def test_signature_request_is_marked_read_after_signing_or_withdrawal(
    review: Review, ann: Person, cora: Person, paul: Person, sign: sample_data.Signs
) -> None:
    assert list_unread(cora) == list_unread(paul) == ["review.opened"]
    sign(review, "consumer_lead")
    assert (list_unread(cora), list_unread(paul)) == ([], ["review.opened"])
    reviews.withdraw(review, by=ann, reason="x")
    assert list_unread(cora) == list_unread(paul) == ["review.withdrawn"]


def test_lead_added_during_a_review_is_notified(
    review: Review, catalog: sample_data.Catalog, ada: Person, mallory: Person
) -> None:
    catalogs.save_team(slug="checkout", name="Checkout", members=[mallory], by=ada)
    assert list_unread(mallory) == []
    catalogs.save_team(slug="checkout", name="Checkout", leads=[mallory], by=ada)
    assert list_unread(mallory) == ["review.opened"]


def test_signer_is_not_asked_again_for_another_role(
    review: Review, catalog: sample_data.Catalog, cora: Person, sign: sample_data.Signs
) -> None:
    Membership.objects.create(team=catalog.teams["payments"], person=cora, is_lead=True)
    assert cora in signers.find_first_roles(review)
    sign(review, "consumer_lead")
    assert cora not in signers.find_first_roles(Review.objects.get())
