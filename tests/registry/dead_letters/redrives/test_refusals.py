"""A message that the broker refuses is open again, with the reason. The cause determines whether other messages have to
wait.
"""

from collections.abc import Iterator
from typing import Any

import pytest

from registry.dead_letters.brokers import QueueAddress
from registry.dead_letters.collection import collecting
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import jobs, sending
from registry.models import DeadLetterSource, Environment, Integration, Person, RedriveAttempt, RedriveItem
from tests import letters as factories
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import NatsWorld, QuorumWorld, World
from tests.registry.dead_letters.redrives import redriving
from tests.registry.dead_letters.redrives.redriving import StartRedrive, drive, list_states

pytestmark = [pytest.mark.brokers, pytest.mark.long("dead_letters")]
WORLDS = {"nats": (NatsWorld, servers.run_nats), "rabbitmq": (QuorumWorld, servers.run_rabbitmq)}
UNSENDABLE = {
    "nats": ([["größe", "x"]], "NATS cannot carry a header called 'größe'."),
    "rabbitmq": ([["amqp:reply_to", "amq.rabbitmq.reply-to"]], "fast reply consumer does not exist"),
}


@pytest.fixture
def world(request: pytest.FixtureRequest, urls: dict[object, str]) -> Iterator[World]:
    kind, server = WORLDS[getattr(request, "param", "rabbitmq")]
    broker_world = kind(urls[server])
    yield broker_world
    broker_world.close()


@pytest.fixture
def topic(world: World, request: pytest.FixtureRequest) -> QueueAddress:
    bounds: dict[str, Any] = getattr(request, "param", {})
    return world.create_bounded_queue(**bounds) if bounds and isinstance(world, QuorumWorld) else world.place()


@pytest.fixture
def design_document(topic: QueueAddress) -> dict[str, Any]:
    return redriving.build_document(topic.name)


@pytest.fixture
def source(
    approved: Integration, world: World, topic: QueueAddress, ops_on_call: Person, monkeypatch: pytest.MonkeyPatch
) -> DeadLetterSource:
    scheme, _, rest = world.url.partition("://")
    login, _, host = rest.rpartition("@")
    monkeypatch.setenv("BROKER_TESTS", login)
    broker = factories.create_broker(
        Environment.objects.get(slug="production"),
        kind=world.broker,
        url=f"{scheme}://{host}",
        credentials="env:BROKER_TESTS" if login else "",
    )
    return factories.create_source(approved, broker, by=ops_on_call, topic=topic.name, topic_kind=topic.kind)


def with_bounded_topic(**bounds: Any) -> pytest.MarkDecorator:
    """Use a queue with these limits as the topic."""
    return pytest.mark.parametrize("topic", [bounds], indirect=True)


everywhere = pytest.mark.parametrize("world", UNSENDABLE, indirect=True)


def list_item_states(source: DeadLetterSource) -> list[tuple[str, str]]:
    """Return the state of each message in its redrive, and the reason."""
    items = RedriveItem.objects.filter(letter__source=source).order_by("pk")
    return [(redrive_item.state, redrive_item.note) for redrive_item in items]


@everywhere
def test_unsendable_letter_is_reopened_and_blocks_no_other(
    source: DeadLetterSource, world: World, topic: QueueAddress, start_redrive: StartRedrive
) -> None:
    headers, reason = UNSENDABLE[world.broker]
    factories.create_letter(source, headers=headers)
    for number in range(15):
        factories.create_letter(source, headers=headers if number == 7 else ())
    job = drive(start_redrive())
    assert (job.state, job.setbacks) == ("finished", 0)
    assert list_states(source) == ["open", *["presumed_resolved"] * 7, "open", *["presumed_resolved"] * 7]
    refusal_notes = [note for state, note in list_item_states(source) if state == "refused"]
    assert [reason in note for note in refusal_notes] == [True, True]
    counts = jobs.get_progress(job)
    assert (counts.sent, counts.refused, counts.uncertain) == (14, 2, 0)
    assert RedriveAttempt.objects.count() == 16, "each was tried once"
    assert count_in_topic(source, topic) == 14


