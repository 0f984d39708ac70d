"""Each broker's client without the registry, as the baseline. It does the same work at the broker, over one connection
or channel, and stores nothing.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from typing import Any

import nats
import pika
import redis
from confluent_kafka import Consumer, Producer, TopicPartition

from registry.dead_letters.brokers import Place
from tests.registry.dead_letters.brokers.worlds import SqsWorld, World

BATCH_SIZE = 500
PREFETCH = 250
SQS_BATCH_SIZE = 10
TIMEOUT_S = 10
Letter = tuple[bytes, str]
"""The body and the message ID."""


class Bare:
    """A connected client, so that the time to connect isn't measured."""

    def __init__(self, world: World, place: Place) -> None:
        self.place = place

    def read(self, count: int) -> None:
        """Read this number of messages, copying or consuming them as the registry does."""
        raise NotImplementedError

    def send(self, letters: list[Letter]) -> None:
        """Send the messages one by one, and wait for the broker's confirmation after each."""
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError


class BareRedis(Bare):
    def __init__(self, world: World, place: Place) -> None:
        super().__init__(world, place)
        self.client = redis.Redis.from_url(place.url)

    def read(self, count: int) -> None:
        cursor, seen = "-", 0
        while seen < count:
            entries: Any = self.client.xrange(self.place.name, min=cursor, count=BATCH_SIZE)
            cursor, seen = f"({entries[-1][0].decode()}", seen + len(entries)

    def send(self, letters: list[Letter]) -> None:
        for body, message_id in letters:
            assert self.client.xadd(self.place.name, {"body": body, "message-id": message_id}, nomkstream=True)

    def close(self) -> None:
        self.client.close()


class BareRabbit(Bare):
    def __init__(self, world: World, place: Place) -> None:
        super().__init__(world, place)
        self.connection = pika.BlockingConnection(pika.URLParameters(place.url + "?heartbeat=0"))
        self.channel = self.connection.channel()

    def read(self, count: int) -> None:
        is_stream = self.place.kind == "stream"
        self.channel.basic_qos(prefetch_count=PREFETCH)
        arguments: Any = {"x-stream-offset": "first"} if is_stream else {}
        consumed: Iterator[Any] = self.channel.consume(self.place.name, exclusive=not is_stream, arguments=arguments)
        for number, (method, _, _) in enumerate(consumed, start=1):
            if number % (PREFETCH // 2) == 0 or number == count:
                self.channel.basic_ack(method.delivery_tag, multiple=True)
            if number == count:
                break
        self.channel.cancel()

    def send(self, letters: list[Letter]) -> None:
        self.channel.confirm_delivery()
        for body, message_id in letters:
            properties = pika.BasicProperties(message_id=message_id, delivery_mode=2)
            self.channel.basic_publish("", self.place.name, body, properties, mandatory=True)

    def close(self) -> None:
        self.connection.close()


class BareNats(Bare):
    def __init__(self, world: World, place: Place) -> None:
        super().__init__(world, place)
        self.loop = asyncio.new_event_loop()
        self.client = self.loop.run_until_complete(nats.connect(place.url))
        self.stream = self.client.jetstream(timeout=TIMEOUT_S)

    def read(self, count: int) -> None:
        async def read_all() -> None:
            first = (await self.stream.stream_info(self.place.name)).state.first_seq
            for sequence in range(first, first + count):
                await self.stream.get_msg(self.place.name, seq=sequence)

        self._run(read_all)

    def send(self, letters: list[Letter]) -> None:
        async def send_all() -> None:
            for body, message_id in letters:
                await self.stream.publish(self.place.name, body, headers={"Nats-Msg-Id": message_id})

        self._run(send_all)

    def close(self) -> None:
        self._run(self.client.close)
        self.loop.close()

    def _run(self, action: Callable[[], Awaitable[None]]) -> None:
        async def wrapper() -> None:
            await action()

        self.loop.run_until_complete(wrapper())


class BareKafka(Bare):
    def __init__(self, world: World, place: Place) -> None:
        super().__init__(world, place)
        self.consumer = Consumer(
            {"bootstrap.servers": place.url, "group.id": "bare", "enable.auto.commit": False, "fetch.wait.max.ms": 20}
        )
        self.producer = Producer({"bootstrap.servers": place.url, "acks": "all", "enable.idempotence": True})

    def read(self, count: int) -> None:
        partitions = self.consumer.list_topics(self.place.name, timeout=TIMEOUT_S).topics[self.place.name].partitions
        self.consumer.assign([TopicPartition(self.place.name, partition, 0) for partition in partitions])
        seen = 0
        while seen < count:
            seen += len(self.consumer.consume(BATCH_SIZE, timeout=0.05))

    def send(self, letters: list[Letter]) -> None:
        for body, message_id in letters:
            self.producer.produce(self.place.name, body, headers=[("message-id", message_id.encode())])
            assert self.producer.flush(TIMEOUT_S) == 0

    def close(self) -> None:
        self.consumer.close()


class BareSqs(Bare):
    def __init__(self, world: World, place: Place) -> None:
        super().__init__(world, place)
        assert isinstance(world, SqsWorld)
        self.client, self.queue = world.client, world.get_queue_url(place)

    def read(self, count: int) -> None:
        seen = 0
        while seen < count:
            messages = self.client.receive_message(
                QueueUrl=self.queue,
                MaxNumberOfMessages=SQS_BATCH_SIZE,
                MessageAttributeNames=["All"],
                MessageSystemAttributeNames=["All"],
            ).get("Messages", [])
            entries = [
                {"Id": str(index), "ReceiptHandle": message["ReceiptHandle"]} for index, message in enumerate(messages)
            ]
            if entries:
                self.client.delete_message_batch(QueueUrl=self.queue, Entries=entries)
            seen += len(messages)

    def send(self, letters: list[Letter]) -> None:
        for body, message_id in letters:
            attributes = {"message-id": {"DataType": "String", "StringValue": message_id}}
            self.client.send_message(QueueUrl=self.queue, MessageBody=body.decode(), MessageAttributes=attributes)

    def close(self) -> None:
        """Do nothing, because the client belongs to the world."""


CLIENTS: dict[str, type[Bare]] = {
    "redis-streams": BareRedis,
    "rabbitmq": BareRabbit,
    "nats": BareNats,
    "kafka": BareKafka,
    "sqs": BareSqs,
}


def connect(world: World, place: Place) -> Bare:
    """Return a connected client for this broker."""
    return CLIENTS[world.broker](world, place)
