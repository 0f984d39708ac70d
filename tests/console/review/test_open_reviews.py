"""The list of open reviews, and its reminders."""

from datetime import timedelta

import pytest
from django.db.models import F

from registry.authoring import integrations
from registry.models import Event, Notice, Nudge, Person, Review
from registry.review import reviews
from tests import sample_data
from tests.change_sets import steps
from tests.console.browsing import sign_in, text
from tests.queries import QueryLimit

REMIND = "/integrations/orders-to-payments/review/remind/"


def press_remind(person):
    return text(sign_in(person).post(REMIND, follow=True))


def list_reminded():
    return sorted(Notice.objects.filter(kind="review.reminded").values_list("person__username", flat=True))


@pytest.mark.slow
def test_the_list_names_the_people_in_whose_inbox_each_review_is(review, sign, ann, zoe, paul):
    Person.objects.filter(pk=paul.pk).update(is_external=True)
    zoe.groups.set([*zoe.groups.all(), *ann.groups.all()])
    sign(review, "author", "consumer_lead")
    browser, limit = sign_in(ann), QueryLimit(15)
    with limit:
        assert "Provider team lead: Paul" in text(browser.get("/reviews/"))
    for slug, editor in (("second", ann), ("third", zoe)):
        integration = integrations.create(name=slug, slug=slug, document=sample_data.build_document(), by=editor)
        steps.submit_alone(integration.current, ann)
    with limit:
        page = browser.get("/reviews/")
    assert len(page.context["rows"]) == 3
    assert text(page).count("Approver: nobody can sign") == 1
    for row in page.context["rows"]:
        for person in Person.objects.all():
            is_named = any(person.name in names for _, names in row["awaited"])
            assert is_named == (row["review"] in Review.objects.waiting_for(person))


@pytest.mark.long("review")
def test_the_missing_signers_can_be_reminded_once_a_day(review, sign, ann, cora):
    sign(review, "consumer_lead")
    assert "Reminded Paul" in press_remind(ann)
    assert "in the last 24 hours" in press_remind(cora)
    assert list_reminded() == ["ivy", "paul", "zoe"]
    assert "Ann Archer sends you this reminder." in Notice.objects.latest("pk").text
    assert Event.objects.get(kind="review.reminded").actor == ann
    assert REMIND not in sign_in(ann).get("/reviews/").text
    Nudge.objects.update(at=F("at") - timedelta(days=1))
    assert REMIND in sign_in(ann).get("/reviews/").text
    press_remind(ann)
    assert len(list_reminded()) == 6


def test_a_reminder_needs_the_right_another_signer_and_an_open_review(review, sign, ann, zoe, mallory):
    assert REMIND not in sign_in(mallory).get("/reviews/").text
    assert sign_in(mallory).post(REMIND).status_code == 403
    sign(review, "author", "consumer_lead", "provider_lead", "platform")
    assert "nobody else to remind" in press_remind(zoe)
    reviews.withdraw(review, by=ann, reason="Too early")
    assert "This review has ended." in press_remind(ann)
    assert list_reminded() == []