def count_in_topic(source: DeadLetterSource, topic: QueueAddress) -> int:
    with connections.open(source.broker, topic.name, topic.kind) as broker:
        return broker.measure_depth().messages or 0


def test_unroutable_message_is_refused_despite_publisher_confirm(
    source: DeadLetterSource, world: QuorumWorld, topic: QueueAddress, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(3):
        factories.create_letter(source)
    world.remove(topic)
    job = drive(start_redrive())
    assert (job.state, job.paused_because) == ("paused", "The last message was refused.")
    assert list_states(source) == ["open", "queued", "queued"]
    assert list_item_states(source)[0] == ("refused", f"No queue is bound to {topic.name}.")


def test_missing_or_unbound_exchange_refuses_the_message(
    source: DeadLetterSource, world: QuorumWorld, topic: QueueAddress, start_redrive: StartRedrive
) -> None:
    DeadLetterSource.objects.filter(pk=source.pk).update(topic_kind="exchange")
    letter = factories.create_letter(source)
    assert (drive(start_redrive()).state, list_states(source)) == ("paused", ["open"])
    [(state, note)] = list_item_states(source)
    assert (state, f"NOT_FOUND - no exchange '{topic.name}'" in note) == ("refused", True)
    with world.connection.channel() as channel:
        channel.exchange_declare(topic.name, "fanout")
        assert drive(start_redrive(letter)).state == "paused"
        assert list_item_states(source)[1] == ("refused", f"No queue is bound to {topic.name}.")
        channel.queue_bind(topic.name, topic.name)
    assert drive(start_redrive(letter)).state == "finished"
    assert (list_states(source), count_in_topic(source, topic)) == (["presumed_resolved"], 1)


@with_bounded_topic(limit=2, overflow="reject-publish")
def test_letter_refused_by_a_full_queue_can_be_resent_later(
    source: DeadLetterSource, world: QuorumWorld, topic: QueueAddress, start_redrive: StartRedrive, ops_on_call: Person
) -> None:
    for _ in range(4):
        factories.create_letter(source)
    job = drive(start_redrive())
    assert (job.state, job.paused_because) == ("paused", "Of the last 3 messages, 1 was refused.")
    assert list_states(source) == ["presumed_resolved", "presumed_resolved", "open", "queued"]
    assert list_item_states(source)[2] == ("refused", "RabbitMQ refused it: the queue is full or not available.")
    world.empty(topic)
    jobs.cancel(job, reason="The queue was full", by=ops_on_call)
    assert drive(start_redrive(*source.letters.filter(state="open"))).state == "finished"
    assert (list_states(source), count_in_topic(source, topic)) == (["presumed_resolved"] * 4, 2)


DROPPED = "orders.dropped"


@with_bounded_topic(limit=1, overflow="drop-head", dead=DROPPED)
def test_letter_dropped_by_a_full_queue_returns_through_dead_lettering(
    source: DeadLetterSource, world: QuorumWorld, topic: QueueAddress, start_redrive: StartRedrive
) -> None:
    with world.connection.channel() as channel:
        channel.queue_declare(DROPPED, durable=True)
    place = {"place": DROPPED, "place_kind": "classic", "mode": "consume"}
    DeadLetterSource.objects.filter(pk=source.pk).update(**place)
    first, second = factories.create_letter(source), factories.create_letter(source)
    for letter in (first, second):
        sending.advance(start_redrive(letter).pk)
    assert (list_states(source), count_in_topic(source, topic)) == (["published", "published"], 1), (
        "RabbitMQ confirmed both"
    )
    assert collecting.collect(source.pk) == 1
    assert list_states(source) == ["returned", "published", "open"]
    back = source.letters.get(parent=first)
    assert (back.wire_id, back.reason) == (first.wire_id, "maxlen")


@with_bounded_topic(limit=1, overflow="drop-head")
def test_silently_dropped_letter_is_presumed_resolved(
    source: DeadLetterSource, topic: QueueAddress, start_redrive: StartRedrive
) -> None:
    """Without its management API, RabbitMQ doesn't tell a queue's limit."""
    for _ in range(2):
        factories.create_letter(source)
    assert drive(start_redrive()).state == "finished"
    assert (list_states(source), count_in_topic(source, topic)) == (["presumed_resolved"] * 2, 1)
