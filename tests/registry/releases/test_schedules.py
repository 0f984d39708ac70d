"""Scheduled releases, promotion and rollback happen exactly once, and only as intended."""

import json
from datetime import timedelta
from typing import Any

import pytest
from django.db import IntegrityError, transaction
from django.utils import timezone

from registry.authoring import lifecycle
from registry.catalog import entries as catalogs
from registry.models import (
    Environment,
    Event,
    Integration,
    PendingPromotion,
    Person,
    Release,
    Revision,
    ScheduledRelease,
)
from registry.releases import releases, schedules
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests.registry.releases.live_steps import approve_next
from tests.states import shared_fixture

SOON = timedelta(hours=2)


@pytest.fixture
def place(approved: Integration, ada: Person) -> dict[str, Environment]:
    """The environments, in which production is promoted from staging. 1.0 was released everywhere before this was
    configured.
    """
    staging = Environment.objects.get(slug="staging")
    catalogs.save_environment(
        slug="production", name="Production", position=2, is_production=True, promoted_from=staging, by=ada
    )
    return {environment.slug: environment for environment in Environment.objects.select_related("promoted_from")}


@pytest.fixture
def second(approved: Integration, place: dict[str, Environment], ann: Person, sign: Any) -> Revision:
    """The approved version 1.1, which is served in local and staging."""
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    return Revision.objects.get(integration=approved, major=1, minor=1)


def get_served_version(environment: Environment) -> str:
    newest = Release.objects.filter(environment=environment).select_related("revision").order_by("-number").first()
    return newest.revision.version if newest else ""


@pytest.mark.long("releases")
def test_an_approval_releases_only_where_approval_is_enough(second: Revision, place: dict[str, Environment]) -> None:
    assert {slug: get_served_version(environment) for slug, environment in place.items()} == {
        "local": "1.1",
        "staging": "1.1",
        "production": "1.0",
    }
    approval = Event.objects.filter(kind="revision.approved").latest("id")
    assert approval.details["releases"] == {"local": 2, "staging": 2}


@pytest.mark.slow
def test_promotion_serves_the_previous_environments_version(
    second: Revision, place: dict[str, Environment], zoe: Person, ann: Person, approved: Integration
) -> None:
    with pytest.raises(NotAllowed):
        releases.promote(approved, place["production"], by=ann)
    release = releases.promote(approved, place["production"], by=zoe, reason="A quiet week in staging", seen_release=1)
    assert (release.number, release.revision, release.kind) == (2, second, "promoted")
    assert json.loads(bytes(release.body))["contracts"]["payments-api"]["endpoint"] == "https://payments.example.com/v1"
    assert Event.objects.get(kind="release.promoted").details["reason"] == "A quiet week in staging"
    with pytest.raises(Conflict, match=r"1\.1 is already live"):
        releases.promote(approved, place["production"], by=zoe)
    with pytest.raises(Conflict, match="does not use promotion"):
        releases.promote(approved, place["staging"], by=zoe)


@pytest.mark.long("releases")
def test_publishing_cannot_bypass_the_promotion_policy(
    approved: Integration, place: dict[str, Environment], ann: Person, ada: Person, zoe: Person, sign: Any
) -> None:
    later = catalogs.save_environment(slug="later", name="Later", promoted_from=place["production"], by=ada)
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    newest = Revision.objects.get(minor=1, major=1)
    with pytest.raises(Conflict, match="only gets versions from Production"):
        releases.publish(newest, later, by=zoe)
    with pytest.raises(Conflict, match="only gets versions from Production"):
        schedules.schedule(newest, later, due_at=timezone.now() + SOON, by=zoe)


def test_environments_cannot_promote_in_a_circle(place: dict[str, Environment], ada: Person) -> None:
    with pytest.raises(Invalid, match="promoted_from"):
        catalogs.save_environment(slug="staging", name="Staging", promoted_from=place["production"], by=ada)
    with pytest.raises(Invalid, match="promoted_from"):
        catalogs.save_environment(slug="staging", name="Staging", promoted_from=place["staging"], by=ada)
    with pytest.raises(IntegrityError, match="environment_promotes_from_one"), transaction.atomic():
        Environment.objects.filter(slug="staging").update(release_policy="promote")


