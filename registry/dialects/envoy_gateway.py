"""Envoy Gateway: a BackendTrafficPolicy for the HTTPRoute of each contract."""

from typing import Any

import yaml

from ..record.findings import Severity
from . import units
from .base import (
    Contract,
    Dialect,
    Rendering,
    Settings,
    besides,
    rendered,
    speaking,
)
from .parts import breaker_of, lose_daily_quota, take_limit
from .waits import curve, jitter

LIBRARY = "Envoy Gateway"


def write(settings: Settings) -> Rendering:
    found, left = speaking(settings, LIBRARY, lambda each: each.speaks_http)
    text = yaml.safe_dump_all(map(_policy, found), sort_keys=False) or "# No contract over HTTP.\n"
    return rendered(text, [loss for each in found for loss in each.finish(LIBRARY)], left, besides(settings))


def _policy(contract: Contract) -> dict[str, Any]:
    retry = _retry(contract)
    spec = {
        "targetRefs": [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": contract.name}],
        "retry": retry,
        "timeout": _timeouts(contract, is_retried=bool(retry)),
        "rateLimit": _limit(contract),
        **_breaker(contract),
    }
    return {
        "apiVersion": "gateway.envoyproxy.io/v1alpha1",
        "kind": "BackendTrafficPolicy",
        "metadata": {"name": contract.name},
        "spec": {name: each for name, each in spec.items() if each},
    }


def _retry(contract: Contract) -> dict[str, Any]:
    if not (retries := contract.take_retries()):
        return {}
    contract.is_idempotent(otherwise="Retries all methods.")
    errors = ["connect-failure", "refused-stream", "reset"] if contract.on_network_errors else []
    each: dict[str, Any] = {}
    if attempt := contract.take("retry.attempt_timeout_ms"):
        each["timeout"] = units.compound(attempt)
    contract.default("retry.delays_ms", "Waits up to 25 ms, and twice as long each time, up to 250 ms.")
    if found := curve(contract, factor=2.0):
        each["backOff"] = {"baseInterval": units.compound(found.first), "maxInterval": units.compound(found.cap)}
        jitter(contract, "Envoy", "waits a random share of each delay", exact=("full",))
    reasons = {"triggers": [*errors, "retriable-status-codes"], "httpStatusCodes": contract.statuses}
    return {"numRetries": retries, "retryOn": reasons, "perRetry": each}


def _timeouts(contract: Contract, *, is_retried: bool) -> dict[str, Any]:
    found = {}
    contract.default("timeouts.connect_ms", "Waits 10 s for a connection.", Severity.HINT)
    if connect := contract.take("timeouts.connect_ms"):
        found["tcp"] = {"connectTimeout": units.compound(connect)}
    if total := contract.ends_ms(is_retried=is_retried):
        found["http"] = {"requestTimeout": units.compound(total)}
    else:
        contract.default("timeouts.total_ms", "Ends a call after 15 s.")
    return found


def _limit(contract: Contract) -> dict[str, Any]:
    lose_daily_quota(contract)
    for name, unit in (("requests_per_minute", "Minute"), ("burst_per_second", "Second")):
        if limit := take_limit(contract, name, "A token bucket in each Envoy, which starts full."):
            return {"type": "Local", "local": {"rules": [{"limit": {"requests": limit, "unit": unit}}]}}
    return {}


def _breaker(contract: Contract) -> dict[str, Any]:
    if contract.take_forced() == "open":
        return {"faultInjection": {"abort": {"httpStatus": 503, "percentage": 100}}}
    if (found := breaker_of(contract)) is None:
        return {}
    instead = f"Removes an instance after {found.failures:,} failures in a row, for longer each time."
    contract.lose_part("circuit_breaker", instead)
    passive = {
        "consecutive5XxErrors": found.failures,
        "baseEjectionTime": units.compound(found.open_seconds * 1_000),
        "maxEjectionPercent": 100,
    }
    # Below its panic threshold, Envoy would use the removed instances anyway.
    return {"healthCheck": {"passive": passive, "panicThreshold": 0}}


ENVOY_GATEWAY = Dialect(
    "envoy-gateway",
    LIBRARY,
    ".yaml",
    "application/yaml",
    "live",
    "kubectl apply, beside an HTTPRoute with the contract's name. Retries and timeouts of that route take precedence.",
    write,
)
