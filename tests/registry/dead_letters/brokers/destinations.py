"""A destination and its dead letters on each broker, as its producers and consumers reach them.

Only the brokers' own clients and the SDK are used here. Each class says what its broker can be made to do.
"""

import json
import shutil
import signal
import subprocess
import time
from collections.abc import Callable
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, ClassVar
from urllib.parse import urlsplit
from uuid import uuid4

import confluent_kafka.admin
import httpx
import pika
import redis
from integration_registry import Message, Subscription
from nats.errors import TimeoutError as NoMessage
from nats.js.api import ConsumerConfig, StreamConfig, StreamSource

from server.launching.ports import find_free_port
from tests.registry.dead_letters.brokers import servers, worlds

GROUPS = ("billing", "mailer", "stock")
LIMIT = 3
"""A limited destination has room for so many messages."""
ORIGIN, GROUP = "x-registry-topic", "x-registry-group"


@dataclass
class Server:
    url: str
    home: Path
    restart: Callable[..., None]
    management_url: str = ""

    @contextmanager
    def lose_writes(self):
        """Kill the server after the block, and start it with the files that it had before."""
        copy = self.home.with_name(f"{self.home.name}-earlier")
        subprocess.run(["cp", "-a", self.home, copy], check=True)
        yield

        def restore():
            shutil.rmtree(self.home)
            copy.rename(self.home)

        self.restart(signal.SIGKILL, restore)


def control(url, log):
    return Server(url, log.parent, servers.RESTARTS[log])


@contextmanager
def run_valkey(home):
    with servers.run_valkey(home) as url:
        yield control(url, home / "valkey.log")


@contextmanager
def run_nats(home):
    with servers.run_nats(home) as url:
        yield control(url, home / "nats.log")


@contextmanager
def run_kafka(home):
    # A broker that was killed is still registered until its session ends.
    settings = "broker.session.timeout.ms=2000\nbroker.heartbeat.interval.ms=500\n"
    with servers.run_real_kafka(home, settings) as (url, _):
        yield control(url, home / "kafka.log")


@contextmanager
def run_sqs(home):
    with servers.run_sqs(home) as url:
        yield control(url, home / "moto.log")


@contextmanager
def run_rabbitmq(home):
    port = find_free_port()
    settings = f"management.tcp.ip = 127.0.0.1\nmanagement.tcp.port = {port}\ncollect_statistics_interval = 500\n"
    server = servers.RabbitMQ(home, extra_settings=settings)
    server.home.mkdir(exist_ok=True)
    (server.home / "plugins").write_text("[rabbitmq_management].")
    try:
        server.start()
        yield Server(server.url, server.home, server.restart, f"http://127.0.0.1:{port}")
    finally:
        server.stop()


def build_body(name):
    """All bodies have about the same size, and no field `id`."""
    return json.dumps({"name": name}).ljust(100).encode()


def read_name(body):
    return json.loads(body)["name"]


@dataclass
class Destination:
    server: Server
    topic: str = field(default_factory=lambda: f"orders{uuid4().hex[:8]}")

    broker = ""
    run: ClassVar[Any]
    groups: ClassVar[tuple[str, ...]] = GROUPS
    """Those that can each get all messages."""
    when_full = "waits"
    """Or "unknown" if the broker doesn't show how full it is, or "never" if it has no limit."""
    has_latest_values = False
    shows_what_was_taken = True
    source_fields = {"mode": "cursor"}

    @property
    def dead(self):
        return f"{self.topic}dead"

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        raise NotImplementedError

    def put(self, place, body, headers, key=None):
        raise NotImplementedError

    def take(self, group, handle):
        """Call `handle(body, headers)` for each message that waits for the group, and acknowledge it."""
        raise NotImplementedError

    def publish(self, name, key=None):
        self.put(self.topic, build_body(name), {"message_id": f"id-{name}"}, key)

    def add_dead_letter(self, name, key=None):
        headers = {"message_id": f"id-{name}", ORIGIN: self.topic, GROUP: GROUPS[0]}
        self.put(self.dead, build_body(name), headers, key)

    def receive(self, group=GROUPS[0]):
        names = []
        self.take(group, lambda body, _: names.append(read_name(body)))
        return names

    def fill(self, names):
        for name in names:
            self.publish(name)

    def make_room(self):
        """Consumers make room in most destinations."""

    def settle(self):
        """Called before a restart."""

    def reconnect(self):
        """Called after a restart."""

    def close(self):
        pass

    def subscribe(self, group):
        return self.topic

    def run_consumer(self, consumer, database, handler, stopping):
        """The SDK has no loop for this broker, so call `receive` as the manual says."""
        connection = database()

        def handle(body, headers):
            message = Message(self.topic, body, headers, message_id=headers["message_id"])
            answer = consumer.receive(connection, message, lambda _: handler(connection, message))
            if answer.action == "publish":
                # NATS has no line breaks in headers, and SQS has only ten of them.
                left_out = ("stack", "failed-at", "tries", "try", "error-message", "-no", "for-group")
                kept = {name: text for name, text in answer.headers.items() if not name.endswith(left_out)}
                self.put(answer.destination, body, kept)

        while not stopping.wait(0.1):
            self.take(consumer.group, handle)
        connection.close()


