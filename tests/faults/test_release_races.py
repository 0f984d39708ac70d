"""Overrides and scheduled releases with two simultaneous actions: one result, one release each, and numbers without
gaps.
"""

import json
from collections import Counter
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

import pytest
from django.utils import timezone

from registry.audit import integrity
from registry.authoring import revisions
from registry.models import (
    Environment,
    Event,
    Integration,
    Override,
    Person,
    Release,
    Review,
    Revision,
    ScheduledRelease,
)
from registry.releases import overrides, releases, schedules
from registry.review import submitting
from tests.faults.racing import Race, make_signing, name_outcomes, race
from tests.registry.releases.live_steps import PATCH

pytestmark = [pytest.mark.faults, pytest.mark.long("kills")]

__all__ = ["race"]

ROUNDS = 40
LATER = timedelta(hours=2)


@pytest.fixture
def staging(approved: Integration) -> Environment:
    return Environment.objects.get(slug="staging")


def make_override_start(integration: Integration, environment: Environment, by: Person) -> Callable[[], object]:
    return lambda: overrides.begin(integration, environment, patch=PATCH, reason="Race", by=by)


def assert_consistent(environment: Environment) -> None:
    numbers = list(Release.objects.filter(environment=environment).order_by("number").values_list("number", flat=True))
    assert numbers == list(range(1, len(numbers) + 1))
    assert integrity.verify().is_intact


def read_newest_body(environment: Environment) -> dict[str, Any]:
    release = Release.objects.filter(environment=environment).order_by("-number").first()
    assert release is not None
    body: dict[str, Any] = json.loads(bytes(release.body))
    return body


def test_only_the_first_of_two_concurrent_overrides_is_served(
    race: Race, approved: Integration, staging: Environment, oncall: Person
) -> None:
    outcomes: Counter[tuple[str, ...]] = Counter()
    for _ in range(ROUNDS):
        outcomes[
            tuple(
                sorted(
                    name_outcomes(
                        race(
                            make_override_start(approved, staging, oncall),
                            make_override_start(approved, staging, oncall),
                        )
                    )
                )
            )
        ] += 1
        running = Override.objects.running().get()
        assert read_newest_body(staging)["override"]["id"] == running.pk
        overrides.end(running, by=oncall)
    assert outcomes == {("Conflict", "Override"): ROUNDS}
    assert Release.objects.filter(environment=staging).count() == 1 + 2 * ROUNDS
    assert_consistent(staging)


def test_override_ended_manually_while_expiring_ends_once(
    race: Race, approved: Integration, staging: Environment, oncall: Person
) -> None:
    for turn in range(ROUNDS):
        override = overrides.begin(approved, staging, patch=PATCH, reason="Race", by=oncall)
        due = override.expires_at
        ended, expired_count = race(
            lambda running=override: overrides.end(running, by=oncall),  # type: ignore[misc]
            lambda at=due: overrides.expire_due(at=at),  # type: ignore[misc]
            late_seconds=(turn % 5 - 2) / 500,
        )
        by_hand, by_time = isinstance(ended, Release), expired_count == 1
        assert by_hand != by_time
        assert "override" not in read_newest_body(staging)
    assert Release.objects.filter(environment=staging).count() == 1 + 2 * ROUNDS
    assert Event.objects.filter(kind="override.ended").count() == ROUNDS
    assert_consistent(staging)


def test_two_workers_make_a_scheduled_release_once(
    race: Race, approved: Integration, staging: Environment, zoe: Person, ann: Person, sign: Any
) -> None:
    two = approve_second_version(approved, ann, sign)
    first = Release.objects.get(environment=staging, number=1)
    for _ in range(ROUNDS):
        releases.roll_back(first, by=zoe, reason="Race")
        due_at = timezone.now() + LATER
        schedules.schedule(two, staging, due_at=due_at, by=zoe)
        counts = race(*[lambda at=due_at: schedules.release_due(at=at)] * 2)
        assert sorted(counts) == [0, 1]  # type: ignore[type-var]
    assert Release.objects.filter(environment=staging, kind="scheduled").count() == ROUNDS
    assert ScheduledRelease.objects.filter(state="released").count() == ROUNDS
    assert_consistent(staging)


def test_scheduled_release_racing_an_approval_serves_the_newer_version(
    race: Race, approved: Integration, zoe: Person, ann: Person, sign: Any
) -> None:
    """In each round, an older version is scheduled where it isn't served, and a new version is approved
    when it is due.
    """
    staging = Environment.objects.get(slug="staging")
    for turn in range(8):
        older = Revision.objects.filter(integration=approved, approved_at__isnull=False).order_by("number").last()
        assert older is not None
        if older.number > 1:
            back = Release.objects.filter(environment=staging, revision__number=1).latest("number")
            releases.roll_back(back, by=zoe, reason="Race")
            due_at: datetime = timezone.now() + LATER
            schedules.schedule(older, staging, due_at=due_at, by=zoe)
        review = submit_next_version(approved, ann, total_ms=9_000 - turn)
        sign(review, "author", "consumer_lead", "provider_lead", "platform")
        at = timezone.now() + 2 * LATER
        race(
            make_signing(review, "approver", zoe),
            lambda at=at: schedules.release_due(at=at),  # type: ignore[misc]
            late_seconds=(turn % 3 - 1) / 100,
        )
        body = read_newest_body(staging)
        assert body["contracts"]["payments-api"]["timeouts"]["total_ms"] == 9_000 - turn
        assert not ScheduledRelease.objects.waiting().exists()
    assert_consistent(staging)


def submit_next_version(approved: Integration, ann: Person, *, total_ms: int) -> Review:
    draft = revisions.start_draft(Integration.objects.get(pk=approved.pk), by=ann)
    document = json.loads(json.dumps(draft.document))
    document["contracts"][0]["policy"]["timeouts"]["total_ms"] = total_ms
    saved = revisions.save(draft, document, by=ann, if_match=draft.etag)
    problems = [finding for finding in revisions.list_findings(saved) if finding.severity != "hint"]
    notes = {finding.key: "It is a test." for finding in problems}
    return submitting.submit(saved, by=ann, if_match=saved.etag, change_note="Next", justifications=notes)


def approve_second_version(approved: Integration, ann: Person, sign: Any) -> Revision:
    review = submit_next_version(approved, ann, total_ms=9_500)
    sign(review)
    return Revision.objects.get(pk=review.revision_id)
