"""Renders sample settings in a dialect."""

from typing import Any

import yaml

from registry.delivery.document import compile_settings
from registry.design.record import documents
from registry.design.record.findings import Severity
from registry.releases.dialects import Rendering, find
from tests.registry.design.rules.sample import edit_sample

NEWER_SETTINGS: dict[str, Any] = {
    "contracts.0.policy.retry_budget": {"share_percent": 20, "minimum_retries": 5},
    "contracts.0.policy.circuit_breaker.consecutive_failures": 7,
    "contracts.0.policy.circuit_breaker.slow_call_threshold_ms": 1_500,
    "contracts.0.policy.circuit_breaker.slow_calls_percent": 80,
    "contracts.0.policy.rate_limit.shared_by_instances": True,
    "contracts.0.policy.rate_limit.max_concurrent_calls": 40,
}
GRPC: dict[str, Any] = {"contracts.0.protocol": "grpc", "contracts.0.idempotency_header": None}
"""Makes the sample a gRPC contract whose calls need no key to be retried."""


def render_sample(name: str, changes: dict[str, Any] | None = None, environment: str = "production") -> Rendering:
    """Convert the sample record with these changes to a dialect."""
    return render(name, compile_settings(documents.parse(edit_sample(changes or {})), environment))


def render(name: str, served: dict[str, Any]) -> Rendering:
    dialect = find(name)
    assert dialect is not None
    return dialect.write({"integration": "shop", **served})


def choose_policy(contract: str, text: str) -> str:
    """Return the name that a caller uses in this file for a call that may be repeated."""
    return f"{contract}_repeatable" if f'"{contract}_repeatable"' in text else contract


def parse_yaml(rendering: Rendering) -> Any:
    return yaml.safe_load(rendering.text)


def get_losses(rendering: Rendering) -> dict[str, tuple[str, Severity]]:
    return {
        loss.path.removeprefix("contracts[payments-api]."): (loss.instead, loss.severity) for loss in rendering.losses
    }


def retry_changes(changes: dict[str, Any]) -> dict[str, Any]:
    return {f"contracts.0.policy.retry.{name}": value for name, value in changes.items()}