class RedisStream(Destination):
    broker, run = "redis-streams", staticmethod(run_valkey)
    deletes = False

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        self.client = redis.Redis.from_url(self.server.url, decode_responses=True)
        for group in groups:
            self.client.xgroup_create(self.topic, group, mkstream=True)
        self.deletes &= len(groups) == 1

    def put(self, place, body, headers, key=None):
        self.client.xadd(place, {"body": body, **headers})

    def take(self, group, handle):
        streams: Any = self.client.xreadgroup(group, "tests", {self.topic: ">"})
        for position, fields in streams[0][1] if streams else ():
            handle(fields["body"], fields)
            self.client.xack(self.topic, group, position)
            if self.deletes:
                self.client.xdel(self.topic, position)

    def fill(self, names):
        """A stream has no limit of its own."""
        super().fill(names)
        self.client.config_set("maxmemory", 1)

    def make_room(self):
        self.client.config_set("maxmemory", 0)

    def skip(self):
        self.client.xgroup_setid(self.topic, GROUPS[0], "$")

    def recreate_consumer(self):
        self.client.xgroup_destroy(self.topic, GROUPS[0])
        self.client.xgroup_create(self.topic, GROUPS[0], "$")

    def delete_in_other_group(self):
        self.client.xgroup_create(self.topic, GROUPS[1], "0")
        self.receive(GROUPS[1])

    def close(self):
        self.make_room()
        self.client.close()

    def run_consumer(self, consumer, database, handler, stopping):
        consumer.run_redis(self.server.url, database, handler, member="one")


class DeletingRedisStream(RedisStream):
    deletes = True


class NatsStream(Destination):
    broker, run = "nats", staticmethod(run_nats)
    has_latest_values = True
    retention = "limits"
    limits: dict[str, Any] = {"max_msgs": LIMIT}

    @property
    def stream(self):
        """The one that the consumers read."""
        return self.topic

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        self.query = worlds.NatsWorld(self.server.url).query
        settings: dict[str, Any] = {"retention": self.retention, **(self.limits if is_limited else {})}
        if keeps_latest:
            settings["max_msgs_per_subject"] = 1

        async def add(js):
            for config in self.list_streams(settings):
                await js.add_stream(config)
            await js.add_stream(StreamConfig(name=self.dead, subjects=[self.dead]))
            for group in groups:
                await js.add_consumer(self.stream, self.configure_consumer(group))

        self.query(add)

    def list_streams(self, settings):
        return [StreamConfig(name=self.topic, subjects=[self.topic], **settings)]

    def configure_consumer(self, group, **settings):
        return ConsumerConfig(durable_name=group, **settings)

    def recreate_consumer(self):
        policy = "new" if self.retention == "limits" else "all"
        self.query(lambda js: js.delete_consumer(self.stream, GROUPS[0]))
        self.query(lambda js: js.add_consumer(self.stream, self.configure_consumer(GROUPS[0], deliver_policy=policy)))

    def purge(self):
        self.query(lambda js: js.purge_stream(self.stream))

    def overflow(self):
        self._update(max_msgs=LIMIT)
        self.fill([f"live-{number}" for number in range(LIMIT)])

    def expire(self):
        self._update(max_age=0.1, duplicate_window=0.1)
        worlds.wait_until(lambda: not self.query(lambda js: js.stream_info(self.stream)).state.messages)
        self._update(max_age=0)

    def _update(self, **settings):
        config = self.query(lambda js: js.stream_info(self.stream)).config
        self.query(lambda js: js.update_stream(config, **settings))

    def put(self, place, body, headers, key=None):
        self.query(lambda js: js.publish(place, body, headers=headers))

    def take(self, group, handle):
        async def fetch(js):
            subscription = await js.pull_subscribe_bind(group, self.stream)
            messages = []
            with suppress(NoMessage, TimeoutError):
                if (await subscription.consumer_info()).num_pending:
                    messages = await subscription.fetch(100, timeout=1)
            for message in messages:
                await message.ack_sync()
            return messages

        for message in self.query(fetch):
            handle(message.data, message.headers)


