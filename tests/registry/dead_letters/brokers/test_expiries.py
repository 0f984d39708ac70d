"""RabbitMQ writes the same header for a message that expired into a dead-letter queue, and for one that only waited for
its next try. The judge is what the consumer and the broker really did.
"""

import json
import time
from contextlib import closing
from typing import Any

import pika
import pytest
from bs4 import BeautifulSoup
from django.urls import reverse

from registry.dead_letters.collection import refreshing
from registry.models import Broker, DeadLetter, DeadLetterGroup, DeadLetterSource
from tests import background
from tests.console.browsing import text
from tests.registry.dead_letters.brokers import on_call, servers, worlds
from tests.registry.dead_letters.brokers.on_call import founder as founder

pytestmark = pytest.mark.brokers

COUNT = 3


class Refunds:
    """A consumer's queue, its wait queue and its dead-letter queue."""

    def __init__(self, channel, url, management_url):
        self.channel, self.url, self.management_url = channel, url, management_url
        self.queue = worlds.generate_name().replace(".dead", "").replace(".", "-")
        self.wait, self.dead = f"{self.queue}.later", f"{self.queue}.parked"
        self.declare(self.dead)

    def declare(self, queue, *, leads_to="", ttl_ms=None, kind="classic"):
        arguments = {"x-queue-type": kind}
        if leads_to:
            arguments |= {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": leads_to}
        if ttl_ms is not None:
            arguments["x-message-ttl"] = ttl_ms
        self.channel.queue_declare(queue, durable=True, arguments=arguments)

    def publish(self, key, exchange="", **properties):
        for number in range(COUNT):
            message = pika.BasicProperties(message_id=f"{key}-{number}", **properties)
            self.channel.basic_publish(exchange, key, json.dumps({"refund": number}), message)

    def receive(self):
        deadline = time.monotonic() + 20
        deliveries: list[Any] = []
        while len(deliveries) < COUNT:
            assert time.monotonic() < deadline
            if (delivery := self.channel.basic_get(self.queue))[0]:
                deliveries.append(delivery)
        return deliveries

    def forward(self, key, exchange="", **headers):
        for method, properties, body in self.receive():
            properties.headers = (properties.headers or {}) | headers
            self.channel.basic_publish(exchange, key, body, properties)
            self.channel.basic_ack(method.delivery_tag)

    def wait_once(self, *, kind="classic", leads_to=""):
        self.declare(self.queue, kind=kind, leads_to=leads_to)
        self.declare(self.wait, leads_to=self.queue, ttl_ms=10, kind=kind)
        self.publish(self.queue)
        self.forward(self.wait)

    def take_over(self, browser):
        worlds.wait_until(lambda: self.channel.queue_declare(self.dead, passive=True).method.message_count == COUNT)
        queues = on_call.add_broker(browser, self.url, kind="rabbitmq", management_url=self.management_url)
        on_call.submit(browser, queues, "pick", place=self.dead, place_kind="classic", team="Shop", act="take_over")
        on_call.work_until(lambda: DeadLetter.objects.count() == COUNT)
        return DeadLetterSource.objects.get()


def park(refunds):
    refunds.wait_once()
    refunds.forward(refunds.dead)


def park_from_quorum_queue(refunds):
    refunds.wait_once(kind="quorum")
    refunds.forward(refunds.dead)


def park_although_broker_would(refunds):
    refunds.wait_once(leads_to=refunds.dead)
    refunds.forward(refunds.dead)


def park_and_drop_wait_queue(refunds):
    park(refunds)
    refunds.channel.queue_delete(refunds.wait)


def park_through_shared_exchange(refunds):
    """The wait queue's dead-letter exchange also leads to the dead-letter queue, but by another key."""
    channel, exchange = refunds.channel, refunds.queue
    channel.exchange_declare(exchange, "topic")
    channel.exchange_declare(refunds.wait, "fanout")
    refunds.declare(refunds.queue)
    channel.queue_declare(refunds.wait, durable=True, arguments={"x-dead-letter-exchange": exchange})
    channel.queue_bind(refunds.wait, refunds.wait)
    channel.queue_bind(refunds.queue, exchange, "refund.*")
    channel.queue_bind(refunds.dead, exchange, "parked")
    refunds.publish("refund.asked", refunds.wait, expiration="10")
    refunds.forward("parked", exchange)


def expire(refunds, kind="classic"):
    refunds.declare(refunds.queue, leads_to=refunds.dead, ttl_ms=10, kind=kind)
    refunds.publish(refunds.queue)


def expire_in_quorum_queue(refunds):
    expire(refunds, "quorum")


def expire_by_own_key(refunds):
    refunds.channel.exchange_declare(refunds.dead, "direct")
    refunds.channel.queue_bind(refunds.dead, refunds.dead, refunds.queue)
    refunds.channel.queue_declare(refunds.queue, durable=True, arguments={"x-dead-letter-exchange": refunds.dead})
    refunds.publish(refunds.queue, expiration="10")


def expire_after_waiting(refunds):
    refunds.declare(refunds.queue, leads_to=refunds.dead, ttl_ms=10)
    refunds.declare(refunds.wait, leads_to=refunds.queue, ttl_ms=10)
    refunds.publish(refunds.wait)


def reject_after_waiting(refunds):
    refunds.wait_once(leads_to=refunds.dead)
    refunds.channel.basic_nack(refunds.receive()[-1][0].delivery_tag, multiple=True, requeue=False)


@pytest.fixture
def refunds(urls):
    url, management_url = urls[servers.run_managed_rabbitmq]
    with closing(worlds.ClassicWorld(url)) as world:
        channel = world.connection.channel()
        channel.confirm_delivery()
        yield Refunds(channel, url, management_url)


def read_pages(browser, source):
    """Return the words of each page about the messages, without the raw headers."""
    letter = source.letters.latest("pk")
    urls = [
        reverse("cause", args=[source.pk, letter.group_id]),
        reverse("source", args=[source.pk]),
        reverse("letter", args=[letter.pk]),
        reverse("redrive-new", args=[source.pk]),
    ]
    pages = {}
    for url in urls:
        page = BeautifulSoup(browser.get(url).content, "lxml").select("main")[0]
        for raw_header in page.find_all(string=lambda words: '"routing-keys"' in words):
            raw_header.extract()
        for name in page.find_all(string=lambda words: "-death" in words):
            if row := name.find_parent(["tr", "div"]):
                row.extract()
        pages[url] = " ".join(page.get_text(" ").split())
    return pages


def list_preselected(browser):
    dialog = BeautifulSoup(on_call.open_dialog(browser).content, "lxml")
    return [choice["value"] for choice in dialog.select("input[name^='to:'][checked]") if choice["value"]]


@pytest.mark.long("brokers")
@pytest.mark.parametrize(
    "fail",
    [park, park_from_quorum_queue, park_although_broker_would, park_and_drop_wait_queue, park_through_shared_exchange],
)
def test_a_message_that_its_consumer_parked_did_not_expire(founder, refunds, fail):
    fail(refunds)
    source = refunds.take_over(founder)
    assert source.groups.get().is_cause_unknown
    assert {(letter.title, letter.known_origin) for letter in source.letters.all()} == {("Cause not known", "")}
    pages = read_pages(founder, source)
    for url, words in pages.items():
        assert "expired" not in words.lower(), url
        assert f"failed in {refunds.wait}" not in words.lower(), url
    cause_page = founder.get(reverse("cause", args=[source.pk, source.groups.get().pk]))
    assert reverse("source-conventions", args=[source.pk]) in cause_page.text and refunds.wait not in text(cause_page)
    assert list_preselected(founder) == ([] if fail is park_and_drop_wait_queue else [refunds.queue])
    assert refunds.wait not in text(founder.get(reverse("source-destinations", args=[source.pk])))
    assert set(source.letters.values_list("reason", "origin_conflict")) == {("expired", refunds.wait)}, "As released."


@pytest.mark.long("brokers")
@pytest.mark.parametrize(
    ("fail", "reason"),
    [
        (expire, "expired"),
        (expire_in_quorum_queue, "expired"),
        (expire_by_own_key, "expired"),
        (expire_after_waiting, "expired"),
        (reject_after_waiting, "rejected"),
    ],
)
def test_what_the_broker_moved_keeps_its_cause(founder, refunds, fail, reason):
    fail(refunds)
    source = refunds.take_over(founder)
    assert source.groups.get().title == reason
    pages = read_pages(founder, source)
    pages.pop(reverse("redrive-new", args=[source.pk]), None)
    assert all(reason in words for words in pages.values())
    assert list_preselected(founder) == [refunds.queue]


@pytest.mark.long("brokers")
def test_a_parked_message_shows_its_error_and_returns_to_its_consumer(founder, refunds):
    refunds.wait_once()
    refunds.forward(refunds.dead, error="Card is closed")
    source = refunds.take_over(founder)
    assert source.groups.get().title == "Card is closed"
    for url, words in read_pages(founder, source).items():
        assert "expired" not in words.lower() and f"failed in {refunds.wait}" not in words.lower(), url
    refunds.channel.queue_purge(refunds.wait)
    on_call.retry(founder)
    on_call.work()
    assert sorted(json.loads(body)["refund"] for *_, body in refunds.receive()) == list(range(COUNT))


@pytest.mark.long("brokers")
@pytest.mark.parametrize(("fail", "title"), [(park, "Cause not known"), (expire, "expired")])
def test_messages_of_an_earlier_release_are_judged_too(founder, refunds, fail, title):
    fail(refunds)
    source = refunds.take_over(founder)
    group_id = source.groups.get().pk
    DeadLetterSource.objects.update(expiring_queues=[], expiries_checked_at=None)
    for model in (DeadLetter, DeadLetterGroup):
        model.objects.update(is_reason_guessed=None, is_origin_guessed=None)
    assert source.groups.get().is_cause_unknown

    background.collect_all()
    refreshing.refresh_all()
    assert [(group.pk, group.title) for group in source.groups.all()] == [(group_id, title)]
    assert {letter.title for letter in source.letters.all()} == {title}


@pytest.mark.long("brokers")
def test_an_expiry_is_confirmed_once_the_management_api_can_be_asked(founder, refunds):
    expire(refunds)
    management_url, refunds.management_url = refunds.management_url, ""
    source = refunds.take_over(founder)
    assert source.groups.get().is_cause_unknown
    assert list_preselected(founder) == []

    Broker.objects.update(management_url=management_url)
    DeadLetterSource.objects.update(expiries_checked_at=None)
    background.collect_all()
    refreshing.refresh_all()
    assert source.groups.get().title == "expired"
