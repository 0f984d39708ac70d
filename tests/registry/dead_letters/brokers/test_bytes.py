"""However large the messages are, a single read or batch never loads more bytes than a process can hold."""

from collections.abc import Iterator
from typing import Any

import pytest

from registry.dead_letters import brokers
from registry.dead_letters.brokers import Broker, BrokerMessage, QueueAddress, connect
from registry.dead_letters.collection import collecting
from registry.models import DeadLetter, Environment, Integration, Person
from tests import letters
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import Message, NatsWorld, RedisStreamsWorld, SqsWorld, World

pytestmark = pytest.mark.brokers

MAX_SIZE = 2_000
SIZES = [150] * 40 + [3 * MAX_SIZE] + [1] * 40 + [3 * MAX_SIZE] * 3 + [MAX_SIZE // 2] * 4
WORLDS: dict[str, tuple[type[World], Any, str]] = {
    "redis-streams": (RedisStreamsWorld, None, "redis_streams"),
    "nats": (NatsWorld, servers.run_nats, "nats"),
    "sqs": (SqsWorld, servers.run_sqs, "sqs"),
}
LOGS = ["redis-streams", "nats"]


@pytest.fixture
def world(urls: dict[object, str], request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[World]:
    world_class, server, module = WORLDS[request.param]
    monkeypatch.setattr(f"registry.dead_letters.brokers.{module}.MAX_BYTES", MAX_SIZE)
    broker_world = world_class(urls[server])
    yield broker_world
    broker_world.close()


@pytest.fixture
def place(world: World) -> QueueAddress:
    return world.place()


@pytest.fixture
def broker(world: World, place: QueueAddress) -> Iterator[Broker]:
    connected_broker = connect(world.broker, place)
    yield connected_broker
    connected_broker.close()


def build_messages() -> list[Message]:
    return [(f"{number:04}".encode().ljust(size, b"x"), (), None, "") for number, size in enumerate(SIZES)]


def list_bodies(messages: list[BrokerMessage]) -> list[bytes]:
    return [message.body for message in messages]


def sum_sizes(messages: Any) -> int:
    return sum(len(message.body) for message in messages)


@pytest.mark.parametrize("world", LOGS, indirect=True)
def test_reads_return_all_messages_within_the_byte_limit(world: World, place: QueueAddress, broker: Broker) -> None:
    world.put(place, *build_messages())
    received, cursor, reads = list[BrokerMessage](), "", 0
    while (page := broker.peek(cursor, 500)).messages:
        assert sum_sizes(page.messages[:-1]) < MAX_SIZE
        received, cursor, reads = [*received, *page.messages], page.cursor, reads + 1
        # This tells the reader that there are more messages.
        assert sum_sizes(page.messages) >= MAX_SIZE or len(received) == len(SIZES)
    assert list_bodies(received) == [body for body, *_ in build_messages()]
    assert reads > sum(SIZES) // (5 * MAX_SIZE)
    assert len(broker.peek("", 7).messages) == 7


@pytest.mark.long("brokers")
@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_batches_return_all_messages_near_the_byte_limit(world: World, place: QueueAddress, broker: Broker) -> None:
    world.put(place, *build_messages())
    received, batches = list[BrokerMessage](), 0
    while True:
        with broker.take(500) as batch:
            if not batch.messages:
                break
            # SQS returns up to ten messages at once.
            assert sum_sizes(batch.messages[:-10]) < MAX_SIZE
            assert not batch.is_all
            received, batches = [*received, *batch.messages], batches + 1
            batch.acknowledge()
    assert sorted(list_bodies(received)) == sorted(body for body, *_ in build_messages())
    assert batches > 2


@pytest.mark.parametrize("world", ["redis-streams"], indirect=True)
def test_redis_transfers_little_more_than_the_byte_limit(
    world: RedisStreamsWorld, place: QueueAddress, broker: Broker, monkeypatch: pytest.MonkeyPatch
) -> None:
    max_bytes = 400_000
    monkeypatch.setattr("registry.dead_letters.brokers.redis_streams.MAX_BYTES", max_bytes)
    world.put(place, *[(b"x" * 100_000, (), None, "")] * 40)
    before: Any = world.client.info("stats")
    assert len(broker.peek("", 500).messages) == 4
    after: Any = world.client.info("stats")
    assert after["total_net_output_bytes"] - before["total_net_output_bytes"] < 2 * max_bytes


@pytest.mark.long("brokers")
@pytest.mark.parametrize("world", LOGS, indirect=True)
def test_single_collection_spans_several_reads(
    world: World, place: QueueAddress, approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(brokers, "MAX_BYTES", MAX_SIZE)
    world.put(place, *build_messages())
    stored_broker = letters.create_broker(Environment.objects.get(slug="production"), kind=world.broker, url=world.url)
    source = letters.create_source(approved, stored_broker, by=ops, place=place.name)
    assert collecting.collect(source.pk) == len(SIZES)
    assert DeadLetter.objects.filter(source=source).count() == len(SIZES)
