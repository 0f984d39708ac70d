"""When the registry doesn't add a queue, or doesn't look into it."""

from contextlib import contextmanager

import pytest

from registry.dead_letters import sources
from registry.dead_letters.collection import first_look
from registry.dead_letters.connecting import connections
from registry.models import Broker, DeadLetterSource, Event, Team
from registry.support.errors import Conflict, NotAllowed
from tests import letters
from tests.registry.dead_letters.stand_ins import answer_posts


@pytest.fixture
def run_sqs(catalog, ada, aws_file):
    """Yields a source at an SQS server that always gives the same answer."""

    @contextmanager
    def run(status, answer):
        production = catalog.environments["production"]
        with answer_posts(status, answer) as url:
            answer["QueueUrl"] = f"{url}/dead"
            broker = connections.save(
                slug="sqs", environment=production, kind="sqs", url=url, username="key", password="s3cret", by=ada
            )
            yield sources.define(Team.objects.get(slug="payments"), broker, place="dead", by=ada)
        assert not Event.objects.filter(kind="source.looked").exists()

    return run


@pytest.fixture
def source(run_sqs):
    with run_sqs(400, {"__type": "QueueDoesNotExist", "message": "There is no such queue."}) as deleted_queue:
        yield deleted_queue


def test_a_missing_stream_adds_neither_a_source_nor_its_team(catalog, ada, settings):
    broker = letters.create_broker(catalog.environments["production"], url=settings.REDIS_URL)
    with pytest.raises(Conflict, match="misspelled") as refusal:
        first_look.add_source("Night shift", broker, place="misspelled", by=ada)
    assert refusal.value.fix == "Nothing was added."
    assert not DeadLetterSource.objects.exists()
    assert not Team.objects.filter(name="Night shift").exists()


def test_the_lead_of_another_team_may_not_look(source, cora):
    with pytest.raises(NotAllowed, match="can preview a queue"):
        first_look.look(source, by=cora)


def test_an_administrator_outside_the_team_may_not_look(source, ada):
    with pytest.raises(NotAllowed, match="can read its messages"):
        first_look.look(source, by=ada)


def test_a_colleague_has_taken_the_queue_over(source, paul, ada):
    sources.change_mode(source, "consume", agreed=True, by=ada)
    with pytest.raises(Conflict, match="a queue that the registry doesn't read"):
        first_look.look(source, by=paul)


@pytest.mark.parametrize("model", [Broker, DeadLetterSource])
def test_the_source_or_its_broker_was_switched_off(source, paul, model):
    model.objects.update(is_active=False)
    with pytest.raises(Conflict, match="is switched off"):
        first_look.look(source, by=paul)


def test_the_error_of_the_broker_is_shown(source, paul):
    with pytest.raises(Conflict, match="There is no such queue"):
        first_look.look(source, by=paul)


def test_a_look_could_move_messages_away(run_sqs, paul):
    answer = {"Attributes": {"RedrivePolicy": '{"maxReceiveCount": 1}'}}
    with run_sqs(200, answer) as source, pytest.raises(Conflict, match="has a redrive policy"):
        first_look.look(source, by=paul)
