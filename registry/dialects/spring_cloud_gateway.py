"""Spring Cloud Gateway 4.3 or later on WebFlux: a route with filters for each contract."""

from http import HTTPStatus
from typing import Any

import yaml

from ..record.findings import Severity
from ..record.policy import DAY_MS
from . import units
from .base import (
    ONLY_SAFE,
    SAFE_METHODS,
    Contract,
    Dialect,
)
from .nginx import get_idle_timeout
from .resilience4j import build_breaker_properties, format_property_key
from .shared_settings import Target, make_proxy_writer
from .waits import fit_curve, take_jitter

STATUSES = (*range(400, 413), 421, *range(423, 427), 428, 429, *range(500, 509))
"""The statuses that have the same name in Python and Spring."""
NETWORK_ERRORS = "java.io.IOException,org.springframework.cloud.gateway.support.TimeoutException"


def _render(targets: list[Target]) -> str:
    routes, breakers, time_limits = [], {}, {}
    for contract, address in targets:
        contract.lose_part("rate_limit", "Add a RequestRateLimiter. It needs Redis and a KeyResolver in your code.")
        filters = [{"name": "PrefixPath", "args": {"prefix": address.safe_path}}] if address.path else []
        if contract.peek("circuit_breaker.failure_percent"):
            contract.lose("circuit_breaker.failure_percent", "Counts a call with its retries once.", Severity.HINT)
            breakers[format_property_key(contract.name)] = build_breaker_properties(contract)
            # The filter always has a time limit, which is 1 s by default.
            contract.note_default("timeouts.total_ms", "Ends a call after a day.", Severity.HINT)
            time_limits[format_property_key(contract.name)] = {
                "timeoutDuration": units.format_simple(contract.take("timeouts.total_ms") or DAY_MS)
            }
            filters.append(
                {"name": "CircuitBreaker", "args": {"name": contract.name, "statusCodes": "500,502,503,504"}}
            )
        else:
            contract.lose("timeouts.total_ms", "Only the circuit breaker has a timeout for the whole call.")
        if retry := _build_retry(contract):
            filters.append({"name": "Retry", "args": retry})
        route = {"id": contract.name, "uri": address.origin, "predicates": [f"Host={contract.name},{contract.name}:*"]}
        routes.append(route | {"filters": filters, "metadata": _build_timeouts(contract)})
    tree: dict[str, Any] = {"spring": {"cloud": {"gateway": {"server": {"webflux": {"routes": routes}}}}}}
    if breakers:
        tree["resilience4j"] = {"circuitbreaker": {"instances": breakers}, "timelimiter": {"instances": time_limits}}
    return yaml.safe_dump(tree, sort_keys=False, width=120)


def _build_retry(contract: Contract) -> dict[str, Any]:
    if not (retries := contract.take_retries()):
        return {}
    statuses = contract.take_statuses(STATUSES)
    if not (statuses or contract.on_network_errors):
        contract.lose("retry.max_retries", "No retries: none of the statuses is supported.")
        return {}
    unsafe_methods = ("POST", "PUT", "PATCH", "DELETE") if contract.is_idempotent(otherwise=ONLY_SAFE) else ()
    arguments: dict[str, Any] = {
        "retries": retries,
        "methods": ",".join((*SAFE_METHODS, *unsafe_methods)),
        "statuses": ",".join(HTTPStatus(status).name for status in statuses),
        # By default, all of 5xx is retried.
        "series": "",
        "exceptions": NETWORK_ERRORS if contract.on_network_errors else "",
    }
    contract.note_default("retry.delays_ms", "Retries immediately.")
    if backoff := fit_curve(contract, integer_factor=True):
        take_jitter(contract, "The filter", "waits the full time", exact=("none",))
        arguments["backoff"] = {
            "firstBackoff": units.format_simple(backoff.first),
            # The maximum must be above the first wait.
            "maxBackoff": units.format_simple(max(backoff.cap, backoff.first + 1)),
            "factor": int(backoff.factor),
            "basedOnPreviousValue": False,
        }
    return arguments


def _build_timeouts(contract: Contract) -> dict[str, int]:
    contract.note_default("timeouts.connect_ms", "Waits 30 s for a connection.", Severity.HINT)
    contract.lose("retry.attempt_timeout_ms", "The body of a response has no time limit.")
    contract.take("timeouts.read_ms")
    limits = {"connect-timeout": contract.take("timeouts.connect_ms"), "response-timeout": get_idle_timeout(contract)}
    return {name: ms for name, ms in limits.items() if ms}


SPRING_CLOUD_GATEWAY = Dialect(
    "spring-cloud-gateway",
    "Spring Cloud Gateway",
    ".yml",
    "application/yaml",
    "restart",
    "Import it in application.yml of version 4.3 or later, with the reactive resilience4j starter. Services use the "
    "contract's name as host.",
    make_proxy_writer("Spring Cloud Gateway", _render),
)
