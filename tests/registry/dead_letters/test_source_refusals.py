"""Changes to sources and their destinations that are refused."""

from functools import partial

import pytest
from django.db import connection
from model_bakery import baker

from registry.authoring import integrations
from registry.dead_letters import design_drafts, destinations, removal, sources
from registry.models import DeadLetterSource, RedriveJob, Team, Withholding
from registry.support.errors import Conflict, Invalid, NotAllowed
from tests import letters
from tests.states import shared_fixture


@pytest.fixture
def design_document():
    return letters.build_document()


@shared_fixture
def source(catalog, approved, paul):
    """A source of Paul's team, with one destination."""
    broker = letters.create_broker(catalog.environments["production"], slug="kafka-main")
    team_source = sources.define_and_copy(Team.objects.get(slug="payments"), broker, place="orders.dlq", by=paul)
    destinations.add(team_source, topic="refunds", by=paul)
    return team_source


@pytest.fixture
def move_to_design(source, approved, paul):
    return partial(sources.define, approved, source.broker, topic="orders.events", place=source.place, by=paul)


def define_another(source, **fields):
    return sources.define(source.team, source.broker, place="refunds.dlq", **fields)


@pytest.mark.parametrize(
    "change",
    [
        pytest.param(sources.change_conventions, id="change"),
        pytest.param(removal.delete_source, id="delete"),
        pytest.param(partial(destinations.add, topic="payroll"), id="add destination"),
        pytest.param(partial(destinations.replace_all, entries=[]), id="remove destination"),
        pytest.param(partial(destinations.remove_alias, origin="refunds"), id="remove alias"),
    ],
)
def test_the_lead_of_another_team_may_not_change_a_source(source, cora, change):
    with pytest.raises(NotAllowed, match="Only administrators and leads of Payments"):
        change(source, by=cora)


def test_the_lead_of_another_team_may_not_add_a_source(source, cora):
    with pytest.raises(NotAllowed, match="can add a queue"):
        define_another(source, by=cora)


@pytest.mark.parametrize(
    ("change", "field"),
    [(define_another, "origin_header"), (sources.change_conventions, "origin_header"), (destinations.add, "topic")],
)
def test_withheld_text_is_refused(source, paul, change, field):
    baker.make(Withholding, text="Northwind", reason="A customer", by=paul)
    with pytest.raises(Invalid, match="contains text that was withheld"):
        change(source, **{field: "northwind"}, by=paul)


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ({"topic": "refunds"}, "topic: is only for sources of an integration"),
        ({"partitioner": "random"}, "partitioner: is not known"),
        ({"masked": [f"field{number}" for number in range(51)]}, "masked: are more than 50"),
    ],
)
def test_an_invalid_source_is_refused(source, paul, fields, problem):
    with pytest.raises(Invalid, match=problem):
        define_another(source, **fields, by=paul)


@pytest.mark.parametrize(
    ("fields", "problem"),
    [
        ({"topic": "orders.dlq"}, "topic: is the dead-letter queue itself"),
        (
            {"topic": "refunds", "origin": "returns", "topic_kind": "data"},
            "topic_kind: differs from the kind that refunds has",
        ),
        ({"topic": "returns", "origin": "refunds"}, "origin: has a destination already"),
    ],
)
def test_an_invalid_destination_is_refused(source, paul, fields, problem):
    with pytest.raises(Invalid, match=problem):
        destinations.add(source, **fields, by=paul)


def test_the_number_of_destinations_is_limited(source, paul, monkeypatch):
    monkeypatch.setattr(destinations, "MAX_DESTINATIONS", 2)
    destinations.add(source, topic="returns", by=paul)
    with pytest.raises(Invalid, match="exceed the limit of 2 destinations"):
        destinations.add(source, topic="payroll", by=paul)


def test_a_destination_is_removed_once(source, paul):
    destination = source.destinations.get()
    destinations.remove(destination, by=paul)
    with pytest.raises(Conflict, match="This destination was removed"):
        destinations.remove(destination, by=paul)


def test_a_source_stays_with_its_team_during_a_redrive(source, move_to_design, paul):
    letters.create_redrive_attempt(letters.create_letter(source), by=paul)
    RedriveJob.objects.update(state="selecting")
    with pytest.raises(Conflict, match="is under way"):
        move_to_design()
    assert DeadLetterSource.objects.get().team == source.team


def test_a_colleague_moves_the_source_just_before_it_is_locked(move_to_design, ann):
    other_design = integrations.create(name="Refunds", slug="refunds", document=letters.build_document(), by=ann)

    def move_first(execute, statement, *arguments):
        if 'UPDATE OF "registry_deadlettersource"' in statement:
            DeadLetterSource.objects.update(team=None, integration=other_design, topic="orders.events")
        return execute(statement, *arguments)

    with connection.execute_wrapper(move_first), pytest.raises(Conflict, match="was just added to another design"):
        move_to_design()


def test_only_architects_start_a_design(source, ops):
    with pytest.raises(NotAllowed, match="Only architects can create integrations"):
        design_drafts.start_design(source, by=ops)


def test_a_source_of_a_design_starts_no_other(move_to_design, ann):
    source = move_to_design()
    with pytest.raises(Conflict, match="belongs to Orders to payments already"):
        design_drafts.start_design(source, by=ann)
