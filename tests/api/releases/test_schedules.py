"""A script publishes, schedules and cancels, bound to the plans that it has read."""

from datetime import UTC, datetime, timedelta, timezone

import pytest

from registry.models import Event, ScheduledRelease
from registry.releases import schedules
from tests.registry.releases.live_steps import PATCH, approve_next

DETAIL = "/api/v1/integrations/orders-to-payments"
VERSION = {"environment": "production", "revision": "1.1"}


@pytest.fixture
def client(approved, ann, zoe, sign, client_for):
    """An approver, who has rolled production back from 1.1."""
    approve_next(approved, ann, sign, lambda policy: policy["timeouts"].update(total_ms=9_000))
    client = client_for(zoe)
    assert send(client, "releases/roll-back", environment="production", to=1, reason="Errors").status_code == 201
    return client


@pytest.fixture
def later():
    return VERSION | {"due_at": (datetime.now(timezone(timedelta(hours=2))) + timedelta(hours=3)).isoformat()}


def send(client, path, **body):
    return client.post(f"{DETAIL}/{path}", body, content_type="application/json")


def read_plan(client, action, **query):
    return client.get(f"{DETAIL}/release-plan", {"action": action, "environment": "production"} | query).json()


def schedule_confirmed(client, later):
    return send(client, "schedules", **later, plan=read_plan(client, "schedule", **later)["digest"]).json()["id"]


@pytest.mark.long("releases")
def test_a_rolled_back_version_is_published_with_a_current_plan(client, client_for, oncall):
    stale = read_plan(client, "publish", **VERSION)["digest"]
    send(client_for(oncall), "overrides", environment="production", patch=PATCH, reason="Down")
    assert send(client, "releases/publish", **VERSION, plan=stale).status_code == 409
    assert send(client, "releases/publish", **VERSION, seen=3).status_code == 409
    release = send(client, "releases/publish", **VERSION, plan=read_plan(client, "publish", **VERSION)["digest"]).json()
    assert (release["kind"], release["revision"], release["number"]) == ("published", "1.1", 5)


@pytest.mark.long("releases")
def test_a_schedule_runs_at_its_time_in_any_zone(client, later):
    plan = read_plan(client, "schedule", **later)
    assert plan["settings_when_due"]["contracts"]["payments-api"]["timeouts"]["total_ms"] == 9_000
    assert send(client, "schedules", **later, plan="0" * 64).status_code == 409
    assert send(client, "schedules", **later, seen=1).status_code == 409
    key = send(client, "schedules", **later, plan=plan["digest"]).json()["id"]
    due_at = datetime.fromisoformat(later["due_at"]).astimezone(UTC)
    assert due_at.isoformat() in Event.objects.get(kind="release.scheduled").data
    assert schedules.release_due(at=due_at - timedelta(seconds=1)) == 0
    assert schedules.release_due(at=due_at) == 1
    schedule = client.get(f"{DETAIL}/schedules/{key}").json()
    assert (schedule["state"], schedule["release"]) == ("released", 4)


@pytest.mark.long("releases")
def test_the_plan_and_the_step_refuse_the_same_times(client, later):
    for due_at in ("", "soon", later["due_at"][:19], "2020-01-01T00:00:00Z", "9999-12-31T23:59:59-10:00"):
        assert read_plan(client, "schedule", **VERSION, due_at=due_at)["errors"][0]["pointer"] == "due_at"
        assert send(client, "schedules", **VERSION, due_at=due_at).json()["errors"][0]["pointer"] == "due_at"
    assert not ScheduledRelease.objects.exists()


@pytest.mark.long("releases")
def test_a_plan_cancels_only_the_schedule_that_it_names(client, later):
    assert "Nothing is scheduled" in read_plan(client, "cancel_schedule")["objection"]
    first = schedule_confirmed(client, later)
    plan = read_plan(client, "cancel_schedule")
    assert "schedule of 1.1 in Production" in plan["notes"][0]
    cancelled = send(client, f"schedules/{first}/cancel", plan=plan["digest"], note="Not today").json()
    assert (cancelled["state"], cancelled["outcome_note"]) == ("cancelled", "Not today")
    second = schedule_confirmed(client, later)
    assert send(client, f"schedules/{first}/cancel").status_code == 409
    assert send(client, f"schedules/{second}/cancel", plan=plan["digest"]).status_code == 409
    assert client.get(f"{DETAIL}/board").json()["environments"][-1]["scheduled"]["id"] == second


@pytest.mark.slow
def test_an_administrator_cancels_only_the_schedule_of_a_leaver(client, later, client_for, ada, zoe):
    path = f"schedules/{schedule_confirmed(client, later)}/cancel"
    administrator = client_for(ada)
    assert send(administrator, path).status_code == 403
    zoe.groups.clear()
    assert send(administrator, path).status_code == 200
