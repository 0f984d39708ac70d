"""A record in which the order service reads a topic in strict order."""

from tests.sample_data import build_document

TOPIC, GROUP = "payments.events", "order-workers"
RETRY = {
    "max_retries": 3,
    "strategy": "exponential",
    "base_delay_ms": 10_000,
    "multiplier": "3",
    "max_delay_ms": 60_000,
}


def build_consumer_document(retry=RETRY):
    topic = {"name": TOPIC, "producer": "payment-service", "consumer_groups": [GROUP], "dead_letter": "payments.dead"}
    storage = {"kind": "topic", "partitions": 3, "retention": "P7D", "broker": "kafka", "replication_factor": 3}
    return build_document(
        topics=[
            topic | storage | {"key": "orderId", "retry": retry},
            {"name": "payments.dead", "producer": "order-service"} | storage,
        ],
        ordering=[{"topic": TOPIC, "guarantee": "strict", "scope": "per orderId"}],
        deduplication={"strategy": "processed_events", "store": "processed_events", "window": "P7D"},
    )