class DeletingNatsStream(NatsStream):
    """It deletes what its consumers have acknowledged."""

    retention = "interest"
    limits = {"max_bytes": 700}


class RefusingNatsStream(DeletingNatsStream):
    limits = {"max_msgs": LIMIT, "discard": "new"}


class NatsWorkQueue(NatsStream):
    retention = "workqueue"


class SharedNatsWorkQueue(NatsWorkQueue):
    """Another consumer takes the messages of another subject."""

    def list_streams(self, settings):
        return [StreamConfig(name=self.topic, subjects=[self.topic, f"{self.topic}other"], **settings)]

    def configure_consumer(self, group, **settings):
        subject = self.topic if group == GROUPS[0] else f"{self.topic}other"
        return ConsumerConfig(durable_name=group, filter_subject=subject, **settings)

    def create(self, groups=GROUPS[:2], **options):
        super().create(groups, **options)

    def publish(self, name, key=None):
        self.put(f"{self.topic}other", build_body("other"), {"message_id": "other"})
        assert self.receive(GROUPS[1]) == ["other"]
        super().publish(name)


class SharedNatsInterestStream(SharedNatsWorkQueue):
    retention = "interest"


class SourcingNatsStream(NatsStream):
    """The consumers read a copy of the stream that has the subject."""

    @property
    def stream(self):
        return f"{self.topic}copy"

    def list_streams(self, settings):
        copy = StreamConfig(name=self.stream, sources=[StreamSource(self.topic)], **settings)
        return [*super().list_streams({}), copy]

    def take(self, group, handle):
        async def is_copied(js):
            origin, copy = await js.stream_info(self.topic), await js.stream_info(self.stream)
            return origin.state.last_seq == copy.state.last_seq

        worlds.wait_until(lambda: self.query(is_copied))
        super().take(group, handle)


class MirroringNatsStream(SourcingNatsStream):
    def list_streams(self, settings):
        origin = StreamConfig(name=self.topic, subjects=[self.topic])
        between = StreamConfig(name=f"{self.topic}between", sources=[StreamSource(self.topic)])
        return [
            origin,
            between,
            StreamConfig(name=self.stream, mirror=StreamSource(f"{self.topic}between"), **settings),
        ]


class KafkaTopic(Destination):
    broker, run = "kafka", staticmethod(run_kafka)
    when_full = "unknown"
    has_latest_values = True

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        admin: Any = confluent_kafka.admin
        self.settings: Any = {"bootstrap.servers": self.server.url, "log_level": 0}
        config = {"cleanup.policy": "compact" if keeps_latest else "delete"}
        if is_limited:
            config["retention.bytes"] = "1000"
        client = admin.AdminClient(self.settings)
        topics = [admin.NewTopic(self.topic, 1, config=config), admin.NewTopic(self.dead, 1)]
        for creation in client.create_topics(topics).values():
            creation.result(30)
        for group in groups:
            self.take(group, None)

    def put(self, place, body, headers, key=None):
        producer = confluent_kafka.Producer(self.settings)
        producer.produce(place, body, key or uuid4().hex, headers=headers)
        assert producer.flush(30) == 0

    def take(self, group, handle):
        consumer = confluent_kafka.Consumer(self.settings | {"group.id": group, "enable.auto.commit": False})
        partition = confluent_kafka.TopicPartition(self.topic, 0)
        start = max(0, consumer.committed([partition], 30)[0].offset)
        end = consumer.get_watermark_offsets(partition, 30)[1]
        if start < end:
            consumer.assign([confluent_kafka.TopicPartition(self.topic, 0, start)])
            for record in consumer.consume(end - start, 30):
                handle(record.value(), dict(record.headers() or ()))
        consumer.commit(offsets=[confluent_kafka.TopicPartition(self.topic, 0, end)], asynchronous=False)
        consumer.close()

    def run_consumer(self, consumer, database, handler, stopping):
        consumer.run_kafka(self.settings, database, handler)


