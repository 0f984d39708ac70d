"""Each way to release refuses the same things, also if they happened after its page was opened."""

from contextlib import contextmanager
from datetime import timedelta

import pytest
from django.utils import timezone

from registry.authoring import lifecycle, revisions
from registry.catalog import entries
from registry.delivery.reports import MAX_CONTRACTS
from registry.models import Integration, Release
from registry.releases import overrides, releases, rollouts, schedules
from registry.releases.instances import Counters, IntegrationReport
from registry.releases.plans import applying
from registry.releases.plans.state import RolloutOptions
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests.registry.releases.live_steps import PATCH
from tests.registry.releases.watching import fleet as fleet
from tests.registry.releases.watching import watch_rollout


def publish(fleet, **options):
    releases.publish(fleet.new, fleet.environment, by=fleet.by, **options)


def promote(fleet, **options):
    releases.promote(fleet.integration, fleet.environment, by=fleet.by, **options)


def roll_back(fleet, **options):
    earlier = Release.objects.filter(revision=fleet.new, environment=fleet.environment).get()
    releases.roll_back(earlier, by=fleet.by, reason="It was better.", **options)


def roll_out(fleet, **options):
    rollouts.start(fleet.new, fleet.environment, RolloutOptions(), by=fleet.by, **options)


def schedule(fleet, **options):
    due_at = timezone.now() + timedelta(hours=2)
    return schedules.schedule(fleet.new, fleet.environment, due_at=due_at, by=fleet.by, **options)


EVERY_WAY = pytest.mark.parametrize("release", [publish, promote, roll_back, roll_out, schedule])


@contextmanager
def refused(error, words):
    release_count = Release.objects.count()
    with pytest.raises(error, match=words):
        yield
    assert Release.objects.count() == release_count


def promote_from(source, fleet, ada):
    fleet.environment = entries.save_environment(
        slug="production", name="Production", position=2, is_production=True, promoted_from=source, by=ada
    )


def retire(by):
    lifecycle.retire(Integration.objects.get(), by=by, reason="Replaced")


def wait_for_refusal(scheduled):
    assert schedules.release_due(at=scheduled.due_at) == 0
    scheduled.refresh_from_db()
    assert scheduled.state == "refused"
    return scheduled.outcome_note


@pytest.fixture
def staging(fleet, catalog, ada):
    """The environment that serves 1.1, and from which production is promoted."""
    promote_from(catalog.environments["staging"], fleet, ada)
    return catalog.environments["staging"]


@pytest.fixture
def sandbox(fleet, ada):
    """An environment without releases."""
    return entries.save_environment(slug="sandbox", name="Sandbox", position=1, by=ada)


@pytest.mark.slow
@EVERY_WAY
def test_only_approvers_release(fleet, staging, ann, release):
    fleet.by = ann
    with refused(NotAllowed, "Only approvers"):
        release(fleet)


@EVERY_WAY
def test_what_a_colleague_has_retired_is_not_released(fleet, staging, ann, release):
    retire(ann)
    with refused(Conflict, "is retired"):
        release(fleet)


@EVERY_WAY
def test_a_release_that_the_user_has_not_seen_is_not_replaced(fleet, staging, release):
    with refused(Conflict, "The plan has changed"):
        release(fleet, seen_plan="outdated")
    if release is not schedule:
        with refused(Conflict, r"Release 3 is live in \w+ now; you saw 2"):
            release(fleet, seen_release=2)


@pytest.mark.parametrize("release", [publish, roll_out, schedule])
def test_a_draft_is_not_released(fleet, ann, release):
    fleet.new = revisions.start_draft(fleet.integration, by=ann)
    with refused(Conflict, "is not approved"):
        release(fleet)


@pytest.mark.long("releases")
@pytest.mark.parametrize("release", [publish, roll_out, schedule])
def test_a_version_cannot_skip_the_previous_environment(fleet, sandbox, ada, release):
    promote_from(sandbox, fleet, ada)
    with refused(Conflict, "only gets versions from Sandbox"):
        release(fleet)


def test_an_empty_environment_has_nothing_to_promote(fleet, sandbox, ada):
    promote_from(sandbox, fleet, ada)
    with refused(Conflict, "no release in Sandbox yet"):
        promote(fleet)


def test_an_empty_environment_has_no_rollout(fleet, sandbox):
    fleet.environment = sandbox
    with refused(Conflict, "Nothing is live in Sandbox"):
        roll_out(fleet)


@pytest.mark.long("releases")
def test_an_empty_environment_has_nothing_to_override(fleet, sandbox, oncall):
    with refused(Conflict, "no release in Sandbox"):
        overrides.begin(fleet.integration, sandbox, patch=PATCH, reason="Slow", by=oncall)


def test_a_retired_integration_is_not_overridden(fleet, ann, oncall):
    retire(ann)
    with refused(Conflict, "is retired"):
        overrides.begin(fleet.integration, fleet.environment, patch=PATCH, reason="Slow", by=oncall)


def test_a_rollout_has_to_fit_both_versions_into_a_release(fleet, monkeypatch):
    monkeypatch.setattr(applying, "MAX_BODY_SIZE", len(Release.objects.latest("id").body) + 100)
    with refused(Conflict, "too large for one release"):
        roll_out(fleet)


def test_the_rollout_of_a_retired_integration_can_only_go_back(fleet, ann):
    rollout = fleet.start()
    retire(ann)
    with refused(Conflict, "is retired"):
        rollouts.complete(rollout, by=fleet.by)
    assert watch_rollout(rollout) == "rolled_back"
    assert "is retired" in rollout.end_note


def test_what_is_served_is_not_scheduled(fleet):
    publish(fleet)
    with refused(Conflict, r"1\.1 is already live"):
        schedule(fleet)


@pytest.mark.slow
def test_an_older_version_is_refused_at_once_and_not_when_it_is_due(fleet):
    publish(fleet)
    fleet.new = fleet.old
    with refused(Conflict, r"The newer version 1\.1 is live"):
        schedule(fleet)


def test_a_schedule_does_not_repeat_a_colleagues_release(fleet):
    scheduled = schedule(fleet)
    publish(fleet)
    assert wait_for_refusal(scheduled) == "It is live there already."


def test_a_schedule_obeys_a_newer_order_of_environments(fleet, sandbox, ada):
    scheduled = schedule(fleet)
    promote_from(sandbox, fleet, ada)
    assert "only gets versions from Sandbox" in wait_for_refusal(scheduled)


def test_a_report_with_too_many_contracts_is_refused(fleet):
    counters = {f"api-{number}": Counters(1, 0) for number in range(MAX_CONTRACTS + 1)}
    with pytest.raises(Invalid, match="has more than 50 contracts"):
        fleet.report("orders-0", IntegrationReport(3, counters=counters))


def test_an_override_goes_on_if_its_end_has_another_plan_than_was_shown(approved, catalog, oncall):
    override = overrides.begin(approved, catalog.environments["production"], patch=PATCH, reason="Outage", by=oncall)
    with pytest.raises(Conflict, match="changed"):
        overrides.end(override, by=oncall, seen_plan="outdated")
    override.refresh_from_db()
    assert override.ended_at is None
