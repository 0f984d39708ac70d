"""What each broker reports about a sent message: where it is, and whether its consumer has read it."""

import asyncio
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import nats
import pytest
from confluent_kafka import Consumer, TopicPartition

from registry.brokers import Broker, OutgoingMessage, Place, UnsupportedOperation, connect
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import (
    ClassicWorld,
    KafkaWorld,
    NatsWorld,
    RedisStreamsWorld,
    SqsWorld,
    StreamWorld,
)

pytestmark = pytest.mark.brokers
GROUP = "payment-workers"
Urls = dict[object, str]


def send_three(client: Broker) -> list[str]:
    return [client.send(OutgoingMessage(body, key=b"order-1")).position for body in (b"1", b"2", b"3")]


def assert_read_back(client: Broker, positions: list[str]) -> None:
    now = datetime.now(UTC)
    assert [message.full_position for message in client.read_since(now - timedelta(minutes=1))] == positions
    assert list(client.read_since(now + timedelta(minutes=1))) == []


def test_redis_entry_is_read_when_it_is_acknowledged(urls: Urls) -> None:
    with (
        closing(RedisStreamsWorld(urls[None])) as world,
        closing(connect(world.broker, place := world.place())) as client,
    ):
        positions = send_three(client)
        assert client.list_unread(GROUP, {*positions}) is None
        world.client.xgroup_create(place.name, GROUP, id="0")
        world.client.xreadgroup(GROUP, "one", {place.name: ">"}, count=2)
        world.client.xack(place.name, GROUP, positions[1])
        assert client.list_unread(GROUP, {*positions, ""}) == {positions[0], positions[2], ""}
        assert_read_back(client, positions)


def test_nats_message_is_read_when_it_is_acknowledged(urls: Urls) -> None:
    url = urls[servers.run_nats]
    with closing(NatsWorld(url)) as world, closing(connect(world.broker, place := world.place())) as client:
        positions = send_three(client)
        assert client.list_unread(GROUP, {*positions}) is None

        async def consume() -> None:
            connection = await nats.connect(url)
            subscription = await connection.jetstream().pull_subscribe("", GROUP, stream=place.name)
            await (await subscription.fetch(2))[0].ack_sync()
            await connection.close()

        asyncio.run(consume())
        assert client.list_unread(GROUP, {*positions, ""}) == {*positions[1:], ""}
        assert_read_back(client, positions)


@pytest.fixture
def kafka_url(urls: Urls) -> str:
    return urls[servers.run_real_kafka][0]


def test_kafka_record_is_read_when_the_group_has_committed_it(kafka_url: str) -> None:
    with closing(KafkaWorld(kafka_url)) as world:
        place = Place(kafka_url, "sent")
        world.put(place, (b"0", (), b"order-1", ""))
        with (
            closing(connect(world.broker, place)) as client,
            closing(Consumer({"bootstrap.servers": kafka_url, "group.id": GROUP})) as consumer,
        ):
            positions = send_three(client)
            assert positions == ["0/1", "0/2", "0/3"]
            assert client.list_unread(GROUP, {*positions}) is None
            consumer.commit(offsets=[TopicPartition(place.name, 0, 2)], asynchronous=False)
            assert client.list_unread(GROUP, {*positions, ""}) == {"0/2", "0/3", ""}
            assert_read_back(client, ["0/0", *positions])


def test_rabbitmq_queue_is_read_when_it_is_empty(urls: Urls) -> None:
    url = urls[servers.run_rabbitmq]
    with closing(ClassicWorld(url)) as world, closing(connect(world.broker, place := world.place())) as client:
        send_three(client)
        assert client.list_unread("", {""}) == {""}
        with closing(connect(world.broker, replace(place, name="amq.direct", kind="exchange"))) as exchange:
            assert exchange.list_unread(place.name, {""}) == {""}
            with pytest.raises(UnsupportedOperation, match="Name the queues of the exchange"):
                exchange.list_unread(GROUP, {""})
        world.empty(place)
        assert client.list_unread("", {""}) == set()
        with pytest.raises(UnsupportedOperation, match="can't be searched"):
            client.read_since(datetime.now(UTC))


def test_rabbitmq_stream_is_read_back(urls: Urls) -> None:
    with (
        closing(StreamWorld(urls[servers.run_rabbitmq])) as world,
        closing(connect(world.broker, world.place())) as client,
    ):
        send_three(client)
        assert_read_back(client, ["0", "1", "2"])
        with pytest.raises(UnsupportedOperation, match="how far a stream was read"):
            client.list_unread(GROUP, {""})


def test_sqs_queue_is_read_when_no_message_is_visible(urls: Urls) -> None:
    with (
        closing(SqsWorld(urls[servers.run_sqs])) as world,
        closing(connect(world.broker, place := world.place())) as client,
    ):
        send_three(client)
        assert client.list_unread("", {""}) == {""}
        world.receive_all(place)
        assert client.list_unread("", {""}) == set()