def has_statistics(queue):
    return any(sample["sample"] for sample in queue.get("reductions_details", {}).get("samples", ()))


class ClassicQueue(Destination):
    """Each group has a queue behind an exchange, and what a queue drops becomes a dead letter."""

    broker, run = "rabbitmq", staticmethod(run_rabbitmq)
    kind = "classic"
    limits: dict[str, Any] = {"x-max-length": LIMIT}
    source_fields = {"mode": "consume", "place_kind": "classic", "topic_kind": "exchange"}

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        self.reconnect()
        self.channel.exchange_declare(self.topic, "fanout", durable=True)
        self.channel.queue_declare(self.dead, durable=True)
        arguments = {"x-queue-type": self.kind, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.dead}
        for group in groups:
            queue = f"{self.topic}.{group}"
            self.channel.queue_declare(queue, durable=True, arguments=arguments | (self.limits if is_limited else {}))
            self.channel.queue_bind(queue, self.topic)
            self._wait_for(queue, lambda settings: "effective_policy_definition" in settings)

    def settle(self):
        """RabbitMQ's statistics begin some seconds after a queue."""
        self._wait_for(f"{self.topic}.{GROUPS[0]}", has_statistics)
        self.close()

    def _wait_for(self, queue, is_shown):
        login = urlsplit(self.server.url)
        url = f"{self.server.management_url}/api/queues/%2F/{queue}?data_rates_age=5&data_rates_incr=5"
        with httpx.Client(auth=(str(login.username), str(login.password)), trust_env=False) as client:
            worlds.wait_until(lambda: is_shown(client.get(url).json()))

    def reconnect(self):
        self.world = worlds.ClassicWorld(self.server.url)
        self.channel = self.world.connection.channel()
        self.channel.confirm_delivery()

    def put(self, place, body, headers, key=None):
        headers = dict(headers)
        properties = pika.BasicProperties(message_id=headers.pop("message_id"), headers=headers, delivery_mode=2)
        if ORIGIN in headers and self.source_fields["topic_kind"] == "exchange":
            headers["x-registry-queue"] = f"{self.topic}.{headers[GROUP]}"
        is_exchange = place == self.topic and self.source_fields["topic_kind"] == "exchange"
        self.channel.basic_publish(place if is_exchange else "", place, body, properties)

    def take(self, group, handle):
        while (delivery := self.channel.basic_get(f"{self.topic}.{group}"))[0]:
            method, properties, body = delivery
            handle(body, properties.headers)
            self.channel.basic_ack(method.delivery_tag)

    def close(self):
        self.world.close()

    def subscribe(self, group):
        return Subscription(self.topic, queue=f"{self.topic}.{group}")

    def run_consumer(self, consumer, database, handler, stopping):
        consumer.run_rabbitmq(self.server.url, database, handler)


class QuorumQueue(ClassicQueue):
    kind = "quorum"
    limits = {"x-max-length-bytes": LIMIT * len(build_body(""))}


