"""Prepares and checks queues with each broker's own client.

The registry's client isn't used, because a bug in it would then be on both sides of the test.
"""

import asyncio
import ctypes
import itertools
import json
import os
import time
from collections.abc import Awaitable, Callable, Iterator
from pathlib import Path
from typing import Any

import boto3
import confluent_kafka
import nats
import pika
import redis
from confluent_kafka import Consumer, Producer, TopicPartition
from nats.js.api import StreamConfig

from registry.dead_letters.brokers import Headers, OutgoingMessage, QueueAddress, to_text
from tests.registry.dead_letters.brokers.servers import MAX_BYTES

Message = tuple[bytes, Headers, bytes | None, str]
"""The body, headers, key and ID."""
NUMBERS = itertools.count()


class World:
    """A broker in which tests create queues, topics or streams."""

    broker = ""
    is_log = True
    """Whether messages remain after they were read."""
    keeps_ids = True
    carries_bytes = True
    missing = "no.such.place"
    cannot_carry: tuple[OutgoingMessage, ...] = (
        OutgoingMessage(b"{}", (("half a \udc80 letter", "x"),)),
        OutgoingMessage(b"{}", (("half", "a \udc80 letter"),)),
        OutgoingMessage(b"{}", (), None, "id-\udc80"),
    )
    """Messages that this broker can never accept."""
    many = 1_000
    """The number of messages in tests of counting."""
    stride = 100
    """The number of messages per read, when a thousand messages are read repeatedly."""

    def __init__(self, url: str) -> None:
        self.url = url

    def place(self) -> QueueAddress:
        """Create an empty queue, topic or stream."""
        raise NotImplementedError

    def put(self, place: QueueAddress, *messages: Message) -> None:
        raise NotImplementedError

    def put_bare(self, place: QueueAddress, body: bytes) -> None:
        """Send a message without headers, not even an empty header table."""
        self.put(place, (body, (), None, ""))

    def state(self, place: QueueAddress) -> Any:
        """Return everything that would show that a message was read."""
        raise NotImplementedError

    def read_deliveries(self, place: QueueAddress) -> Any:
        """Consume all messages, and return what the queue reports about earlier deliveries."""
        raise NotImplementedError

    def drop_first(self, place: QueueAddress, count: int) -> None:
        """Delete the first messages, as the broker's retention would."""
        raise NotImplementedError

    def create_small_log(self) -> QueueAddress:
        """Create an empty log with a small size limit."""
        return self.place()

    def overflow(self, place: QueueAddress) -> None:
        """Fill a small log until it drops its first messages."""
        raise NotImplementedError

    def create_numbered_log(self) -> QueueAddress:
        """Create an empty log in which a message's position shows how many messages precede it."""
        return self.place()

    def recreate(self, place: QueueAddress) -> QueueAddress:
        """Replace a log by another, empty one with the same name."""
        raise NotImplementedError

    def to_legacy_cursor(self, cursor: str) -> str:
        """Return the cursor in its older format, without the message at which it ended."""
        return cursor.partition(" ")[0]

    def close(self) -> None:
        """Close the connections of this client."""

    def build_missing_place(self) -> QueueAddress:
        return QueueAddress(self.url, self.missing)

    def build_unreachable_place(self) -> QueueAddress:
        return QueueAddress(self.url.replace(self.url.rpartition(":")[2].split("/")[0].split("?")[0], "1"), "x")


def generate_name() -> str:
    return f"orders.dead-{os.getpid()}-{next(NUMBERS)}"


class RedisStreamsWorld(World):
    broker = "redis-streams"
    cannot_carry = (*World.cannot_carry, OutgoingMessage(b"{}", (("body", "of a header"),)))

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self.client = redis.Redis.from_url(url)
        self.numbers: dict[str, Iterator[int]] = {}

    def create_numbered_log(self) -> QueueAddress:
        place = self.place()
        self.numbers[place.name] = itertools.count(1)
        return place

    def recreate(self, place: QueueAddress) -> QueueAddress:
        self.client.delete(place.name)
        self.client.xgroup_create(place.name, "somebody", mkstream=True)
        self.numbers[place.name] = itertools.count(1)
        return place

    def place(self) -> QueueAddress:
        place = QueueAddress(self.url, generate_name())
        self.client.xgroup_create(place.name, "somebody", mkstream=True)
        return place

    def put(self, place: QueueAddress, *messages: Message) -> None:
        for body, headers, _, message_id in messages:
            fields: Any = {"body": body, **{header: to_text(value) for header, value in headers}}
            fields |= {"message-id": message_id} if message_id else {}
            numbers = self.numbers.get(place.name)
            self.client.xadd(place.name, fields, f"{next(numbers)}-0" if numbers else "*")

    def state(self, place: QueueAddress) -> Any:
        stream_info = (self.client.xinfo_stream(place.name, full=True), self.client.xinfo_groups(place.name))
        return (stream_info, self.client.xrange(place.name))

    def drop_first(self, place: QueueAddress, count: int) -> None:
        length: Any = self.client.xlen(place.name)
        self.client.xtrim(place.name, maxlen=length - count, approximate=False)

    def close(self) -> None:
        self.client.close()

    def build_unreachable_place(self) -> QueueAddress:
        return QueueAddress("redis://127.0.0.1:1/0", "x")


