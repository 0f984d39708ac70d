"""The Kubernetes Gateway API: one HTTPRoute per contract, and one BackendTLSPolicy per provider."""

import copy
from itertools import product
from typing import Any

import yaml

from registry.design.record.durations import format_ms
from registry.design.record.findings import Severity

from .base import Address, Contract, Dialect, Rendering, Settings, build_rendering, split_supported
from .operations import Operation, describe_operations
from .parts import DEFAULT_MINIMUM_RETRIES
from .routes import Route, list_routes
from .shared_settings import Target, split_by_address
from .units import format_compound
from .waits import fit_curve

LIBRARY = "Gateway API"
MIN_STATUS = 400
MAX_RULES = 16


def write(settings: Settings) -> Rendering:
    """Write the settings as HTTPRoutes, with the policies for verifying the providers' certificates."""
    contracts, skipped = split_supported(settings, LIBRARY)
    targets, shadowed = split_by_address(contracts, by_port=False)
    objects = [_build_route(contract, address) for contract, address in targets] + _build_tls_policies(targets)
    objects += _build_budget_policies(targets)
    text = yaml.safe_dump_all(objects, sort_keys=False, width=120) if objects else "# No contract over HTTP.\n"
    return build_rendering(text, settings, LIBRARY, [contract for contract, _ in targets], shadowed + skipped)


def _build_route(contract: Contract, address: Address) -> dict[str, Any]:
    service = _get_service_name(contract)
    rules = [
        _build_rule(route.contract, address, service, _build_matches(route, address)) for route in _fit_routes(contract)
    ]
    if any(rule["matches"][0]["path"]["type"] == "RegularExpression" for rule in rules):
        instead = "Paths with parameters are regular expressions. Check that your gateway prefers them to a prefix."
        contract.lose("operations", instead, designed=describe_operations(contract))
    return _build_object(
        "HTTPRoute", contract.name, ({"hostnames": [address.host]} if address.is_name else {}) | {"rules": rules}
    )


def _fit_routes(contract: Contract) -> list[Route]:
    """Return the routes for as many operations as an HTTPRoute has room for."""
    count = min(len(contract.peek("operations") or ()), MAX_RULES - 1)
    while count and len(_list_routes(copy.deepcopy(contract), count)) > MAX_RULES:
        count -= 1
    return _list_routes(contract, count)


def _list_routes(contract: Contract, max_operations: int) -> list[Route]:
    """Return the routes for at most so many operations.

    A gateway may prefer a prefix to a regular expression, so none is relied on to prevent a repeat.
    """
    return list_routes(contract, has_regex=lambda path: False, max_operations=max_operations)


def _build_matches(route: Route, address: Address) -> list[dict[str, Any]]:
    matches = []
    for (kind, path), method in product(_list_paths(route.operation, address.path), route.methods or [""]):
        match: dict[str, Any] = {"path": {"type": kind, "value": path}}
        if method:
            match["method"] = method
        if route.key_header:
            match["headers"] = [{"type": "RegularExpression", "name": route.key_header, "value": ".+"}]
        matches.append(match)
    return matches


def _list_paths(operation: Operation | None, base_path: str) -> list[tuple[str, str]]:
    if operation is None:
        return [("PathPrefix", base_path or "/")]
    if operation.has_parameters:
        return [("RegularExpression", operation.build_regex(base_path))]
    path = base_path + operation.path.rstrip("/")
    return [("Exact", spelling) for spelling in (path, f"{path}/") if spelling]


def _build_budget_policies(targets: list[Target]) -> list[dict[str, Any]]:
    """Return one retry budget per Service."""
    policies: dict[str, dict[str, Any]] = {}
    for contract, _ in targets:
        service = _get_service_name(contract)
        percent = contract.peek("retry_budget.share_percent")
        if not percent:
            continue
        if service in policies:
            contract.lose_part("retry_budget", f"{service} has one budget, which another contract sets.")
            continue
        contract.leave("retry_budget")
        contract.lose("retry_budget.share_percent", f"Applies to all calls of {service}.", Severity.HINT)
        minimum = contract.get_within_limits("retry_budget.minimum_retries", 1, None, LIBRARY)
        constraint = {
            "budget": {"percent": percent, "interval": "10s"},
            "minRetryRate": {"count": minimum or DEFAULT_MINIMUM_RETRIES, "interval": "10s"},
        }
        spec = {"targetRefs": [{"group": "", "kind": "Service", "name": service}], "retryConstraint": constraint}
        policy = _build_object("XBackendTrafficPolicy", _name_service_policy(contract), spec)
        policies[service] = policy | {"apiVersion": "gateway.networking.x-k8s.io/v1alpha1"}
    return list(policies.values())


