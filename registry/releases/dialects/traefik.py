"""Traefik 3.7 or later: dynamic configuration with a router for each contract."""

from typing import Any

import yaml

from registry.design.record.durations import format_ms
from registry.design.record.findings import Severity

from . import units
from .base import Contract, Dialect
from .nginx import get_idle_timeout
from .parts import take_token_bucket
from .repeats import Repeats, describe_prohibition, forbids_repeats, limit_retries, take_repeats
from .shared_settings import Target, make_proxy_writer


def _render(targets: list[Target]) -> str:
    http: dict[str, dict[str, Any]] = {"routers": {}, "middlewares": {}, "services": {}, "serversTransports": {}}
    for contract, address in targets:
        # In names, a dot would start a new level.
        name = contract.name.replace(".", "_")
        instead = "Tidies paths such as /a//b, unless the entry point has http.sanitizePath: false."
        contract.lose("endpoint", instead, Severity.HINT)
        kinds = {
            "rateLimit": _build_rate_limit(contract),
            "circuitBreaker": _build_breaker(contract),
            "retry": _build_retry(contract),
        }
        chain = {f"{name}-{kind}": {kind: options} for kind, options in kinds.items() if options}
        router = {"entryPoints": ["providers"], "rule": f"Host(`{contract.name}`)", "service": name}
        http["routers"][name] = router | ({"middlewares": list(chain)} if chain else {})
        if kinds["retry"] and not (repeats := take_repeats(contract)).is_unconditional:
            http["routers"] |= _split_router(name, http["routers"][name], repeats)
        http["middlewares"] |= chain
        servers = [{"url": address.origin + address.safe_path, "preservePath": True}]
        http["services"][name] = {
            "loadBalancer": {"servers": servers, "passHostHeader": False, "serversTransport": name}
        }
        http["serversTransports"][name] = _build_transport(contract)
    sections = {kind: section for kind, section in http.items() if section}
    return yaml.safe_dump({"http": sections}, sort_keys=False) if sections else "# No HTTP contract with an endpoint.\n"


def _split_router(name: str, router: dict[str, Any], repeats: Repeats) -> dict[str, dict[str, Any]]:
    """Move the retries to a child router. Routers side by side would each have their own limit and breaker."""
    *shared_middlewares, retry = router["middlewares"]
    routers = {
        name: {"entryPoints": router["entryPoints"], "rule": router["rule"]},
        f"{name}-Once": {"parentRefs": [name], "rule": "PathPrefix(`/`)", "priority": 1, "service": name},
    }
    if shared_middlewares:
        routers[name]["middlewares"] = shared_middlewares
    rules = [f"Method(`{method}`)" for method in repeats.always]
    rules += [f"(Method(`{method}`) && HeaderRegexp(`{repeats.key_header}`, `.`))" for method in repeats.with_key]
    if rules:
        rule = " || ".join(rules)
        routers[f"{name}-Retried"] = {"parentRefs": [name], "rule": rule, "middlewares": [retry], "service": name}
    return routers


def _build_retry(contract: Contract) -> dict[str, Any]:
    contract.lose("timeouts.total_ms", "Only connecting and the response headers have a timeout.")
    limit_retries(contract)
    if not (retries := contract.take_retries()):
        return {}
    options: dict[str, Any] = {"attempts": retries + 1, "disableRetryOnNetworkError": not contract.on_network_errors}
    if contract.statuses:
        options["status"] = list(map(str, contract.statuses))
        options["maxRequestBodyBytes"] = -1  # by default, larger requests are refused
    instead = "Once a request is sent, a network error is retried like 502, and a timeout like 504."
    contract.lose("retry.retry_on_network_errors", instead, Severity.HINT)
    options["retryNonIdempotentMethod"] = True
    contract.note_default("retry.delays_ms", "Retries immediately.")
    if contract.waits:
        options["initialInterval"] = units.format_simple(contract.waits[0])
        contract.lose(
            "retry.delays_ms", f"Waits about {format_ms(contract.waits[0])}, and at most twice as long in the end."
        )
        contract.note_difference("retry.jitter", "Varies each wait by 50 %.", Severity.HINT)
    return options


def _build_breaker(contract: Contract) -> dict[str, Any]:
    if not (percent := contract.take("circuit_breaker.failure_percent")):
        return {}
    contract.note_difference("circuit_breaker.minimum_calls", "Has no minimum: one failed call can open it.")
    contract.note_difference("circuit_breaker.window_seconds", "Counts the calls of 10 s, each with its retries.")
    contract.note_difference(
        "circuit_breaker.half_open_calls", "Lets more and more calls through for 10 s.", Severity.HINT
    )
    contract.note_default("circuit_breaker.open_seconds", "Stays open for 10 s.", Severity.HINT)
    return {
        "expression": f"ResponseCodeRatio(500, 600, 0, 600) >= {percent / 100:.2f}",
        "fallbackDuration": f"{contract.take('circuit_breaker.open_seconds') or 10}s",
    }


def _build_rate_limit(contract: Contract) -> dict[str, Any]:
    bucket = take_token_bucket(contract, "A token bucket in each Traefik, which starts full.")
    if bucket is None:
        return {}
    average, burst = bucket
    return {"average": average, "period": "1m", "burst": burst, "sourceCriterion": {"requestHost": True}}


def _build_transport(contract: Contract) -> dict[str, Any]:
    transport: dict[str, Any] = {"forwardingTimeouts": _build_timeouts(contract)}
    if forbids_repeats(contract):
        transport["maxIdleConnsPerHost"] = -1
        instead = "Reuses no connection: when one closes, Traefik would resend a read or a call with Idempotency-Key."
        contract.assume("connections", instead, describe_prohibition(contract))
    return transport


def _build_timeouts(contract: Contract) -> dict[str, str]:
    contract.note_default("timeouts.connect_ms", "Waits 30 s for a connection.", Severity.HINT)
    contract.lose("retry.attempt_timeout_ms", "The body of a response has no time limit.")
    contract.take("timeouts.read_ms")
    connect = contract.take("timeouts.connect_ms") or 30_000
    headers = get_idle_timeout(contract)
    return {"dialTimeout": units.format_simple(connect)} | (
        {"responseHeaderTimeout": units.format_simple(headers)} if headers else {}
    )


TRAEFIK = Dialect(
    "traefik",
    "Traefik",
    ".yaml",
    "live",
    "For the file provider of version 3.7 or later. Services call an internal entry point named providers, with the "
    "contract's name as host.",
    make_proxy_writer("Traefik", _render),
)
