"""A team's stream of dead letters in the tests' Valkey, and its page."""

import json
import uuid
from urllib.parse import parse_qs

import msgpack
import pytest
import redis
from bs4 import BeautifulSoup
from django.conf import settings
from django.urls import reverse

from registry.dead_letters import destinations
from registry.dead_letters.collection import collecting
from registry.dead_letters.content import content_search
from registry.dead_letters.redrives import sending
from registry.models import DeadLetterSource, Environment, RedriveJob, Team
from tests import letters, sample_data
from tests.console.browsing import form, sign_in, text


class Queue:
    def __init__(self, person):
        self.person, self.browser = person, sign_in(person)
        self.redis, self.topic = redis.Redis.from_url(settings.REDIS_URL), f"orders-{uuid.uuid4().hex}"
        self.redis.xgroup_create(self.topic, "shipping", mkstream=True)
        broker = letters.create_broker(Environment.objects.get(slug="production"), url=settings.REDIS_URL)
        owner = {"team": Team.objects.earliest("pk"), "topic": ""}
        self.key = letters.create_source(None, broker, by=person, place=f"{self.topic}-poison", **owner).pk
        self.url = reverse("source", args=[self.key])

    @property
    def source(self):
        return DeadLetterSource.objects.get(pk=self.key)

    def configure(self, **columns):
        DeadLetterSource.objects.filter(pk=self.key).update(**columns)

    def allow(self, field=""):
        destinations.add(self.source, topic=self.topic, topic_kind=field, by=self.person)

    def fail(self, *entries):
        """Add these entries to the dead-letter stream and collect them. Return the newest dead letter."""
        for entry in entries:
            self.redis.xadd(f"{self.topic}-poison", entry)
        assert collecting.collect(self.key) == len(entries)
        return self.source.letters.latest("pk")

    def build_watermill_entry(self, order, error="no warehouse", **metadata):
        metadata |= {"reason_poisoned": error, "topic_poisoned": self.topic, "handler_poisoned": "shipping"}
        fields = {"metadata": msgpack.packb(metadata), "payload": json.dumps(order)}
        return fields | {"_watermill_message_uuid": str(uuid.uuid4())}

    def open(self, link="", **query):
        """Return the page with its cards, once its search has ended."""
        query = parse_qs(link.removeprefix("?")) | query | {"cards": 1}
        page = self.browser.get(self.url, query)
        if page.context["search"] and page.context["search"].remaining:
            content_search.continue_searches()
            page = self.browser.get(self.url, query)
        return page

    def open_dialog(self, **query):
        return self.browser.get(reverse("redrive-new", args=[self.key], query=query))

    def press(self, page, name="", **fields):
        return self.browser.post(page.wsgi_request.get_full_path(), form(page, name) | fields, follow=True)

    def send(self, dialog):
        page = self.press(dialog, "retry", act="send")
        assert page.redirect_chain, text(page)
        return self.work()

    def work(self):
        """Advance the latest redrive. Return the entries that reached the topic, and empty it."""
        job = RedriveJob.objects.latest("pk")
        for _ in range(3):
            collecting.collect(self.key)
            RedriveJob.objects.update(next_send_at=None, rate_per_minute=60_000)
            sending.advance(job.pk, seconds=1)
        entries = self.redis.xrange(self.topic)
        self.redis.xtrim(self.topic, maxlen=0, approximate=False)
        return [fields for _, fields in entries or ()]

    def discard(self, **query):
        page = self.browser.get(reverse("letters-all", args=[self.key], query=query | {"act": "discard"}))
        return self.press(page, why="Not needed")


@pytest.fixture
def queue(catalog, ada):
    ada.groups.add(sample_data.get_group("on-call"))
    Environment.objects.update(second_person="never")
    queue = Queue(ada)
    yield queue
    queue.redis.delete(queue.topic, f"{queue.topic}-poison")
    queue.redis.close()
    assert letters.count_imbalance() == 0


def select(page, selector):
    return BeautifulSoup(page.content, "lxml").select(selector)


def read_count(page):
    headings = select(page, "#matches")
    assert headings or select(page, ".empty")
    return int(headings[0].get_text().split()[0]) if headings else 0


def read_cards(page):
    """Return each value's count and link, by the card's title and the value."""
    cards = {}
    for card in select(page, ".shared-card"):
        for link in card.select(".shared-value"):
            label, count = (span.get_text().strip() for span in link.select(":scope > span"))
            cards[card.h3.get_text(), label] = int(count), link["href"]
    return cards
