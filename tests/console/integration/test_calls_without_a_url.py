"""Calls that fail under a name that the live version lacks show in the header and in `can-release`."""

from datetime import timedelta

import pytest
from django.utils import timezone

from registry.models import Environment, Integration, System
from registry.monitoring.gates import release_checks
from registry.releases import instances
from registry.releases.instances import Counters, IntegrationReport
from tests.console.browsing import sign_in
from tests.console.marks import read
from tests.monitoring.alerting import versions
from tests.reporting import SLUG

OLD_NAME, LIVE_NAME = "payments-api", "payments-v2"
FAILED, GOOD = (Counters(645, failures, refused=0, not_found=0) for failures in (645, 0))


@pytest.fixture(autouse=True)
def _rename(approved, ann, sign):
    versions.approve(versions.Design(contract=LIVE_NAME).build_document(), ann, sign)


def report(instance, counters, unserved, release=2):
    instances.report(
        system=System.objects.get(slug="order-service"),
        environment=Environment.objects.get(slug="production"),
        instance=instance,
        sdk="x",
        started_at=timezone.now() - timedelta(seconds=30),
        integrations={SLUG: IntegrationReport(release=release, counters=counters)},
        unserved={(SLUG, name): totals for name, totals in unserved.items()},
        features=frozenset(),
        now=timezone.now(),
    )


def check_errors():
    integration, production = Integration.objects.get(), Environment.objects.get(slug="production")
    assert integration.in_force
    checks = release_checks.check_release(integration, integration.in_force, production)
    return next(check.state for check in checks if check.name == "observed_errors")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("counters", "unserved", "release", "badge", "state"),
    [
        pytest.param({OLD_NAME: FAILED}, {}, 2, [], "failed", id="old name, running"),
        pytest.param({}, {OLD_NAME: FAILED}, 2, [], "failed", id="old name, started later"),
        pytest.param({}, {"typo": FAILED}, 2, [], "passed", id="never released"),
        pytest.param({}, {"typo": GOOD}, 2, ["Calls work"], "passed", id="never released, with its own URL"),
        pytest.param({LIVE_NAME: GOOD}, {LIVE_NAME: FAILED}, 2, ["Calls work"], "passed", id="before the settings"),
        pytest.param({}, {OLD_NAME: FAILED}, None, [], "passed", id="still without settings"),
    ],
)
def test_a_working_instance_hides_no_failing_one(mallory, counters, unserved, release, badge, state):
    report("updated", {LIVE_NAME: GOOD}, {})
    report("other", counters, unserved, release)
    page = sign_in(mallory).get(f"/integrations/{SLUG}/")
    assert (read(page, "#current-status .is-good"), check_errors()) == (badge, state)
