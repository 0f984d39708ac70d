"""What a mail says, and when it is sent."""

from datetime import timedelta

import pytest

from registry.models import OutboxMessage, Role
from registry.notifications import integration_notices, review_notices
from registry.operations import delivery_problems
from tests.change_sets import steps
from tests.change_sets.sample_changes import move_url, require_header
from tests.console.browsing import edit, sign_in


@pytest.fixture(autouse=True)
def _no_earlier_mails(approved, empty_cache):
    OutboxMessage.objects.all().delete()


@pytest.fixture
def open_review(approved, ann):
    review = steps.submit_alone(steps.edit(approved.slug, move_url, ann), ann)
    OutboxMessage.objects.all().delete()
    return review


def receive(person, **time):
    return [mail for mail in steps.deliver_mails(timedelta(**time)) if mail.to == [person.email]]


def test_a_request_has_the_values_the_role_the_date_and_the_verdict(approved, ann, cora):
    draft = steps.edit(approved.slug, lambda document: (move_url(document), require_header(document)), ann)
    review = steps.submit_alone(draft, ann)
    [mail] = receive(cora, minutes=1)
    facts = f"Your role: Consumer team lead\nDue: {review.due_at:%d %B %Y}\n"
    assert f"{facts}Breaking change: yes, so it will become version 2.0" in mail.body
    assert f"https://payments.example.com/v1 → {steps.NEW_URL}" in mail.body


def test_a_burst_becomes_one_mail_with_the_requests_first(approved, open_review, ann, cora):
    integration_notices.notify_state_changed(approved, "deprecated", "Too old", by=ann)
    assert receive(cora, seconds=25) == []
    review_notices.send_reminder(open_review, {cora: Role.CONSUMER_LEAD})
    assert receive(cora, seconds=10) == []
    [mail] = receive(cora, seconds=30)
    assert mail.subject == "Still to sign: Orders to payments 1.1 (1 of 2 notifications in this e-mail)"
    assert "Too old" in mail.body
    assert receive(cora, days=2) == []


@pytest.mark.long("review")
def test_an_endless_burst_is_sent_after_five_minutes(open_review, cora):
    mails = []
    for _ in range(20):
        review_notices.send_reminder(open_review, {cora: Role.CONSUMER_LEAD})
        mails += receive(cora, seconds=15)
    assert len(mails) == 1


@pytest.mark.long("review")
@pytest.mark.parametrize(("choice", "mail_count"), [("at_once", 1), ("daily", 2), ("never", 1)])
def test_each_person_chooses_when_news_comes(approved, open_review, ann, cora, choice, mail_count):
    edit(sign_in(cora), "/account/mail/", {"wants_mail": "on", "news_mail": choice}, page="/account/")
    for reason in ("Too old", "Too slow"):
        integration_notices.notify_state_changed(approved, "deprecated", reason, by=ann)
    review_notices.send_reminder(open_review, {cora: Role.CONSUMER_LEAD})
    daily_mails = OutboxMessage.objects.filter(payload__batch="daily")
    daily_mails.update(created_at=approved.created_at - timedelta(hours=20))
    assert {mail.next_attempt_at.hour for mail in daily_mails} <= {6}
    assert not delivery_problems.has_late_mail(cora)
    mails = receive(cora, days=1)
    assert len(mails) == mail_count
    assert any("Too old" in mail.body and "Too slow" in mail.body for mail in mails) == (choice != "never")