class RawProperties(pika.BasicProperties):  # type: ignore[misc]
    """Raw properties that pika couldn't encode."""

    def __init__(self, encoded: bytes) -> None:
        super().__init__()
        self.written = encoded

    def encode(self) -> list[bytes]:
        return [self.written]


class RabbitWorld(World):
    broker = "rabbitmq"
    cannot_carry = (
        OutgoingMessage(b"x" * (MAX_BYTES + 1)),
        OutgoingMessage(b"{}", (("stack", "x" * 200_000),)),
        OutgoingMessage(b"{}", (("x" * 256, "long name"),)),
        OutgoingMessage(b"{}", (("large", 2**64),)),
        OutgoingMessage(b"{}", (("nested", {"list": [1.0, float("nan")]}),)),
        OutgoingMessage(b"{}", (("content-type", "x" * 256),)),
        OutgoingMessage(b"{}", (("CC", "not a list"),)),
        OutgoingMessage(b"{}", (("amqp:user_id", "somebody"),)),
        OutgoingMessage(b"{}", (("amqp:expiration", "soon"),)),
        OutgoingMessage(b"{}", (("amqp:priority", "high"),)),
        OutgoingMessage(b"{}", (("amqp:correlation_id", 7),)),
        OutgoingMessage(b"{}", (), None, "x" * 256),
    )
    kind = ""
    arguments: dict[str, Any] = {}

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self.connection = pika.BlockingConnection(pika.URLParameters(url + "?heartbeat=0"))

    def place(self) -> QueueAddress:
        return self.declare(QueueAddress(self.url, generate_name(), self.kind))

    def declare(self, place: QueueAddress, **more: Any) -> QueueAddress:
        arguments = {"x-queue-type": self.kind, **self.arguments, **more}
        with self.connection.channel() as channel:
            channel.queue_declare(place.name, durable=True, arguments=arguments)
        return place

    def recreate(self, place: QueueAddress) -> QueueAddress:
        self.remove(place)
        return self.declare(place)

    def create_bounded_queue(self, *, limit: int, overflow: str, dead: str = "") -> QueueAddress:
        """Create a classic queue with an exact limit of messages. Dropped messages go to `dead`."""
        place = QueueAddress(self.url, generate_name(), "classic")
        arguments: dict[str, Any] = {"x-max-length": limit, "x-overflow": overflow}
        arguments |= {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead} if dead else {}
        with self.connection.channel() as channel:
            channel.queue_declare(place.name, durable=True, arguments=arguments)
        return place

    def empty(self, place: QueueAddress) -> None:
        with self.connection.channel() as channel:
            channel.queue_purge(place.name)

    def remove(self, place: QueueAddress) -> None:
        with self.connection.channel() as channel:
            channel.queue_delete(place.name)

    def put(self, place: QueueAddress, *messages: Message) -> None:
        with self.connection.channel() as channel:
            channel.confirm_delivery()
            for body, headers, _, message_id in messages:
                header_table: Any = dict(headers)
                properties = pika.BasicProperties(message_id=message_id or None, headers=header_table, delivery_mode=2)
                channel.basic_publish("", place.name, body, properties)

    def put_bare(self, place: QueueAddress, body: bytes) -> None:
        with self.connection.channel() as channel:
            channel.confirm_delivery()
            channel.basic_publish("", place.name, body)

    def put_raw(self, place: QueueAddress, body: bytes, properties: bytes, route: bytes = b"") -> None:
        """Send a message with encoded AMQP properties. With `route`, it is sent with this routing key to all bound
        queues.
        """
        with self.connection.channel() as channel:
            channel.confirm_delivery()
            if route:
                channel.queue_bind(place.name, "amq.topic", "#")
            exchange, key = ("amq.topic", route) if route else ("", place.name)
            channel.basic_publish(exchange, key, body, RawProperties(properties))

    def close(self) -> None:
        self.connection.close()

    def build_missing_place(self) -> QueueAddress:
        return QueueAddress(self.url, self.missing, self.kind)


