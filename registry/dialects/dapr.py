"""Dapr: a Resiliency resource for each contract, with the systems' names as app IDs."""

from typing import Any

import yaml

from ..record.findings import Severity
from . import units
from .base import (
    Contract,
    Dialect,
    Loss,
    Rendering,
    Settings,
    besides,
    rendered,
    speaking,
)
from .parts import breaker_of
from .waits import jitter


def write(settings: Settings) -> Rendering:
    found, left = speaking(settings, "Dapr", lambda each: each.speaks_http)
    first: dict[tuple[str | None, str], Contract] = {}
    for each in found:
        known = first.setdefault((each.look("consumer"), each.look("provider") or each.name), each)
        if known is not each:
            instead = f"Calls the same app as {known.name}, whose policy applies to both."
            left.append(Loss(each.pointer, each.name, instead, Severity.WARNING))
    text = yaml.safe_dump_all((_resource(each, *apps) for apps, each in first.items()), sort_keys=False, width=120)
    losses = [loss for each in first.values() for loss in each.finish("Dapr")]
    return rendered(text or "# No contract over HTTP.\n", losses, left, besides(settings))


def _resource(contract: Contract, consumer: str | None, provider: str) -> dict[str, Any]:
    contract.lose_part("rate_limit", "Has no rate limit for outgoing calls.")
    retry, attempt = _retry(contract), contract.take("retry.attempt_timeout_ms")
    if retry["maxRetries"]:
        contract.lose("timeouts.total_ms", "No timeout for all attempts together.")
    else:
        attempt = contract.ends_ms(is_retried=False)
    policies = (
        ("retries", "retry", retry),
        ("timeouts", "timeout", attempt and units.plain(attempt)),
        ("circuitBreakers", "circuitBreaker", _breaker(contract)),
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


def _retry(contract: Contract) -> dict[str, Any]:
    """Use constant waits, because a resource can't set the first wait or the factor of exponential ones."""
    if not (retries := contract.take_retries()):
        return {"maxRetries": 0}
    contract.is_idempotent(otherwise="Retries all methods.")
    if not contract.on_network_errors:
        contract.differ("retry.retry_on_network_errors", "Always retries network errors.")
    contract.default("retry.retry_on_statuses", "Retries every failed status.")
    contract.default("retry.delays_ms", "Waits 5 s.")
    waits = contract.take("retry.delays_ms") or [5_000]
    wait = sum(waits) // len(waits)
    if len(set(waits)) > 1:
        contract.lose("retry.delays_ms", f"Waits {wait:,} ms each time.")
    jitter(contract, "Dapr", "waits the full time", exact=("none",))
    matching = {"matching": {"httpStatusCodes": ",".join(map(str, contract.statuses))}} if contract.statuses else {}
    return {"policy": "constant", "duration": units.plain(wait), "maxRetries": retries, **matching}


def _breaker(contract: Contract) -> dict[str, Any]:
    if (found := breaker_of(contract)) is None:
        return {}
    contract.lose("circuit_breaker.window_seconds", "Counts in fixed periods.", Severity.HINT)
    contract.lose("circuit_breaker.failure_percent", "Also counts 4xx as failures.", Severity.HINT)
    return {
        "trip": f"requests >= {found.minimum_calls} && totalFailures * 100 >= requests * {found.failure_percent}",
        "interval": f"{found.window_seconds}s",
        "timeout": f"{found.open_seconds}s",
        "maxRequests": found.half_open_calls,
    }


DAPR = Dialect(
    "dapr",
    "Dapr",
    ".yaml",
    "application/yaml",
    "restart",
    "kubectl apply, or put it into the resources folder. App IDs must be the names of the systems.",
    write,
)
