"""Classified data needs further signatures, approvals are checked again, and deprecations end."""

import csv
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.authoring import lifecycle, review_dates
from registry.catalog import entries
from registry.models import Event, Notice, Review, System
from registry.review import approvals, reviews
from registry.set_up import organisation
from registry.support.errors import NotAllowed
from tests import sample_data, states
from tests.console.browsing import form, sign_in, text

CONFIRM = "/integrations/orders-to-payments/confirm/"


@pytest.fixture
def design_document():
    document = sample_data.build_document()
    document["contracts"][0]["classification"] = "personal"
    return document


@pytest.fixture
def petra(catalog, ada):
    person = sample_data.create_person("petra", "Petra Pohl")
    entries.save_team(slug="privacy", name="Privacy", is_privacy=True, members=[person], by=ada)
    return person


def require(role, *, by, weight=20, **conditions):
    approvals.save_rule(name=role, weight=weight, minimums={"author": 1, "approver": 1, role: 1}, by=by, **conditions)


def sign_for_privacy(review, person):
    reviews.sign(review, role="privacy", by=person, password=person.username, seen_hash=review.content_hash)


@pytest.mark.slow
def test_personal_data_is_only_approved_with_privacy_and_the_page_says_by_whom(draft, ada, ann, zoe, petra, sign):
    require("privacy", classifications=["personal"], by=ada)
    review = states.submit(draft, by=ann)
    sign(review, "author", "approver")
    assert Review.objects.get().state == "open"
    assert list(Review.objects.waiting_for(petra)) == [review]
    with pytest.raises(NotAllowed):
        sign_for_privacy(review, zoe)
    sign_for_privacy(review, petra)
    browser = sign_in(ann)
    assert "Petra Pohl" in text(browser.get("/data-flows/"))
    [row] = csv.DictReader(browser.get("/data-flows/export.csv").getvalue().decode("utf-8-sig").splitlines())
    assert (row["from"], row["to"], row["classification"]) == ("order-service", "payment-service", "personal")
    assert "Petra Pohl (privacy)" in row["approved_by"]
    assert row["last_checked_on"] == timezone.now().date().isoformat()


@pytest.mark.parametrize(("is_external", "roles"), [(True, {"privacy", "security"}), (False, {"privacy"})])
def test_every_matching_rule_adds_its_further_role(draft, ada, ann, is_external, roles):
    System.objects.filter(slug="payment-service").update(is_external=is_external)
    require("privacy", classifications=["personal"], by=ada)
    require("security", has_external_party=True, weight=10, by=ada)
    assert set(states.submit(draft, by=ann).requirement["minimums"]) - {"author", "approver"} == roles


def test_other_classifications_need_no_privacy(draft, ada, ann):
    require("privacy", classifications=["public"], by=ada)
    assert "privacy" not in states.submit(draft, by=ann).requirement["minimums"]


@pytest.mark.long("review")
def test_the_owner_is_asked_once_and_confirms_from_the_inbox(approved, ada, ann, without_triggers):
    without_triggers("UPDATE registry_revision SET approved_at = now() - interval '13 months'")
    organisation.set_review_periods({"low": 12}, by=ada)
    assert (review_dates.announce(), review_dates.announce()) == (1, 0)
    assert Notice.objects.filter(person=ann, url=CONFIRM).count() == 1
    browser = sign_in(ann)
    assert CONFIRM in browser.get("/").content.decode()
    browser.post(CONFIRM, form(browser.get(CONFIRM)))
    approved.refresh_from_db()
    assert (approved.review_due_on - timezone.now().date()).days in (365, 366)
    assert approved.in_force.content_hash in Event.objects.get(kind="revision.confirmed").data
    assert "Is the design still correct? Confirm it" not in text(browser.get("/"))


def test_a_criticality_without_a_period_has_no_review_date(approved, ada):
    organisation.set_review_periods({"critical": 6}, by=ada)
    approved.refresh_from_db()
    assert approved.review_due_on is None


def test_only_the_owner_or_an_architect_confirms_the_version_that_they_saw(approved, ann, mallory):
    assert sign_in(mallory).post(CONFIRM, {"version": "1.0"}).status_code == 403
    assert sign_in(ann).post(CONFIRM, {"version": "0.9"}).status_code == 409


def test_consumers_are_reminded_of_the_end_of_a_deprecation(approved, ann, cora):
    now = timezone.now()
    lifecycle.deprecate(approved, ends_on=now.date() + timedelta(days=40), by=ann)
    reminder_days = [day for day in range(45) if lifecycle.remind_of_ends(now=now + timedelta(days=day))]
    assert reminder_days == [10, 33, 39, 41]
    assert Notice.objects.filter(person=cora, kind="integration.ending").count() == 4
