"""What RabbitMQ can show about a retry, and what it can't. The test itself is the consumer."""

from contextlib import closing
from datetime import timedelta
from urllib.parse import urlsplit

import httpx
import pytest

from registry.dead_letters.brokers import rabbitmq_receipts
from registry.dead_letters.connecting import connections
from registry.dead_letters.redrives import consumption, results
from registry.models import Broker, DeadLetter, DeadLetterSource, RedriveAttempt, RedriveItem
from tests.console.browsing import text
from tests.registry.dead_letters.brokers import on_call, servers, worlds
from tests.registry.dead_letters.brokers.on_call import founder as founder

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]


class Shop:
    """A queue behind an exchange, whose dead letters are routed by their own key."""

    def __init__(self, browser, world, management_url):
        self.browser, self.url, self.management_url = browser, world.url, management_url
        self.name = worlds.generate_name().replace(".dead", "")
        self.queue, self.channel = f"{self.name}.billing", world.connection.channel()
        self.channel.confirm_delivery()
        self.declare(f"{self.name}.dlq", f"{self.name}.dlx")
        self.declare(self.queue, self.name, {"x-dead-letter-exchange": f"{self.name}.dlx"})

    def declare(self, queue, exchange, arguments=None):
        self.channel.exchange_declare(exchange, durable=True)
        self.channel.queue_declare(queue, durable=True, arguments=arguments)
        self.channel.queue_bind(queue, exchange, self.name)

    def receive(self):
        deliveries = []
        while delivery := self.channel.basic_get(self.queue)[0]:
            deliveries.append(delivery)
        return deliveries

    def fail(self, count=3):
        for number in range(count):
            self.channel.basic_publish(self.name, self.name, f"A-{number}")
        self.channel.basic_nack(self.receive()[-1].delivery_tag, multiple=True, requeue=False)
        self.take_over(count)

    def take_over(self, count):
        queues = on_call.add_broker(self.browser, self.url, kind="rabbitmq", management_url=self.management_url)
        on_call.submit(
            self.browser, queues, "pick", place=f"{self.name}.dlq", place_kind="classic", team="Shop", act="take_over"
        )
        DeadLetterSource.objects.update(returns_within_seconds=2)
        on_call.work_until(lambda: DeadLetter.objects.count() == count)

    def process_delayed(self, count):
        """RabbitMQ doesn't count a message that comes from a delay queue as published."""
        delay = f"delay.{self.name}"
        self.declare(delay, delay, {"x-message-ttl": 0, "x-dead-letter-exchange": self.name})
        for _ in range(count):
            self.channel.basic_publish(delay, self.name, "delayed")
        on_call.work_until(lambda: self.channel.queue_declare(self.queue, passive=True).method.message_count == count)
        self.channel.basic_ack(self.receive()[-1].delivery_tag, multiple=True)
        broker = Broker.objects.get()
        on_call.work_until(
            lambda: connections.open_management(broker).count_events(self.queue, "ack", seconds_ago=15) == count
        )

    def retry(self):
        dialog = on_call.retry(self.browser)
        on_call.work()
        return dialog

    def manage(self, path, body):
        login = urlsplit(self.url)
        url = f"{self.management_url}/api/{path}"
        httpx.put(url, json=body, auth=(login.username, login.password), trust_env=False).raise_for_status()


@pytest.fixture
def shop(founder, urls):
    url, management_url = urls[servers.run_managed_rabbitmq]
    with closing(worlds.ClassicWorld(url)) as world:
        yield Shop(founder, world, management_url)


def test_message_keeps_its_exchange_and_key_and_some_fail_again(shop):
    shop.fail()
    assert DeadLetterSource.objects.get().depth == 0
    shop.retry()
    first, second, third = shop.receive()
    assert (first.exchange, first.routing_key) == (shop.name, shop.name)
    shop.channel.basic_ack(second.delivery_tag, multiple=True)
    shop.channel.basic_reject(third.delivery_tag, requeue=False)
    on_call.work_until_shown(shop.browser, "2 of 3 taken, and not back")
    assert "1 failed again" in text(on_call.open_retry(shop.browser))


