"""A version goes to some instances first, and then to all or back: in the service, the API and the console."""

import json
from datetime import timedelta
from importlib import import_module
from typing import Any

import pytest
from django.urls import reverse
from django.utils import timezone

from api.releases import shapes
from registry.accounts import tokens
from registry.audit import integrity
from registry.authoring import revisions
from registry.catalog import entries
from registry.delivery.rollouts import hash_instance_name
from registry.models import Event, Instance, Notice, Person, Rollout, System
from registry.releases import board, overrides, rollouts
from registry.releases.instances import Counters, IntegrationReport, Refusal
from registry.review import submitting
from registry.support.errors import Conflict
from tests import database
from tests.api.conftest import make_token_client
from tests.console import browsing
from tests.console.browsing import sign_in, text
from tests.fleet import SLUG, Fleet
from tests.queries import QueryLimit
from tests.registry.releases import safeguarded
from tests.registry.releases.live_steps import PATCH
from tests.registry.releases.watching import fleet as fleet
from tests.registry.releases.watching import watch_rollout


@pytest.mark.long("releases")
def test_a_healthy_version_reaches_some_instances_and_then_all(fleet: Fleet) -> None:
    before = fleet.read_served_settings()
    rollout = fleet.start(percent=50)
    served = fleet.read_served_settings()
    assert {name for name in served if served[name] != before.get(name)} == {"release", "published_at", "rollout"}
    assert served["rollout"].keys() == shapes.LiveRollout.model_fields.keys()
    assert served["rollout"]["contracts"]["payments-api"]["timeouts"]["total_ms"] == 9_000
    assert board.list_environment_statuses(fleet.integration)[-1].uptake.counts == {"on": 4}
    fleet.call(at=rollout.due_at, failures=1)
    assert watch_rollout(rollout) == "running"
    assert [(group.calls, group.failed) for group in (rollout.new, rollout.old)] == [(200, 2), (200, 0)]
    assert watch_rollout(rollout, is_due=True) == "completed"
    assert (fleet.read_served_settings()["revision"], "rollout" in fleet.read_served_settings()) == ("1.1", False)
    last, first = Event.objects.order_by("-id")[:2]
    assert (first.kind, first.actor, last.kind, last.actor) == ("rollout.started", fleet.by, "release.published", None)


@pytest.mark.long("releases")
def test_each_kind_of_trouble_rolls_the_rollout_back(fleet: Fleet, oncall: Person) -> None:
    troubles: list[tuple[str, Any]] = [
        ("30 of 100", lambda: fleet.call(failures=30)),
        ("0 of 100 calls succeeded", lambda: fleet.call(declined=100)),
        ("50 of 150", lambda: fleet.call(rejected=50)),
        (
            "too low",
            lambda: fleet.report(
                "other", IntegrationReport(refused=Refusal(fleet.read_served_settings()["release"], "too low"))
            ),
        ),
        ("IntegrationErrorRate", lambda: safeguarded.report(oncall, minutes=0)),
        (fleet.by.name, fleet.by.groups.clear),
    ]
    for reason, cause in troubles:
        rollout = fleet.start()
        assert watch_rollout(rollout) == "running"
        cause()
        assert watch_rollout(rollout) == "rolled_back" and reason in rollout.end_note
        assert (fleet.read_served_settings()["revision"], "rollout" in fleet.read_served_settings()) == ("1.0", False)
        fleet.call()
    assert Notice.objects.filter(kind="release.rolled_back", person=fleet.by).count() == len(troubles)


def test_earlier_outage_does_not_roll_the_rollout_back(fleet: Fleet, oncall: Person) -> None:
    safeguarded.report(oncall, minutes=-10)
    rollout = fleet.start()
    safeguarded.report(oncall, minutes=0)
    assert watch_rollout(rollout) == "running"


@pytest.mark.long("releases")
def test_the_timeline_names_the_version_that_is_rolled_out(fleet: Fleet) -> None:
    fleet.start()
    assert "Rollout started: 1.1" in text(
        sign_in(fleet.by).get(reverse("integration", args=[fleet.integration.slug]), {"show": "checks"})
    )


def test_rollout_is_rolled_back_if_its_instances_stop_reporting(fleet: Fleet) -> None:
    rollout = fleet.start()
    fleet.call()
    assert watch_rollout(rollout, is_due=True) == "rolled_back"


