"""What each broker reports about a sent message: where it is, and whether its consumer has read it."""

import asyncio
import json
import subprocess
from contextlib import closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import nats
import pytest
from botocore.stub import Stubber
from confluent_kafka import Consumer, TopicPartition

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import (
    ATTEMPT,
    Broker,
    BrokerBusy,
    OutgoingMessage,
    QueueAddress,
    SendStatus,
    UnsupportedOperation,
    connect,
)
from registry.dead_letters.brokers.base import LogBroker
from registry.dead_letters.brokers.receipts import Evidence, SentMessage
from registry.dead_letters.brokers.sqs import SQS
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
    return [client.send(OutgoingMessage(body, ((ATTEMPT, "7"),), b"order-1")).position for body in (b"1", b"2", b"3")]


def ask(client: Broker, group: str = "", position: str = "") -> Evidence:
    return client.fetch_receipts(group, [SentMessage(position, datetime.now(UTC), "7")])[0].evidence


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
        assert isinstance(client, LogBroker) and client.list_unread(GROUP, {*positions}) is None
        world.client.xgroup_create(place.name, GROUP, id="0")
        world.client.xreadgroup(GROUP, "one", {place.name: ">"}, count=2)
        world.client.xack(place.name, GROUP, positions[1])
        assert client.list_unread(GROUP, {*positions, ""}) == {positions[0], positions[2], ""}
        assert_read_back(client, positions)


def test_nats_message_is_read_when_it_is_acknowledged(urls: Urls) -> None:
    url = urls[servers.run_nats]
    with closing(NatsWorld(url)) as world, closing(connect(world.broker, place := world.place())) as client:
        positions = send_three(client)
        assert isinstance(client, LogBroker) and client.list_unread(GROUP, {*positions}) is None

        async def consume() -> None:
            connection = await nats.connect(url)
            subscription = await connection.jetstream().pull_subscribe("", GROUP, stream=place.name)
            await (await subscription.fetch(2))[0].ack_sync()
            await connection.close()

        asyncio.run(consume())
        assert client.list_unread(GROUP, {*positions, ""}) == {*positions[1:], ""}
        assert_read_back(client, positions)
        assert ask(client, GROUP, positions[0]) is Evidence.TAKEN
        world.drop_first(place, 3)
        assert ask(client, GROUP, positions[2]) is Evidence.GONE


@pytest.fixture
def kafka_url(urls: Urls) -> str:
    return urls[servers.run_real_kafka][0]


@pytest.mark.long("brokers")
def test_kafka_record_is_read_when_the_group_has_committed_it(kafka_url: str) -> None:
    with closing(KafkaWorld(kafka_url)) as world:
        place = QueueAddress(kafka_url, "sent")
        world.put(place, (b"0", (), b"order-1", ""))
        with (
            closing(connect(world.broker, place)) as client,
            closing(Consumer({"bootstrap.servers": kafka_url, "group.id": GROUP})) as consumer,
        ):
            positions = send_three(client)
            assert positions == ["0/1", "0/2", "0/3"]
            assert isinstance(client, LogBroker) and client.list_unread(GROUP, {*positions}) is None
            consumer.commit(offsets=[TopicPartition(place.name, 0, 2)], asynchronous=False)
            assert client.list_unread(GROUP, {*positions, ""}) == {"0/2", "0/3", ""}
            assert_read_back(client, ["0/0", *positions])
            assert ask(client, GROUP, "0/1") is Evidence.TAKEN
            assert ask(client, GROUP, "0/0") is Evidence.GONE, "It isn't the registry's record."


def test_empty_rabbitmq_queue_is_no_evidence(urls: Urls) -> None:
    url = urls[servers.run_rabbitmq]
    with closing(ClassicWorld(url)) as world, closing(connect(world.broker, place := world.place())) as client:
        send_three(client)
        assert ask(client) is Evidence.WAITING
        with closing(connect(world.broker, replace(place, name="amq.direct", kind="exchange"))) as exchange:
            assert ask(exchange, place.name) is Evidence.WAITING
            with pytest.raises(UnsupportedOperation, match="Name the queues of the exchange"):
                ask(exchange, GROUP)
        world.empty(place)
        assert ask(client) is Evidence.UNTRACEABLE
        with pytest.raises(UnsupportedOperation, match="can't be searched"):
            client.read_since(datetime.now(UTC))


