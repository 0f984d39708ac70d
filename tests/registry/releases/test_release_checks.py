"""Whether a version can be released, or an integration retired: each reason, and what is not known."""

from datetime import timedelta
from typing import Any

import pytest
from django.utils import timezone
from model_bakery import baker

from registry.authoring import revisions
from registry.catalog import entries as catalogs
from registry.models import DeadLetterGroup, Environment, GroupHour, Integration, Person
from registry.monitoring.gates import release_checks, retirement_checks
from registry.monitoring.gates.checks import is_possible
from registry.releases import instances, overrides, releases
from registry.releases.instances import Breaker, IntegrationReport, Refusal
from tests import letters
from tests.registry.releases.live_steps import PATCH, check_release, get_states
from tests.sample_data import Catalog

SLUG = "orders-to-payments"


def report(catalog: Catalog, environment: str, name: str = "one", **fields: Any) -> None:
    instances.report(
        instance=name,
        system=catalog.systems["order-service"],
        environment=catalog.environments[environment],
        sdk="python 0.1",
        started_at=timezone.now(),
        integrations={SLUG: IntegrationReport(**{"release": 1, **fields})},
    )


def test_checks_without_data_do_not_block_a_release(approved: Integration) -> None:
    assert check_release(approved, "production") == {
        "approval": "passed",
        "observed_calls": "not_checked",
        "circuit_breakers": "not_checked",
        "alerts": "not_checked",
        "synthetic_checks": "not_checked",
        "tests": "not_checked",
        "dead_letters": "not_checked",
        "override": "passed",
        "rollbacks": "passed",
        "contracts": "passed",
    }


def test_a_draft_cannot_be_released(approved: Integration, ann: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    place = Environment.objects.get(slug="production")
    checks = release_checks.check_release(approved, draft, place)
    assert not is_possible(checks)
    assert get_states(checks)["approval"] == "failed"


def test_open_breakers_overrides_and_new_failures_forbid_a_release(
    approved: Integration, catalog: Catalog, oncall: Person
) -> None:
    place = catalog.environments["production"]
    report(catalog, "production", breakers={"payments-api": Breaker("closed", timezone.now())})
    source = letters.create_source(approved, letters.create_broker(place), by=oncall)
    assert "failed" not in check_release(approved, "production").values()

    report(catalog, "production", breakers={"payments-api": Breaker("half_open", timezone.now())})
    assert check_release(approved, "production")["circuit_breakers"] == "failed"

    report(catalog, "production", breakers={"payments-api": Breaker("open", timezone.now())})
    letters.create_letter(source)
    overrides.begin(approved, place, patch=PATCH, reason="The bank is down", by=oncall)
    assert check_release(approved, "production") == {
        "approval": "passed",
        "observed_errors": "not_checked",
        "circuit_breakers": "failed",
        "alerts": "not_checked",
        "synthetic_checks": "not_checked",
        "tests": "not_checked",
        "dead_letters": "failed",
        "override": "failed",
        "rollbacks": "passed",
        "contracts": "passed",
    }
    assert check_release(approved, "staging")["override"] == "passed"


def test_promotion_requires_the_previous_environment_to_use_the_version(
    approved: Integration, catalog: Catalog, ada: Person, zoe: Person
) -> None:
    source = Environment.objects.get(slug="staging")
    catalogs.save_environment(slug="later", name="Later", position=9, promoted_from=source, by=ada)

    def check_promotion() -> tuple[str, str]:
        checks = check_release(approved, "later")
        return checks["promotion"], checks["instances"]

    assert check_promotion() == ("passed", "not_checked")
    report(catalog, "staging")
    assert check_promotion() == ("passed", "passed")
    report(catalog, "staging", "two", release=None, refused=Refusal(1, "max_retries is 99"))
    assert check_promotion() == ("passed", "failed")
    releases.promote(approved, Environment.objects.select_related("promoted_from").get(slug="later"), by=zoe)


def test_an_integration_in_use_cannot_be_retired(approved: Integration, catalog: Catalog, oncall: Person) -> None:
    assert get_states(retirement_checks.check_retirement(approved)) == {
        "state": "passed",
        "review": "passed",
        "instances": "not_checked",
        "dead_letters": "not_checked",
    }
    report(catalog, "production")
    source = letters.create_source(
        approved, letters.create_broker(catalog.environments["production"]), by=oncall, open_since=timezone.now()
    )
    assert source.reads
    checks = get_states(retirement_checks.check_retirement(approved))
    assert (checks["instances"], checks["dead_letters"]) == ("failed", "failed")


def test_a_version_in_review_cannot_be_retired(review):
    assert get_states(retirement_checks.check_retirement(review.integration))["review"] == "failed"


def test_a_version_that_the_previous_environment_never_served_is_not_promoted(approved, ada):
    sandbox = catalogs.save_environment(slug="sandbox", name="Sandbox", position=8, by=ada)
    catalogs.save_environment(slug="later", name="Later", position=9, promoted_from=sandbox, by=ada)
    checks = check_release(approved, "later")
    assert (checks["promotion"], checks["instances"]) == ("failed", "not_checked")


@pytest.mark.parametrize("used", [{"release": 1}, {"release": 2, "content_hash": "0" * 64}], ids=["older", "other"])
def test_an_instance_with_other_settings_forbids_a_promotion(approved, catalog, ada, zoe, used):
    staging = catalog.environments["staging"]
    catalogs.save_environment(slug="later", name="Later", promoted_from=staging, by=ada)
    releases.publish(approved.in_force, staging, by=zoe)
    report(catalog, "staging", **used)
    assert check_release(approved, "later")["instances"] == "failed"


def test_instances_say_nothing_about_a_version_that_they_are_not_served(approved, catalog, ada, ann):
    catalogs.save_environment(slug="later", name="Later", promoted_from=catalog.environments["staging"], by=ada)
    report(catalog, "staging")
    assert check_release(approved, "later", revisions.start_draft(approved, by=ann))["instances"] == "not_checked"


@pytest.mark.parametrize(
    ("minutes_since_reading", "trouble", "state"),
    [(1, "", "passed"), (1, "Refused.", "not_checked"), (30, "", "not_checked"), (None, "", "not_checked")],
)
def test_no_dead_letters_only_pass_if_the_queue_was_lately_read_to_its_end(
    approved, catalog, oncall, minutes_since_reading, trouble, state
):
    now = timezone.now()
    read_through_at = minutes_since_reading and now - timedelta(minutes=minutes_since_reading)
    broker = letters.create_broker(catalog.environments["production"])
    letters.create_source(approved, broker, by=oncall, looked_at=now, read_through_at=read_through_at, trouble=trouble)
    assert check_release(approved, "production")["dead_letters"] == state
    assert get_states(retirement_checks.check_retirement(approved))["dead_letters"] == state


def test_the_check_of_dead_letters_names_the_hour_from_which_it_counts(approved, catalog, oncall, monkeypatch):
    production = catalog.environments["production"]
    source = letters.create_source(approved, letters.create_broker(production), by=oncall)
    now = (timezone.now() + timedelta(days=1)).replace(hour=10, minute=5, second=0, microsecond=0)
    group = baker.make(DeadLetterGroup, source=source, last_at=now)
    for hour, count in ((8, 100), (9, 2), (10, 1)):
        baker.make(GroupHour, group=group, hour=now.replace(hour=hour, minute=0), letters=count)
    monkeypatch.setattr(timezone, "now", lambda: now)

    checks = {check.name: check for check in release_checks.check_release(approved, approved.in_force, production)}

    assert checks["dead_letters"].text == "Messages that failed in Production since 09:00 UTC: 3."
