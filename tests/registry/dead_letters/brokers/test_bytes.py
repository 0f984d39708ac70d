"""However large the messages are, a single read or batch never loads more bytes than a process can hold."""

from collections.abc import Iterator
from typing import Any

import pytest

from registry.dead_letters import brokers, collecting
from registry.dead_letters.brokers import Broker, BrokerMessage, Place, connect
from registry.models import DeadLetter, Environment, Integration, Person
from tests import letters
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import Message, NatsWorld, RedisStreamsWorld, SqsWorld, World

pytestmark = pytest.mark.brokers

MAX_SIZE = 2_000
SIZES = [150] * 40 + [3 * MAX_SIZE] + [1] * 40 + [3 * MAX_SIZE] * 3 + [MAX_SIZE // 2] * 4
WORLDS: dict[str, tuple[type[World], Any, str]] = {
    "redis-streams": (RedisStreamsWorld, None, "redis_streams"),
    "nats": (NatsWorld, servers.nats, "nats"),
    "sqs": (SqsWorld, servers.sqs, "sqs"),
}
LOGS = ["redis-streams", "nats"]


@pytest.fixture
def world(urls: dict[object, str], request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Iterator[World]:
    made, server, module = WORLDS[request.param]
    monkeypatch.setattr(f"registry.dead_letters.brokers.{module}.MAX_BYTES", MAX_SIZE)
    held = made(urls[server])
    yield held
    held.close()


@pytest.fixture
def place(world: World) -> Place:
    return world.place()


@pytest.fixture
def broker(world: World, place: Place) -> Iterator[Broker]:
    held = connect(world.broker, place)
    yield held
    held.close()


def messages() -> list[Message]:
    return [(f"{number:04}".encode().ljust(size, b"x"), (), None, "") for number, size in enumerate(SIZES)]


def bodies(found: list[BrokerMessage]) -> list[bytes]:
    return [each.body for each in found]


def size(found: Any) -> int:
    return sum(len(each.body) for each in found)


@pytest.mark.parametrize("world", LOGS, indirect=True)
def test_looks_bring_all_messages_and_never_more_than_goes_over_the_brim(
    world: World, place: Place, broker: Broker
) -> None:
    world.put(place, *messages())
    found, cursor, looks = list[BrokerMessage](), "", 0
    while (looked := broker.peek(cursor, 500)).messages:
        assert size(looked.messages[:-1]) < MAX_SIZE
        found, cursor, looks = [*found, *looked.messages], looked.cursor, looks + 1
        # This tells the reader that there are more messages.
        assert size(looked.messages) >= MAX_SIZE or len(found) == len(SIZES)
    assert bodies(found) == [body for body, *_ in messages()]
    assert looks > sum(SIZES) // (5 * MAX_SIZE)
    assert len(broker.peek("", 7).messages) == 7


@pytest.mark.parametrize("world", ["sqs"], indirect=True)
def test_batches_bring_all_messages_and_little_more_than_the_brim(world: World, place: Place, broker: Broker) -> None:
    world.put(place, *messages())
    found, batches = list[BrokerMessage](), 0
    while True:
        with broker.take(500) as taken:
            if not taken.messages:
                break
            # SQS returns up to ten messages at once.
            assert size(taken.messages[:-10]) < MAX_SIZE
            assert not taken.is_all
            found, batches = [*found, *taken.messages], batches + 1
            taken.acknowledge()
    assert sorted(bodies(found)) == sorted(body for body, *_ in messages())
    assert batches > 2


@pytest.mark.parametrize("world", ["redis-streams"], indirect=True)
def test_redis_is_asked_for_little_more_than_is_kept(
    world: RedisStreamsWorld, place: Place, broker: Broker, monkeypatch: pytest.MonkeyPatch
) -> None:
    most = 400_000
    monkeypatch.setattr("registry.dead_letters.brokers.redis_streams.MAX_BYTES", most)
    world.put(place, *[(b"x" * 100_000, (), None, "")] * 40)
    before: Any = world.client.info("stats")
    assert len(broker.peek("", 500).messages) == 4
    after: Any = world.client.info("stats")
    assert after["total_net_output_bytes"] - before["total_net_output_bytes"] < 2 * most


@pytest.mark.parametrize("world", LOGS, indirect=True)
def test_one_harvest_takes_in_what_takes_several_looks(
    world: World, place: Place, approved: Integration, ops: Person, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(brokers, "MAX_BYTES", MAX_SIZE)
    world.put(place, *messages())
    at = letters.broker(Environment.objects.get(slug="production"), kind=world.broker, url=world.url)
    source = letters.source(approved, at, by=ops, place=place.name)
    assert collecting.collect(source.pk) == len(SIZES)
    assert DeadLetter.objects.filter(source=source).count() == len(SIZES)
