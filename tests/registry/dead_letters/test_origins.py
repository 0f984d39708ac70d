"""The origin in a message's headers is compared with the destination."""

from struct import pack
from typing import Any

import pytest

from registry.dead_letters.failure_headers.hops import read_hops
from registry.dead_letters.origins import Destination, Origin, compare_origin
from tests.registry.dead_letters.failure_headers import samples

DLT, PARTITION = "kafka_dlt-original-topic", "kafka_dlt-original-partition"
TOPICS_OF_SAMPLES = {
    **dict.fromkeys(("amqp-1-0", "connect-inside-spring", "eventferry", "registry-sdk"), "orders"),
    **dict.fromkeys(("kafka-connect", "kafka-share-group", "masstransit", "rabbitmq-quorum", "rebus"), "orders"),
    **dict.fromkeys(("smallrye", "smallrye-delayed", "sqs-moved", "watermill"), "orders"),
    **{f"spring-kafka{end}": "orders.placed" for end in ("", "-key", "-original", "-retry", "-wrapped")},
    **{f"rabbitmq-{end}": f"rabbitmq-{end}" for end in ("delivery-limit", "expired", "maxlen", "rejected", "retried")},
    **dict.fromkeys(("nservicebus", "nservicebus-wrapped"), "sales"),
    "kafka-streams": "stock",
    "spring-cloud-stream": "slots",
}


def compare(headers: Any, topic: str, kind: str = "kafka", **options: Any) -> Origin:
    return compare_origin(read_hops(tuple(headers), kind), Destination(kind, topic, **options))


def build_x_death(*entries: tuple[str, str, str, str]) -> Any:
    """Return x-death for these queues, reasons, exchanges and routing keys, the latest first."""
    table = [
        {"queue": queue, "reason": reason, "exchange": exchange, "routing-keys": [key]}
        for queue, reason, exchange, key in entries
    ]
    return [("x-death", table)]


@pytest.mark.parametrize("kind", ["kafka", "rabbitmq", "nats", "redis-streams", "sqs"])
@pytest.mark.parametrize("name", samples.list_names())
def test_each_convention_agrees_with_its_topic_and_contradicts_another(name: str, kind: str) -> None:
    headers = samples.decode_headers(samples.load(name)["headers"])
    if name in TOPICS_OF_SAMPLES:
        assert compare(headers, TOPICS_OF_SAMPLES[name], kind).conflict == ""
        assert compare(headers, "payments", kind).conflict
    else:
        assert compare(headers, "payments", kind).conflict is None


@pytest.mark.parametrize(
    ("topics", "conflict"),
    [
        *(([name], "") for name in ("orders-retry", "orders-retry-1000", "orders_retry_20000", "orders.retry.5m")),
        *(([name], "") for name in ("retry-orders", "orders.DLT", "orders-RETRY", "slow-lane")),
        *(([name], name) for name in ("payments-retry-0", "orders-eu", "orders-2", "orders-eu-retry", "Orders")),
        (["orders", "orders-billing-retry-0"], ""),
        (["orders", "retry-5m"], ""),
        (["orders", "errors"], ""),
        (["retry-5m"], None),
        (["errors"], None),
        (["payments", "retry-5m"], "payments"),
        (["orders", "payments"], "payments"),
        (["payments", "orders"], ""),
    ],
)
def test_failures_are_followed_back_through_retry_topics(topics: list[str], conflict: str | None) -> None:
    headers = [(DLT, topic.encode()) for topic in topics]
    assert compare(headers, "orders", place="errors", aliases=["slow-lane"]).conflict == conflict


def test_partition_is_taken_from_the_destination_topic() -> None:
    main, retry = [(DLT, b"orders"), (PARTITION, pack(">i", 5))], [(DLT, b"orders-retry"), (PARTITION, pack(">i", 0))]
    assert compare(main + retry, "orders").partition == 5
    assert compare(retry, "orders").partition is None
    assert compare([(DLT, b"orders"), (PARTITION, pack(">i", -1))], "orders").partition is None


REJECTED = ("billing", "rejected", "shop", "order.cancelled")
SPRING = [("x-original-exchange", "shop"), ("x-original-routingKey", "order.cancelled")]


@pytest.mark.parametrize(
    ("headers", "topic", "origin"),
    [
        (build_x_death(REJECTED), "shop:order.created", Origin("", "order.cancelled")),
        (build_x_death(("later", "expired", "requeue", "billing"), REJECTED), "shop", Origin("", "order.cancelled")),
        (
            build_x_death(("billing", "rejected", "work", "a"), ("later", "expired", "shop", "b")),
            "shop",
            Origin("", "b"),
        ),
        (build_x_death(REJECTED), "payments:order.cancelled", Origin("exchange shop")),
        (build_x_death(("billing", "rejected", "", "billing")), "shop:order.created", Origin("billing")),
        (SPRING, "shop:order.created", Origin("", "order.cancelled")),
        (SPRING, "payments", Origin("exchange shop")),
        ([("NServiceBus.FailedQ", "Sales")], "Sales", Origin("")),
        ([("NServiceBus.FailedQ", "Shipping")], "Sales", Origin("Shipping")),
        ([("rbs2-source-queue", "orders")], "RebusDirect:orders", Origin("")),
        ([], "shop:order.created", Origin(None)),
    ],
)
def test_an_exchange_is_compared_with_the_original_exchange(headers: Any, topic: str, origin: Origin) -> None:
    compared = compare(headers, topic, "rabbitmq", topic_kind="exchange")
    assert (compared.conflict, compared.routing_key) == (origin.conflict, origin.routing_key)


@pytest.mark.parametrize(
    ("headers", "conflict"),
    [
        (build_x_death(REJECTED), ""),
        (build_x_death(("later", "expired", "", "later"), ("billing", "expired", "shop", "a")), ""),
        (build_x_death(("shipping", "rejected", "shop", "a"), REJECTED), "shipping"),
        (build_x_death(("shipping", "expired", "shop", "a")), "shipping"),
        (SPRING, None),
        (SPRING + build_x_death(("later", "expired", "", "later")), None),
        ([("x-original-exchange", ""), ("x-original-routingKey", "shipping")], "shipping"),
        ([("x-original-exchange", ""), ("x-original-routingKey", "a.b"), ("x-registry-attempt", "1")], None),
        ([("MT-Fault-InputAddress", "rabbitmq://host/vhost/billing?bind=true")], ""),
        ([(DLT, b"upstream"), *build_x_death(REJECTED)], ""),
    ],
)
def test_a_queue_is_compared_with_the_queue_that_failed(headers: Any, conflict: str | None) -> None:
    assert compare(headers, "billing", "rabbitmq", topic_kind="quorum").conflict == conflict


@pytest.mark.parametrize(
    ("topic", "origin"),
    [
        *((topic, Origin("", "orders.created")) for topic in ("orders.created", "orders.*", "orders.>", "ORDERS")),
        *((topic, Origin("orders.created")) for topic in ("orders.cancelled", "payments.>", "orders.*.eu")),
    ],
)
def test_a_nats_subject_is_compared_with_the_subject_in_the_stream(topic: str, origin: Origin) -> None:
    assert compare([("nats:subject", "orders.created"), ("nats:stream", "ORDERS")], topic, "nats") == origin
