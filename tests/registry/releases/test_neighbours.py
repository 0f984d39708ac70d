"""What happens to one integration or environment leaves the others alone."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.authoring import integrations
from registry.catalog import entries
from registry.models import Override, ScheduledRelease
from registry.releases import overrides, releases, safeguard, schedules
from registry.releases.instances import Refusal
from registry.releases.plans.loading import load_state
from registry.review import submitting
from tests import letters, sample_data, states
from tests.registry.releases import safeguarded
from tests.registry.releases.live_steps import PATCH, approve_next, check_release
from tests.registry.releases.watching import fleet as fleet
from tests.registry.releases.watching import watch_rollout
from tests.reporting import send_report

pytestmark = pytest.mark.slow


def submit(draft, by):
    return submitting.submit(draft, by=by, if_match=draft.etag, change_note="Refunds", justification="Agreed.")


@states.shared_fixture
def neighbour(fleet, ann, sign):
    """A second integration, whose 1.0 is the newest release in each environment."""
    created = integrations.create(name="Refunds", slug="refunds", document=sample_data.build_document(), by=ann)
    return states.approve(submit(created.current, ann), sign)


def override(integration, environment, by, **options):
    return overrides.begin(integration, environment, patch=PATCH, reason="The bank is down", by=by, **options)


@pytest.mark.long("releases")
def test_a_release_does_not_serve_the_override_of_another_integration(fleet, neighbour, oncall):
    override(neighbour, fleet.environment, oncall)
    releases.publish(fleet.new, fleet.environment, by=fleet.by)
    assert "override" not in fleet.read_served_settings()


@pytest.mark.long("releases")
def test_a_release_does_not_serve_the_override_of_another_environment(fleet, catalog, oncall):
    override(fleet.integration, catalog.environments["staging"], oncall)
    releases.publish(fleet.new, fleet.environment, by=fleet.by)
    assert "override" not in fleet.read_served_settings()


@pytest.mark.long("releases")
def test_each_integration_and_environment_has_its_own_override(fleet, neighbour, catalog, oncall):
    override(fleet.integration, fleet.environment, oncall)
    override(fleet.integration, catalog.environments["staging"], oncall)
    override(neighbour, fleet.environment, oncall)
    assert Override.objects.running().count() == 3


def test_ending_an_override_leaves_that_of_another_environment(fleet, catalog, oncall):
    in_production = override(fleet.integration, fleet.environment, oncall)
    overrides.end(override(fleet.integration, catalog.environments["staging"], oncall), by=oncall)
    assert list(Override.objects.running()) == [in_production]


@pytest.mark.long("releases")
def test_an_alert_of_another_integration_does_not_stop_a_rollout(fleet, neighbour, oncall):
    rollout = fleet.start()
    safeguarded.report(oncall, minutes=0, integration=neighbour.slug)
    assert watch_rollout(rollout) == "running"


@pytest.mark.long("releases")
def test_an_outage_of_another_integration_does_not_excuse_a_rollout(fleet, neighbour, oncall):
    safeguarded.report(oncall, minutes=-10, integration=neighbour.slug)
    rollout = fleet.start()
    safeguarded.report(oncall, minutes=0)
    assert watch_rollout(rollout) == "rolled_back"


@pytest.mark.long("releases")
def test_a_refusal_in_another_environment_does_not_stop_a_rollout(fleet):
    rollout = fleet.start()
    send_report(environment="staging", refused=Refusal(rollout.release.number, "too low"))
    assert watch_rollout(rollout) == "running"


def test_an_alert_leads_back_to_a_release_of_its_own_integration_and_environment(fleet, neighbour, catalog, oncall):
    releases.publish(fleet.old, catalog.environments["staging"], by=fleet.by)
    before = releases.get_in_force(fleet.integration, fleet.environment)
    releases.publish(fleet.new, fleet.environment, by=fleet.by)
    safeguarded.report(oncall)
    suspicion = safeguard.find_suspicion(fleet.integration.alerts.get())
    assert suspicion and suspicion.before == before


@pytest.mark.long("releases")
def test_an_approval_leaves_the_schedule_of_another_integration(fleet, neighbour, ann, ada, sign):
    sandbox = entries.save_environment(slug="sandbox", name="Sandbox", by=ada)
    scheduled = schedules.schedule(neighbour.in_force, sandbox, due_at=timezone.now() + timedelta(days=1), by=fleet.by)
    approve_next(fleet.integration, ann, sign, lambda policy: policy["timeouts"].update(total_ms=8_000))
    assert list(ScheduledRelease.objects.waiting()) == [scheduled]


@pytest.mark.long("releases")
def test_a_lower_version_of_another_integration_is_no_roll_back(fleet, neighbour):
    releases.publish(fleet.new, fleet.environment, by=fleet.by)
    release = releases.publish(neighbour.in_force, fleet.environment, by=fleet.by)
    assert load_state(neighbour).environments[release.environment_id].rollbacks == ()


@pytest.mark.long("releases")
def test_trouble_elsewhere_does_not_forbid_a_release(fleet, neighbour, oncall):
    safeguarded.report(oncall)
    override(fleet.integration, fleet.environment, oncall)
    letters.create_letter(letters.create_source(fleet.integration, letters.create_broker(fleet.environment), by=oncall))
    failed = {name for name, state in check_release(fleet.integration, "production").items() if state == "failed"}
    # The fleet runs 1.0 because 1.1 was rolled back.
    assert failed == {"alerts", "dead_letters", "override", "rollbacks"}
    assert "failed" not in check_release(fleet.integration, "staging").values()
    assert "failed" not in check_release(neighbour, "production").values()