def test_dialog_warns_if_another_key_would_lose_a_second_failure(shop):
    shop.declare(shop.name, shop.name)
    shop.fail()
    dialog = on_call.open_dialog(shop.browser)
    assert "Nothing was sent yet" in text(on_call.submit(shop.browser, dialog, "retry", act="send", warned=""))
    assert "The broker would drop a second failure" in shop.retry()
    shop.channel.basic_nack(shop.receive()[-1].delivery_tag, multiple=True, requeue=False)
    on_call.work_until_shown(shop.browser, "3 of 3 sent, result unknown")
    assert shop.channel.queue_declare(shop.name, passive=True).method.message_count == 3
    assert DeadLetter.objects.count() == len(on_call.list_letters(shop.browser, "uncertain")) == 3


def test_way_back_is_followed_through_a_policy(shop):
    shop.fail()
    shop.manage(
        f"policies/%2F/{shop.name}", {"pattern": shop.queue, "definition": {"dead-letter-routing-key": "other"}}
    )
    on_call.work_until(lambda: "would drop a second failure" in text(on_call.open_dialog(shop.browser)))
    shop.channel.queue_bind(f"{shop.name}.dlq", f"{shop.name}.dlx", "other")
    assert "What the consumer rejects comes back here" in text(on_call.open_dialog(shop.browser))


@pytest.mark.parametrize("accident", ["queue_purge", "queue_delete"])
def test_messages_that_vanish_between_two_checks_are_never_done(shop, monkeypatch, accident):
    monkeypatch.setattr(results, "COUNT_DELAY", timedelta(seconds=1))
    shop.fail()
    shop.retry()
    getattr(shop.channel, accident)(shop.queue)
    shop.declare(shop.queue, shop.name, {"x-dead-letter-exchange": f"{shop.name}.dlx"})
    on_call.work_until(lambda: not consumption.select_unread().exists())
    assert "3 of 3 sent, result unknown" in text(on_call.open_retry(shop.browser))


@pytest.mark.parametrize("uncounted", [0, 3])
def test_acknowledgement_of_a_later_message_does_not_hide_a_purge(shop, monkeypatch, uncounted):
    monkeypatch.setattr(rabbitmq_receipts, "PROMPT_SECONDS", 0)
    monkeypatch.setattr(results, "COUNT_DELAY", timedelta(seconds=20))
    shop.fail(1)
    if uncounted:
        shop.process_delayed(uncounted)
    shop.retry()
    shop.channel.queue_purge(shop.queue)
    shop.channel.basic_publish(shop.name, shop.name, "another order")
    shop.channel.basic_ack(shop.receive()[-1].delivery_tag)
    on_call.work_until(lambda: not consumption.select_unread().exists())
    assert "1 of 1 sent, result unknown" in text(on_call.open_retry(shop.browser))


def test_hung_consumer_holds_back_the_next_wave_until_it_acknowledges(shop):
    shop.fail(60)
    shop.retry()
    [delivery] = shop.receive()
    on_call.work_until_shown(shop.browser, "1 of 60 sent, result unknown")
    assert shop.receive() == []
    shop.channel.basic_ack(delivery.delivery_tag)
    on_call.work_until(lambda: RedriveItem.objects.filter(state="sent").count() == 11)
    assert "1 of 60 taken, and not back" in text(on_call.open_retry(shop.browser))


def test_without_the_management_api_the_result_is_unknown(shop):
    shop.fail()
    Broker.objects.update(management_url="")
    assert "You will have to check the result yourself" in shop.retry()
    assert len(shop.receive()) == 3
    on_call.work_until_shown(shop.browser, "3 of 3 sent, result unknown")


