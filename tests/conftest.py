"""Fixtures for users and for a registry with data."""

import os
from collections.abc import Callable, Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

import pytest
from django.db import connection
from django.test import TransactionTestCase
from pytest_django import DjangoDbBlocker

from registry.background import heartbeats
from registry.models import Integration, Membership, Person, Review, Revision
from tests import database, sample_data, states
from tests.background import empty_cache as empty_cache
from tests.file_host import file_host as file_host
from tests.registry.dead_letters.brokers import servers
from tests.support import template_database


def pytest_configure(config: pytest.Config) -> None:
    """In the lanes with many tests of brokers, start one RabbitMQ for all workers."""
    is_selection = config.option.file_or_dir or config.option.markexpr or config.option.keyword
    has_brokers = config.option.lane in ("all", "gate", "brokers")
    if has_brokers and not is_selection and config.getoption("numprocesses", None) and servers.RABBITMQ.exists():
        stack = ExitStack()
        config.add_cleanup(stack.close)
        home = Path(stack.enter_context(TemporaryDirectory()))
        os.environ[servers.SHARED_RABBITMQ] = stack.enter_context(servers.run_rabbitmq(home))


@pytest.fixture(scope="session")
def django_db_setup(django_test_environment: None, django_db_blocker: DjangoDbBlocker) -> Iterator[None]:
    """Give each process a clone of the migrated template database. Tests connect with the same role as the product.

    They take connections from a pool like the web processes, because PostgreSQL starts each new one with empty caches.
    """
    name = f"test_{os.getpid()}"
    settings_dict = connection.settings_dict
    with template_database.clone(os.environ["DATABASE_URL"], name):
        settings_dict["NAME"] = name
        settings_dict["OPTIONS"]["options"] = f"-c role={template_database.APP_ROLE}"
        settings_dict["OPTIONS"]["pool"] = {"min_size": 1, "max_size": 50}
        settings_dict["CONN_MAX_AGE"] = 0
        yield
        with django_db_blocker.unblock():
            database.disconnect()


@pytest.fixture(scope="session", autouse=True)
def _tables_are_emptied_after_tests_with_real_transactions() -> Iterator[None]:
    """Django would use TRUNCATE, which the append-only tables refuse."""
    requests = database.RequestCounter()

    def empty_tables(_: TransactionTestCase) -> None:
        with requests.hold():
            database.empty()

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(TransactionTestCase, "_fixture_teardown", empty_tables)
        yield


@pytest.fixture(scope="session", autouse=True)
def _worker_and_beat_may_still_be_starting() -> None:
    """Tests run neither. Otherwise the self-check would begin to report that a minute into the run."""
    heartbeats.STARTED_AT += 24 * 3_600


@pytest.fixture
def design_document() -> dict[str, Any]:
    """The document of the draft. A module that needs another one overrides this fixture."""
    return sample_data.build_document()


@pytest.fixture
def restored_fixtures(request: pytest.FixtureRequest, db: None, design_document: dict[str, Any]) -> states.Fixtures:
    """The shared states that this test requests, restored from stored rows. Steps whose fixtures the test overrides are
    created by their fixtures.
    """
    definitions = request.node._fixtureinfo.name2fixturedefs
    farthest = ""
    for step in states.STEPS:
        if any(len(definitions.get(name, "-")) > 1 for name in (step, *states.NEEDS.get(step, ()))):
            break
        if step in request.fixturenames:
            farthest = step
    batch_number = next(states.test_numbers) // states.TESTS_PER_BATCH
    batch = (request.path, batch_number) if "just_now" in request.fixturenames else None
    extensions = [
        extension
        for fixture_defs in definitions.values()
        if (extension := states.EXTENSIONS.get(fixture_defs[-1].func))
    ]
    return states.restore(farthest, design_document, extensions, batch=batch) if farthest else {}


@pytest.fixture
def just_now() -> None:
    """Makes sure that the shared states are only seconds old, for tests that check relative times on pages."""


@pytest.fixture
def ann(restored_fixtures: states.Fixtures) -> Person:
    """An architect for all teams."""
    return restored_fixtures.get("ann") or states.create_person("ann")


