"""Every place that counts a queue must say what the test itself did to a real stream."""

import re
import uuid
from datetime import timedelta

import pytest
import redis
from bs4 import BeautifulSoup
from django.conf import settings
from django.db.models import F
from django.urls import reverse
from django.utils import timezone

from registry.dead_letters import ledger
from registry.dead_letters.redrives import jobs
from registry.inbox import announcing
from registry.models import Broker, DeadLetter, Environment, InboxWatch, Notice, RedriveItem, RedriveJob
from registry.monitoring.disruptions import announcing as disruptions
from tests import background, letters, sample_data
from tests.console.browsing import form, sign_in, text
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.long("dead_letters")

PAGES = ("problems", "list", "integration", "queue", "inbox", "overview")
SAYS_EMPTY = re.compile(
    r"(?i).{0,20}(?:\bno (?:open )?messages|none waiting|nothing waits|(?<!\S)0(?!\S| the day before)).{0,20}"
)


class Stream:
    """An integration's dead-letter stream, a worker that only runs when it is told to, and a person on call."""

    def __init__(self, integration, topic, person):
        self.integration, self.person, self.browser = integration, person, sign_in(person)
        self.redis, self.topic = redis.Redis.from_url(settings.REDIS_URL), topic
        self.place = f"dead-{re.sub('[0-9]', 'x', self.topic)}"
        self.redis.xgroup_create(self.topic, "shipping", mkstream=True)
        self.redis.xgroup_create(self.place, "nobody", mkstream=True)
        broker = letters.create_broker(Environment.objects.get(slug="production"), url=settings.REDIS_URL, slug="main")
        names = {"topic": self.topic, "place": self.place, "origin_header": "origin"}
        self.source = letters.create_source(integration, broker, by=person, read_through_at=None, **names)
        self.work()
        InboxWatch.objects.update(is_backlog=False)

    def fail(self, count):
        with self.redis.pipeline() as pipeline:
            for _ in range(count):
                pipeline.xadd(
                    self.place,
                    {"body": f'{{"order": "{uuid.uuid4()}"}}', "error": "no warehouse", "origin": self.topic},
                )
            pipeline.execute()

    def work(self):
        background.collect_all()
        for _ in range(2):
            RedriveJob.objects.update(next_send_at=None, next_check_at=None, rate_per_minute=60_000)
            background.drive_redrives()
        background.count_depths()
        ledger.check()
        disruptions.announce()
        announcing.announce()

    def redrive(self):
        dialog = self.browser.get(reverse("redrive-new", args=[self.source.pk]))
        fields = form(dialog, "retry") | {"act": "send", "reason": "Fixed"}
        page = self.browser.post(dialog.wsgi_request.get_full_path(), fields, follow=True)
        assert page.redirect_chain, text(page)
        return RedriveJob.objects.latest("pk")

    def age_sent_messages(self, minutes):
        RedriveItem.objects.update(settled_at=F("settled_at") - timedelta(minutes=minutes))

    def open(self, name):
        """Return the part of the page that speaks of the queue."""
        slug = self.integration.slug
        url, selector = {
            "problems": (reverse("problems"), "#board"),
            "list": (reverse("dead-letters"), "main [data-rows]"),
            "integration": (reverse("integration-dead-letters", args=[slug]), "[aria-labelledby=sources]"),
            "queue": (reverse("source", args=[self.source.pk]), "main"),
            "inbox": (reverse("home"), "main"),
            "overview": (reverse("integration", args=[slug]), ".figures > :has(#figure-letters)"),
        }[name]
        part = BeautifulSoup(self.browser.get(url).content, "lxml").select(selector)[0]
        for axis in part.select(".chart .axis"):
            axis.decompose()
        return part

    def read(self, name):
        if name == "mails":
            return " ".join(Notice.objects.filter(person=self.person).values_list("text", flat=True))
        return " ".join(self.open(name).get_text(" ").split())

    def find_silent(self, pattern, names=PAGES):
        """Return the text of each place that doesn't say this."""
        texts = {name: self.read(name) for name in names}
        return {name: words for name, words in texts.items() if not re.search(pattern, words, re.IGNORECASE)}

    def find_empty_claims(self):
        claims = {name: SAYS_EMPTY.findall(self.read(name)) for name in PAGES}
        return {name: matches for name, matches in claims.items() if matches}


@pytest.fixture(autouse=True)
def in_waves(monkeypatch):
    monkeypatch.setattr("registry.dead_letters.redrives.route.FEW", 0)


@pytest.fixture
def topic():
    return f"orders-{uuid.uuid4().hex}"


@pytest.fixture
def design_document(topic):
    return redriving.build_document(topic)


@pytest.fixture
def stream(approved, topic, ada):
    ada.groups.add(sample_data.get_group("on-call"))
    Environment.objects.update(second_person="never")
    stream = Stream(approved, topic, ada)
    yield stream
    stream.redis.delete(stream.topic, stream.place)
    stream.redis.close()
    assert letters.count_imbalance() == 0


