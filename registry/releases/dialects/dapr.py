"""Dapr: a Resiliency resource for each contract, with the systems' names as app IDs."""

from typing import Any

import yaml

from registry.design.record.findings import Severity

from . import units
from .base import Contract, Dialect, Loss, Rendering, Settings, build_rendering, split_supported
from .parts import take_breaker
from .repeats import leave_out_retries


def write(settings: Settings) -> Rendering:
    contracts, skipped = split_supported(settings, "Dapr")
    by_apps: dict[tuple[str | None, str], Contract] = {}
    for contract in contracts:
        first_contract = by_apps.setdefault(
            (contract.peek("consumer"), contract.peek("provider") or contract.short_name), contract
        )
        if first_contract is not contract:
            instead = f"Calls the same app as {first_contract.name}, whose policy applies to both."
            skipped.append(Loss(contract.pointer, contract.name, instead, Severity.WARNING))
    text = yaml.safe_dump_all(
        (_build_resource(contract, *apps) for apps, contract in by_apps.items()), sort_keys=False, width=120
    )
    return build_rendering(text or "# No contract over HTTP.\n", settings, "Dapr", by_apps.values(), skipped)


def _build_resource(contract: Contract, consumer: str | None, provider: str) -> dict[str, Any]:
    contract.lose_part("rate_limit", "Has no rate limit for outgoing calls.")
    leave_out_retries(contract)
    attempt = contract.take_deadline_ms(is_retried=False)
    policies = (
        ("retries", "retry", {"maxRetries": 0}),
        ("timeouts", "timeout", attempt and units.format_simple(attempt)),
        ("circuitBreakers", "circuitBreaker", _build_breaker(contract)),
    )
    return {
        "apiVersion": "dapr.io/v1alpha1",
        "kind": "Resiliency",
        "metadata": {"name": f"{consumer}-{contract.name}" if consumer else contract.name},
        **({"scopes": [consumer]} if consumer else {}),
        "spec": {
            "policies": {kind: {contract.name: policy} for kind, _, policy in policies if policy},
            "targets": {"apps": {provider: {use: contract.name for _, use, policy in policies if policy}}},
        },
    }


def _build_breaker(contract: Contract) -> dict[str, Any]:
    if (breaker := take_breaker(contract)) is None:
        return {}
    contract.lose("circuit_breaker.window_seconds", "Counts in fixed periods.", Severity.HINT)
    contract.lose("circuit_breaker.failure_percent", "Also counts 4xx as failures.")
    return {
        "trip": f"requests >= {breaker.minimum_calls} && totalFailures * 100 >= requests * {breaker.failure_percent}",
        "interval": f"{breaker.window_seconds}s",
        "timeout": f"{breaker.open_seconds}s",
        "maxRequests": breaker.half_open_calls,
    }


DAPR = Dialect(
    "dapr",
    "Dapr",
    ".yaml",
    "restart",
    "kubectl apply, or put it into the resources folder. App IDs must be the names of the systems.",
    write,
    is_tested=False,
    beside_others="Dapr has one policy for each app that is called. If two integrations connect the same two apps, "
    "apply only the stricter file.",
)