class RabbitStream(ClassicQueue):
    when_full = "unknown"
    shows_what_was_taken = False
    source_fields = ClassicQueue.source_fields | {"topic_kind": "stream"}
    subscribe, run_consumer = Destination.subscribe, Destination.run_consumer

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        super().reconnect()
        self.offsets = dict.fromkeys(groups, 0)
        self.channel.queue_declare(self.dead, durable=True)
        arguments = {"x-queue-type": "stream"} | ({"x-max-length-bytes": 1_000} if is_limited else {})
        self.channel.queue_declare(self.topic, durable=True, arguments=arguments)

    def settle(self):
        """RabbitMQ writes a new stream's name to disk a little later."""
        self.close()
        time.sleep(3)

    def reconnect(self):
        """A stream starts later than its server."""
        super().reconnect()
        worlds.wait_until(self._exists)

    def _exists(self):
        try:
            self.world.connection.channel().queue_declare(self.topic, passive=True)
        except pika.exceptions.ChannelClosedByBroker:
            return False
        return True

    def put(self, place, body, headers, key=None):
        """Each consumer's thread needs a connection of its own."""
        with self._connect() as channel:
            headers = {name: text for name, text in headers.items() if name != "x-stream-offset"}
            properties = pika.BasicProperties(message_id=headers.pop("message_id"), headers=headers, delivery_mode=2)
            channel.basic_publish("", place, body, properties)

    def take(self, group, handle):
        with self._connect() as channel:
            channel.basic_qos(prefetch_count=100)
            start = {"x-stream-offset": self.offsets[group]}
            for method, properties, body in channel.consume(self.topic, arguments=start, inactivity_timeout=0.5):
                if method is None:
                    break
                self.offsets[group] = properties.headers["x-stream-offset"] + 1
                handle(body, properties.headers | {"message_id": properties.message_id})

    @contextmanager
    def _connect(self):
        world = worlds.ClassicWorld(self.server.url)
        channel = world.connection.channel()
        channel.confirm_delivery()
        yield channel
        world.close()


class SqsQueue(Destination):
    broker, run = "sqs", staticmethod(run_sqs)
    groups = GROUPS[:1]
    when_full = "never"
    source_fields = {"mode": "consume"}

    def create(self, groups=GROUPS[:1], *, is_limited=False, keeps_latest=False):
        self.client = worlds.SqsWorld(self.server.url).client
        self.urls = {}
        for name in (self.topic, self.dead):
            queue = self.client.create_queue(QueueName=name, Attributes={"VisibilityTimeout": "1"})
            self.urls[name] = queue["QueueUrl"]

    def reconnect(self):
        """The mock keeps nothing. It tells the time of a queue's creation in whole seconds."""
        time.sleep(1)
        self.create()

    def put(self, place, body, headers, key=None):
        attributes = {name: {"DataType": "String", "StringValue": text} for name, text in headers.items()}
        self.client.send_message(QueueUrl=self.urls[place], MessageBody=body.decode(), MessageAttributes=attributes)

    def take(self, group, handle):
        options = {"QueueUrl": self.urls[self.topic], "MessageAttributeNames": ["All"], "VisibilityTimeout": 60}
        while messages := self.client.receive_message(**options).get("Messages"):
            [message] = messages
            headers = {name: value["StringValue"] for name, value in message["MessageAttributes"].items()}
            handle(message["Body"].encode(), headers)
            self.client.delete_message(QueueUrl=self.urls[self.topic], ReceiptHandle=message["ReceiptHandle"])


DESTINATIONS = {
    "redis": RedisStream,
    "redis-deleting": DeletingRedisStream,
    "nats": NatsStream,
    "nats-deleting": DeletingNatsStream,
    "nats-refusing": RefusingNatsStream,
    "kafka": KafkaTopic,
    "rabbitmq-classic": ClassicQueue,
    "rabbitmq-quorum": QuorumQueue,
    "rabbitmq-stream": RabbitStream,
    "sqs": SqsQueue,
}
NATS_COPIES = (SourcingNatsStream, MirroringNatsStream)
_MISHAPS_BY_CLASS = {
    RedisStream: ("skip", "recreate_consumer"),
    DeletingRedisStream: ("skip", "delete_in_other_group"),
    NatsStream: ("recreate_consumer",),
    DeletingNatsStream: ("recreate_consumer", "purge"),
    NatsWorkQueue: ("overflow", "expire", "purge"),
    SharedNatsWorkQueue: ("purge",),
}
MISHAPS = [(kind, mishap) for kind, mishaps in _MISHAPS_BY_CLASS.items() for mishap in ("", *mishaps)]
"""The methods that make a stopped consumer miss the messages that wait for it, and "" for none."""
MISHAPS.append((SharedNatsInterestStream, "purge"))
