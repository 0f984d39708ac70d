"""Records with calls, events and topics."""

from typing import Any

from registry.authoring import integrations
from tests import sample_data

EVENTS = {
    "overview": {"criticality": "high"},
    "parties": [{"role": "consumer", "system": "mail-service"}, {"role": "provider", "system": "order-service"}],
    "topics": [{"name": "orders.events", "producer": "order-service"}],
    "events": [{"name": "order.PLACED", "published_by": "order-service", "consumed_by": ["mail-service"]}],
}


def create_call(consumer, provider, by):
    """Create a draft whose call makes four attempts. Each system has a team with its own name."""
    document = sample_data.build_document()
    contract = document["contracts"][0]
    contract.update(consumer=consumer, provider=provider)
    contract["policy"]["retry"]["max_retries"] = 3
    contract["policy"]["timeouts"]["total_ms"] = 30_000
    for party, system in zip(document["parties"], (consumer, provider), strict=True):
        party.update(system=system, team=system)
    return integrations.create(
        name=f"{consumer} to {provider}", slug=f"{consumer}-{provider}", document=document, by=by
    )


PLACED = "com.example.orders.order.placed.v1"
SCHEMA = '{"type": "object", "properties": {"total": {"type": "integer", "description": "In cents."}}}'


def build_topic(**overrides: Any) -> dict[str, Any]:
    defaults = {
        "name": "orders.events",
        "kind": "topic",
        "broker": "kafka-main",
        "partitions": 12,
        "retention": "P7D",
        "key": "orderId",
        "producer": "order-service",
        "consumer_groups": ["payment-service.orders"],
        "dead_letter": "orders.events.dead",
    }
    return {name: value for name, value in (defaults | overrides).items() if value is not None}


def build_event(**overrides: Any) -> dict[str, Any]:
    defaults = {
        "name": "order.PLACED",
        "type": PLACED,
        "published_by": "order-service",
        "consumed_by": ["payment-service"],
        "data_schema": SCHEMA,
    }
    return defaults | overrides


def build_record(
    consumer: str, *topics: dict[str, Any], events: list[dict[str, Any]], **sections: Any
) -> dict[str, Any]:
    parties = [{"role": "consumer", "system": consumer}, {"role": "provider", "system": "order-service"}]
    ordering = [{"topic": "orders.events", "guarantee": "strict", "scope": "orderId"}]
    return {"parties": parties, "topics": list(topics), "events": events, "ordering": ordering, **sections}
