"""Spring Cloud Gateway 4.3 or later on WebFlux: a route with filters for each contract."""

from http import HTTPStatus
from typing import Any

import yaml

from registry.design.record.findings import Severity
from registry.design.record.policy import DAY_MS

from . import units
from .base import TRIGGERS, Address, Contract, Dialect
from .nginx import get_idle_timeout
from .operations import describe_operations
from .parts import note_failures
from .repeats import METHODS
from .resilience4j import build_breaker_properties, format_property_key
from .routes import Route, list_routes
from .shared_settings import Target, make_proxy_writer
from .waits import fit_curve, take_jitter

STATUSES = (*range(400, 413), 421, *range(423, 427), 428, 429, *range(500, 509))
"""The statuses that have the same name in Python and Spring."""
NETWORK_ERRORS = "java.io.IOException,org.springframework.cloud.gateway.support.TimeoutException"


def _render(targets: list[Target]) -> str:
    routes: list[dict[str, Any]] = []
    guards: dict[str, Any] = {"circuitbreaker": {"instances": {}}, "timelimiter": {"instances": {}}}
    for contract, address in targets:
        for route in list_routes(contract, has_regex=lambda path: False):
            predicates = _list_predicates(route, contract.name)
            routes.append({"id": route.name, **_build_route(route.contract, address, predicates, guards)})
        contract.lose("endpoint", "Tidies paths such as /a//b.", Severity.HINT)
        note_failures(contract, "Of the statuses, only 500, 502, 503 and 504 count.", Severity.HINT)
        if _has_breaker(contract):
            instead = "Each has its own circuit breaker, which holds its total timeout."
            contract.lose("operations", instead, designed=describe_operations(contract))
    tree: dict[str, Any] = {"spring": {"cloud": {"gateway": {"server": {"webflux": {"routes": routes}}}}}}
    if guards["circuitbreaker"]["instances"]:
        tree["resilience4j"] = guards
    return yaml.safe_dump(tree, sort_keys=False, width=120)


def _list_predicates(route: Route, host: str) -> list[str]:
    predicates = [f"Host={host},{host}:*"]
    if route.methods:
        predicates.append(f"Method={','.join(route.methods)}")
    if route.key_header:
        predicates.append(f"Header={route.key_header},.+")
    if route.operation:
        # From version 5 on, a pattern doesn't match the same path with a slash at its end.
        path = route.operation.build_wildcards().rstrip("/")
        predicates.append(f"Path={path},{path}/" if path else "Path=/")
    return predicates


def _has_breaker(contract: Contract) -> bool:
    return any(contract.peek(f"circuit_breaker.{name}") for name in TRIGGERS)


def _build_route(contract: Contract, address: Address, predicates: list[str], guards: dict[str, Any]) -> dict[str, Any]:
    """Return a route, and add its circuit breaker and time limiter to `guards`."""
    contract.lose_part("rate_limit", "Add a RequestRateLimiter. It needs Redis and a KeyResolver in your code.")
    filters = [{"name": "PrefixPath", "args": {"prefix": address.safe_path}}] if address.path else []
    if _has_breaker(contract):
        key = format_property_key(contract.name)
        guards["circuitbreaker"]["instances"][key] = build_breaker_properties(contract)
        for name in TRIGGERS:
            if f"circuit_breaker.{name}" in contract.handled and not contract.is_lost(f"circuit_breaker.{name}"):
                contract.lose(f"circuit_breaker.{name}", "Counts a call with its retries once.", Severity.HINT)
        # The filter always has a time limit, which is 1 s by default.
        contract.note_default("timeouts.total_ms", "Ends a call after a day.", Severity.HINT)
        total_ms = contract.take("timeouts.total_ms") or DAY_MS
        guards["timelimiter"]["instances"][key] = {"timeoutDuration": units.format_simple(total_ms)}
        filters.append({"name": "CircuitBreaker", "args": {"name": contract.name, "statusCodes": "500,502,503,504"}})
    else:
        contract.lose("timeouts.total_ms", "Only the circuit breaker has a timeout for the whole call.")
    if retry := _build_retry(contract):
        filters.append({"name": "Retry", "args": retry})
    route = {"uri": address.origin, "predicates": predicates}
    return route | {"filters": filters, "metadata": _build_timeouts(contract)}


def _build_retry(contract: Contract) -> dict[str, Any]:
    if not (retries := contract.take_retries()):
        return {}
    statuses = contract.take_statuses(STATUSES)
    if not (statuses or contract.on_network_errors):
        contract.lose("retry.max_retries", "No retries: none of the statuses is supported.")
        return {}
    arguments: dict[str, Any] = {
        "retries": retries,
        "methods": ",".join(METHODS),  # only calls that may be repeated reach this route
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
    "restart",
    "Import it in application.yml of version 4.3 or later, with the reactive resilience4j starter. Services use the "
    "contract's name as host. If you have other routes, join them in one list: Spring only reads one.",
    make_proxy_writer("Spring Cloud Gateway", _render),
    is_supported=True,
    beside_others="Spring doesn't merge lists, so the file replaces all other routes. Join the routes of all files in"
    " one list.",
)
