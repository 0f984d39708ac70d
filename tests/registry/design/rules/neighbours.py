"""Records that call each other, or share events and topics."""

from typing import Any

from registry.design.record import DesignRecord, documents


def build_contract(
    consumer: str,
    provider: str,
    *,
    retries: int | None = None,
    total: int | None = None,
    limit: int | None = None,
    accepts: int | None = None,
    shared: bool | None = None,
    protocol: str = "rest",
    environments: list[dict[str, Any]] | None = None,
) -> dict[str, Any]:
    """Return a contract with only these values."""
    policy = {
        "retry": {"max_retries": retries},
        "timeouts": {"total_ms": total},
        "rate_limit": {
            "requests_per_minute": limit,
            "provider_requests_per_minute": accepts,
            "provider_limit_is_shared": shared,
        },
        "environments": environments or [],
    }
    name = f"{consumer}-{provider}"
    return {"name": name, "protocol": protocol, "consumer": consumer, "provider": provider, "policy": policy}


def build_record(*contracts: dict[str, Any], criticality: str = "", **sections: Any) -> DesignRecord:
    return documents.parse({"contracts": list(contracts), "overview": {"criticality": criticality}, **sections})


def build_topic_record(**fields: Any) -> DesignRecord:
    return build_record(topics=[{"name": "orders.events", **fields}])


def build_event_record(schema: str, kind: str = "com.example.order.placed.v1") -> DesignRecord:
    return build_record(events=[{"name": "order.PLACED", "type": kind, "data_schema": schema}])
