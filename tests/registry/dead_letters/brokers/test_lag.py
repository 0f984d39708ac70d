"""How far consumer groups are behind, counted by each broker and with its own client."""

import asyncio
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import nats
import pytest
from confluent_kafka import Consumer, TopicPartition
from nats.js.api import ConsumerConfig

from registry.dead_letters.brokers import Broker, NoSuchQueue, QueueAddress, connect
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import KafkaWorld, NatsWorld, QuorumWorld, RedisStreamsWorld, World

pytestmark = pytest.mark.brokers

GROUP = "payment-workers"


def read_lag(world: World, place: QueueAddress, group: str = GROUP) -> int | None:
    with closing(connect(world.broker, place)) as broker:
        typed_broker: Broker = broker
        return typed_broker.measure_lag(group)


def fill(world: World, place: QueueAddress) -> None:
    world.put(place, *((b"{}", (), None, f"m-{number}") for number in range(5)))


@pytest.fixture(scope="module")
def nats_url(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    with servers.run_nats(tmp_path_factory.mktemp("nats")) as url:
        yield url


def test_redis_lag_counts_unread_and_unacknowledged_messages(tmp_path: Path) -> None:
    from django.conf import settings

    with closing(RedisStreamsWorld(settings.REDIS_URL)) as world:
        place = world.place()
        assert read_lag(world, place) is None
        world.client.xgroup_create(place.name, GROUP, id="0")
        fill(world, place)
        assert read_lag(world, place) == 5
        read: Any = world.client.xreadgroup(GROUP, "one", {place.name: ">"}, count=2)
        assert read_lag(world, place) == 5
        world.client.xack(place.name, GROUP, read[0][1][0][0])
        assert read_lag(world, place) == 4
        with pytest.raises(NoSuchQueue):
            read_lag(world, world.build_missing_place())


def test_nats_lag_counts_unacknowledged_messages(nats_url: str) -> None:
    with closing(NatsWorld(nats_url)) as world:
        place = world.place()
        fill(world, place)
        assert read_lag(world, place) is None

        async def consume() -> None:
            client = await nats.connect(nats_url)
            stream = client.jetstream()
            await stream.add_consumer(place.name, ConsumerConfig(durable_name=GROUP, ack_policy="explicit"))  # type: ignore[arg-type]
            reading = await stream.pull_subscribe_bind(GROUP, stream=place.name)
            for message in (await reading.fetch(3))[:2]:
                await message.ack_sync()
            await client.close()

        asyncio.run(consume())
        assert read_lag(world, place) == 3
        with pytest.raises(NoSuchQueue):
            read_lag(world, world.build_missing_place())


@pytest.mark.long("brokers")
def test_kafka_counts_from_the_committed_offset(tmp_path: Path) -> None:
    with servers.run_mock_kafka(tmp_path) as url, closing(KafkaWorld(url)) as world:
        place = world.place()
        fill(world, place)
        assert read_lag(world, place) is None
        consumer = Consumer({"bootstrap.servers": url, "group.id": GROUP, "enable.auto.commit": False})
        partitions = consumer.list_topics(place.name, timeout=10).topics[place.name].partitions
        places = [TopicPartition(place.name, number) for number in partitions]
        ends = {
            topic_partition.partition: consumer.get_watermark_offsets(topic_partition)[1] for topic_partition in places
        }
        partition = max(ends, key=lambda number: ends[number])
        consumer.commit(offsets=[TopicPartition(place.name, partition, ends[partition] - 1)], asynchronous=False)
        consumer.close()
        assert read_lag(world, place) == 5 - ends[partition] + 1


def test_a_queue_has_no_groups(tmp_path: Path) -> None:
    with servers.run_rabbitmq(tmp_path) as url, closing(QuorumWorld(url)) as world:
        place = world.place()
        fill(world, place)
        assert read_lag(world, place) == 5
