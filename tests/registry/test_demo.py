"""The demo: each file contains a valid design record, and loading the demo twice creates it only once."""

import dataclasses
import io
import json
from collections.abc import Iterable
from datetime import timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
import yaml
from django.conf import LazySettings
from django.contrib.auth import authenticate
from django.contrib.auth.hashers import PBKDF2PasswordHasher
from django.core.management import CommandError, call_command
from django.utils import timezone

from registry.accounts import tokens
from registry.audit import integrity
from registry.demo import files, letters, services
from registry.demo.access_file import write_access_file
from registry.demo.files import Step, Story
from registry.design.record import documents
from registry.design.record.findings import Severity
from registry.design.rules import CROSS_RULES, Catalog, Facts, Landscape, Owner, check, check_across, collect_facts
from registry.models import (
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    Environment,
    Event,
    HealthPoint,
    Instance,
    Integration,
    Membership,
    Override,
    Person,
    Release,
    Review,
    Revision,
    ScheduledRelease,
    System,
    Team,
    Token,
)
from registry.models.monitoring import history, minutes
from registry.monitoring import sampling
from registry.releases import board, instances
from tests.letters import count_imbalance

pytestmark = pytest.mark.long("servers")

STORIES = files.load_stories()
STEPS = [(story, step) for story in STORIES for step in story.steps]
DEMO_CATALOG = files.load_catalog()
CATALOG = Catalog(
    systems=frozenset(system["slug"] for system in DEMO_CATALOG["systems"]),
    teams=frozenset(team["slug"] for team in DEMO_CATALOG["teams"]),
    environments=frozenset(environment["slug"] for environment in DEMO_CATALOG["environments"]),
    owners={system["slug"]: system["team"] for system in DEMO_CATALOG["systems"] if system.get("team")},
)


def make_test_id(story_or_step: Any) -> str:
    return story_or_step.slug if isinstance(story_or_step, Story) else story_or_step.reach


def extract_facts(story: Story, step: Step) -> Facts:
    return collect_facts(documents.parse(step.document), Owner(story.slug, "1.0", step.reach))


def list_compared_facts(story: Story) -> list[Facts]:
    """Return the facts of an integration that others are compared with."""
    in_force = [step for step in story.steps if step.reach == "approved"] or story.steps
    return [] if story.state == "retired" else [extract_facts(story, in_force[-1])]


def list_warnings(story: Story, step: Step, others: Iterable[Story]) -> set[str]:
    """Return the warnings of a version that need a justification, if these other integrations exist. There must be no
    errors.
    """
    record, step_facts = documents.parse(step.document), extract_facts(story, step)
    landscape = Landscape.from_facts(
        [step_facts, *(other_facts for other in others if other != story for other_facts in list_compared_facts(other))]
    )
    findings = [*check(record, CATALOG), *check_across(landscape, step_facts, record)]
    assert [finding for finding in findings if finding.severity == Severity.ERROR] == []
    return {finding.key for finding in findings if finding.severity == Severity.WARNING}


@pytest.mark.parametrize(("story", "step"), STEPS, ids=make_test_id)
def test_every_revision_is_without_errors_and_every_warning_is_justified(story: Story, step: Step) -> None:
    """This must hold whichever of the other integrations exist: they are loaded by slug, and one may be added later."""
    warning_sets = [list_warnings(story, step, others) for others in ([], STORIES[: STORIES.index(story)], STORIES)]
    if step.reach != "draft":
        assert set.union(*warning_sets) == set(step.justifications)


def test_demo_has_cross_integration_warnings() -> None:
    codes = {
        (story.slug, key.split()[0])
        for story in STORIES
        if story.state != "retired"
        for key in list_warnings(story, story.steps[-1], STORIES)
        if key.split()[0] in {rule.code for rule in CROSS_RULES}
    }
    assert codes == {("delivery-slots", "chain-budget"), ("orders-to-payments", "chain-impatient")}


@pytest.mark.parametrize(("story", "step"), STEPS, ids=make_test_id)
def test_record_survives_a_yaml_round_trip(story: Story, step: Step) -> None:
    record = documents.parse(step.document)
    text = yaml.safe_dump(documents.dump(record), allow_unicode=True, sort_keys=False)
    assert documents.parse(yaml.safe_load(text)) == record


def collect_values(*path: str) -> set[Any]:
    """Return all values at this path in the demo's documents."""
    values: list[Any] = [step.document for _, step in STEPS]
    for name in path:
        values = [parent[name] for parent in values if name in parent]
        values = [item for value in values for item in (value if isinstance(value, list) else [value])]
    return set(values)


