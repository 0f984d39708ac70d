"""Whether a version can be released, or an integration retired: each reason, and what is not known."""

from typing import Any

from django.utils import timezone

from registry.models import Environment, Integration, Person, Revision
from registry.services.authoring import revisions
from registry.services.catalogue import entries as catalogs
from registry.services.live import instances, overrides, release_checks, releases
from registry.services.live.instances import Breaker, IntegrationReport, Refusal
from registry.services.live.release_checks import Check
from tests import letters
from tests.landscape import Catalog
from tests.registry.services.live.test_overrides import PATCH

SLUG = "orders-to-payments"


def states(checks: list[Check]) -> dict[str, str]:
    assert all(bool(each.fix) == (each.state == "failed") for each in checks)
    return {each.name: each.state for each in checks}


def of_release(integration: Integration, environment: str, revision: Revision | None = None) -> dict[str, str]:
    place = Environment.objects.select_related("promoted_from").get(slug=environment)
    assert integration.in_force is not None
    return states(release_checks.check_release(integration, revision or integration.in_force, place))


def report(catalog: Catalog, environment: str, name: str = "one", **given: Any) -> None:
    instances.report(
        instance=name,
        system=catalog.systems["order-service"],
        environment=catalog.environments[environment],
        sdk="python 0.1",
        started_at=timezone.now(),
        integrations={SLUG: IntegrationReport(**{"release": 1} | given)},
    )


def test_what_nobody_reports_is_not_checked_and_does_not_forbid_a_release(approved: Integration) -> None:
    assert of_release(approved, "production") == {
        "approval": "passed",
        "circuit_breakers": "not_checked",
        "alerts": "not_checked",
        "synthetic_checks": "not_checked",
        "tests": "not_checked",
        "dead_letters": "not_checked",
        "override": "passed",
    }


def test_a_draft_cannot_be_released(approved: Integration, ann: Person) -> None:
    draft = revisions.start_draft(approved, by=ann)
    place = Environment.objects.get(slug="production")
    checks = release_checks.check_release(approved, draft, place)
    assert not release_checks.is_possible(checks)
    assert states(checks)["approval"] == "failed"


def test_open_breakers_overrides_and_new_failures_forbid_a_release(
    approved: Integration, catalog: Catalog, oncall: Person
) -> None:
    place = catalog.environments["production"]
    report(catalog, "production", breakers={"payments-api": Breaker("closed", timezone.now())})
    source = letters.source(approved, letters.broker(place), by=oncall)
    assert "failed" not in of_release(approved, "production").values()

    report(catalog, "production", breakers={"payments-api": Breaker("half_open", timezone.now())})
    assert of_release(approved, "production")["circuit_breakers"] == "failed"

    report(catalog, "production", breakers={"payments-api": Breaker("open", timezone.now())})
    letters.letter(source)
    overrides.begin(approved, place, patch=PATCH, reason="The bank is down", by=oncall)
    assert of_release(approved, "production") == {
        "approval": "passed",
        "circuit_breakers": "failed",
        "alerts": "not_checked",
        "synthetic_checks": "not_checked",
        "tests": "not_checked",
        "dead_letters": "failed",
        "override": "failed",
    }
    assert of_release(approved, "staging")["override"] == "passed"


def test_a_version_is_promoted_once_the_environment_before_uses_it(
    approved: Integration, catalog: Catalog, ada: Person, zoe: Person
) -> None:
    source = Environment.objects.get(slug="staging")
    catalogs.save_environment(slug="later", name="Later", position=9, promoted_from=source, by=ada)

    def found() -> tuple[str, str]:
        checks = of_release(approved, "later")
        return checks["promotion"], checks["instances"]

    assert found() == ("passed", "not_checked")
    report(catalog, "staging")
    assert found() == ("passed", "passed")
    report(catalog, "staging", "two", release=None, refused=Refusal(1, "max_retries is 99"))
    assert found() == ("passed", "failed")
    releases.promote(approved, Environment.objects.select_related("promoted_from").get(slug="later"), by=zoe)


def test_an_integration_in_use_cannot_be_retired(approved: Integration, catalog: Catalog, oncall: Person) -> None:
    assert states(release_checks.check_retirement(approved)) == {
        "state": "passed",
        "review": "passed",
        "instances": "not_checked",
        "dead_letters": "not_checked",
    }
    report(catalog, "production")
    source = letters.source(
        approved, letters.broker(catalog.environments["production"]), by=oncall, open_since=timezone.now()
    )
    assert source.reads
    checks = states(release_checks.check_retirement(approved))
    assert (checks["instances"], checks["dead_letters"]) == ("failed", "failed")