@pytest.mark.long("releases")
def test_another_release_replaces_a_rollout(fleet: Fleet, oncall: Person) -> None:
    first = fleet.start()
    with pytest.raises(Conflict, match="is running"):
        fleet.start()
    emergency: dict[str, Any] = {"patch": PATCH, "reason": "Slow", "minutes": 5, "by": oncall}
    override = overrides.begin(fleet.integration, fleet.environment, **emergency)
    assert "rollout" not in fleet.read_served_settings()
    with pytest.raises(Conflict, match="ended"):
        rollouts.complete(first, by=fleet.by)
    with pytest.raises(Conflict, match="override"):
        fleet.start()
    overrides.end(override, by=oncall)
    fleet.call()
    second = fleet.start()
    overrides.begin(fleet.integration, fleet.environment, **emergency)
    assert (watch_rollout(first), watch_rollout(second, is_due=True)) == ("replaced", "replaced")


def test_the_upgrade_ends_only_the_rollout_that_an_old_release_left_running(fleet: Fleet, oncall: Person) -> None:
    def migrate() -> None:
        with database.as_owner() as cursor:
            cursor.execute(import_module("registry.migrations.0190_end_replaced_rollouts").END_ROLLOUTS)

    rollout = fleet.start()
    migrate()
    assert Rollout.objects.get().is_running
    patch = {"contracts": {"payments-api": {"circuit_breaker": {"forced": "open"}}}}
    overrides.begin(fleet.integration, fleet.environment, patch=patch, reason="Down", by=oncall)
    served_settings, note = fleet.read_served_settings(), Rollout.objects.get().end_note
    Rollout.objects.update(state=Rollout.State.RUNNING, ended_at=None, end_note="")

    migrate()

    assert watch_rollout(rollout, is_due=True) == "replaced"
    assert (fleet.read_served_settings(), Rollout.objects.get().end_note) == (served_settings, note)
    events = Event.objects.filter(kind="rollout.replaced").values_list("chain", "actor_name", "subject", "data")
    by_service, by_migration = events
    assert by_migration == by_service
    assert integrity.verify().is_intact


def test_only_instances_that_make_calls_and_support_rollouts_are_chosen(fleet: Fleet) -> None:
    Instance.objects.update(follows_rollouts=False)
    fleet.report("idle", IntegrationReport(fleet.read_served_settings()["release"]))
    with pytest.raises(Conflict, match="two instances"):
        fleet.start()
    Instance.objects.filter(name="orders-2").update(follows_rollouts=True)
    assert fleet.start(percent=50).total_instances == 4
    assert fleet.read_served_settings()["rollout"]["instances"] == [hash_instance_name("orders-2")]