def test_the_demo_shows_every_type_criticality_protocol_and_state() -> None:
    assert collect_values("overview", "type") == {"synchronous", "asynchronous", "bidirectional", "file_based"}
    assert collect_values("overview", "criticality") == {"critical", "high", "medium", "low"}
    assert collect_values("contracts", "protocol") == {"rest", "grpc", "graphql", "websocket", "amqp", "file"}
    assert {story.state for story in STORIES} == {"proposed", "active", "deprecated", "retired"}
    assert {story.steps[-1].reach for story in STORIES} == {"draft", "in_review", "approved"}


def test_demo_people_teams_and_systems_are_consistent() -> None:
    people = {person.username for person in files.load_people()}
    assert all(team["people"] for team in DEMO_CATALOG["teams"])
    assert {username for team in DEMO_CATALOG["teams"] for username in team["people"]} <= people
    assert {story.author for story in STORIES} <= people
    assert {system["team"] for system in DEMO_CATALOG["systems"]} <= CATALOG.teams
    assert set(DEMO_CATALOG["tokens"]) <= CATALOG.systems


def test_changes_replace_values_and_add_items() -> None:
    document = {"contracts": [{"name": "api", "policy": {"retry": {"max_retries": 3}}}]}
    changes = {"contracts[api].policy.retry.max_retries": 2, "contracts[two]": {"name": "two"}, "sla.rto": "PT1H"}
    assert files.apply_changes(document, changes) == {
        "contracts": [{"name": "api", "policy": {"retry": {"max_retries": 2}}}, {"name": "two"}],
        "sla": {"rto": "PT1H"},
    }
    assert document["contracts"][0] == {"name": "api", "policy": {"retry": {"max_retries": 3}}}


def load(*arguments: str) -> str:
    out = io.StringIO()
    call_command("load_demo", *arguments, stdout=out)
    return out.getvalue()


def read_loaded_data() -> dict[str, Any]:
    """Return the loaded data, without times and secrets."""
    revisions = Revision.objects.order_by("integration__slug", "number")
    return {
        "integrations": sorted(Integration.objects.values_list("slug", "name", "state")),
        "revisions": list(revisions.values_list("integration__slug", "number", "major", "minor", "state")),
        "people": sorted(Person.objects.values_list("username", flat=True)),
        "leads": sorted(Membership.objects.filter(is_lead=True).values_list("team__slug", "person__username")),
        "counts": [model.objects.count() for model in (Team, System, Event, Release, Token, Review)],
    }


def assert_letters_collected() -> None:
    """Check that dead letters were collected for each cause in the demo's file."""
    about = letters.load_config()
    groups = DeadLetterGroup.objects.order_by("-letters", "error_class").values_list("error_class", "letters")
    assert list(groups) == sorted(
        ((cause["error"], cause["letters"]) for cause in about["causes"]), key=lambda pair: (-pair[1], pair[0])
    )
    source = DeadLetterSource.objects.get()
    assert (source.depth, source.harvested, source.trouble) == (110, 110, "")
    assert count_imbalance() == 0
    odd = DeadLetter.objects.exclude(schema_problem="")
    assert {letter.error_class for letter in odd} == {"ValueError", "UnicodeDecodeError"}


def test_loading_creates_the_demo_and_is_idempotent(db: None, settings: LazySettings) -> None:
    settings.PASSWORD_HASHERS = ["django.contrib.auth.hashers.PBKDF2PasswordHasher"]
    lines = load().splitlines()
    once = read_loaded_data()
    assert len(lines) == 1 + len(STORIES) + 3 + len(DEMO_CATALOG["tokens"]) + 1
    assert load() == "All there.\n"
    assert_letters_collected()
    assert load("--if-empty") == "There are integrations already; nothing was loaded.\n"
    assert read_loaded_data() == once
    assert {(slug, state) for slug, _, state in once["integrations"]} == {
        (story.slug, story.state) for story in STORIES
    }
    versions = {(slug, f"{major}.{minor}", state) for slug, _, major, minor, state in once["revisions"]}
    assert versions >= {
        ("orders-to-payments", "1.0", "superseded"),
        ("orders-to-payments", "1.1", "approved"),
        ("payments-to-ledger", "1.0", "approved"),
        ("payments-to-ledger", "1.1", "draft"),
        ("shop-to-catalogue", "0.1", "in_review"),
        ("delivery-slots", "0.1", "draft"),
    }
    waiting = Review.objects.get(integration__slug="shop-to-catalogue")
    assert sorted(waiting.sign_offs.values_list("role", flat=True)) == ["author", "consumer_lead", "provider_lead"]
    assert integrity.verify().faults == []
    assert tokens.find(lines[-2].split()[-1]) is not None
    full_strength = f"pbkdf2_sha256${PBKDF2PasswordHasher.iterations}$"
    assert {person.password.startswith(full_strength) for person in Person.objects.all()} == {True}
    assert authenticate(username="ann", password=files.load_password()) is not None


