"""The page of a message shows how it failed, according to its headers, as plain text and without masked values."""

from typing import Any

import pytest
from django.urls import reverse

from registry.dead_letters.content.masking import HIDDEN
from registry.models import DeadLetterSource, Environment, Integration, Person
from tests import letters
from tests.console.browsing import sign_in, text
from tests.registry.dead_letters.failure_headers import samples
from tests.states import shared_fixture

pytestmark = pytest.mark.usefixtures("ann_in_team")

SPRING = (
    ("kafka_dlt-exception-fqcn", b"a.Broken"),
    ("kafka_dlt-exception-message", b"no stock"),
    ("kafka_dlt-exception-stacktrace", "a.Broken: no stock\n\tat <b>x</b> \u202e\x1b[31m".encode()),
    ("kafka_dlt-original-topic", b"orders.placed"),
    ("kafka_dlt-original-partition", (5).to_bytes(4, "big")),
    ("kafka_dlt-original-offset", (4_294_967_301).to_bytes(8, "big")),
    ("kafka_dlt-original-timestamp", (1_762_243_885_000).to_bytes(8, "big")),
    ("kafka_dlt-original-timestamp-type", b"CreateTime"),
    ("kafka_dlt-original-consumer-group", b"payments"),
    ("tenant", b"blue"),
)


@shared_fixture
def source(approved: Integration, ops: Person) -> DeadLetterSource:
    production = Environment.objects.get(slug="production")
    return letters.create_source(approved, letters.create_broker(production), by=ops, place="orders.events.dead")


def get_letter_page(source: DeadLetterSource, by: Person, headers: Any, **fields: Any) -> Any:
    return sign_in(by).get(reverse("letter", args=[letters.create_letter(source, headers=headers, **fields).pk]))


def test_letter_page_shows_consumer_origin_and_header_source(source: DeadLetterSource, ann: Person) -> None:
    response = get_letter_page(source, ann, SPRING)
    page_text = text(response)
    assert "Failed in payments Origin orders.placed, partition 5, offset 4294967301" in page_text
    assert "Sent 04 Nov 2025, 08:11:25 UTC" in page_text
    assert "Reported by Spring Kafka" in page_text
    assert "Stack trace a.Broken: no stock" in page_text
    for harmful in ("<b>x</b>", "\u202e", "\x1b"):
        assert harmful not in response.content.decode()
    assert "U+202E" in page_text


def test_binary_headers_are_decoded_as_numbers_or_times(source: DeadLetterSource, ann: Person) -> None:
    page_text = text(get_letter_page(source, ann, SPRING))
    assert "kafka_dlt-original-partition 5 bytes 00 00 00 05" in page_text
    assert "kafka_dlt-original-offset 4294967301 bytes 00 00 00 01 00 00 00 05" in page_text
    assert "kafka_dlt-original-timestamp 04 Nov 2025, 08:11:25 UTC bytes 00 00 01 9a" in page_text
    assert "tenant blue" in page_text
    assert "U+0000" not in page_text
    sqs = text(
        get_letter_page(source, ann, [("sqs:SentTimestamp", "1762243885000"), ("sqs:ApproximateReceiveCount", "4")])
    )
    assert "sqs:SentTimestamp 04 Nov 2025, 08:11:25 UTC 1762243885000" in sqs
    odd = text(
        get_letter_page(source, ann, [("kafka_dlt-original-partition", b"null"), ("x-mine", b"\x00\x00\x00\x05")])
    )
    assert "kafka_dlt-original-partition null" in odd
    assert "x-mine U+0000 U+0000 U+0000 U+0005" in odd


@pytest.mark.slow
@pytest.mark.parametrize("name", [name for name, _ in SPRING[2:]])
def test_masked_headers_are_hidden_in_failure_details(name: str, source: DeadLetterSource, ann: Person) -> None:
    source.masked = [name]
    source.save(update_fields=["masked"])
    raw_value = dict(SPRING)[name]
    headers = [
        (header, b"secret-word" if header == name and name.endswith(("stacktrace", "topic", "group")) else value)
        for header, value in SPRING
    ]
    page_text = text(get_letter_page(source, ann, headers))
    assert f"{name} {HIDDEN}" in page_text
    assert "secret-word" not in page_text
    assert f"bytes {raw_value.hex(' ')}" not in page_text


def test_masked_table_fields_are_hidden_in_failure_details(source: DeadLetterSource, ann: Person) -> None:
    source.masked = ["routing-keys"]
    source.save(update_fields=["masked"])
    failure = {
        "queue": "orders",
        "reason": "rejected",
        "count": 2,
        "exchange": "shop",
        "routing-keys": ["cora@example"],
    }
    page_text = text(get_letter_page(source, ann, [("x-death", [failure])]))
    assert "cora@example" not in page_text
    assert f"exchange shop, routing key {HIDDEN}" in page_text


@pytest.mark.parametrize(
    ("sample", "expected"),
    [
        ("nats-jetstream", "max_deliver It reached the consumer's delivery limit"),
        ("rabbitmq-quorum", "x-acquired-count 22"),
        ("nservicebus", "NServiceBus.ExceptionInfo.Source Sales"),
        ("kafka-connect", "__connect.errors.class.name org.apache.kafka.connect.json.JsonConverter"),
    ],
)
def test_failure_details_are_shown_for_each_header_family(
    sample: str, expected: str, source: DeadLetterSource, ann: Person
) -> None:
    assert expected in text(get_letter_page(source, ann, samples.decode_headers(samples.load(sample)["headers"])))


def test_no_cause_is_shown_without_failure_headers(source: DeadLetterSource, ann: Person) -> None:
    assert "Cause" not in text(get_letter_page(source, ann, [("tenant", "blue")]))
