"""The consumer gets what it got before: a Redis entry's fields, and a Kafka message's partition."""

from importlib import import_module

import pytest
from django.urls import reverse

from registry.dead_letters.collection import collecting
from registry.dead_letters.content import contents, flat_entries
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.origins import Destination
from registry.dead_letters.redrives import messages
from registry.models import Broker, DeadLetterSource
from registry.models.dead_letters.sources import CONVENTIONS
from tests import database
from tests.console.browsing import form, sign_in, text
from tests.registry.dead_letters.redrives import redriving

OWN_FIELDS = [
    {"type": "order.placed", "data": '{"order": 1}'},
    {"payload": '{"order": 2}'},
    {"order": "3", "reason": "gift", "timestamp": "17"},
    {"order": "4", "origin": "AMS"},
    {"order": "5", "attempts": "3", "failure_reason": "no funds", "timestamp": "18"},
]
FAILURE = {"original_id": "1-0", "group": "billing", "error": "No price"}
DISPLAY_MAPPING = {"error_message_header": "$.error", "attempts_header": "attempts", "failed_at_header": "$.timestamp"}


@pytest.mark.long("dead_letters")
@pytest.mark.parametrize("mapping", [{}, DISPLAY_MAPPING])
@pytest.mark.parametrize("removed_names", [[], ["error", "original_id"]])
def test_redis_entry_only_loses_the_fields_that_its_source_names(source, stream, start_redrive, mapping, removed_names):
    dead = f"{stream.name}.flat"
    DeadLetterSource.objects.update(place=dead, removed_headers=removed_names, **mapping)
    for fields in OWN_FIELDS:
        stream.client.xadd(dead, fields | FAILURE)
    collecting.collect(source.pk)
    stream.client.delete(dead)
    DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
    job = redriving.drive(start_redrive())
    kept_failure = {name: FAILURE[name] for name in FAILURE if name not in removed_names}
    entries = [
        {name: entry[name] for name in entry if not name.startswith("x-registry-")} for entry in stream.messages()
    ]
    assert sorted(entries, key=str) == sorted((fields | kept_failure for fields in OWN_FIELDS), key=str)
    assert job.plan["suspected_envelopes"] == 0
    removals = [row for row in job.plan["differences"] if row["text"].startswith("The field")]
    assert sorted(row["text"] for row in removals) == [f"The field {name} is removed." for name in removed_names]


@pytest.fixture
def mapped_source(source, stream):
    """A source with one entry, whose failure fields are mapped."""
    dead = f"{stream.name}.flat"
    mapping = {"error_message_header": "$.error", "attempts_header": "$.tries", "origin_header": "original_stream"}
    DeadLetterSource.objects.update(place=dead, **mapping)
    stream.client.xadd(dead, {"order": "1", "original_stream": stream.name, "error": "No price", "tries": "5"})
    collecting.collect(source.pk)
    stream.client.delete(dead)
    DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
    return source


def list_sent_names(stream):
    [entry] = stream.messages()
    return [name for name in entry if not name.startswith("x-registry-")]


@pytest.mark.slow
def test_the_upgrade_lists_the_mapped_fields_that_a_source_removed(mapped_source, stream, start_redrive, cora):
    with database.with_dropped_column(
        "registry_deadlettersource", "removes_mapped_fields", "bool DEFAULT true"
    ) as cursor:
        cursor.execute(import_module("registry.migrations.0171_without_switches").LIST_MAPPED_FIELDS)
    page = text(sign_in(cora).get(reverse("source-conventions", args=[mapped_source.pk])))

    redriving.drive(start_redrive())

    assert list_sent_names(stream) == ["order"]
    assert "Headers to remove: " not in page
    preview = contents.preview(DeadLetterSource.objects.get(), 0)
    assert preview and preview.unmatched == []


@pytest.mark.long("dead_letters")
def test_the_console_proposes_to_remove_mapped_fields(mapped_source, stream, start_redrive, cora):
    client, url = sign_in(cora), reverse("source-conventions", args=[mapped_source.pk])
    proposal = "Headers to remove: error, original_stream, tries"
    assert proposal in text(client.get(url))

    saved_page = client.post(url, form(client.get(f"{url}?suggest=1"), "conventions"), follow=True)
    redriving.drive(start_redrive())

    assert proposal not in text(saved_page)
    assert list_sent_names(stream) == ["order"]


def test_redis_entry_is_never_emptied():
    source = DeadLetterSource(removed_headers=["error"])
    assert flat_entries.list_removed_names(source, [("error", '"No price"')]) == []


@pytest.mark.parametrize(
    ("headers", "body", "partition"),
    [
        ({"original_topic": b"orders", "original_partition": b"2"}, b"", 2),
        ({"dlq.source.topic": b"orders", "dlq.source.partition": b"0"}, b"", 0),
        ({}, b'{"topic": "orders", "partition": 3, "value": "x"}', 3),
        ({"original_topic": b"payments", "original_partition": b"2"}, b"", None),
        ({"original_topic": b"orders", "original_partition": b"eu"}, b"", None),
        ({"partition": b"2"}, b"", None),
    ],
)
def test_kafka_partition_is_read_from_usual_names(headers, body, partition):
    source = DeadLetterSource(broker=Broker(kind="kafka"), **dict.fromkeys(CONVENTIONS, ""))
    source.original_message_field = "value"
    payload = PlainPayload(body, tuple(headers.items()))
    assert messages.send_to_choice(source, payload, Destination("kafka", "orders")).partition == partition
