"""The consumer on *Connect a service* runs in a new Django project, from the draft to the registry's redrive."""

import json
import os
import shlex
import sqlite3
import subprocess
import sys
from contextlib import closing, contextmanager
from urllib.parse import urlsplit
from uuid import uuid4

import pytest
from bs4 import BeautifulSoup

from registry.authoring import integrations
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import sending
from registry.models import DeadLetterSource, Environment
from registry.models.monitoring.messages import MessageHour
from server.places import PROJECT
from tests import letters
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.redrives import redriving
from tests.sdk.conftest import wait_until
from tests.sdk.consumers.queues import RabbitQueues, RedisQueues
from tests.sdk.pasted_consumers import editing

pytestmark = pytest.mark.brokers
CONNECT = "/integrations/orders-to-payments/live/connect/?group=payment-workers"
OWN_WORK = """from django.contrib.auth.models import Group
    Group.objects.create(name=message.json()["id"])
    if message.json()["id"] == "bad" and not os.path.exists("repaired"):
        raise LookupError("no such customer")"""
KINDS = {"rabbitmq": "rabbitmq", "redis": "redis-streams"}


class Shop:
    """A Django project with the page's lines."""

    def __init__(self, folder, page, variables):
        self.folder = folder
        self.blocks = {block["id"]: block.get_text() for block in BeautifulSoup(page.content, "lxml").select("pre")}
        token = self.blocks["curl"].split("REGISTRY_TOKEN=")[1].split()[0]
        self.variables = variables | {"REGISTRY_TOKEN": token, "PYTHONPATH": str(PROJECT / "sdk/python/src")}
        self.run("python -m django startproject shop .")
        self.run("python manage.py migrate")
        code = editing.replace_once(self.blocks["python-consumer"], ", connect, ", ", django.db.connection, ")
        (folder / "consume.py").write_text(f"import django.db\n{editing.OWN_WORK.sub(OWN_WORK, code)}")

    def start(self, line):
        return subprocess.Popen([sys.executable, *shlex.split(line)[1:]], cwd=self.folder, env=self.variables)

    def run(self, line):
        assert self.start(line).wait(60) == 0

    @contextmanager
    def consume(self):
        with self.start("python manage.py shell -c 'import consume'") as process:
            try:
                yield
            finally:
                process.kill()

    def list_effects(self):
        with closing(sqlite3.connect(self.folder / "db.sqlite3")) as database:
            return [name for (name,) in database.execute("SELECT name FROM auth_group ORDER BY id")]


@pytest.fixture(params=[pytest.param("rabbitmq", marks=pytest.mark.long("sdks")), "redis"])
def kind(request):
    return request.param


@pytest.fixture
def broker_url(kind, request):
    return request.getfixturevalue("rabbitmq_url") if kind == "rabbitmq" else os.environ["REDIS_URL"]


@pytest.fixture
def topic(kind, broker_url):
    """A topic with a failing event, a duplicate, and a body that isn't JSON."""
    name = f"orders.{uuid4().hex}"
    with closing((RabbitQueues if kind == "rabbitmq" else RedisQueues)(broker_url, "", "judge")) as queues:
        queues.declare(name)
        queues.declare(f"{name}.dead")
        for event_id in ("bad", "first", "first", None, "last"):
            event = {"specversion": "1.0", "id": event_id, "source": "/shop"}
            queues.publish(name, json.dumps(event) if event_id else "<order>", {})
    return name


@pytest.fixture
def integration(transactional_db, catalog, ann, topic):
    event = {"name": "placed", "type": "com.example.placed", "source": "/shop", "envelope": "cloudevents"}
    parties = {"published_by": "order-service", "consumed_by": ["payment-service"], "classification": "internal"}
    document = redriving.build_document(topic, events=[{**event, **parties, "topic": topic, "data_schema": "{}"}])
    document["topics"][0]["retry"] = {"max_retries": 2, "strategy": "explicit", "delays_ms": [20, 40]}
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)


@pytest.fixture
def shop(integration, ada, kind, broker_url, live_server, tmp_path):
    fields = {"system": "payment-service", "environment": "production", "days": "90"}
    page = sign_in(ada).post(f"{CONNECT}&kind={KINDS[kind]}", fields)
    return Shop(tmp_path, page, {"REGISTRY_URL": live_server.url, "BROKER_URL": broker_url})


@pytest.fixture
def source(approved, kind, broker_url, topic, oncall, monkeypatch):
    production = Environment.objects.get(slug="production")
    options = {"topic": topic, "place": f"{topic}.dead"}
    if kind == "redis":
        return letters.create_source(approved, letters.create_broker(production, url=broker_url), by=oncall, **options)
    login = urlsplit(broker_url).netloc.rpartition("@")[0]
    monkeypatch.setenv("BROKER_TESTS", login)
    url = broker_url.replace(f"{login}@", "")
    broker = letters.create_broker(production, kind=kind, url=url, credentials="env:BROKER_TESTS")
    options |= {"mode": DeadLetterSource.Mode.CONSUME, "place_kind": "classic", "topic_kind": "classic"}
    return letters.create_source(approved, broker, by=oncall, **options)


def count_collected(source):
    collecting.collect(source.pk)
    return source.letters.count()


@pytest.mark.long("sdks")
def test_before_a_signature_a_failure_neither_stops_it_nor_is_lost(shop):
    with shop.consume():
        wait_until(lambda: shop.list_effects() == ["first", "last"], 60)
        (shop.folder / "repaired").touch()
        wait_until(lambda: shop.list_effects() == ["first", "last", "bad"], 60)


@pytest.mark.long("sdks")
@pytest.mark.parametrize("kind", ["redis"])
def test_the_url_may_ask_for_text(shop):
    separator = "&" if "?" in shop.variables["BROKER_URL"] else "?"
    shop.variables["BROKER_URL"] += f"{separator}decode_responses=true"
    with shop.consume():
        wait_until(lambda: shop.list_effects() == ["first", "last"], 60)


@pytest.mark.long("sdks")
def test_a_dead_letter_is_read_redriven_and_counted(source, shop, oncall, ada):
    with shop.consume():
        wait_until(lambda: shop.list_effects() == ["first", "last"], 60)
        wait_until(lambda: count_collected(source) == 2, 60)
        unreadable, letter = source.letters.order_by("attempts")
        assert (letter.error_class, letter.attempts, letter.consumer) == ("LookupError", 3, "payment-workers")
        assert letter.group.location == "consume.py apply"
        assert "the body isn't JSON" in unreadable.message

        (shop.folder / "repaired").touch()
        job = redriving.start_redrive(source, letter, by=oncall)
        wait_until(lambda: sending.advance(job.pk), 60)
        wait_until(lambda: shop.list_effects() == ["first", "last", "bad"], 60)
        hours = MessageHour.objects.values_list("processed", "duplicates", "retried", "dead")
        wait_until(lambda: list(map(sum, zip(*hours.all(), strict=True))) == [3, 1, 2, 2], 60)
    assert "See the counted messages" in text(sign_in(ada).get(f"{CONNECT}&kind=other"))
