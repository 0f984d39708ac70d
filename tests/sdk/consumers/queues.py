"""One consumer's connection to a broker. What it hasn't acknowledged is delivered again after `reconnect`."""

from dataclasses import dataclass
from typing import Any

import pika
import redis


@dataclass
class Message:
    queue: str
    event: str
    headers: dict[str, str]
    receipt: Any


class RabbitQueues:
    def __init__(self, url, prefix, member):
        self.url, self.prefix = url, prefix
        self.connect()

    def connect(self):
        self.connection = pika.BlockingConnection(pika.URLParameters(self.url))
        self.channel = self.connection.channel()
        self.channel.confirm_delivery()

    def declare(self, queue):
        self.channel.queue_declare(self.prefix + queue, durable=True)

    def publish(self, queue, event, headers):
        self.channel.basic_publish(
            "", self.prefix + queue, event, pika.BasicProperties(headers=headers), mandatory=True
        )

    def receive(self, queue):
        delivery, properties, body = self.channel.basic_get(self.prefix + queue)
        return delivery and Message(queue, body.decode(), properties.headers or {}, delivery.delivery_tag)

    def acknowledge(self, message):
        self.channel.basic_ack(message.receipt)

    def reconnect(self):
        self.close()
        self.connect()

    def close(self):
        self.connection.close()


class RedisQueues:
    def __init__(self, url, prefix, member):
        self.client: Any = redis.Redis.from_url(url, decode_responses=True)
        self.prefix, self.member = prefix, member

    def declare(self, queue):
        self.client.xgroup_create(self.prefix + queue, "billing", mkstream=True)

    def publish(self, queue, event, headers):
        self.client.xadd(self.prefix + queue, {"body": event, **headers})

    def receive(self, queue):
        for start in ("0", ">"):
            for _, entries in self.client.xreadgroup("billing", self.member, {self.prefix + queue: start}, count=1):
                for position, fields in entries:
                    return Message(queue, fields.pop("body"), fields, position)
        return None

    def acknowledge(self, message):
        self.client.xack(self.prefix + message.queue, "billing", message.receipt)

    def reconnect(self):
        self.client.connection_pool.disconnect()

    def close(self):
        self.client.close()
