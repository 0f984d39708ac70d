"""Import of AsyncAPI 2 and 3: topics, events, frames and contracts."""

import json
from typing import Any

import pytest

from registry.importers import ImportOptions, Sides, read
from registry.importers.descriptions.messages import extract_payload

from ..corpus import import_sample, list_left_out, read_sample


def test_kafka_settings_become_those_of_the_topic() -> None:
    events, payments, commands = import_sample("orders.asyncapi2.json").document["topics"]
    assert events == {
        "name": "orders.events",
        "kind": "topic",
        "broker": "kafka-main",
        "partitions": 12,
        "replication_factor": 3,
        "retention": "P7D",
        "key": "tenantId",
        "producer": "order-events",
    }
    assert payments["consumer_groups"] == ["order-workers"]
    assert (commands["name"], commands["kind"]) == ("orders.q", "queue")


def test_cloudevents_payload_is_split_into_attributes_and_data() -> None:
    placed = import_sample("orders.asyncapi2.json").document["events"][0]
    assert json.loads(placed.pop("data_schema")) == {"type": "object", "properties": {"id": {"type": "string"}}}
    assert json.loads(placed.pop("example"))["specversion"] == "1.0"
    assert placed == {
        "name": "order.PLACED",
        "envelope": "cloudevents",
        "type": "com.example.order.placed.v1",
        "source": "https://orders.example.com/orders",
        "published_by": "order-events",
        "topic": "orders.events",
    }


def test_avro_payload_is_converted_to_json_schema() -> None:
    parsed = import_sample("orders.asyncapi2.json")
    old = parsed.document["events"][1]
    assert (old["name"], json.loads(old["data_schema"])) == ("order.OLD", {"type": "object", "properties": {}})
    assert "Converted from Avro to JSON Schema." in [note.text for note in parsed.understood]


def test_an_amqp_binding_becomes_a_contract() -> None:
    assert import_sample("orders.asyncapi2.json").document["contracts"] == [
        {
            "name": "orders.commands",
            "protocol": "amqp",
            "consumer": "order-events",
            "definition": {"exchange": "orders", "exchange_type": "topic", "routing_key": "orders.commands"},
        }
    ]


def test_a_websocket_becomes_a_contract_of_frames() -> None:
    [contract] = import_sample("positions.asyncapi3.yaml").document["contracts"]
    update, watch = contract["definition"]["frames"]
    assert (update["name"], update["sent_by"], json.loads(update["example"])) == ("update", "provider", {"van": "v-1"})
    assert (watch["name"], watch["sent_by"]) == ("watch", "consumer")
    assert contract["base_urls"] == [{"environment": "staging", "url": "wss://positions.staging.example.com"}]
    assert contract["authentication"]["type"] == "bearer_jwt"


def test_an_operation_without_its_channel_is_listed() -> None:
    missing = "#/channels/nowhere is not in this file: add it, or remove the reference."
    assert (17, missing) in list_left_out(import_sample("positions.asyncapi3.yaml"))


def test_realistic_file_gives_a_nearly_complete_record() -> None:
    parsed = import_sample("van-positions.asyncapi3.yaml")
    moved, arrived, changed = parsed.document["events"]
    assert moved.keys().isdisjoint({"type", "source", "envelope"})
    assert json.loads(moved["example"])["vanId"] == "van-17"
    assert "example" not in arrived
    assert json.loads(changed["data_schema"])["properties"]["reason"] == {"type": ["string", "null"]}
    assert "source" not in changed, "somebody else publishes it, and nobody said who"
    assert parsed.document["topics"][0] == {
        "name": "vans.positions",
        "kind": "topic",
        "broker": "kafka.groenmarkt.example",
        "partitions": 12,
        "replication_factor": 3,
        "retention": "P1D",
        "key": "vanId",
        "producer": "van-tracker-events",
        "dead_letter": "vans.positions.dlq",
    }


def test_inferred_values_are_marked_as_guessed() -> None:
    guesses = {
        note.target_pointer
        for note in import_sample("van-positions.asyncapi3.yaml").understood
        if note.kind == "guessed"
    }
    assert "topics[vans.doors].broker" in guesses
    assert "events[van.MOVED].example" not in guesses


def test_other_party_writes_the_topics_that_are_only_read() -> None:
    options = ImportOptions(sides=Sides("van-tracker", "planner", "provider"))
    topics = read(read_sample("van-positions.asyncapi3.yaml"), options=options).document["topics"]
    assert [topic["producer"] for topic in topics] == ["van-tracker", "van-tracker", "planner"]


def test_channels_are_selected_by_address_or_prefix() -> None:
    def list_topics(*only: str) -> list[str]:
        document = read(read_sample("van-positions.asyncapi3.yaml"), options=ImportOptions(only=only)).document
        return [topic["name"] for topic in document.get("topics", [])]

    assert list_topics("vans.doors") == ["vans.doors"]
    assert list_topics("vans.") == ["vans.positions", "vans.doors"]
    assert list_topics("nothing") == []


def test_example_that_fails_its_schema_is_left_out_with_a_reason() -> None:
    imported = read(
        "asyncapi: 3.0.0\ninfo: {title: A, contact: {email: a@example.com}}\n"
        "channels:\n  c:\n    address: c\n    messages:\n      m:\n        payload: {type: object, required: [id]}\n"
        "        examples: [{payload: {}}]\n"
        "operations: {s: {action: send, channel: {$ref: '#/channels/c'}}}\n"
    )
    assert "example" not in imported.document["events"][0]
    assert list_left_out(imported) == [(9, "Example does not match its schema: $: 'id' is a required property.")]


PLAIN_CHANNELS = (
    "asyncapi: 3.0.0\ninfo: {title: A}\nchannels:\n  unused: {address: unused}\n"
    "  c: {address: c, messages: {m: {payload: {type: object}, examples: [{payload: {van: 7}}]}}}\n"
    "operations: {s: {action: send, channel: {$ref: '#/channels/c'}}}\n"
)


def test_example_of_a_plain_event_gets_no_envelope() -> None:
    assert json.loads(read(PLAIN_CHANNELS).document["events"][0]["example"]) == {"van": 7}


def test_channel_without_operations_gets_no_sides() -> None:
    topics = {topic["name"]: topic for topic in read(PLAIN_CHANNELS).document["topics"]}
    assert topics["c"]["producer"] == "a"
    assert topics["unused"].keys().isdisjoint({"producer", "consumer_groups"})


@pytest.mark.parametrize(
    ("example", "payload"),
    [
        ({"payload": {"a": 1}}, {"a": 1}),
        ({"payload": '{"a": 1}'}, {"a": 1}),
        ({"payload": "plain"}, "plain"),
        ({"laurent": {"summary": "x", "payload": "[1]"}}, [1]),
        ({"headers": {}}, None),
        (7, None),
    ],
)
def test_example_payloads_are_read_in_all_common_forms(example: Any, payload: Any) -> None:
    assert extract_payload(example) == payload
