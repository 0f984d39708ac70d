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
from .nginx import silence
from .resilience4j import breaker_properties, property_key
from .shared import Reached, proxy
from .waits import curve, jitter

STATUSES = (*range(400, 413), 421, *range(423, 427), 428, 429, *range(500, 509))
"""The statuses that have the same name in Python and Spring."""
NETWORK_ERRORS = "java.io.IOException,org.springframework.cloud.gateway.support.TimeoutException"


def _text(reached: list[Reached]) -> str:
    routes, breakers, time_limits = [], {}, {}
    for contract, there in reached:
        contract.lose_part("rate_limit", "Add a RequestRateLimiter. It needs Redis and a KeyResolver in your code.")
        filters = [{"name": "PrefixPath", "args": {"prefix": there.safe_path}}] if there.path else []
        if contract.look("circuit_breaker.failure_percent"):
            contract.lose("circuit_breaker.failure_percent", "Counts a call with its retries once.", Severity.HINT)
            breakers[property_key(contract.name)] = breaker_properties(contract)
            # The filter always has a time limit, which is 1 s by default.
            contract.default("timeouts.total_ms", "Ends a call after a day.", Severity.HINT)
            time_limits[property_key(contract.name)] = {
                "timeoutDuration": units.plain(contract.take("timeouts.total_ms") or DAY_MS)
            }
            filters.append(
                {"name": "CircuitBreaker", "args": {"name": contract.name, "statusCodes": "500,502,503,504"}}
            )
        else:
            contract.lose("timeouts.total_ms", "Only the circuit breaker has a timeout for the whole call.")
        if retry := _retry(contract):
            filters.append({"name": "Retry", "args": retry})
        route = {"id": contract.name, "uri": there.origin, "predicates": [f"Host={contract.name},{contract.name}:*"]}
        routes.append(route | {"filters": filters, "metadata": _timeouts(contract)})
    tree: dict[str, Any] = {"spring": {"cloud": {"gateway": {"server": {"webflux": {"routes": routes}}}}}}
    if breakers:
        tree["resilience4j"] = {"circuitbreaker": {"instances": breakers}, "timelimiter": {"instances": time_limits}}
    return yaml.safe_dump(tree, sort_keys=False, width=120)


def _retry(contract: Contract) -> dict[str, Any]:
    if not (retries := contract.take_retries()):
        return {}
    statuses = contract.take_statuses(STATUSES)
    if not (statuses or contract.on_network_errors):
        contract.lose("retry.max_retries", "No retries: none of the statuses is supported.")
        return {}
    more = ("POST", "PUT", "PATCH", "DELETE") if contract.is_idempotent(otherwise=ONLY_SAFE) else ()
    arguments: dict[str, Any] = {
        "retries": retries,
        "methods": ",".join((*SAFE_METHODS, *more)),
        "statuses": ",".join(HTTPStatus(each).name for each in statuses),
        # By default, all of 5xx is retried.
        "series": "",
        "exceptions": NETWORK_ERRORS if contract.on_network_errors else "",
    }
    contract.default("retry.delays_ms", "Retries immediately.")
    if found := curve(contract, whole=True):
        jitter(contract, "The filter", "waits the full time", exact=("none",))
        arguments["backoff"] = {
            "firstBackoff": units.plain(found.first),
            # The maximum must be above the first wait.
            "maxBackoff": units.plain(max(found.cap, found.first + 1)),
            "factor": int(found.factor),
            "basedOnPreviousValue": False,
        }
    return arguments


def _timeouts(contract: Contract) -> dict[str, int]:
    contract.default("timeouts.connect_ms", "Waits 30 s for a connection.", Severity.HINT)
    contract.lose("retry.attempt_timeout_ms", "The body of a response has no time limit.")
    contract.take("timeouts.read_ms")
    limits = {"connect-timeout": contract.take("timeouts.connect_ms"), "response-timeout": silence(contract)}
    return {name: ms for name, ms in limits.items() if ms}


SPRING_CLOUD_GATEWAY = Dialect(
    "spring-cloud-gateway",
    "Spring Cloud Gateway",
    ".yml",
    "application/yaml",
    "restart",
    "Import it in application.yml of version 4.3 or later, with the reactive resilience4j starter. Services use the "
    "contract's name as host.",
    proxy("Spring Cloud Gateway", _text),
)