class QuorumWorld(RabbitWorld):
    kind, is_log = "quorum", False

    def state(self, place: QueueAddress) -> Any:
        with self.connection.channel() as channel:
            return channel.queue_declare(place.name, passive=True).method.message_count

    def read_deliveries(self, place: QueueAddress) -> Any:
        with self.connection.channel() as channel:
            deliveries = set()
            for method, properties, _ in channel.consume(place.name, auto_ack=True, inactivity_timeout=1):
                if method is None or properties is None:
                    break
                deliveries.add((method.redelivered, (properties.headers or {}).get("x-delivery-count", 0)))
            return deliveries


class ClassicWorld(QuorumWorld):
    kind = "classic"


class StreamWorld(RabbitWorld):
    kind = "stream"
    stride = 20

    def create_small_log(self) -> QueueAddress:
        small: dict[str, Any] = {"x-max-length-bytes": 2_000_000, "x-stream-max-segment-size-bytes": 500_000}
        return self.declare(QueueAddress(self.url, generate_name(), self.kind), **small)

    def overflow(self, place: QueueAddress) -> None:
        self.put(place, *[(b"x" * 200_000, (), None, "")] * 20)

    def state(self, place: QueueAddress) -> Any:
        """Return all messages. A stream doesn't record its readers."""
        with self.connection.channel() as channel:
            channel.basic_qos(prefetch_count=500)
            seen = []
            offset = {"x-stream-offset": "first"}
            for method, properties, body in channel.consume(place.name, arguments=offset, inactivity_timeout=1):
                if method is None or properties is None:
                    break
                channel.basic_ack(method.delivery_tag or 0)
                seen.append((body, properties.headers, properties.message_id))
            return seen


class NatsWorld(World):
    broker = "nats"
    missing = "nowhere"
    cannot_carry = (
        *World.cannot_carry,
        *(
            OutgoingMessage(b"{}", ((header, "x"),))
            for header in ("", "two\r\nlines", "größe", "a name", "amqp:type", "nul\0")
        ),
        OutgoingMessage(b"{}", (("lines", "one\r\nNats-Rollup: all"),)),
        OutgoingMessage(b"{}", (), None, "id\n2"),
        OutgoingMessage(b"{}", (("stack", "x" * 70_000),)),
        OutgoingMessage(b"x" * 1_048_570, (("header", "over the brim"),)),
        OutgoingMessage(b"x" * 2_000_000),
    )

    def query(self, action: Callable[[Any], Awaitable[Any]]) -> Any:
        async def run_connected() -> Any:
            client = await nats.connect(self.url)
            try:
                return await action(client.jetstream())
            finally:
                await client.close()

        return asyncio.run(run_connected())

    def place(self) -> QueueAddress:
        stream = generate_name().replace(".", "-")
        self.query(lambda js: js.add_stream(StreamConfig(name=stream, subjects=[stream], duplicate_window=2)))
        return QueueAddress(self.url, stream)

    def put(self, place: QueueAddress, *messages: Message) -> None:
        async def publish_all(js: Any) -> None:
            for body, headers, _, message_id in messages:
                text_headers = {header: to_text(value) for header, value in headers}
                text_headers |= {"Nats-Msg-Id": message_id} if message_id else {}
                await js.publish(place.name, body, headers=text_headers or None)

        self.query(publish_all)

    def state(self, place: QueueAddress) -> Any:
        async def read_stream(js: Any) -> Any:
            info, readers = await js.stream_info(place.name), await js.consumers_info(place.name)
            first, last = info.state.first_seq, info.state.last_seq
            messages = [(await js.get_msg(place.name, seq)) for seq in range(first, min(last, first + 20) + 1)]
            stream_info = (info.config, info.created, info.state, readers)
            return (stream_info, [(message.data, message.headers) for message in messages])

        return self.query(read_stream)

    def drop_first(self, place: QueueAddress, count: int) -> None:
        async def drop(js: Any) -> None:
            first = (await js.stream_info(place.name)).state.first_seq
            await js.purge_stream(place.name, seq=first + count)

        self.query(drop)

    def create_small_log(self) -> QueueAddress:
        stream = generate_name().replace(".", "-")
        self.query(lambda js: js.add_stream(StreamConfig(name=stream, subjects=[stream], max_msgs=10)))
        return QueueAddress(self.url, stream)

    def overflow(self, place: QueueAddress) -> None:
        self.put(place, *[(b"x", (), None, "")] * 20)

    def recreate(self, place: QueueAddress) -> QueueAddress:
        self.query(lambda js: js.delete_stream(place.name))
        self.query(lambda js: js.add_stream(StreamConfig(name=place.name, subjects=[place.name], duplicate_window=2)))
        return place


