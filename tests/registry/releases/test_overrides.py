"""Overrides are temporary, have a reason, are visible to all users, and are reviewed by another user afterwards."""

import json
from datetime import timedelta
from typing import Any

import pytest
from django.db import IntegrityError, connection, transaction
from django.utils import timezone

from registry.delivery.document import compile_settings
from registry.models import Environment, Event, Integration, Override, Person, Release
from registry.releases import overrides, releases
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import sample_data
from tests.registry.releases.live_steps import PATCH, approve_next


@pytest.fixture
def production(approved: Integration) -> Environment:
    return Environment.objects.get(slug="production")


@pytest.fixture
def override(approved: Integration, production: Environment, oncall: Person) -> Override:
    return overrides.begin(approved, production, patch=PATCH, reason="The bank is down", by=oncall)


def get_served_settings(integration: Integration, environment: Environment) -> dict[str, Any]:
    newest = Release.objects.filter(integration=integration, environment=environment).order_by("-number").first()
    assert newest is not None
    body: dict[str, Any] = json.loads(bytes(newest.body))
    return body


def test_override_is_a_marked_release_with_patched_values(
    approved: Integration, production: Environment, override: Override, oncall: Person
) -> None:
    body = get_served_settings(approved, production)
    assert body["release"] == 2
    assert body["override"] == {
        "id": override.pk,
        "reason": "The bank is down",
        "expires_at": override.expires_at.isoformat(timespec="microseconds"),
        "afterwards": {"contracts": compile_settings(approved.revisions.get().record, "production")["contracts"]},
    }
    contract = body["contracts"]["payments-api"]
    assert contract["circuit_breaker"]["forced"] == "open"
    assert (contract["retry"]["max_retries"], contract["retry"].get("delays_ms", [])) == (0, [])
    assert contract["timeouts"] == sample_data.DOCUMENT["contracts"][0]["policy"]["timeouts"]
    assert override.expires_at - override.begun_at == timedelta(hours=1)
    release = Release.objects.get(environment=production, number=2)
    assert (release.kind, release.released_by, release.override, release.reason) == (
        "overridden",
        oncall,
        override,
        "The bank is down",
    )
    event = Event.objects.get(kind="override.begun")
    assert event.subject == "integration/orders-to-payments/production/2"
    assert event.details["patch"] == PATCH
    staging = Environment.objects.get(slug="staging")
    assert "override" not in get_served_settings(approved, staging)


def test_design_is_served_again_after_expiry(
    approved: Integration, production: Environment, override: Override
) -> None:
    assert overrides.expire_due(at=override.expires_at - timedelta(seconds=1)) == 0
    assert overrides.expire_due(at=override.expires_at) == 1
    assert overrides.expire_due(at=override.expires_at) == 0
    body = get_served_settings(approved, production)
    assert body["release"] == 3
    assert "override" not in body
    assert approved.in_force is not None
    compiled = compile_settings(approved.in_force.record, "production")
    assert {name: body[name] for name in compiled} == compiled
    override.refresh_from_db()
    assert (override.ended_at, override.ended_by) == (override.expires_at, None)
    event = Event.objects.get(kind="override.ended")
    assert (event.actor_name, event.details["after"]["number"]) == ("the registry", 3)


@pytest.mark.slow
def test_override_can_be_ended_manually_once(override: Override, oncall: Person, zoe: Person, mallory: Person) -> None:
    with pytest.raises(NotAllowed):
        overrides.end(override, by=mallory)
    release = overrides.end(override, by=zoe, note="The bank is back")
    assert (release.kind, release.reason, release.override) == ("override_ended", "The bank is back", None)
    with pytest.raises(Conflict, match="already ended"):
        overrides.end(override, by=oncall)
    assert overrides.expire_due(at=override.expires_at) == 0


def test_second_override_is_refused_and_names_the_first(
    approved: Integration, production: Environment, override: Override, oncall: Person
) -> None:
    with pytest.raises(Conflict, match=r"Otto Oncall overrides Production until .*: The bank is down"):
        overrides.begin(approved, production, patch=PATCH, reason="Again", by=oncall)


@pytest.mark.parametrize("who", ["ann", "zoe", "ada", "mallory"])
def test_only_on_call_people_can_override(
    approved: Integration, production: Environment, request: pytest.FixtureRequest, who: str
) -> None:
    with pytest.raises(NotAllowed):
        overrides.begin(approved, production, patch=PATCH, reason="x", by=request.getfixturevalue(who))


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"reason": " "}, "reason"),
        ({"minutes": 0}, "minutes"),
        ({"minutes": 481}, "minutes"),
        (
            {"patch": {"contracts": {"payments-api": {"retry": {"max_retries": 99}}}}},
            "contracts[payments-api].policy.retry.max_retries",
        ),
    ],
)
def test_invalid_override_is_refused_without_a_release(
    approved: Integration, production: Environment, oncall: Person, changes: dict[str, Any], field: str
) -> None:
    arguments: dict[str, Any] = {"patch": PATCH, "reason": "x", "minutes": 60} | changes
    with pytest.raises(Invalid) as raised:
        overrides.begin(approved, production, **arguments, by=oncall)
    assert [problem.path for problem in raised.value.problems] == [field]
    assert Release.objects.filter(environment=production).count() == 1


