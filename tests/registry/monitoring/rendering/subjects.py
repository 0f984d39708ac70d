"""Integrations for which monitoring files are generated."""

from typing import Any

from registry.design.record import DesignRecord
from registry.monitoring.rendering import Subject
from tests.registry.monitoring.rendering.tools import PLACES, URL


def build_subject(slug: str = "orders-to-payments", name: str = "Orders to payments", **sections: Any) -> Subject:
    return Subject(slug, name, "1.0", DesignRecord.model_validate(sections), PLACES, URL)


BREAKER = {"name": "integration_circuit_open", "condition": "equals", "threshold": "1", "severity": "critical"}
ERRORS = {
    "name": "integration_error_rate",
    "condition": "above",
    "threshold": "2",
    "lasting": "PT5M",
    "severity": "high",
}
EVERYTHING = {"condition": "Anything", "channel": "pagerduty", "target": "on-call"}
OPEN, ERROR_RATE = "IntegrationCircuitOpen", "IntegrationErrorRate"
FAST, SLOWER, SLOWEST = (f"IntegrationErrorBudget{window}" for window in ("1h", "6h", "3d"))


def build_contract(name: str, delay: int | None, **delays: int) -> dict[str, Any]:
    environments = [
        {"environment": environment, "circuit_breaker": {"alert_after_seconds": seconds}}
        for environment, seconds in delays.items()
    ]
    return {"name": name, "policy": {"circuit_breaker": {"alert_after_seconds": delay}, "environments": environments}}


def build_payments(*routes: dict[str, str]) -> Subject:
    return build_subject(
        contracts=[build_contract("api", 120)],
        sla={"availability_percent": "99.9"},
        monitoring={"metrics": [ERRORS, BREAKER], "alert_routes": routes},
    )