class KafkaWorld(World):
    broker = "kafka"

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self.others: list[Consumer] = []

    def place(self) -> QueueAddress:
        return self.create_topic(QueueAddress(self.url, generate_name()))

    def create_topic(self, place: QueueAddress) -> QueueAddress:
        # The mock cluster creates each requested topic, with four partitions.
        Producer({"bootstrap.servers": place.url}).list_topics(place.name, timeout=10)
        return place

    def recreate(self, place: QueueAddress) -> QueueAddress:
        """Use another cluster, because the mock can't delete topics."""
        config: Any = {"bootstrap.servers": "unused", "group.id": "mock", "test.mock.num.brokers": 1, "log_level": 0}
        self.others.append(Consumer(config))
        [broker] = self.others[-1].list_topics(timeout=10).brokers.values()
        return self.create_topic(QueueAddress(f"{broker.host}:{broker.port}", place.name))

    def to_legacy_cursor(self, cursor: str) -> str:
        return json.dumps({partition: ended[0] for partition, ended in json.loads(cursor).items()})

    def overflow(self, place: QueueAddress) -> None:
        """The mock cluster keeps five megabytes per partition."""
        for _ in range(6):
            self.put(place, (b"x" * 900_000, (), None, ""))

    def close(self) -> None:
        for consumer in self.others:
            consumer.close()

    def put(self, place: QueueAddress, *messages: Message) -> None:
        producer = Producer({"bootstrap.servers": place.url})
        for body, headers, key, message_id in messages:
            encoded_headers: Any = [(header, to_text(value).encode()) for header, value in headers]
            encoded_headers += [("message-id", message_id.encode())] if message_id else []
            producer.produce(place.name, body, key, headers=encoded_headers, partition=0 if key is None else -1)
        assert producer.flush(20) == 0

    def put_at(self, place: QueueAddress, body: bytes, milliseconds: int) -> None:
        """Send a message with this timestamp."""
        producer = Producer({"bootstrap.servers": place.url})
        producer.produce(place.name, body, partition=0, timestamp=milliseconds)
        assert producer.flush(20) == 0

    def put_values(self, place: QueueAddress, *values: tuple[bytes | None, Any]) -> None:
        """Send these values, which may be null, with their headers."""
        producer = Producer({"bootstrap.servers": place.url})
        for value, headers in values:
            producer.produce(place.name, value, b"key", headers=list(headers), partition=0)
        assert producer.flush(20) == 0

    def values(self, place: QueueAddress) -> list[tuple[bytes | None, Any]]:
        """Return all values and headers, as Kafka's own client reads them."""
        consumer = Consumer({"bootstrap.servers": place.url, "group.id": "tests"})
        places = [TopicPartition(place.name, number, 0) for number in range(4)]
        count = sum(consumer.get_watermark_offsets(partition, timeout=10)[1] for partition in places)
        consumer.assign(places)
        records = consumer.consume(count, timeout=10)
        consumer.close()
        return [(record.value(), record.headers()) for record in records]

    def put_unreadable(self, place: QueueAddress) -> None:
        """Send a header whose name isn't valid UTF-8. Python's client can't do this, but its C library can."""
        [library] = (Path(confluent_kafka.__file__).parents[1] / "confluent_kafka.libs").glob("librdkafka*.so*")
        kafka = ctypes.CDLL(str(library))
        for function in (kafka.rd_kafka_conf_new, kafka.rd_kafka_new, kafka.rd_kafka_headers_new):
            function.restype = ctypes.c_void_p
        error, name = ctypes.create_string_buffer(512), "größe".encode("latin-1")
        settings = ctypes.c_void_p(kafka.rd_kafka_conf_new())
        kafka.rd_kafka_conf_set(settings, b"bootstrap.servers", self.url.encode(), error, 512)
        producer = ctypes.c_void_p(kafka.rd_kafka_new(0, settings, error, 512))
        headers = ctypes.c_void_p(kafka.rd_kafka_headers_new(1))
        kafka.rd_kafka_header_add(headers, name, ctypes.c_ssize_t(len(name)), b"x", ctypes.c_ssize_t(1))
        # Each value follows the number of its type: topic, partition, value, flags (copy the value), headers, and the
        # end.
        arguments = (1, place.name.encode(), 3, 0, 4, b"{}", ctypes.c_size_t(2), 7, 2, 10, headers, 0)
        assert kafka.rd_kafka_producev(producer, *arguments) == 0
        assert kafka.rd_kafka_flush(producer, 10_000) == 0
        kafka.rd_kafka_destroy(producer)

    def state(self, place: QueueAddress) -> Any:
        consumer = Consumer({"bootstrap.servers": self.url, "group.id": "integration-registry"})
        places = [TopicPartition(place.name, number) for number in range(4)]
        bounds = [consumer.get_watermark_offsets(partition, timeout=10) for partition in places]
        committed = [partition.offset for partition in consumer.committed(places, timeout=10)]
        consumer.close()
        return (bounds, committed)


