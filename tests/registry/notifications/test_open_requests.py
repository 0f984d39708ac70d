"""A mail says what is true when it is sent."""

import pytest

from registry.authoring import revisions
from registry.inbox import announcing
from registry.models import Event, Notice, OutboxMessage
from registry.notifications import override_notices
from registry.releases import overrides, releases
from registry.review import reminders, reviews, submitting
from tests import sample_data
from tests.change_sets.steps import deliver_mails
from tests.monitoring.alerting import versions
from tests.registry.review.signing_steps import submit

pytestmark = pytest.mark.long("authoring")


@pytest.fixture(autouse=True)
def empty_outbox(approved):
    announcing.announce()
    OutboxMessage.objects.all().delete()


def read_mail(person):
    return "\n".join(f"{mail.subject}\n{mail.body}" for mail in deliver_mails() if mail.to == [person.email])


@pytest.mark.parametrize(("then", "count"), [("wait", 1), ("withdraw", 0), ("sign", 0), ("remind", 1), ("resubmit", 1)])
def test_a_signer_is_asked_once_and_only_while_the_review_waits(ann, cora, sign, then, count):
    review = submit(ann, sla={"latency_p99_ms": 700})
    if then in ("withdraw", "resubmit"):
        reviews.withdraw(review, by=ann, reason="Too early")
    if then == "resubmit":
        draft = review.integration.revisions.latest("number")
        reasons = {finding.key: "Agreed." for finding in revisions.list_findings(draft)}
        submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Again", justifications=reasons)
    elif then == "sign":
        sign(review)
    elif then == "remind":
        reminders.remind_now(review, by=ann)
    mail = read_mail(cora)
    assert mail.count("asks you to sign") + mail.count("has been waiting for your signature") == count


@pytest.mark.long("authoring")
@pytest.mark.parametrize("is_released", [False, True])
def test_a_task_that_is_done_is_not_mailed(ann, zoe, sign, is_released):
    versions.require_promotion()
    versions.approve(sample_data.build_document(sla={"latency_p99_ms": 700}), ann, sign)
    announcing.announce()
    if is_released:
        versions.promote(zoe)
    assert ("To release" in read_mail(zoe)) != is_released


@pytest.mark.parametrize(("has_ended", "subject"), [(False, "Override ends at"), (True, "To sign")])
def test_the_most_urgent_request_gives_the_subject(approved, catalog, ann, cora, oncall, has_ended, subject):
    submit(ann, sla={"latency_p99_ms": 700})
    patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
    override = overrides.begin(
        approved, catalog.environments["production"], patch=patch, reason="Slow", minutes=30, by=oncall
    )
    override_notices.notify_ending_soon(override, {cora})
    if has_ended:
        overrides.end(override, by=oncall)
    assert subject in read_mail(cora).splitlines()[0]


def test_publishing_an_older_version_tells_the_people_of_a_rollback(approved, catalog, ann, zoe, sign):
    first = approved.in_force
    versions.approve(sample_data.build_document(), ann, sign)
    first.refresh_from_db()
    releases.publish(first, catalog.environments["staging"], by=zoe)
    assert not Event.objects.filter(kind="release.rolled_back").exists()
    versions.roll_back_to_first(zoe)
    notices = Notice.objects.filter(kind="release.rolled_back").values_list("person")
    assert set(notices.filter(title__contains="Staging")) == set(notices.filter(title__contains="Production")) != set()


@pytest.mark.long("authoring")
@pytest.mark.parametrize("is_undone", [False, True])
def test_the_mail_of_a_rollback_says_if_it_was_undone(catalog, ann, zoe, cora, sign, is_undone):
    second = versions.approve(sample_data.build_document(), ann, sign)
    versions.roll_back_to_first(zoe)
    if is_undone:
        releases.publish(second, catalog.environments["production"], by=zoe)
    assert ("Since then, 1.1 was released there." in read_mail(cora)) == is_undone