def test_user_with_few_rights_is_told_what_is_missing(shop):
    rights = {"configure": "^$", "write": "^$", "read": f"^{shop.name}\\.(dlq|billing)$"}
    shop.manage(f"users/{shop.name}", {"password": "few-rights", "tags": "management"})
    shop.manage(f"permissions/%2F/{shop.name}", rights)
    administrator_url, shop.url = shop.url, f"amqp://{shop.name}:few-rights@{shop.url.partition('@')[2]}"
    shop.fail()
    page = on_call.submit(shop.browser, on_call.open_dialog(shop.browser), "retry", act="send")
    assert "needs the permission to write to amq.default" in text(page) and not page.redirect_chain
    shop.url = administrator_url
    shop.manage(f"permissions/%2F/{shop.name}", rights | {"write": "^amq\\.default$"})
    shop.retry()
    shop.channel.basic_ack(shop.receive()[-1].delivery_tag, multiple=True)
    on_call.work_until_shown(shop.browser, "3 of 3 taken, and not back")


def test_memory_alarm_causes_a_wait_that_is_named(founder, tmp_path):
    server = servers.RabbitMQ(tmp_path / "rabbitmq")
    try:
        server.start()
        world = worlds.ClassicWorld(server.url)
        shop = Shop(founder, world, "")
        shop.fail()
        world.close()
        server.control("set_vm_memory_high_watermark", "0")
        assert "RabbitMQ blocks publishers" in shop.retry()
        on_call.work_until_shown(founder, "Waiting for the broker. RabbitMQ blocks publishers")
        assert not RedriveAttempt.objects.exists()
        server.control("set_vm_memory_high_watermark", "0.9")
        on_call.work_until_shown(founder, "3 of 3 sent")
        with closing(worlds.ClassicWorld(server.url)) as world:
            shop.channel = world.connection.channel()
            assert len(shop.receive()) == 3
    finally:
        server.stop()


def test_nobody_listens_unless_the_queue_is_polled(shop):
    shop.channel.basic_publish(shop.name, shop.name, "A-1")
    shop.channel.basic_reject(next(shop.channel.consume(shop.queue))[0].delivery_tag, requeue=False)
    shop.channel.cancel()
    shop.take_over(1)
    assert "Nobody is listening" in text(on_call.open_dialog(shop.browser))
    shop.receive()
    on_call.work_until(lambda: "whether the consumer runs" in text(on_call.open_dialog(shop.browser)))


def test_message_is_taken_although_newer_ones_always_wait(shop):
    shop.fail(1)
    shop.retry()
    shop.channel.basic_qos(prefetch_count=1)
    deliveries = shop.channel.consume(shop.queue)
    for _ in range(3):
        shop.channel.basic_publish(shop.name, shop.name, "live")

    def is_taken():
        shop.channel.basic_publish(shop.name, shop.name, "live")
        shop.channel.basic_ack(next(deliveries)[0].delivery_tag)
        return "1 of 1 delivered, watching" in text(on_call.open_retry(shop.browser))

    on_call.work_until(is_taken)


def test_missing_statistics_are_not_zero(founder, tmp_path):
    with (
        servers.run_managed_rabbitmq(tmp_path, "management_agent.disable_metrics_collector = true") as (url, api_url),
        closing(worlds.ClassicWorld(url)) as world,
    ):
        shop = Shop(founder, world, api_url)
        shop.channel.queue_delete(shop.queue)
        policy = {"pattern": shop.queue, "definition": {"dead-letter-exchange": f"{shop.name}.dlx"}}
        shop.manage(f"policies/%2F/{shop.name}", policy)
        shop.declare(shop.queue, shop.name)
        shop.fail(1)
        dialog = shop.retry()
        assert "RabbitMQ collects no statistics" in dialog and "would drop" not in dialog
        shop.channel.basic_ack(next(shop.channel.consume(shop.queue))[0].delivery_tag)
        on_call.work_until_shown(founder, "1 of 1 taken, and not back")
