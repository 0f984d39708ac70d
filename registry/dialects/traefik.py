"""Traefik 3.7 or later: dynamic configuration with a router for each contract."""

from typing import Any

import yaml

from ..record.findings import Severity
from . import units
from .base import (
    Contract,
    Dialect,
)
from .nginx import silence
from .parts import token_bucket
from .shared import Reached, proxy


def _text(reached: list[Reached]) -> str:
    http: dict[str, dict[str, Any]] = {"routers": {}, "middlewares": {}, "services": {}, "serversTransports": {}}
    for contract, there in reached:
        # In names, a dot would start a new level.
        name, forced = contract.name.replace(".", "_"), contract.take_forced()
        kinds = {
            "rateLimit": _limit(contract),
            "circuitBreaker": {} if forced else _breaker(contract),
            "retry": _retry(contract),
        }
        chain = {f"{name}-{kind}": {kind: options} for kind, options in kinds.items() if options}
        router = {"entryPoints": ["providers"], "rule": f"Host(`{contract.name}`)", "service": name}
        http["routers"][name] = router | ({"middlewares": list(chain)} if chain else {})
        http["middlewares"] |= chain
        # A service without servers responds with 503.
        servers = (
            {} if forced == "open" else {"servers": [{"url": there.origin + there.safe_path, "preservePath": True}]}
        )
        http["services"][name] = {"loadBalancer": {**servers, "passHostHeader": False, "serversTransport": name}}
        http["serversTransports"][name] = {"forwardingTimeouts": _timeouts(contract)}
    sections = {kind: each for kind, each in http.items() if each}
    return yaml.safe_dump({"http": sections}, sort_keys=False) if sections else "# No HTTP contract with an endpoint.\n"


def _retry(contract: Contract) -> dict[str, Any]:
    contract.lose("timeouts.total_ms", "Only connecting and the response headers have a timeout.")
    if not (retries := contract.take_retries()):
        return {}
    options: dict[str, Any] = {"attempts": retries + 1, "disableRetryOnNetworkError": not contract.on_network_errors}
    if contract.statuses:
        options["status"] = list(map(str, contract.statuses))
        contract.lose("retry.max_retries", "Buffers requests up to its maxRequestBodyBytes.", Severity.HINT)
    instead = "Once a request is sent, a network error is retried like 502, and a timeout like 504."
    contract.lose("retry.retry_on_network_errors", instead, Severity.HINT)
    options["retryNonIdempotentMethod"] = contract.is_idempotent(otherwise="Doesn't retry POST and PATCH.")
    contract.default("retry.delays_ms", "Retries immediately.")
    if contract.waits:
        options["initialInterval"] = units.plain(contract.waits[0])
        contract.lose("retry.delays_ms", f"Waits about {contract.waits[0]:,} ms, and at most twice as long in the end.")
        contract.differ("retry.jitter", "Varies each wait by 50 %.", Severity.HINT)
    return options


def _breaker(contract: Contract) -> dict[str, Any]:
    if not (percent := contract.take("circuit_breaker.failure_percent")):
        return {}
    contract.differ("circuit_breaker.minimum_calls", "Has no minimum: one failed call can open it.")
    contract.differ("circuit_breaker.window_seconds", "Counts the calls of 10 s, each with its retries.")
    contract.differ("circuit_breaker.half_open_calls", "Lets more and more calls through for 10 s.", Severity.HINT)
    contract.default("circuit_breaker.open_seconds", "Stays open for 10 s.", Severity.HINT)
    return {
        "expression": f"ResponseCodeRatio(500, 600, 0, 600) >= {percent / 100:.2f}",
        "fallbackDuration": f"{contract.take('circuit_breaker.open_seconds') or 10}s",
    }


def _limit(contract: Contract) -> dict[str, Any]:
    bucket = token_bucket(contract, "A token bucket in each Traefik, which starts full.")
    if bucket is None:
        return {}
    average, burst = bucket
    return {"average": average, "period": "1m", "burst": burst, "sourceCriterion": {"requestHost": True}}


def _timeouts(contract: Contract) -> dict[str, str]:
    contract.default("timeouts.connect_ms", "Waits 30 s for a connection.", Severity.HINT)
    contract.lose("retry.attempt_timeout_ms", "The body of a response has no time limit.")
    contract.take("timeouts.read_ms")
    connect, headers = contract.take("timeouts.connect_ms") or 30_000, silence(contract)
    return {"dialTimeout": units.plain(connect)} | ({"responseHeaderTimeout": units.plain(headers)} if headers else {})


TRAEFIK = Dialect(
    "traefik",
    "Traefik",
    ".yaml",
    "application/yaml",
    "live",
    "For the file provider of version 3.7 or later. Services call an internal entry point named providers, with the "
    "contract's name as host.",
    proxy("Traefik", _text),
)