def test_demo_is_refused_in_production(db: None, settings: LazySettings) -> None:
    settings.PRODUCTION = True
    with pytest.raises(CommandError, match="--yes-this-is-a-demo"):
        load()
    assert not Person.objects.exists()


def test_the_people_are_printed_in_columns() -> None:
    out = io.StringIO()
    call_command("demo_people", stdout=out)
    head, *rows = out.getvalue().splitlines()
    assert len(rows) == len(files.load_people())
    assert {row[head.index("password") :].startswith(f"{files.load_password()}  ") for row in rows} == {True}


def test_stories_are_not_mutated() -> None:
    assert [dataclasses.asdict(story) for story in files.load_stories()] == [
        dataclasses.asdict(story) for story in STORIES
    ]


def test_demo_board_has_every_instance_state_and_pending_work(db: None) -> None:
    load()
    payments = Integration.objects.get(slug="orders-to-payments")
    production = Release.objects.filter(integration=payments).in_force().get(environment__slug="production")
    states = board.count_uptake([production])[payments.pk, production.environment_id].counts
    assert states == {"on": 1, "behind": 1, "refused": 1, "silent": 1, "unknown": 1}
    last_hour = minutes.load(payments.pk, production.environment_id, after=timezone.now() - timedelta(hours=1))
    assert sum(bool(minute.calls) for minute in last_hour["payments-api"]) >= 58
    assert Override.objects.running().get().integration.slug == "orders-to-stock"
    assert Override.objects.to_review().get().integration.slug == "vans-to-app"
    assert ScheduledRelease.objects.waiting().get().environment.slug == "belgium"


def test_services_use_every_integration_in_force() -> None:
    called = {traffic.integration for deployment in services.load_deployments() for traffic in deployment.traffic}
    fetched = {deployment.fetches_files_of for deployment in services.load_deployments()} - {""}
    assert called ^ fetched == {story.slug for story in STORIES if story.state in ("active", "deprecated")}


def test_running_services_continue_a_history_of_weeks(db: None, tmp_path: Path) -> None:
    load("--with-traffic")
    assert not Instance.objects.exists()
    assert integrity.verify().faults == []
    payments, production = (
        Integration.objects.get(slug="orders-to-payments"),
        Environment.objects.get(slug="production"),
    )
    now = timezone.now()
    first, second = Release.objects.filter(integration=payments, environment=production).order_by("number")
    assert [(now - release.released_at).days for release in (first, second)] == [66, 9]

    counters = {"payments-api": instances.Counters(calls=10)}
    instances.report(
        system=System.objects.get(slug="order-service"),
        environment=production,
        instance="demo-order-service-1",
        sdk="integration-registry-sdk-python/0.2.0",
        started_at=now,
        integrations={payments.slug: instances.IntegrationReport(counters=counters)},
    )
    sampling.sample()
    newest = payments.traffic_totals.get(environment=production)
    points = HealthPoint.objects.filter(integration=payments, environment=production, step_seconds=60)
    assert points.latest("starts_at").calls == newest.calls > 1_000_000
    for period in history.PERIODS.values():
        intervals = list(history.load(payments, production, period, Decimal("0.0005")).values_by_time.values())[:-2]
        assert all(60 < (interval["calls"] or 0) < 200 for interval in intervals), period
        assert all(0 < (interval["budget_percent"] or 0) < 100 for interval in intervals), period
    assert max(interval["open_breakers"] or 0 for interval in intervals) == 2

    path = tmp_path / "access.json"
    write_access_file(path)
    first_content = path.read_text()
    write_access_file(path)
    assert path.read_text() == first_content
    assert path.stat().st_mode & 0o777 == 0o600
    assert set(json.loads(first_content)["tokens"]) == {deployment.key for deployment in services.load_deployments()}
