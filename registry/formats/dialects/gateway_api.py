"""The Kubernetes Gateway API: one HTTPRoute per contract, and one BackendTLSPolicy per provider."""

from typing import Any

import yaml

from registry.design.record.findings import Severity

from .base import Address, Contract, Dialect, Rendering, Settings, build_rendering, split_supported
from .operations import Operation, describe_operations, take_operations
from .parts import DEFAULT_MINIMUM_RETRIES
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
        _build_rule(operation.contract, address, service, _build_match(operation, address))
        for operation in take_operations(contract, max_count=MAX_RULES - 1)
    ]
    if any(rule["matches"][0]["path"]["type"] == "RegularExpression" for rule in rules):
        instead = "Paths with parameters are regular expressions. Check that your gateway prefers them to a prefix."
        contract.lose("operations", instead, designed=describe_operations(contract))
    rules.append(
        _build_rule(contract, address, service, {"path": {"type": "PathPrefix", "value": address.path or "/"}})
    )
    return _build_object(
        "HTTPRoute", contract.name, ({"hostnames": [address.host]} if address.is_name else {}) | {"rules": rules}
    )


def _build_match(operation: Operation, address: Address) -> dict[str, Any]:
    path = {"type": "Exact", "value": address.path + operation.path}
    if operation.has_parameters:
        path = {"type": "RegularExpression", "value": operation.build_regex(address.path)}
    return {"path": path} | ({"method": operation.method} if operation.method else {})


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
        policy = _build_object("XBackendTrafficPolicy", service, spec)
        policies[service] = policy | {"apiVersion": "gateway.networking.x-k8s.io/v1alpha1"}
    return list(policies.values())


def _build_rule(contract: Contract, address: Address, service: str, match: dict[str, Any]) -> dict[str, Any]:
    rule: dict[str, Any] = {"matches": [match]}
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
    return contract.peek("provider") or contract.name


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
            service, _build_object("BackendTLSPolicy", service, {"targetRefs": [target], "validation": validation})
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
        instead = f"{LIBRARY} refuses one longer than the whole call: the file contains {total:,} ms."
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
    contract.is_idempotent(otherwise="The gateway decides whether to retry POST.")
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
    "BackendTLSPolicy in version 1.4 and later.",
    write,
    is_supported=True,
)
