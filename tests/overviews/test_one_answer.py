"""Breaks one part at a time. Every page gives the same answer, and none says a good word about that part."""

from datetime import timedelta

import pytest
from django.test import Client
from django.utils import timezone
from model_bakery import baker

from registry.accounts import tokens
from registry.models import (
    Alertmanager,
    DeadLetterSource,
    Environment,
    Integration,
    Judgement,
    ObservedReading,
    Person,
    StoredCondition,
    System,
    Team,
    to_version,
)
from registry.monitoring import sampling, scenario_results
from registry.monitoring.gates import release_checks
from registry.monitoring.gates.checks import is_possible
from registry.monitoring.promises import evidence, listing, storing
from registry.monitoring.promises.promise import Kind, Promise, State, Step
from registry.releases import overrides
from tests import letters
from tests.console.browsing import sign_in, text
from tests.console.monitoring.problems.firing import create_alert
from tests.overviews.company import Company
from tests.overviews.places import read_agreed
from tests.overviews.transfers import build_contract, build_document, go_live

pytestmark = pytest.mark.slow
SLUG, CONTRACT = "orders", "alpha-beta"


class Running:
    def __init__(self, company, reader):
        self.company, self.reader, self.started_at = company, reader, timezone.now()

    def release(self, protocol="rest", *, slug=SLUG, error_percent="0.1", **fields):
        contract = build_contract(protocol, "alpha", "beta", policy={"timeouts": {"connect_ms": 500}}) | fields
        testing = {"scenarios": [{"title": "It works", "kind": "happy", "expected": "An order"}]}
        go_live(
            self.company, slug, build_document(contract, sla={"error_rate_percent": error_percent}, testing=testing)
        )
        storing.refresh()

    @property
    def integration(self):
        return Integration.objects.get(slug=SLUG)

    def report(self, calls=0, failures=0, *, system="alpha", features="graphql, graphql-always", **fields):
        place = {"system": System.objects.get(slug=system), "environment": self.company.production}
        _, secret = tokens.issue_service(name="service", **place, by=self.company.ada)
        report = {
            "release": 1,
            "counters": {CONTRACT: {"calls": calls, "failures": failures, "refused": 0, "not_found": 0}},
            **fields,
        }
        body = {"instance": "a", "sdk": "x", "started_at": self.started_at.isoformat(), "integrations": {SLUG: report}}
        headers = {"Authorization": f"Bearer {secret}", "X-Settings-Features": features}
        assert Client().post("/api/v1/instances", body, "application/json", headers=headers).status_code == 200
        sampling.sample()

    def report_test(self, outcome):
        results, version = [scenario_results.ReportedResult("It works", outcome)], to_version(self.integration.in_force)
        scenario_results.report(self.integration, version, results, by=System.objects.get(slug="alpha"))

    def list_met(self):
        [loaded] = evidence.load_evidence([self.integration], self.company.production).values()
        return {promise.kind for promise in listing.list_visible(loaded, self.reader) if promise.state == "holds"}

    def read(self, path):
        return text(sign_in(self.reader).get(path))

    def read_all(self, *, has_worker=True):
        if has_worker:
            storing.refresh()
        return read_agreed(self.reader, SLUG, "alpha-team")


@pytest.fixture
def running(ada, ann, zoe, mallory, monkeypatch):
    """Nothing is judged in turn, so only what the worker notices as a change shows."""
    monkeypatch.setattr(storing, "IN_TURN", 0)
    return Running(Company(ada, ann, zoe), mallory)


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("protocol", "fields", "calls", "met"),
    [
        ("rest", {}, 1_000, {"settings", "service_level"}),
        ("grpc", {}, 1_000, {"settings", "service_level"}),
        ("graphql", {"retries_only_queries": True}, 1_000, {"settings", "service_level"}),
        ("graphql", {}, 1_000, {"settings", "service_level"}),
        ("websocket", {}, 0, set()),
        ("amqp", {}, 0, set()),
    ],
)
def test_only_what_was_observed_is_met(running, protocol, fields, calls, met):
    running.release(protocol, **fields)
    running.report()
    assert running.list_met() == set()
    running.report(calls)
    assert (running.list_met(), running.read_all()) == (met, "quiet")
    assert ("Works" in running.read("/systems/beta/")) == ("service_level" in met)
    assert "in 30 days" not in running.read(f"/integrations/{SLUG}/")
    running.report(calls, content_hash="0" * 64)
    assert (running.list_met(), running.read_all()) == (met - {"settings"}, "attention")


@pytest.mark.long("monitoring")
def test_the_provider_does_not_speak_for_the_consumer(running):
    running.release()
    running.report(10, system="beta")
    assert running.list_met() == set()


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(("choice", "features"), [(True, ""), (None, "graphql")])
def test_an_older_sdk_counts_only_the_http_errors_of_graphql(running, choice, features):
    running.release("graphql", retries_only_queries=choice)
    running.report(1_000, features=features)
    assert running.read_all() == "attention"
    assert f"Only HTTP errors of {CONTRACT} are counted" in running.read(f"/integrations/{SLUG}/")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize(
    ("signed", "failures", "state"),
    [("0.1", 1, "quiet"), ("0.1", 40, "attention"), ("0.1", 400, "broken"), ("20", 90, "quiet")],
)
def test_the_signed_level_counts_without_a_worker(running, signed, failures, state):
    running.release(error_percent=signed)
    running.report(1_000, failures)
    integration = running.integration
    checks = release_checks.check_release(integration, integration.in_force, running.company.production)
    assert running.read_all(has_worker=False) == state
    assert is_possible(checks) == ("service_level" in running.list_met()) == (state == "quiet")