def test_override_of_a_stale_release_is_refused(approved: Integration, production: Environment, oncall: Person) -> None:
    with pytest.raises(Conflict, match=r"Release 1 is live in \w+ now; you saw 7"):
        overrides.begin(approved, production, patch=PATCH, reason="x", by=oncall, seen=7)


def test_another_person_reviews_an_ended_override(override: Override, oncall: Person, zoe: Person, ann: Person) -> None:
    with pytest.raises(Conflict, match="still active"):
        overrides.review(override, by=zoe)
    overrides.end(override, by=oncall)
    for person in (oncall, ann):
        with pytest.raises(NotAllowed):
            overrides.review(override, by=person)
    reviewed = overrides.review(override, by=zoe, note="Right thing to do")
    assert (reviewed.reviewed_by, reviewed.review_note) == (zoe, "Right thing to do")
    assert not Override.objects.to_review().exists()
    with pytest.raises(Conflict, match="already"):
        overrides.review(override, by=zoe)


@pytest.mark.long("releases")
def test_override_carries_over_to_a_newly_approved_revision(
    approved: Integration, production: Environment, override: Override, ann: Person, sign: Any
) -> None:
    approve_next(approved, ann, sign, lambda document: document["timeouts"].update(total_ms=9_000))
    body = get_served_settings(approved, production)
    contract = body["contracts"]["payments-api"]
    assert (body["revision"], body["override"]["id"]) == ("1.1", override.pk)
    assert (contract["timeouts"]["total_ms"], contract["circuit_breaker"]["forced"]) == (9_000, "open")
    assert overrides.expire_due(at=override.expires_at) == 1
    body = get_served_settings(approved, production)
    assert body["contracts"]["payments-api"]["retry"]["max_retries"] == 2
    assert body["revision"] == "1.1"


@pytest.mark.long("releases")
def test_override_ends_if_incompatible_with_the_new_revision(
    approved: Integration, production: Environment, oncall: Person, ann: Person, sign: Any
) -> None:
    patch = {"contracts": {"payments-api": {"rate_limit": {"requests_per_minute": 500}}}}
    override = overrides.begin(approved, production, patch=patch, reason="Slow", by=oncall)

    def share_limit(policy: dict[str, Any]) -> None:
        policy["rate_limit"]["shared_by_instances"] = True

    approve_next(approved, ann, sign, share_limit, expected_requests_per_minute=550)
    override.refresh_from_db()
    assert not override.is_running
    assert "It does not fit 1.1" in override.end_note
    body = get_served_settings(approved, production)
    assert "override" not in body
    assert body["contracts"]["payments-api"]["rate_limit"]["requests_per_minute"] == 600
    assert Event.objects.filter(kind="override.ended", actor=None).count() == 1


@pytest.mark.long("releases")
def test_override_survives_a_rollback(
    approved: Integration, production: Environment, override: Override, ann: Person, zoe: Person, sign: Any
) -> None:
    approve_next(approved, ann, sign, lambda document: document["timeouts"].update(total_ms=9_000))
    first = Release.objects.get(environment=production, number=1)
    release = releases.roll_back(first, by=zoe, reason="1.1 is too fast")
    assert (release.override, release.revision.version) == (override, "1.0")


TAMPERING = [
    "UPDATE registry_override SET expires_at = begun_at + interval '9 hours'",
    "UPDATE registry_override SET reason = 'other'",
    "UPDATE registry_override SET patch = '{}'",
    "UPDATE registry_override SET reviewed_at = now(), reviewed_by_id = begun_by_id, ended_at = now()",
    "UPDATE registry_override SET reviewed_at = now(), reviewed_by_id = (SELECT max(id) FROM registry_person)",
    "DELETE FROM registry_override",
    "INSERT INTO registry_override SELECT nextval('registry_override_id_seq'), patch, 'x', begun_at, "
    "begun_at + interval '481 minutes', NULL, '', NULL, '', begun_by_id, NULL, environment_id + 1, integration_id, NULL"
    " FROM registry_override",
]


@pytest.mark.parametrize("statement", TAMPERING)
def test_database_refuses_invalid_overrides(override: Override, as_owner: None, statement: str) -> None:
    with pytest.raises(IntegrityError), transaction.atomic(), connection.cursor() as cursor:
        cursor.execute(statement)


def test_a_clock_that_was_set_back_ends_nothing_early(override: Override) -> None:
    assert overrides.expire_due(at=timezone.now() - timedelta(days=1)) == 0


def add_timeout(override, minutes):
    patch = {"contracts": {"payments-api": {"timeouts": {"total_ms": 9_000}}}}
    return overrides.begin(
        override.integration,
        override.environment,
        patch=patch,
        reason="Slow",
        minutes=minutes,
        by=override.begun_by,
        adds=True,
    )


def test_adding_to_an_override_does_not_shorten_it(override):
    assert add_timeout(override, minutes=5).expires_at == override.expires_at


def test_adding_to_an_expired_override_does_not_bring_its_values_back(override, monkeypatch):
    monkeypatch.setattr(timezone, "now", lambda: override.expires_at)
    assert add_timeout(override, minutes=5).patch["contracts"]["payments-api"].keys() == {"timeouts"}


def test_the_same_values_for_longer_extend_an_override(approved, production, override, oncall):
    extended = overrides.begin(
        approved, production, patch=PATCH, reason="Still down", minutes=120, by=oncall, adds=True
    )
    assert extended.expires_at >= override.expires_at + timedelta(hours=1)
