"""Protocol-specific settings of topics and queues."""

from typing import Any

import pytest

from registry.importers.descriptions.bindings import get_consumer_group, read_channel_facts

CASES: dict[str, tuple[dict[str, Any], dict[str, Any]]] = {
    "kafka": (
        {"kafka": {"topic": "t", "partitions": 3, "replicas": 2, "topicConfiguration": {"retention.ms": "604800000"}}},
        {"name": "t", "partitions": 3, "replication_factor": 2, "retention": "P7D"},
    ),
    "kafka with a point": ({"kafka": {"partitions": 12.0, "replicas": 2.5}}, {"partitions": 12}),
    "kafka for ever": ({"kafka": {"topicConfiguration": {"retention.ms": -1}}}, {}),
    "amqp": (
        {
            "amqp": {
                "queue": {"name": "q", "arguments": {"x-message-ttl": 60_000, "x-dead-letter-routing-key": "q.dead"}}
            }
        },
        {"name": "q", "retention": "PT1M", "dead_letter": "q.dead", "kind": "queue"},
    ),
    "sqs": (
        {
            "sqs": {
                "queue": {
                    "name": "q",
                    "messageRetentionPeriod": 1_209_600,
                    "redrivePolicy": {"deadLetterQueue": {"arn": "arn:aws:sqs:eu-west-1:1:q-dead"}},
                }
            }
        },
        {"name": "q", "retention": "P14D", "dead_letter": "q-dead", "kind": "queue"},
    ),
    "googlepubsub": (
        {"googlepubsub": {"topic": "projects/p/topics/t", "messageRetentionDuration": "86400s"}},
        {"name": "t", "retention": "P1D"},
    ),
    "pulsar": ({"pulsar": {"retention": {"time": 60, "size": 1000}}}, {"retention": "PT1H"}),
    "ibmmq topic": ({"ibmmq": {"destinationType": "topic", "topic": {"string": "t"}}}, {"name": "t"}),
    "jms": ({"jms": {"destination": "q", "destinationType": "queue"}}, {"name": "q", "kind": "queue"}),
    "odd values": ({"kafka": {"partitions": 0, "replicas": "many", "topicConfiguration": [], "topic": {}}}, {}),
    "nulls": ({"kafka": None, "amqp": None}, {}),
}


def read_topic_fields(bindings: dict[str, Any], channel: dict[str, Any]) -> dict[str, Any]:
    facts = read_channel_facts(bindings, channel)
    return {fact.field: fact.value for fact in facts if fact.field and fact.value is not None}


@pytest.mark.parametrize("name", CASES)
def test_settings_become_those_of_the_topic(name: str) -> None:
    bindings, expected = CASES[name]
    assert read_topic_fields(bindings, {}) == expected


def test_common_extensions_are_understood() -> None:
    channel = {
        "x-dead-letter-queue": "d",
        "x-retention": "3 days",
        "x-partition-key": "id",
        "x-partitions": 4,
        "x-y": 1,
    }
    assert read_topic_fields({}, channel) == {"dead_letter": "d", "retention": "P3D", "key": "id", "partitions": 4}


def test_unsupported_binding_is_reported_with_a_reason() -> None:
    bindings = {"solace": {}, "kafka": {"topicConfiguration": {"retention.ms": -1, "cleanup.policy": ["compact"]}}}
    assert [(fact.place, fact.value) for fact in read_channel_facts(bindings, {}) if not fact.field] == [
        (("bindings", "solace"), "Bindings for solace are not part of a design record."),
        (
            ("bindings", "kafka", "topicConfiguration", "retention.ms"),
            "Messages are kept forever, but a design record needs a duration.",
        ),
        (
            ("bindings", "kafka", "topicConfiguration", "cleanup.policy"),
            "cleanup.policy is not part of a design record.",
        ),
    ]


@pytest.mark.parametrize(
    ("bindings", "group"),
    [
        ({"kafka": {"groupId": {"type": "string", "enum": ["g"]}}}, "g"),
        ({"kafka": {"groupId": "g"}}, "g"),
        ({"nats": {"queue": "g"}}, "g"),
        ({"kafka": {"groupId": {"description": "yours"}}}, None),
        ({}, None),
    ],
)
def test_consumer_group_is_read_from_the_bindings(bindings: dict[str, Any], group: str | None) -> None:
    assert get_consumer_group(bindings) == group
