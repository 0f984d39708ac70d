"""A redrive never pushes a message out of a full queue. The judge is what the queue's consumer receives."""

from contextlib import closing

import pytest

from registry.dead_letters.redrives import sending
from registry.models import Environment, RedriveJob
from tests import letters
from tests.registry.dead_letters.brokers import servers, worlds
from tests.registry.dead_letters.redrives import redriving

pytestmark = pytest.mark.brokers


@pytest.fixture
def world(urls):
    with closing(worlds.ClassicWorld(urls[servers.run_managed_rabbitmq][0])) as classic_world:
        yield classic_world


@pytest.fixture
def topic(world):
    return world.create_bounded_queue(limit=1, overflow="drop-head")


@pytest.fixture
def design_document(topic):
    return redriving.build_document(topic.name)


@pytest.fixture
def source(approved, urls, topic, oncall, monkeypatch):
    url, management_url = urls[servers.run_managed_rabbitmq]
    login, _, host = url.removeprefix("amqp://").rpartition("@")
    monkeypatch.setenv("BROKER_TESTS", login)
    access = {"url": f"amqp://{host}", "management_url": management_url, "credentials": "env:BROKER_TESTS"}
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind="rabbitmq", **access)
    return letters.create_source(approved, broker, by=oncall, topic=topic.name, topic_kind=topic.kind)


@pytest.mark.long("brokers")
def test_a_redrive_waits_for_room(source, world, topic, oncall):
    channel = world.connection.channel()
    channel.confirm_delivery()
    channel.basic_publish("", topic.name, b"a live order")
    letters.create_letter(source)

    job = redriving.start_redrive(source, by=oncall)
    for _ in range(3):
        sending.advance(job.pk)
    assert channel.basic_get(topic.name, auto_ack=True)[2] == b"a live order"
    assert redriving.list_states(source) == ["queued"]
    assert "is full, and would drop its oldest message" in str(RedriveJob.objects.values().get())

    redriving.drive(redriving.release_lease(job))
    assert channel.queue_declare(topic.name, passive=True).method.message_count == 1