class SqsWorld(World):
    broker, is_log, keeps_ids, carries_bytes = "sqs", False, False, False
    missing = "nowhere"
    many = 100
    """The simulated SQS takes seconds for a hundred messages."""
    cannot_carry = (
        *World.cannot_carry[:2],
        OutgoingMessage(b""),
        OutgoingMessage(b"\xff"),
        OutgoingMessage(b"a\x01b"),
        OutgoingMessage("\uffff".encode()),
        OutgoingMessage(b"x" * 1_500_000),
        OutgoingMessage(b"{}", (("a name", "x"),)),
        OutgoingMessage(b"{}", tuple((f"header-{number}", "x") for number in range(11))),
    )

    def __init__(self, url: str) -> None:
        super().__init__(url)
        self.client: Any = boto3.client(
            "sqs",
            endpoint_url="http://" + url.split("@")[1].split("?")[0],
            region_name="eu-west-1",
            aws_access_key_id="tests",
            aws_secret_access_key="tests",
        )

    def place(self) -> QueueAddress:
        place = QueueAddress(self.url, generate_name().replace(".", "-"))
        self.client.create_queue(QueueName=place.name)
        return place

    def create_fifo_queue(self) -> QueueAddress:
        place = QueueAddress(self.url, f"{generate_name().replace('.', '-')}.fifo")
        self.client.create_queue(QueueName=place.name, Attributes={"FifoQueue": "true"})
        return place

    def put(self, place: QueueAddress, *messages: Message) -> None:
        entries: list[dict[str, Any]] = []
        for number, (body, headers, _, _) in enumerate(messages):
            attributes = {header: {"DataType": "String", "StringValue": to_text(value)} for header, value in headers}
            entries.append({"Id": str(number), "MessageBody": body.decode(), "MessageAttributes": attributes})
        queue = self.get_queue_url(place)
        for start in range(0, len(entries), 10):
            response = self.client.send_message_batch(QueueUrl=queue, Entries=entries[start : start + 10])
            assert not response.get("Failed")

    def state(self, place: QueueAddress) -> Any:
        attribute_names = ["ApproximateNumberOfMessages", "ApproximateNumberOfMessagesNotVisible"]
        return self.client.get_queue_attributes(QueueUrl=self.get_queue_url(place), AttributeNames=attribute_names)[
            "Attributes"
        ]

    def receive_all(self, place: QueueAddress) -> list[dict[str, Any]]:
        """Return all messages, as SQS returns them."""
        received: list[dict[str, Any]] = []
        params: Any = {
            "MaxNumberOfMessages": 10,
            "VisibilityTimeout": 600,
            "AttributeNames": ["All"],
            "MessageAttributeNames": ["All"],
        }
        while batch := self.client.receive_message(QueueUrl=self.get_queue_url(place), **params).get("Messages"):
            received += batch
        return received

    def read_deliveries(self, place: QueueAddress) -> Any:
        counts = [int(message["Attributes"]["ApproximateReceiveCount"]) - 1 for message in self.receive_all(place)]
        return {(bool(count), count) for count in counts}

    def get_queue_url(self, place: QueueAddress) -> str:
        return str(self.client.get_queue_url(QueueName=place.name)["QueueUrl"])


def wait_until(condition: Callable[[], bool]) -> None:
    """Wait until the condition is true. Messages returned to a replicated queue are only available after a moment."""
    deadline = time.monotonic() + 10
    while not condition():
        assert time.monotonic() < deadline
        time.sleep(0.05)