@pytest.mark.long("monitoring")
def test_alerts_and_overrides_show_without_a_worker_and_only_in_their_environment(running, oncall):
    running.release()
    patch = {"contracts": {CONTRACT: {"timeouts": {"connect_ms": 900}}}}
    for slug, state in (("staging", "quiet"), ("production", "attention")):
        environment = Environment.objects.get(slug=slug)
        overrides.begin(running.integration, environment, patch=patch, minutes=30, reason="Slow", by=oncall)
        assert running.read_all(has_worker=False) == state
    alert = create_alert(running.integration, "Lag", hours=0)
    assert running.read_all(has_worker=False) == "broken"
    alert.environment = Environment.objects.get(slug="staging")
    alert.save()
    assert running.read_all(has_worker=False) == "attention"


@pytest.mark.long("monitoring")
def test_the_answers_of_a_stopped_worker_are_not_known(running):
    running.release()
    running.report(1_000)
    for outcome, state, word in (("passed", "quiet", "Live, not checked"), ("failed", "attention", "Not known")):
        running.report_test(outcome)
        assert running.read_all() == state
        Judgement.objects.update(judged_at=timezone.now() - timedelta(minutes=4))
        assert word in running.read("/integrations/") and "Works" not in running.read("/systems/beta/")
        assert "Not known: The worker hasn't checked" in running.read("/problems/")


@pytest.mark.long("monitoring")
@pytest.mark.parametrize("stage", ["loading", "judging"])
def test_an_error_in_one_kind_of_one_record_stops_no_other(running, monkeypatch, stage):
    running.release()
    running.release(slug="other")
    running.report_test("failed")
    key = running.integration.pk

    def fail_for(keys):
        if key in keys:
            raise ValueError
        return []

    if stage == "loading":
        monkeypatch.setattr(evidence, "_add_files", lambda by_id, _: fail_for(by_id))
    else:
        check = ("Files", lambda _, loaded, __: fail_for([loaded.release.integration_id]))
        monkeypatch.setitem(listing.CHECKS, Kind.FILE, check)
    Judgement.objects.all().delete()
    storing.refresh()
    page = running.read("/problems/")
    assert "A test fails: It works" in page and page.count("Files couldn't be checked") == 1
    assert Judgement.objects.count() == 4


def test_a_promise_does_not_hold_without_an_observation():
    with pytest.raises(ValueError, match="observation"):
        Promise(Kind.FILE, "", "", State.HOLDS, "", Step("", ""), "A report")


def test_a_teams_own_queue_keeps_a_row(running):
    broker = letters.create_broker(running.company.production)
    letters.create_source(None, broker, team=Team.objects.get(slug="beta-team"), topic="", place="dead")
    DeadLetterSource.objects.update(depth=119, looked_at=timezone.now())
    pages = [running.read(path) for path in ("/problems/", "/teams/beta-team/", "/teams/alpha-team/")]
    assert ["119 dead letters in dead" in page for page in pages] == [True, True, False]


def test_external_people_get_neither_internal_nor_foreign_conditions(running):
    running.release()
    running.report_test("failed")
    storing.refresh()
    Person.objects.filter(username__endswith="-lead").update(is_external=True)
    for username, is_internal, is_shown in (("alpha", False, True), ("gamma", False, False), ("alpha", True, False)):
        StoredCondition.objects.update(is_internal=is_internal)
        running.reader = Person.objects.get(username=f"{username}-lead")
        assert ("A test fails" in running.read("/problems/")) == is_shown


@pytest.mark.long("monitoring")
def test_a_problem_belongs_to_the_teams_of_the_served_version_and_ends_with_it(running):
    running.release()
    running.report_test("failed")
    running.company.approve(SLUG, document=build_document(build_contract("rest", "gamma", "beta")))
    assert running.read_all() == "attention" and "A test fails" not in running.read("/teams/gamma-team/")
    running.company.retire(SLUG)
    storing.refresh()
    assert not StoredCondition.objects.exists()


@pytest.mark.long("monitoring")
def test_each_problem_of_a_row_names_its_production_environment(running):
    running.release()
    Environment.objects.update(is_production=True)
    for environment, depth in zip(Environment.objects.order_by("slug"), (3, 40), strict=True):
        broker = letters.create_broker(environment, slug=environment.slug)
        source = letters.create_source(running.integration, broker, place="dead")
        DeadLetterSource.objects.filter(pk=source.pk).update(depth=depth)
    assert "43 dead letters" in running.read("/integrations/")
    assert "40 dead letters in dead in Staging Also: 3 dead letters in dead in Production" in running.read("/problems/")


@pytest.mark.long("monitoring")
def test_a_release_check_does_not_pass_on_what_cannot_be_read(running, ada):
    running.release()
    integration, production = running.integration, running.company.production
    create_alert(integration, "Earlier", hours=1, ended=True)
    letters.create_source(integration, letters.create_broker(production), by=ada)
    baker.make(Alertmanager, environment=production, read_at=timezone.now())
    for trouble, state in (("", "passed"), ("Refused.", "not_checked")):
        DeadLetterSource.objects.update(trouble=trouble)
        Alertmanager.objects.update(problem=trouble)
        checks = release_checks.check_release(integration, integration.in_force, production)
        assert [check.state for check in checks if check.name in ("alerts", "dead_letters")] == [state, state]


@pytest.mark.long("monitoring")
def test_telemetry_that_is_no_longer_read_is_a_problem_everywhere(running):
    running.release()
    place = {"integration": running.integration, "environment": running.company.production, "contract": CONTRACT}
    ObservedReading.objects.create(
        **place, read_at=timezone.now() - timedelta(minutes=6), reading={"calls": 100, "source": "Mesh"}
    )
    assert running.read_all(has_worker=False) == "attention"