def move_clock(monkeypatch, minutes):
    real_now = timezone.now
    monkeypatch.setattr(timezone, "now", lambda: real_now() + timedelta(minutes=minutes))


def waiting(count):
    return rf"(?<![\d,]){count:,} (waiting|dead letters? in)"


@pytest.mark.parametrize("count", [3, 1_127])
def test_each_place_has_the_number_of_failed_messages(stream, count):
    stream.fail(count)
    stream.work()
    assert stream.find_silent(waiting(count), (*PAGES, "mails")) == {}
    assert set(stream.find_silent("read lately|can't be read|unknown result|paused")) == set(PAGES)


def test_a_decision_changes_each_count_at_once(stream):
    stream.fail(5)
    stream.work()
    assert ledger.move(DeadLetter.objects.earliest("pk"), DeadLetter.State.DISCARDED, by=stream.person, reason="A test")
    assert stream.find_silent(waiting(4)) == {}


@pytest.mark.parametrize("collected", [0, 4])
def test_a_stopped_worker_is_no_empty_queue(stream, monkeypatch, collected):
    stream.fail(collected)
    stream.work()
    stream.fail(15)
    move_clock(monkeypatch, 6)
    assert stream.find_silent("(not|n't been) read lately") == {}
    assert stream.find_empty_claims() == {}
    stream.work()
    assert stream.find_silent(waiting(collected + 15)) == {}
    assert set(stream.find_silent("read lately")) == set(PAGES)


def test_an_empty_queue_gets_no_green_mark_once_its_reading_is_minutes_old(stream, monkeypatch):
    stream.work()
    assert stream.find_empty_claims()
    stream.fail(15)
    move_clock(monkeypatch, 3)
    assert not {"list", "integration", "overview"} & stream.find_empty_claims().keys()
    assert stream.find_silent("last read at", ("list", "queue", "overview")) == {}
    assert "None waiting" not in stream.read("queue")


def test_a_large_count_is_a_minimum_while_messages_arrive(stream):
    stream.fail(1_100)
    stream.work()
    stream.fail(200)
    background.collect_all()
    assert stream.find_silent(f"at least {waiting(1_100)}") == {}


def test_a_stopped_broker_is_no_empty_queue(stream):
    stream.fail(15)
    Broker.objects.update(url="redis://127.0.0.1:1/0")
    stream.work()
    assert stream.find_silent("can't be read") == {}
    assert stream.find_empty_claims() == {}
    assert stream.read("mails") == ""


def test_a_queue_that_is_counted_but_not_collected_says_so(stream, monkeypatch):
    stream.fail(15)
    move_clock(monkeypatch, 6)
    background.count_depths()
    assert stream.find_silent("read to its end") == {}
    assert stream.find_silent(waiting(15)) == {}


def test_a_paused_redrive_is_named_with_its_messages(stream):
    stream.fail(12)
    stream.work()
    job = stream.redrive()
    stream.work()
    jobs.pause(job, by=stream.person)
    stream.fail(2)
    stream.work()
    held_count = 12 - stream.redis.xlen(stream.topic)
    assert 0 < held_count < 12
    assert stream.find_silent(waiting(2)) == {}
    assert stream.find_silent(rf"redrive {job.pk}\b[^.]* paused[^.]* {held_count}\b") == {}
    for name in ("problems", "list", "integration", "queue"):
        assert stream.open(name).select(f"a[href='{reverse('redrive', args=[job.pk])}']"), name


@pytest.mark.parametrize(("minutes", "words"), [(3, "not taken"), (11, "result unknown")])
def test_messages_sent_to_a_queue_without_a_consumer_neither_wait_nor_vanish(stream, minutes, words):
    stream.fail(21)
    stream.work()
    job = stream.redrive()
    stream.work()
    jobs.pause(job, by=stream.person)
    jobs.send_rest(job, by=stream.person)
    for _ in range(3):
        stream.work()
    assert stream.redis.xlen(stream.topic) == 21
    stream.age_sent_messages(minutes)
    stream.work()
    assert stream.find_silent(rf"\b21 [^.]*{words}") == {}
    assert set(stream.find_silent(r"\b21 (open|waiting|dead letters? in)", PAGES)) == set(PAGES)


def test_a_large_count_is_a_minimum_until_the_worker_has_counted_it(stream):
    stream.fail(3)
    stream.work()
    stream.fail(1_124)
    background.collect_all()
    assert stream.find_silent(f"at least {waiting(1_001)}") == {}


def test_a_redrive_that_awaits_approval_is_named_with_its_messages(stream):
    Environment.objects.update(second_person="always")
    stream.fail(12)
    stream.work()
    job = stream.redrive()
    stream.work()
    assert stream.find_silent(rf"redrive {job.pk} awaits approval and holds 12\b") == {}
    assert set(stream.find_silent(waiting(12))) == set(PAGES)
