"""A topic that two groups read, as its producer and an operator see it."""

import signal
from contextlib import closing, contextmanager
from typing import Any
from uuid import uuid4

import confluent_kafka
import pika
import redis
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

POLL_INTERVAL_MS = 6_000
KAFKA_SETTINGS = {
    "max.poll.interval.ms": str(POLL_INTERVAL_MS),
    "session.timeout.ms": "5000",
    "heartbeat.interval.ms": "500",
}
"""Each program gives these to its client, so that a delay can outlast the poll interval, and a kill is soon noticed."""
QUORUM = {"x-queue-type": "quorum"}
ROUTING_KEY = "order.placed"
PATTERNS = {"billing": "order.*", "mailer": "#"}


class Exchange:
    """A topic exchange, with a default quorum queue for each group."""

    kind = "rabbitmq"

    def __init__(self, server):
        self.server, self.url = server, server.url
        self.topic = "orders.${x}#{1}." + uuid4().hex[:8]  # Spring must not evaluate it
        self.dead_letter = f"{self.topic}.dlq"
        self.dead_letters = []
        with self.open_channel() as channel:
            channel.exchange_declare(self.topic, "topic", durable=True)
        for group in PATTERNS:
            self.renew_queue(group)
        self.repair_dead_letter_queue()

    def renew_queue(self, group):
        """RabbitMQ cancels the consumers of the deleted queue, and leaves their channels open."""
        with self.open_channel() as channel:
            channel.queue_delete(self.name_queue(group))
            channel.queue_declare(self.name_queue(group), durable=True, arguments=QUORUM)
            channel.queue_bind(self.name_queue(group), self.topic, PATTERNS[group])

    def name_queue(self, group):
        return f"{group}.{self.topic}"

    @contextmanager
    def open_channel(self):
        with pika.BlockingConnection(pika.URLParameters(self.url)) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            yield channel

    def publish(self, *bodies, headers=None):
        with self.open_channel() as channel:
            for body in bodies:
                properties = pika.BasicProperties(headers=headers, message_id=uuid4().hex, delivery_mode=2)
                channel.basic_publish(self.topic, ROUTING_KEY, body, properties, mandatory=True)

    def read_dead_letters(self):
        with self.open_channel() as channel:
            while (delivery := channel.basic_get(self.dead_letter, auto_ack=True))[0]:
                self.dead_letters.append((delivery[2].decode(), delivery[1].headers))
        return self.dead_letters

    def break_dead_letter_queue(self):
        with self.open_channel() as channel:
            channel.queue_delete(self.dead_letter)

    def repair_dead_letter_queue(self):
        with self.open_channel() as channel:
            channel.queue_declare(self.dead_letter, durable=True, arguments=QUORUM)

    def restart(self):
        self.server.restart(signal.SIGTERM)


class Stream:
    kind = "redis-streams"

    def __init__(self, server):
        self.server, self.url = server, server.url
        self.topic, self.dead_letter = "orders", "orders.dlq"
        self.client: Any = redis.Redis.from_url(self.url, decode_responses=True)

    def name_queue(self, group):
        return self.topic

    def publish(self, *bodies, headers=None):
        for body in bodies:
            self.client.xadd(self.topic, {"body": body, **(headers or {})})

    def read_dead_letters(self):
        return [(fields.pop("body"), fields) for _, fields in self.client.xrange(self.dead_letter)]

    def break_dead_letter_queue(self):
        self.client.set(self.dead_letter, "not a stream")

    def repair_dead_letter_queue(self):
        self.client.delete(self.dead_letter)

    def restart(self):
        self.client.connection_pool.disconnect()
        self.server.stop()
        self.server.start()