@pytest.mark.long("brokers")
def test_rabbitmq_stream_is_read_back(urls: Urls) -> None:
    with (
        closing(StreamWorld(urls[servers.run_rabbitmq])) as world,
        closing(connect(world.broker, world.place())) as client,
    ):
        send_three(client)
        assert_read_back(client, ["0", "1", "2"])
        with pytest.raises(UnsupportedOperation, match="how far a stream was read"):
            ask(client, GROUP)


@pytest.mark.long("brokers")
def test_sqs_messages_in_flight_and_an_early_zero_are_no_evidence(urls: Urls) -> None:
    with (
        closing(SqsWorld(urls[servers.run_sqs])) as world,
        closing(connect(world.broker, place := world.place())) as client,
    ):
        send_three(client)
        assert ask(client) is Evidence.WAITING
        world.receive_all(place)
        assert ask(client) is Evidence.WAITING
        world.client.purge_queue(QueueUrl=world.get_queue_url(place))
        assert ask(client) is Evidence.TOO_EARLY
        older_than_the_queue = SentMessage("", datetime.now(UTC) - timedelta(minutes=5))
        assert client.fetch_receipts("", [older_than_the_queue])[0].evidence is Evidence.GONE


def test_sqs_tries_do_not_rise_with_each_look(urls: Urls) -> None:
    world, arn = SqsWorld(urls[servers.run_sqs]), "arn:aws:sqs:eu-west-1:123456789012"
    queue, dead = world.place(), world.place()
    policy = json.dumps({"deadLetterTargetArn": f"{arn}:{dead.name}", "maxReceiveCount": 3})
    world.client.set_queue_attributes(QueueUrl=world.get_queue_url(queue), Attributes={"RedrivePolicy": policy})
    world.put(dead, (b"{}", (("DeadLetterQueueSourceArn", f"{arn}:{queue.name}"),), None, ""))
    with closing(connect("sqs", replace(dead, url=f"{dead.url}&account=123456789012"))) as client:
        assert [failure_headers.parse(client.look(1)[0].headers).attempts for _ in range(2)] == [3, 3]


@pytest.mark.parametrize("code", ["RequestThrottled", "KmsThrottled", "ThrottlingException"])
def test_throttled_sqs_causes_a_wait(urls: Urls, code: str) -> None:
    with closing(SQS(SqsWorld(urls[servers.run_sqs]).place())) as client, Stubber(client.client) as sqs:
        sqs.add_client_error("send_message", code)
        with pytest.raises(BrokerBusy, match=code):
            client.send(OutgoingMessage(b"{}"))


@pytest.mark.long("brokers")
def test_kafka_quota_causes_a_wait(tmp_path) -> None:
    with servers.run_real_kafka(tmp_path) as (url, _), closing(KafkaWorld(url)) as world:
        world.put(place := QueueAddress(url, "throttled"), (b"0", (), None, ""))
        command = servers.build_java_command(str(servers.KAFKA / "Quota.java"), url)
        subprocess.run(command, check=True, timeout=60)
        with closing(connect("kafka", place)) as client:
            assert client.send(OutgoingMessage(b"x" * 60_000)).sent == SendStatus.CONFIRMED
            with pytest.raises(BrokerBusy, match="because of a quota"):
                client.send(OutgoingMessage(b"x"))


@pytest.mark.long("brokers")
def test_nats_names_more_than_a_page_of_consumers_in_a_domain(tmp_path) -> None:
    (tmp_path / "nats.conf").write_text("jetstream { domain: hub }")
    with servers.run_nats(tmp_path, "-c", str(tmp_path / "nats.conf")) as url:
        world = NatsWorld(url)
        place = replace(world.place(), url=f"{url}?domain=hub")
        names = {f"reader-{number}" for number in range(300)}
        world.query(lambda js: asyncio.gather(*(js.add_consumer(place.name, durable_name=name) for name in names)))
        with closing(connect("nats", place)) as client:
            assert set(client.list_readers()) == names