@pytest.mark.long("releases")
def test_rollout_is_refused_if_the_version_removes_a_system(fleet: Fleet, ann, ada, sign) -> None:
    entries.save_system(slug="shop", name="Shop", team=System.objects.get(slug="order-service").team, by=ada)
    draft = revisions.start_draft(fleet.integration, by=ann)
    document = json.loads(json.dumps(draft.document).replace("order-service", "shop"))
    draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
    sign(submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Another consumer"))
    fleet.new = fleet.integration.revisions.latest("number")
    page = text(sign_in(fleet.by).get(reverse("release", args=[SLUG]), {"environment": "production"}))
    assert "No further release reaches orders-0, orders-1, orders-2 and orders-3." in page
    with pytest.raises(Conflict, match="removes a system"):
        fleet.start()


def test_clients_of_other_protocols_only_see_the_previous_version(fleet: Fleet, ada: Person) -> None:
    fleet.start()
    system = System.objects.get(slug="order-service")
    _, token = tokens.issue_service(name="spring", system=system, environment=fleet.environment, by=ada)
    properties = make_token_client(token).get(f"/spring/{SLUG}/production").json()["propertySources"][0]["source"]
    assert [value for name, value in properties.items() if name.endswith(".revision")] == ["1.0"]


@pytest.mark.slow
def test_rollouts_are_managed_through_the_api(fleet: Fleet, oncall: Person, ann: Person) -> None:
    approver, on_call, architect = (
        make_token_client(
            tokens.issue_personal(name="ci", person=person, by=person, expires_at=fleet.started_at + timedelta(days=1))[
                1
            ]
        )
        for person in (fleet.by, oncall, ann)
    )
    url, body = reverse("api-rollouts", args=[SLUG]), {"environment": "production", "revision": "1.1"}

    def post(client: Any, path: str, payload: Any) -> Any:
        return client.post(url + path, payload, content_type="application/json")

    assert post(on_call, "", body).status_code == 403
    for name, value in (("percent", 51), ("minutes", 1), ("revision", "7.0")):
        assert post(approver, "", body | {name: value}).json()["errors"][0]["pointer"] == name
    assert post(approver, "", body | {"revision": "1.0"}).status_code == 409
    assert post(approver, "", body).json()["detail"] == "1.1 was rolled back in Production, and this undoes that."
    plan = approver.get(f"/api/v1/integrations/{SLUG}/release-plan", body | {"action": "start_rollout"}).json()
    key = post(approver, "", body | {"plan": plan["digest"]}).json()["id"]
    with QueryLimit(10):
        [entry] = approver.get(url).json()["items"]
    with QueryLimit(5):
        assert approver.get(f"{url}/{key}").json() == entry
    assert entry["previous"] == {"revision": "1.0", "instances": 3, "calls": 0, "errors": 0, "succeeded": 0}
    assert post(on_call, f"/{key}/complete", {}).status_code == 403
    assert post(architect, f"/{key}/roll-back", {}).status_code == 403
    with QueryLimit(25):
        assert post(on_call, f"/{key}/roll-back", {}).json()["state"] == "rolled_back"
    assert post(approver, f"/{key}/complete", {}).status_code == 409
    fleet.call()
    key = fleet.start().pk
    with QueryLimit(25):
        assert post(approver, f"/{key}/complete", {}).json()["state"] == "completed"


@pytest.mark.slow
def test_rollouts_are_managed_in_the_console(fleet: Fleet, mallory: Person) -> None:
    approver, release = sign_in(fleet.by), f"{reverse('release', args=[SLUG])}?environment=production"
    form = browsing.form(approver.get(release))
    form |= {"when": "gradually", "percent": "10", "minutes": "5", "tolerance_percent": "0"}
    assert 'id="minutes-error"' in approver.post(release, form | {"minutes": "soon"}).content.decode()
    page = approver.post(release, form)["Location"]
    fleet.call()
    fleet.call(failures=3)
    with QueryLimit(15):
        assert "1.1 new 1 100 97 3 3.0%" in text(approver.get(page))
    assert approver.get(f"{reverse('releases-diff', args=[SLUG])}?environment=production&to=4")["Location"] == page
    assert page in approver.get(reverse("live", args=[SLUG])).content.decode()
    assert 'name="act"' not in sign_in(mallory).get(page).content.decode()
    assert sign_in(mallory).post(page, {"act": "roll-back"}).status_code == 403
    assert "3.0%" in text(approver.get(page, headers={"HX-Target": "progress"}))
    approver.post(page, {"act": "complete"})
    assert fleet.read_served_settings()["revision"] == "1.1"
    assert approver.get(page, headers={"HX-Target": "progress"})["HX-Refresh"] == "true"


def test_an_alert_in_another_environment_does_not_roll_the_rollout_back(fleet, oncall):
    rollout = fleet.start()
    safeguarded.report(oncall, minutes=0, environment="staging")
    assert watch_rollout(rollout) == "running"


def test_an_alert_that_is_not_critical_does_not_stop_a_rollout(fleet, oncall):
    rollout = fleet.start()
    safeguarded.report(oncall, minutes=0, severity="high")
    assert watch_rollout(rollout) == "running"


def test_an_alert_that_ended_long_ago_does_not_stop_a_rollout(fleet, oncall):
    safeguarded.report(oncall, minutes=-60)
    fleet.integration.alerts.update(ended_at=timezone.now() - timedelta(minutes=30))
    assert watch_rollout(fleet.start()) == "running"


def test_an_instance_that_is_behind_takes_no_part_in_a_rollout(fleet):
    fleet.report("stuck", IntegrationReport(1, counters={"payments-api": Counters(100, 0)}))
    assert fleet.start().total_instances == 4


@pytest.mark.long("releases")
def test_a_rollout_goes_back_if_only_the_previous_version_still_reports(fleet):
    rollout = fleet.start()
    fleet.call()
    fleet.report("survivor", IntegrationReport(rollout.release.number, fleet.old.content_hash), rollout.due_at)
    assert watch_rollout(rollout, is_due=True) == "rolled_back"


def test_a_rollout_is_judged_by_its_own_tolerance(fleet):
    rollout = fleet.start(tolerance_percent=40)
    fleet.call(failures=30)
    assert watch_rollout(rollout) == "running"


def test_a_rollout_serves_the_address_of_its_environment(fleet):
    fleet.start()
    contracts = fleet.read_served_settings()["rollout"]["contracts"]
    assert contracts["payments-api"]["endpoint"] == "https://payments.example.com/v1"


@pytest.mark.parametrize("end", [rollouts.complete, rollouts.roll_back])
def test_a_rollout_goes_on_if_its_end_has_another_plan_than_was_shown(fleet: Fleet, end: Any) -> None:
    rollout = fleet.start()
    with pytest.raises(Conflict, match="changed"):
        end(rollout, by=fleet.by, seen_plan="outdated")
    assert "rollout" in fleet.read_served_settings()
