"""Envoy Gateway: a BackendTrafficPolicy for the HTTPRoute of each contract."""

from typing import Any

import yaml

from registry.design.record.findings import Severity

from . import units
from .base import Contract, Dialect, make_writer
from .parts import lose_daily_quota, take_breaker, take_limit
from .repeats import leave_out_retries

LIBRARY = "Envoy Gateway"


def _render(contracts: list[Contract]) -> str:
    return yaml.safe_dump_all(map(_build_policy, contracts), sort_keys=False) or "# No contract over HTTP.\n"


def _build_policy(contract: Contract) -> dict[str, Any]:
    leave_out_retries(contract)
    spec = {
        "targetRefs": [{"group": "gateway.networking.k8s.io", "kind": "HTTPRoute", "name": contract.name}],
        "timeout": _build_timeouts(contract),
        "rateLimit": _build_rate_limit(contract),
        **_build_breaker(contract),
    }
    return {
        "apiVersion": "gateway.envoyproxy.io/v1alpha1",
        "kind": "BackendTrafficPolicy",
        "metadata": {"name": contract.name},
        "spec": {name: section for name, section in spec.items() if section},
    }


def _build_timeouts(contract: Contract) -> dict[str, Any]:
    timeouts = {}
    contract.note_default("timeouts.connect_ms", "Waits 10 s for a connection.", Severity.HINT)
    if connect := contract.take("timeouts.connect_ms"):
        timeouts["tcp"] = {"connectTimeout": units.format_compound(connect)}
    if total := contract.take_deadline_ms(is_retried=False):
        timeouts["http"] = {"requestTimeout": units.format_compound(total)}
    else:
        contract.note_default("timeouts.total_ms", "Ends a call after 15 s.")
    return timeouts


def _build_rate_limit(contract: Contract) -> dict[str, Any]:
    lose_daily_quota(contract)
    for name, unit in (("requests_per_minute", "Minute"), ("burst_per_second", "Second")):
        if limit := take_limit(contract, name, "A token bucket in each Envoy, which starts full."):
            return {"type": "Local", "local": {"rules": [{"limit": {"requests": limit, "unit": unit}}]}}
    return {}


def _build_breaker(contract: Contract) -> dict[str, Any]:
    if (breaker := take_breaker(contract)) is None:
        return {}
    instead = f"Removes an instance after {breaker.failures:,} failures in a row, for longer each time."
    contract.lose_part("circuit_breaker", instead)
    passive = {
        "consecutive5XxErrors": breaker.failures,
        "baseEjectionTime": units.format_compound(breaker.open_seconds * 1_000),
        "interval": "1s",  # a removed instance only returns at a check
        "maxEjectionPercent": 100,
    }
    # Below its panic threshold, Envoy would use the removed instances anyway.
    return {"healthCheck": {"passive": passive, "panicThreshold": 0}}


ENVOY_GATEWAY = Dialect(
    "envoy-gateway",
    LIBRARY,
    ".yaml",
    "live",
    "kubectl apply, beside an HTTPRoute with the contract's name. Retries come from that route, and its timeouts take "
    "precedence. For that route, it replaces the policy of the Gateway.",
    make_writer(LIBRARY, _render),
    is_tested=False,
    beside_others="Replaces the Gateway's own BackendTrafficPolicy for this route, also its rate limits. To keep "
    "them, add mergeType.",
)