@pytest.fixture
def cora(restored_fixtures: states.Fixtures) -> Person:
    """The lead of the consumer team."""
    return restored_fixtures.get("cora") or states.create_person("cora")


@pytest.fixture
def paul(restored_fixtures: states.Fixtures) -> Person:
    """The lead of the provider team."""
    return restored_fixtures.get("paul") or states.create_person("paul")


@pytest.fixture
def ivy(restored_fixtures: states.Fixtures) -> Person:
    """A member of the platform team."""
    return restored_fixtures.get("ivy") or states.create_person("ivy")


@pytest.fixture
def zoe(restored_fixtures: states.Fixtures) -> Person:
    """An approver."""
    return restored_fixtures.get("zoe") or states.create_person("zoe")


@states.shared_fixture
def ops() -> Person:
    """An engineer who will be on call, but has no special rights yet."""
    return sample_data.create_person("ops", "Otto Ops")


@states.shared_fixture
def oncall() -> Person:
    """An on-call engineer, who may override settings, redrive messages and reveal masked values."""
    return sample_data.create_person("otto", "Otto Oncall", group="on-call")


@pytest.fixture
def mallory(restored_fixtures: states.Fixtures) -> Person:
    """A user without any rights except to sign in."""
    return sample_data.create_person("mallory", "Mallory Moss")


@pytest.fixture
def mia(catalog: sample_data.Catalog) -> Person:
    """A member of the consumer team who isn't a lead."""
    person = sample_data.create_person("mia", "Mia Marsh")
    Membership.objects.create(team=catalog.teams["checkout"], person=person)
    return person


@pytest.fixture
def ann_in_team(catalog: sample_data.Catalog, ann: Person) -> None:
    """Adds ann to the consumer team, whose members read its dead letters."""
    Membership.objects.create(team=catalog.teams["checkout"], person=ann)


@pytest.fixture
def ada(restored_fixtures: states.Fixtures) -> Person:
    """An administrator."""
    return restored_fixtures.get("ada") or states.create_person("ada")


@pytest.fixture
def catalog(
    restored_fixtures: states.Fixtures, ada: Person, cora: Person, paul: Person, ivy: Person
) -> sample_data.Catalog:
    """Teams with their leads, two systems and three environments."""
    return restored_fixtures.get("catalog") or sample_data.create_catalog(by=ada, cora=cora, paul=paul, ivy=ivy)


@pytest.fixture
def integration(
    restored_fixtures: states.Fixtures, catalog: sample_data.Catalog, ann: Person, design_document: dict[str, Any]
) -> Integration:
    """The integration "Orders to payments" with a complete draft 0.1 by ann."""
    return restored_fixtures.get("integration") or states.create_integration(design_document, by=ann)


@pytest.fixture
def draft(integration: Integration) -> Revision:
    assert integration.current is not None
    return integration.current


@pytest.fixture
def review(restored_fixtures: states.Fixtures, draft: Revision, ann: Person) -> Review:
    """The open review of the draft."""
    return restored_fixtures.get("review") or states.submit(draft, by=ann)


@pytest.fixture
def sign(ann: Person, cora: Person, paul: Person, ivy: Person, zoe: Person) -> sample_data.Signs:
    """`sign(review, "author", …)` signs for these roles, each with the user who has it. Without roles, it signs for all
    five.
    """
    return states.build_signer({"ann": ann, "cora": cora, "paul": paul, "ivy": ivy, "zoe": zoe})


@pytest.fixture
def approved(restored_fixtures: states.Fixtures, review: Review, sign: sample_data.Signs) -> Integration:
    """The active integration "Orders to payments", with 1.0 in force and released in every environment."""
    return restored_fixtures.get("approved") or states.approve(review, sign)


@pytest.fixture
def as_owner(restored_fixtures: states.Fixtures) -> None:
    """Connects to the database as the owner of its tables, who is only restricted by triggers and constraints."""
    database.become_owner()


@pytest.fixture
def without_triggers(db: None) -> Callable[[str], None]:
    """`without_triggers("UPDATE …")` bypasses all triggers, as a database administrator could."""

    def run(statement: str) -> None:
        with database.without_triggers() as cursor:
            cursor.execute(statement)

    return run