@pytest.mark.long("releases")
def test_rolling_back_is_a_new_release_with_a_reason(
    second: Revision, place: dict[str, Environment], zoe: Person
) -> None:
    first = Release.objects.get(environment=place["staging"], number=1)
    with pytest.raises(Invalid, match="reason"):
        releases.roll_back(first, by=zoe, reason="")
    with pytest.raises(Conflict, match=r"Release 2 is live in \w+ now; you saw 1"):
        releases.roll_back(first, by=zoe, reason="Too fast", seen_release=1)
    release = releases.roll_back(first, by=zoe, reason="Too fast", seen_release=2)
    assert (release.number, release.revision.version, release.kind, release.reason) == (
        3,
        "1.0",
        "rolled_back",
        "Too fast",
    )
    with pytest.raises(Conflict, match=r"1\.0 is already live"):
        releases.roll_back(first, by=zoe, reason="Again")


@pytest.mark.long("releases")
def test_scheduled_release_is_made_when_due(second: Revision, place: dict[str, Environment], zoe: Person) -> None:
    due_at = timezone.now() + SOON
    scheduled = schedules.schedule(second, place["production"], due_at=due_at, by=zoe, reason="After the sale")
    assert schedules.release_due(at=due_at - timedelta(seconds=1)) == 0
    assert get_served_version(place["production"]) == "1.0"
    assert schedules.release_due(at=due_at) == 1
    assert schedules.release_due(at=due_at) == 0
    scheduled.refresh_from_db()
    assert scheduled.state == "released"
    assert scheduled.release is not None
    assert (scheduled.release.kind, scheduled.release.released_by, scheduled.release.reason) == (
        "scheduled",
        zoe,
        "After the sale",
    )
    assert get_served_version(place["production"]) == "1.1"
    event = Event.objects.filter(kind="release.published").latest("id")
    assert (event.actor, event.details["scheduled_by"]) == (None, "zoe")


@pytest.mark.slow
def test_scheduled_release_can_be_cancelled(
    second: Revision, place: dict[str, Environment], zoe: Person, ann: Person
) -> None:
    due_at = timezone.now() + SOON
    scheduled = schedules.schedule(second, place["production"], due_at=due_at, by=zoe)
    with pytest.raises(Conflict, match=r"1\.1 is scheduled for Production"):
        schedules.schedule(second, place["production"], due_at=due_at, by=zoe)
    with pytest.raises(NotAllowed):
        schedules.cancel(scheduled, by=ann)
    schedules.cancel(scheduled, by=zoe, note="Not this week")
    assert schedules.release_due(at=due_at) == 0
    with pytest.raises(Conflict, match="cancelled already"):
        schedules.cancel(scheduled, by=zoe)
    schedules.schedule(second, place["production"], due_at=due_at, by=zoe)


@pytest.mark.slow
@pytest.mark.parametrize("offset", [timedelta(0), -SOON, timedelta(days=93)])
def test_past_or_distant_due_time_is_refused(
    second: Revision, place: dict[str, Environment], zoe: Person, offset: timedelta
) -> None:
    with pytest.raises(Invalid, match="due_at"):
        schedules.schedule(second, place["production"], due_at=timezone.now() + offset, by=zoe)


@pytest.mark.long("releases")
def test_scheduled_release_never_replaces_a_newer_version(
    approved: Integration, second: Revision, place: dict[str, Environment], ann: Person, zoe: Person, sign: Any
) -> None:
    releases.roll_back(Release.objects.get(environment=place["staging"], number=1), by=zoe, reason="Slow")
    due_at = timezone.now() + SOON
    at_once = schedules.schedule(second, place["staging"], due_at=due_at, by=zoe)
    promoted = schedules.schedule(second, place["production"], due_at=due_at, by=zoe)
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=8_000))
    at_once.refresh_from_db()
    assert (at_once.state, at_once.outcome_note) == ("cancelled", "1.2 was approved in the meantime.")
    releases.promote(approved, place["production"], by=zoe)
    assert schedules.release_due(at=due_at) == 0
    promoted.refresh_from_db()
    assert (promoted.state, promoted.outcome_note) == (
        "refused",
        "The newer version 1.2 has gone live there in the meantime.",
    )
    assert get_served_version(place["production"]) == "1.2"


