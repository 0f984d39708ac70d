"""A redrive to a compacted topic of a real Kafka never changes the value of a key."""

from typing import Any
from uuid import uuid4

import confluent_kafka.admin
import pytest

from registry.authoring import integrations
from registry.dead_letters import edits
from registry.dead_letters.brokers import QueueAddress, connect, kafka
from registry.dead_letters.collection import collecting
from registry.dead_letters.redrives import sending
from registry.dead_letters.redrives.holds import Hold
from registry.models import Environment
from tests import letters
from tests.console.browsing import text
from tests.console.dead_letters.dialog_steps import open_dialog
from tests.registry.dead_letters.brokers import servers
from tests.registry.dead_letters.brokers.worlds import wait_until
from tests.registry.dead_letters.redrives import redriving

pytestmark = [pytest.mark.brokers, pytest.mark.long("brokers")]
HISTORIES: dict[bytes, list[bytes | None]] = {
    b"unchanged": [b"1"],
    b"changed": [b"1", b"2"],
    b"deleted": [b"1", None],
    b"created again": [None, b"2"],
    b"still deleted": [None],
}
"""The records of each key. The first one has failed."""


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with servers.run_real_kafka(tmp_path_factory.mktemp("kafka")) as (address, _):
        yield address


@pytest.fixture
def topic(server):
    name = f"prices.{uuid4().hex[:8]}"
    admin: Any = confluent_kafka.admin
    client = admin.AdminClient({"bootstrap.servers": server, "log_level": 0})
    topics = [admin.NewTopic(name, 1, config={"cleanup.policy": "compact"}), admin.NewTopic(f"{name}.dead", 1)]
    for creation in client.create_topics(topics).values():
        creation.result(30)
    producer = confluent_kafka.Producer({"bootstrap.servers": server})
    for key, bodies in HISTORIES.items():
        producer.produce(f"{name}.dead", bodies[0], key, headers={"x-registry-topic": name})
        for body in bodies:
            producer.produce(name, body, key)
    assert producer.flush(30) == 0
    return name


@pytest.fixture
def integration(transactional_db, catalog, ann, topic):
    document = redriving.build_document(topic)
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=document, by=ann)


@pytest.fixture
def source(approved, server, topic, oncall):
    Environment.objects.update(second_person="never")
    broker = letters.create_broker(Environment.objects.get(slug="production"), kind="kafka", url=server)
    source = letters.create_source(approved, broker, by=oncall, topic=topic, place=f"{topic}.dead")
    collecting.collect(source.pk)
    assert source.letters.count() == len(HISTORIES)
    return source


def redrive_all(source, server, by):
    """Return the keys that were sent, and the notes of the other messages."""
    job = redriving.start_redrive(source, by=by, included=[Hold.TOMBSTONES])

    def advance():
        sending.advance(job.pk)
        return not source.letters.filter(state="queued").exists()

    wait_until(advance)
    client = connect("kafka", QueueAddress(server, source.topic))
    records = client.peek("", 100).messages[sum(map(len, HISTORIES.values())) :]
    client.close()
    return {record.key for record in records}, list(job.items.filter(is_unfit=True).values_list("note", flat=True))


def test_only_the_latest_record_of_a_key_is_sent_again(source, server, oncall):
    assert "is compacted. A message stays open if its key has a newer record." in text(open_dialog(oncall, source))
    sent_keys, notes = redrive_all(source, server, oncall)
    assert sent_keys == {b"unchanged", b"still deleted"}
    assert ["no longer the latest record" in note for note in notes] == [True] * 3
    assert source.letters.filter(state="open").count() == 3


def test_a_topic_that_is_too_long_to_read_only_gets_a_new_event(source, server, oncall, monkeypatch):
    monkeypatch.setattr(kafka, "MAX_SEARCH_S", 0)
    changed = source.letters.order_by("pk")[1]
    headers = [("x-registry-topic", source.topic)]
    edits.edit(changed, body="3", headers=headers, reason="The price of today", is_new_event=True, by=oncall)
    sent_keys, notes = redrive_all(source, server, oncall)
    assert sent_keys == {b"changed"}
    assert ["couldn't be read" in note for note in notes] == [True] * 4