def _build_rule(contract: Contract, address: Address, service: str, matches: list[dict[str, Any]]) -> dict[str, Any]:
    rule: dict[str, Any] = {"matches": matches}
    rule["backendRefs"] = [{"name": service, "port": address.port}]
    if timeouts := {name: format_compound(ms) for name, ms in _pick_timeouts(contract).items() if ms}:
        rule["timeouts"] = timeouts
    if retry := _build_retry(contract):
        rule["retry"] = retry
    for name in ("connect_ms", "read_ms"):
        contract.lose(f"timeouts.{name}", "Depends on the gateway's own policy.")
    contract.lose_part("circuit_breaker", "Has no circuit breaker; some gateways have their own policy.")
    contract.lose_part("rate_limit", "Has no rate limit; some gateways have their own policy.")
    return rule


def _build_object(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": "gateway.networking.k8s.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec}


def _get_service_name(contract: Contract) -> str:
    return contract.peek("provider") or contract.short_name


def _name_service_policy(contract: Contract) -> str:
    if contract.name != contract.short_name:
        return contract.name
    return _get_service_name(contract)


def _build_tls_policies(targets: list[Target]) -> list[dict[str, Any]]:
    """Return one TLS policy per Service. Without it, a gateway uses plain HTTP, even for port 443."""
    policies: dict[str, dict[str, Any]] = {}
    for contract, address in sorted(targets, key=lambda pair: pair[0].name):
        service = _get_service_name(contract)
        if not address.is_tls:
            if any(other_address.is_tls and _get_service_name(other) == service for other, other_address in targets):
                contract.lose("endpoint", f"The gateway uses TLS for all of {service}.")
            continue
        if not address.is_name:
            contract.lose("endpoint", "Needs a host name to verify a certificate: the gateway uses plain HTTP.")
            continue
        validation = {"wellKnownCACertificates": "System", "hostname": address.host}
        target = {"group": "", "kind": "Service", "name": service}
        policy = policies.setdefault(
            service,
            _build_object(
                "BackendTLSPolicy", _name_service_policy(contract), {"targetRefs": [target], "validation": validation}
            ),
        )
        name = policy["spec"]["validation"]["hostname"]
        if name != address.host:
            contract.lose("endpoint", f"{service} is verified by one name, which is {name}.")
    return list(policies.values())


def _pick_timeouts(contract: Contract) -> dict[str, int | None]:
    """Return the time limits of the whole call and of one attempt, which must not be longer."""
    is_retried = contract.is_retried()
    attempt = contract.take("retry.attempt_timeout_ms")
    total = contract.take_deadline_ms(is_retried=is_retried)
    if not is_retried:
        return {"request": total}
    if attempt and total and attempt > total:
        instead = f"{LIBRARY} refuses one longer than the whole call: the file contains {format_ms(total)}."
        contract.lose("retry.attempt_timeout_ms", instead, Severity.ERROR)
        attempt = total
    return {"request": total, "backendRequest": attempt}


def _build_retry(contract: Contract) -> dict[str, Any]:
    statuses = contract.statuses
    if contract.take("retry.retry_on_network_errors") is False:
        contract.lose("retry.retry_on_network_errors", "The gateway decides whether to retry failed connections.")
    if not contract.take_retries():
        contract.note_default("retry.max_retries", "The gateway decides what to retry.", Severity.HINT)
        return {}
    config: dict[str, Any] = {"attempts": contract.retries}
    codes = [status for status in dict.fromkeys(statuses) if status >= MIN_STATUS]
    if codes:
        config["codes"] = codes
    if len(codes) < len(set(statuses)):
        contract.lose("retry.retry_on_statuses", f"{LIBRARY} refuses statuses below {MIN_STATUS}.", Severity.ERROR)
    contract.note_default("retry.delays_ms", "The gateway decides.", Severity.HINT)
    if backoff := fit_curve(contract, factor=2.0):
        config["backoff"] = format_compound(backoff.first)
        contract.lose("retry.delays_ms", "Sets the minimum delay; the gateway decides how it increases.", Severity.HINT)
    contract.note_difference("retry.jitter", "The gateway decides.", Severity.HINT)
    return config


GATEWAY_API = Dialect(
    "gateway-api",
    "Kubernetes Gateway API",
    ".yaml",
    "live",
    "kubectl apply, with your parentRefs added. Retries and their budget are in the experimental channel, "
    "BackendTLSPolicy in version 1.4 and later. Turn off the gateway's default retries: they apply to rules without "
    "retries. An idempotency key is matched by a regular expression, which the gateway must support.",
    write,
    is_supported=True,
    is_tested=False,
    beside_others="If two integrations call the same Service or URL, the older route, TLS policy and retry budget "
    "apply to both.",
)