@pytest.mark.long("releases")
@pytest.mark.parametrize("meanwhile", ["retired", "no longer an approver"])
def test_scheduled_release_is_refused_if_no_longer_valid_when_due(
    approved: Integration, second: Revision, place: dict[str, Environment], ann: Person, zoe: Person, meanwhile: str
) -> None:
    due_at = timezone.now() + SOON
    scheduled = schedules.schedule(second, place["production"], due_at=due_at, by=zoe)
    if meanwhile == "retired":
        lifecycle.retire(approved, by=ann, reason="Replaced")
    else:
        zoe.groups.clear()
    assert schedules.release_due(at=due_at) == 0
    scheduled.refresh_from_db()
    assert scheduled.state == "refused"
    assert Event.objects.filter(kind="release.schedule_refused").count() == 1
    with pytest.raises(IntegrityError, match="scheduled_ended_never_changes"), transaction.atomic():
        ScheduledRelease.objects.update(state="waiting", ended_at=None)


@pytest.mark.long("releases")
def test_a_promotion_stays_pending_until_its_own_environment_has_the_version(second, place, zoe):
    releases.publish(second, place["local"], by=zoe)
    assert PendingPromotion.objects.get().environment == place["production"]
    releases.publish(second, place["production"], by=zoe)
    assert not PendingPromotion.objects.exists()


@shared_fixture
def chain(approved, ada):
    """Two environments without releases. The second is promoted from the first."""
    sandbox = catalogs.save_environment(slug="sandbox", name="Sandbox", by=ada)
    return sandbox, catalogs.save_environment(slug="later", name="Later", promoted_from=sandbox, by=ada)


def test_overdue_releases_are_made_in_the_order_of_their_times(approved, chain, zoe):
    sandbox, later = chain
    due_at = timezone.now() + SOON
    mistaken = schedules.schedule(approved.in_force, sandbox, due_at=due_at, by=zoe)
    last = schedules.schedule(approved.in_force, later, due_at=due_at + SOON, by=zoe)
    schedules.cancel(mistaken, by=zoe)
    schedules.schedule(approved.in_force, sandbox, due_at=due_at, by=zoe)
    assert schedules.release_due(at=last.due_at) == 2


def test_a_promotion_is_only_scheduled_after_the_release_that_it_needs(approved, chain, zoe):
    sandbox, later = chain
    first = schedules.schedule(approved.in_force, sandbox, due_at=timezone.now() + SOON, by=zoe)
    with pytest.raises(Conflict, match="only gets versions from Sandbox"):
        schedules.schedule(approved.in_force, later, due_at=first.due_at, by=zoe)


@pytest.mark.slow
def test_a_first_version_waits_for_its_promotion_to_production(review, catalog, sign):
    Environment.objects.filter(slug="production").update(
        release_policy="promote", promoted_from=catalog.environments["staging"]
    )
    sign(review)
    assert [pending.environment.slug for pending in PendingPromotion.objects.all()] == ["production"]


@pytest.mark.long("releases")
def test_a_promotion_does_not_serve_what_the_previous_environment_lacks(approved, second, place, ada, zoe):
    later = catalogs.save_environment(slug="later", name="Later", promoted_from=place["production"], by=ada)
    assert releases.promote(approved, later, by=zoe).revision.version == "1.0"


@pytest.mark.long("releases")
def test_a_schedule_that_outlived_a_retirement_is_refused(approved, second, place, ann, zoe):
    """Earlier releases of the registry left a schedule waiting when its integration was retired."""
    scheduled = schedules.schedule(second, place["production"], due_at=timezone.now() + SOON, by=zoe)
    with pytest.MonkeyPatch.context() as patches:
        patches.setattr(schedules, "end_after_retirement", lambda _: None)
        lifecycle.retire(approved, by=ann, reason="Replaced")
    assert schedules.release_due(at=scheduled.due_at) == 0
    scheduled.refresh_from_db()
    assert scheduled.state == "refused" and "is retired" in scheduled.outcome_note
