"""A redrive beside a consumer that declares its wait queues only when it needs them, as Symfony Messenger and Laravel
do. The judge is the consumer's own table of what it processed.
"""

import time
from collections import Counter
from contextlib import closing

import pika
import pytest

from registry.dead_letters import destinations
from registry.dead_letters.brokers.rabbitmq import RabbitMQ
from registry.dead_letters.collection import collecting
from registry.models import DeadLetterSource, Environment
from tests import letters
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]

INVOICES = [f"invoice-{number}" for number in range(8)]
STILL_BROKEN = INVOICES[0]


class Consumer:
    """Tries each invoice once more after each delay, and then parks it."""

    def __init__(self, channel, queue, *, delays_ms, wait_exchange, keeps_history):
        self.channel, self.queue, self.dead = channel, queue, f"{queue}.failed"
        self.wait_queues = {f"{queue}.delay.{delay_ms}": delay_ms for delay_ms in delays_ms}
        self.wait_exchange, self.keeps_history = wait_exchange, keeps_history
        self.broken = set(INVOICES)
        self.tries: Counter[bytes] = Counter()
        self.processed: Counter[str] = Counter()
        channel.queue_declare(queue, durable=True)
        channel.queue_declare(self.dead, durable=True)

    def work(self):
        while (delivery := self.channel.basic_get(self.queue, auto_ack=True))[0]:
            _, properties, body = delivery
            if body.decode() in self.broken:
                self.fail(body, properties)
            else:
                self.processed[body.decode()] += 1

    def fail(self, body, properties):
        remaining = list(self.wait_queues)[self.tries[body] :]
        self.tries[body] += 1
        if remaining:
            self.declare_wait_queue(remaining[0])
            self.channel.basic_publish(self.wait_exchange, remaining[0], body, properties)
            return
        del self.tries[body]
        if not self.keeps_history:
            [last_wait, *_] = properties.headers["x-death"]
            properties.headers = {"x-original-exchange": "amq.direct", "x-original-routingKey": last_wait["queue"]}
        self.channel.basic_publish("", self.dead, body, properties)

    def declare_wait_queue(self, name):
        way_back = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.queue}
        self.channel.queue_declare(name, durable=True, arguments={"x-message-ttl": self.wait_queues[name], **way_back})
        if self.wait_exchange:
            self.channel.queue_bind(name, self.wait_exchange, name)

    def work_until_idle(self):
        """Work off every wait, and then drop the wait queues, as their `x-expires` would."""
        deadline = time.monotonic() + 20
        idle_rounds = 0
        while idle_rounds < 5:
            assert time.monotonic() < deadline
            before = self.processed.total()
            self.work()
            is_idle = not self.tries and self.processed.total() == before
            idle_rounds = idle_rounds + 1 if is_idle else 0
            time.sleep(0.05)
        for name in self.wait_queues:
            self.channel.queue_delete(name)


@pytest.fixture
def queue():
    return worlds.generate_name().replace(".", "-")


@pytest.fixture
def design_document(queue):
    return redriving.build_document(queue)


@pytest.fixture
def channel(urls):
    with closing(worlds.ClassicWorld(urls[servers.run_rabbitmq])) as world:
        channel = world.connection.channel()
        channel.confirm_delivery()
        yield channel


@pytest.fixture
def park(approved, oncall, cora, urls, monkeypatch):
    """Let every invoice fail, and collect the dead letters."""

    def park_invoices(consumer):
        for invoice in INVOICES:
            consumer.channel.basic_publish("", consumer.queue, invoice, pika.BasicProperties(message_id=invoice))
        consumer.work_until_idle()
        login, _, host = urls[servers.run_rabbitmq].removeprefix("amqp://").partition("@")
        monkeypatch.setenv("BROKER_TESTS", login)
        production = Environment.objects.get(slug="production")
        broker = letters.create_broker(
            production, kind="rabbitmq", url=f"amqp://{host}", credentials="env:BROKER_TESTS"
        )
        kinds = {"topic_kind": "classic", "place_kind": "classic", "mode": "consume"}
        source = letters.create_source(approved, broker, by=oncall, topic=consumer.queue, place=consumer.dead, **kinds)
        for name in consumer.wait_queues:
            destinations.add(source, topic=consumer.queue, topic_kind="classic", origin=name, by=cora)
        worlds.wait_until(lambda: collecting.collect(source.pk) is not None and source.letters.count() == len(INVOICES))
        DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
        consumer.broken = {STILL_BROKEN}
        return source

    return park_invoices


def redrive_and_judge(source, consumer, oncall):
    job = redriving.drive(redriving.start_redrive(source, by=oncall))
    assert job.state == "finished", (job.trouble, job.paused_because)
    consumer.work_until_idle()
    assert consumer.processed == dict.fromkeys(INVOICES[1:], 1)


@pytest.mark.parametrize("delays_ms", [(20,), (10, 20)])
@pytest.mark.parametrize("wait_exchange", ["amq.direct", ""])
def test_a_wait_queue_in_the_history_gets_no_copy(channel, queue, park, oncall, monkeypatch, delays_ms, wait_exchange):
    consumer = Consumer(channel, queue, delays_ms=delays_ms, wait_exchange=wait_exchange, keeps_history=True)
    source = park(consumer)
    publish = RabbitMQ._publish

    def publish_beside_retries(broker, *arguments):
        """The wait queues exist only at the worst moment: after the registry has asked for them."""
        for name in consumer.wait_queues:
            consumer.declare_wait_queue(name)
        outcome = publish(broker, *arguments)
        consumer.work_until_idle()
        return outcome

    monkeypatch.setattr(RabbitMQ, "_publish", publish_beside_retries)
    redrive_and_judge(source, consumer, oncall)


def test_a_queue_that_is_declared_during_the_redrive_gets_no_copy(channel, queue, park, oncall, monkeypatch):
    consumer = Consumer(channel, queue, delays_ms=(20,), wait_exchange="amq.direct", keeps_history=False)
    source = park(consumer)
    send = RabbitMQ.send

    def send_and_consume(broker, message):
        outcome = send(broker, message)
        if message.body.decode() == INVOICES[3]:
            consumer.work()
        return outcome

    monkeypatch.setattr(RabbitMQ, "send", send_and_consume)
    redrive_and_judge(source, consumer, oncall)
