"""The brokers of a trial, each with dead letters and the topic to which they are sent back. Confirmed messages survive
a kill.
"""

import json
import time
from collections.abc import Iterator
from contextlib import closing, suppress
from pathlib import Path
from typing import Any

import amqp
import pika
import redis

from server.launching.embedded import Valkey
from server.places import get_socket_folder
from tests.registry.dead_letters.brokers.servers import RabbitMQ

TOPIC, DEAD = "orders.events", "orders.events.dead"
TWINS = b'{"note": "the same"}'
"""The body of identical messages without an ID. Each of them must still be processed once."""
PROBE = "probe-"
"""The ID prefix of test messages that aren't dead letters. Their arrival is recorded, but they have no effect."""
PER_KEY = 3
"""This many consecutive messages belong to one order, and must stay in sequence."""
CHUNK = 500
PERSIST_DELAY_S = 5
"""RabbitMQ 3.10 saves its list of quorum queues with this delay. If it is killed earlier, it forgets new queues."""


def generate_letters(count: int, twins: int) -> Iterator[tuple[str, bytes]]:
    """Yield the ID and body of each message, with the identical ones spread among the others."""
    every = max(1, count // max(1, twins))
    for number in range(count):
        yield f"evt-{number}", json.dumps({"orderId": f"o-{number // PER_KEY}", "number": number}).encode()
        if number % every == 0 and number // every < twins:
            yield "", TWINS


class World:
    """A broker for a trial, with a place for dead letters and a topic."""

    broker = ""
    mode = "cursor"
    kinds = ("", "")
    """The kinds of the place with the dead letters and of the topic."""
    address = ""
    """The broker's URL, without the password."""
    login = ""

    def start(self) -> None:
        raise NotImplementedError

    def kill(self) -> None:
        raise NotImplementedError

    def stop(self) -> None:
        raise NotImplementedError

    def fill(self, count: int, twins: int) -> None:
        """Create the queues, and fill the first with dead letters."""
        raise NotImplementedError

    def get_consumer_args(self) -> tuple[str, ...]:
        """Return the arguments for the consumer."""
        raise NotImplementedError


class RedisWorld(World):
    broker = "redis-streams"

    def __init__(self, state: Path, _: RabbitMQ) -> None:
        self.server = Valkey(
            state / "valkey",
            # The registry only connects to sockets in the same folder as its own.
            get_socket_folder(state.parent),
            state / "valkey.log",
            options=("--appendonly", "yes", "--appendfsync", "always"),
        )
        self.address = self.server.url

    def start(self) -> None:
        self.server.start()

    def kill(self) -> None:
        assert self.server.process
        self.server.process.kill()
        self.server.process.wait()

    def stop(self) -> None:
        self.server.stop()

    def fill(self, count: int, twins: int) -> None:
        with redis.Redis.from_url(self.server.url) as client, client.pipeline(transaction=False) as pipe:
            client.xgroup_create(TOPIC, "payers", mkstream=True)
            for name, body in generate_letters(count, twins):
                pipe.xadd(DEAD, {"body": body, **({"message-id": name} if name else {})})
                if len(pipe) >= CHUNK:
                    pipe.execute()
            pipe.execute()

    def get_consumer_args(self) -> tuple[str, ...]:
        return ("redis", self.server.url)


class RabbitWorld(World):
    """Two queues on a RabbitMQ server that all trials share, because it starts slowly."""

    broker = "rabbitmq"
    persisted_at = 0.0

    def __init__(self, _: Path, server: RabbitMQ) -> None:
        self.server = server
        self.address = f"amqp://127.0.0.1:{self.server.port}/"
        self.login = f"tests:{self.server.password}"

    def start(self) -> None:
        if not self.server.process or self.server.process.poll() is not None:
            self.server.start()

    def kill(self) -> None:
        time.sleep(max(0.0, self.persisted_at - time.monotonic()))
        self.server.kill()

    def stop(self) -> None:
        with closing(pika.BlockingConnection(pika.URLParameters(self.server.url))) as connection:
            for name in (TOPIC, DEAD):
                connection.channel().queue_delete(name)

    def fill(self, count: int, twins: int) -> None:
        dead, topic = self.kinds
        with closing(pika.BlockingConnection(pika.URLParameters(self.server.url + "?heartbeat=0"))) as connection:
            channel = connection.channel()
            channel.queue_declare(DEAD, durable=True, arguments={"x-queue-type": dead})
            # Deliver nothing to the next consumer until the messages of a killed one are returned. Otherwise the broker
            # would change their order.
            alone = {"x-queue-type": topic, "x-single-active-consumer": True}
            channel.queue_declare(TOPIC, durable=True, arguments=alone)
            self.persisted_at = time.monotonic() + PERSIST_DELAY_S
            for name, body in generate_letters(count, twins):
                channel.basic_publish("", DEAD, body, pika.BasicProperties(message_id=name or None, delivery_mode=2))
            # Wait until the last message is stored. The others are then stored as well, because a queue keeps the
            # order.
            while channel.queue_declare(DEAD, passive=True).method.message_count < count + twins and dead == "quorum":
                time.sleep(0.05)

    def get_consumer_args(self) -> tuple[str, ...]:
        return ("rabbitmq", self.server.url)


class QuorumWorld(RabbitWorld):
    mode = "consume"
    kinds = ("quorum", "quorum")


class StreamWorld(RabbitWorld):
    kinds = ("stream", "quorum")


WORLDS = {"redis": RedisWorld, "quorum": QuorumWorld, "stream": StreamWorld}


def iter_arrivals(kind: str, url: str, name: str) -> Iterator[tuple[str, str, bytes, Any]]:
    """Yield the messages in the topic as (message ID, attempt, body, acknowledge). Each is repeated until it is
    acknowledged.
    """
    return _read_redis(url, name) if kind == "redis" else _read_rabbitmq(url)


def _read_redis(url: str, name: str) -> Iterator[tuple[str, str, bytes, Any]]:
    with redis.Redis.from_url(url) as client:
        while True:
            # There is only one consumer at a time, so first process what the previous one didn't acknowledge.
            reclaimed: Any = client.xautoclaim(TOPIC, "payers", name, 0, count=50)[1]
            fresh: Any = reclaimed or client.xreadgroup("payers", name, {TOPIC: ">"}, count=50, block=100)
            for position, fields in reclaimed or (fresh[0][1] if fresh else ()):

                def acknowledge(position: Any = position) -> None:
                    client.xack(TOPIC, "payers", position)

                yield (
                    fields[b"message-id"].decode(),
                    fields[b"x-registry-attempt"].decode(),
                    fields[b"body"],
                    acknowledge,
                )


def _read_rabbitmq(url: str) -> Iterator[tuple[str, str, bytes, Any]]:
    with closing(pika.BlockingConnection(pika.URLParameters(url + "?heartbeat=0"))) as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=50)
        for method, properties, body in channel.consume(TOPIC):
            assert method and properties and properties.headers and properties.message_id

            def acknowledge(tag: Any = method.delivery_tag) -> None:
                channel.basic_ack(tag)

            yield properties.message_id, str(properties.headers["x-registry-attempt"]), body, acknowledge


def probe(name: str, kind: str, url: str) -> bool:
    """Append a test message to the topic: a consumer that has received it has received everything before it. Return
    whether this succeeded.

    The broker's message count isn't reliable, because a busy quorum queue can report that it is empty.
    """
    with suppress(redis.RedisError, pika.exceptions.AMQPError, amqp.AMQPError, OSError):
        if kind == "redis":
            with redis.Redis.from_url(url) as client:
                client.xadd(TOPIC, {"body": b"", "message-id": name, "x-registry-attempt": ""})
        else:
            with closing(pika.BlockingConnection(pika.URLParameters(url))) as connection:
                channel = connection.channel()
                channel.confirm_delivery()
                properties = pika.BasicProperties(message_id=name, headers={"x-registry-attempt": ""}, delivery_mode=2)
                channel.basic_publish("", TOPIC, b"", properties, mandatory=True)
        return True
    return False
