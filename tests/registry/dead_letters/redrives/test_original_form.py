"""The consumer gets what it got before: a Redis entry's fields, and a Kafka message's partition."""

import pytest

from registry.dead_letters.collection import collecting
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.origins import Destination
from registry.dead_letters.redrives import messages
from registry.models import Broker, DeadLetterSource
from registry.models.dead_letters.sources import CONVENTIONS
from tests.registry.dead_letters.redrives import redriving

OWN_FIELDS = [
    {"type": "order.placed", "data": '{"order": 1}'},
    {"payload": '{"order": 2}'},
    {"order": "3", "reason": "gift", "timestamp": "17"},
    {"order": "4", "origin": "AMS"},
]


@pytest.mark.slow
@pytest.mark.parametrize("mapping", [{}, {"error_message_header": "error", "origin_header": "original_stream"}])
def test_redis_entry_keeps_exactly_its_own_fields(source, stream, start_redrive, mapping):
    dead = f"{stream.name}.flat"
    DeadLetterSource.objects.update(place=dead, **mapping)
    failure = {"original_stream": stream.name, "original_id": "1-0", "group": "billing", "error": "No price"}
    for fields in OWN_FIELDS:
        stream.client.xadd(dead, fields | failure)
    collecting.collect(source.pk)
    stream.client.delete(dead)
    DeadLetterSource.objects.update(read_through_at=redriving.get_future_time(2))
    job = redriving.drive(start_redrive())
    for entry, fields in zip(stream.messages(), OWN_FIELDS, strict=True):
        assert {name: entry[name] for name in entry if not name.startswith("x-registry-")} == fields
    assert job.plan["suspected_envelopes"] == 0
    for name in failure:
        assert {"text": f"The field {name} is removed.", "letters": 4} in job.plan["differences"]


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
