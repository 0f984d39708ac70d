"""Records that call each other, or share events and topics."""

from typing import Any

from hypothesis import strategies as st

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


def call_records(consumer, provider, *, retries):
    """Generate records between these systems. Arbitrary records hardly ever share one, so no rule would apply."""
    contracts = st.builds(
        build_contract,
        st.just(consumer),
        st.just(provider),
        retries=retries,
        total=st.none() | st.integers(100, 10_000),
        limit=st.none() | st.integers(1, 1_000),
    )
    return contracts.map(build_record)