class PartitionedTopic:
    """A topic of Kafka with three partitions. The broker creates no topic by itself."""

    kind = "kafka"

    def __init__(self, server):
        self.server, self.url = server, server.url
        self.topic = f"orders.{uuid4().hex[:8]}"
        self.dead_letter = f"{self.topic}.dlq"
        self.settings = {"bootstrap.servers": self.url, "log_level": 0}
        self.admin, self.producer = AdminClient(self.settings), confluent_kafka.Producer(self.settings)
        self.admin.create_topics([NewTopic(self.topic, 3)])[self.topic].result()
        self.repair_dead_letter_queue()

    def name_queue(self, group):
        return self.topic

    def add_topic(self):
        topic = f"{self.topic}.added"
        self.admin.create_topics([NewTopic(topic, 3)])[topic].result()
        return topic

    def compact(self):
        admin: Any = confluent_kafka.admin
        policy = admin.ConfigEntry("cleanup.policy", "compact", incremental_operation=admin.AlterConfigOpType.SET)
        topic = admin.ConfigResource(admin.ResourceType.TOPIC, self.topic, incremental_configs=[policy])
        self.admin.incremental_alter_configs([topic])[topic].result()

    def publish(self, *bodies, headers=None, key="north", partition=1, topic=None, timestamp_ms=0):
        errors = []
        options = {"headers": headers, "timestamp": timestamp_ms, "on_delivery": lambda error, _: errors.append(error)}
        for body in bodies:
            self.producer.produce(topic or self.topic, body, key, partition, **options)
        self.producer.flush(60)
        assert errors == [None] * len(bodies)

    def publish_in_transaction(self, *bodies, commits):
        producer = confluent_kafka.Producer(self.settings | {"transactional.id": self.topic})
        producer.init_transactions(60)
        producer.begin_transaction()
        for body in bodies:
            producer.produce(self.topic, body, partition=1)
        assert producer.flush(60) == 0
        if commits:
            producer.commit_transaction(60)
        else:
            producer.abort_transaction(60)

    def is_dead_letter_compressed(self):
        """Clients don't tell, so this reads the attributes of the first batch in Kafka's own file."""
        [segment] = self.server.home.glob(f"**/{self.dead_letter}-0/*.log")
        return bool(segment.read_bytes()[22] & 0b111)

    def publish_compressed(self, body):
        producer = confluent_kafka.Producer(self.settings | {"compression.type": "gzip", "message.max.bytes": 10**7})
        producer.produce(self.topic, body)
        assert producer.flush(60) == 0

    def read_dead_records(self):
        settings = self.settings | {"group.id": "operator", "enable.partition.eof": True, "fetch.wait.max.ms": 10}
        records = []
        with closing(confluent_kafka.Consumer(settings)) as consumer:
            consumer.assign([confluent_kafka.TopicPartition(self.dead_letter, 0, confluent_kafka.OFFSET_BEGINNING)])
            while (record := consumer.poll(5)) is not None and not record.error():
                records.append(record)
        return records

    def read_dead_letters(self):
        letters = []
        for record in self.read_dead_records():
            letters.append((record.value().decode(), {name: text.decode() for name, text in record.headers()}))
        return letters

    def read_committed_offset(self, group, partition):
        with closing(confluent_kafka.Consumer(self.settings | {"group.id": group})) as consumer:
            try:
                [position] = consumer.committed([confluent_kafka.TopicPartition(self.topic, partition)], 30)
            except confluent_kafka.KafkaException as error:
                # A new broker only gets a coordinator when its first group asks for one.
                if error.args[0].code() != confluent_kafka.KafkaError.NOT_COORDINATOR:
                    raise
                return None
        return max(0, position.offset)

    def count_members(self, group):
        """Only those that read a partition of this topic."""
        members = self.admin.describe_consumer_groups([group])[group].result().members
        return sum(any(own.topic == self.topic for own in member.assignment.topic_partitions) for member in members)

    def break_dead_letter_queue(self):
        self.admin.delete_topics([self.dead_letter])[self.dead_letter].result()

    def repair_dead_letter_queue(self):
        self.admin.create_topics([NewTopic(self.dead_letter, 1)])[self.dead_letter].result()

    def restart(self):
        self.server.restart(signal.SIGTERM)
