"""Istio: one VirtualService per provider host with a route for each contract, and subsets with their policies."""

import copy
import math
import re
from collections.abc import Iterator
from dataclasses import replace
from http import HTTPStatus
from itertools import groupby
from typing import Any

import yaml

from registry.design.record.findings import Severity

from . import units
from .base import (
    HTTP_AND_GRPC,
    Address,
    Contract,
    Dialect,
    Loss,
    Rendering,
    Settings,
    build_rendering,
    parse_address,
    split_supported,
)
from .codes import list_envoy_reasons, list_http_statuses
from .operations import use_common_connections
from .parts import note_envoy_buffer, take_concurrent_budget
from .repeats import describe_prohibition, list_forbidden, read_repeats
from .routes import ODD_SPELLING, Route, list_routes
from .shared_settings import Target, split_by_address
from .streams import exempt_streams
from .waits import Curve, take_jitter

API = "networking.istio.io/v1"
OWN_NAMESPACE = ["."]
"""Limits the policies to their own namespace. Otherwise, they would apply to all callers of that host in the mesh."""
MAX_LABEL_LENGTH = 63
DOMAIN_ENDINGS = (".com", ".net", ".org", ".io", ".internal", ".local", ".example")
"""Unlike payments.shop, a name of two parts with such an ending isn't taken for a Service and its namespace."""
MAX_GROWTH = 10
"""The maximum ratio of the last wait to the first one."""


def write(settings: Settings) -> Rendering:
    contracts, skipped = split_supported(settings, "Istio", HTTP_AND_GRPC)
    for contract in contracts:
        _complete_host(contract)
        exempt_streams(contract)
    targets, shadowed = split_by_address(contracts, by_port=True)
    by_host = groupby(targets, key=lambda target: target[1].host)
    objects = [resource for host, group in by_host for resource in _build_objects(host, list(group))]
    text = yaml.safe_dump_all(objects, sort_keys=False, width=120) if objects else "# No contract over HTTP or gRPC.\n"
    return build_rendering(text, settings, "Istio", [contract for contract, _ in targets], shadowed + skipped)


def _complete_host(contract: Contract) -> None:
    """Give a Service its full name. Istio only completes names without a dot."""
    address = parse_address(contract)
    if not address or not _is_in_mesh(address) or "." not in address.host or address.host.endswith(".cluster.local"):
        return
    host = f"{address.host.removesuffix('.svc')}.svc.cluster.local"
    instead = f"Takes {address.host} for the Service {host}. For another host, add a ServiceEntry and change the name."
    contract.lose("endpoint", instead)
    contract.settings = {**contract.settings, "endpoint": replace(address, host=host).url}


def _build_objects(host: str, group: list[Target]) -> Iterator[dict[str, Any]]:
    """Yield the objects of one host. Contracts share them, because Istio would only use one VirtualService per host."""
    name = min(contract.name for contract, _ in group)
    ports = _map_ports([address for _, address in group])
    if entry := _build_service_entry(host, group, ports):
        yield _build_object("ServiceEntry", name, entry)
    labels = [_name_subset(contract, number) for number, (contract, _) in enumerate(group)]
    policies = [_build_traffic_policy(contract, address) for contract, address in group]
    subsets = [
        {"name": label, **({"trafficPolicy": policy} if policy else {})}
        for label, policy in zip(labels, policies, strict=True)
    ]
    # Calls outside the contracts use the same ports.
    encrypted = {ports[address.port]: _build_tls(address) for _, address in group if address.is_tls}
    common = [{"port": {"number": port}, "tls": tls} for port, tls in sorted(encrypted.items())]
    policy = {"trafficPolicy": {"portLevelSettings": common}} if common else {}
    yield _build_object("DestinationRule", name, {"host": host, **policy, "subsets": subsets})
    routes: list[dict[str, Any]] = []
    for label, (contract, address) in zip(labels, group, strict=True):
        destination = {"host": host, "subset": label, "port": {"number": ports[address.port]}}
        for route in list_routes(contract):
            if route.operation:
                use_common_connections(route.operation, contract)
            matches = _build_matches(route, address.path, ports[address.port])
            action = _build_action(route.contract, copy.deepcopy(destination))
            routes.append({"name": route.name, "match": matches, **action})
    # Istio only finds the port by itself if the host has a single one.
    named_ports = []
    if len(entry.get("ports", ())) > 1:
        named_ports = sorted(ports.values())
    restricted_contracts = [
        contract for contract, _ in group if list_forbidden(contract) or not read_repeats(contract).is_unconditional
    ]
    for contract in restricted_contracts:
        instead = f"Also turns off Istio's default retries for calls to {host} outside the contracts."
        pointer = f"{contract.pointer}.other_calls"
        contract.losses.append(Loss(pointer, describe_prohibition(contract), instead, Severity.HINT))
    for other_route in _build_other_routes(host, named_ports):
        if restricted_contracts:
            # Another spelling of a contract's path ends here, and Istio retries by default.
            other_route["retries"] = {"attempts": 0}
        routes.append(other_route)
    yield _build_object("VirtualService", name, {"hosts": [host], "http": routes})


def _build_other_routes(host: str, ports: list[int]) -> Iterator[dict[str, Any]]:
    """Yield the routes for calls outside the contracts, which would otherwise be answered with a 404."""
    for port in ports[:-1]:
        destination: dict[str, Any] = {"host": host, "port": {"number": port}}
        yield {"name": f"other-calls-{port}", "match": [{"port": port}], "route": [{"destination": destination}]}
    destination = {"host": host}
    if ports:
        destination["port"] = {"number": ports[-1]}
    yield {"name": "other-calls", "route": [{"destination": destination}]}


def _build_object(kind: str, name: str, spec: dict[str, Any]) -> dict[str, Any]:
    return {"apiVersion": API, "kind": kind, "metadata": {"name": name}, "spec": {"exportTo": OWN_NAMESPACE, **spec}}


def _name_subset(contract: Contract, number: int) -> str:
    """Return the name of a subset, which cannot have dots or more than 63 characters."""
    if "." not in contract.name and len(contract.name) <= MAX_LABEL_LENGTH:
        return contract.name
    return f"{contract.name.replace('.', '-')[: MAX_LABEL_LENGTH - 4]}-{number}"


def _map_ports(addresses: list[Address]) -> dict[int, int]:
    """Return the plain HTTP port that services call for each port of the provider."""
    is_free = not any(address.port == 80 or _is_in_mesh(address) for address in addresses)
    return {
        address.port: 80 if address.is_tls and address.port == 443 and is_free else address.port
        for address in addresses
    }


def _build_service_entry(host: str, group: list[Target], ports: dict[int, int]) -> dict[str, Any]:
    """Return the ServiceEntry for a host outside the mesh. Services call it without TLS, which the sidecar adds."""
    for contract, address in group:
        if address.is_tls:
            port = "" if ports[address.port] == 80 else f":{ports[address.port]}"
            instead = f"Call http://{address.in_url}{port}{address.path}: the sidecar adds TLS"
            suffix = ", if the Service says that this port speaks HTTP." if _is_in_mesh(address) else "."
            contract.lose("endpoint", instead + suffix)
        if not address.is_name:
            contract.lose("endpoint", "Istio needs a host name for this address.", Severity.ERROR)
    if all(_is_in_mesh(address) for _, address in group):
        return {}
    protocols = {address.port: "GRPC" if contract.protocol == "grpc" else "HTTP" for contract, address in group}
    port_specs = [
        {
            "number": http_port,
            "name": f"{protocols[port].lower()}-{http_port}",
            "protocol": protocols[port],
            "targetPort": port,
        }
        for port, http_port in sorted(ports.items())
    ]
    if 443 in ports and ports[443] != 443:
        # HTTPS calls are passed through unchanged.
        port_specs.append({"number": 443, "name": "https-443", "protocol": "HTTPS"})
    return {"hosts": [host], "location": "MESH_EXTERNAL", "resolution": "DNS", "ports": port_specs}


def _is_in_mesh(address: Address) -> bool:
    """Whether a host is a Service of the cluster, so that the mesh already knows it."""
    if address.host.endswith((".svc", ".cluster.local")) or "." not in address.host:
        return True
    return address.host.count(".") == 1 and not address.is_tls and not address.host.endswith(DOMAIN_ENDINGS)


def _build_action(contract: Contract, destination: dict[str, Any]) -> dict[str, Any]:
    route: dict[str, Any] = {"route": [{"destination": destination}]}
    retries = _build_retries(contract)
    if deadline_ms := contract.take_deadline_ms(is_retried=retries["attempts"] > 0):
        route["timeout"] = units.format_seconds(deadline_ms)
    route["retries"] = retries
    contract.lose("timeouts.read_ms", "No separate timeout for the first byte.")
    contract.lose_part("rate_limit", "Needs an EnvoyFilter or a rate limit service.", but="max_concurrent_calls")
    return route


def _build_matches(route: Route, path: str, port: int) -> list[dict[str, Any]]:
    matches = _list_path_matches(route, path)
    for match in matches:
        match["port"] = port
        if route.methods:
            match["method"] = {"regex": "|".join(route.methods)}
        if route.key_header:
            match["headers"] = {route.key_header.lower(): {"regex": ".+"}}
    return matches


def _list_path_matches(route: Route, path: str) -> list[dict[str, Any]]:
    if route.is_for_odd_paths:
        return [{"uri": {"regex": f"{re.escape(path)}(/.*)?{ODD_SPELLING}.*"}}]
    if route.operation:
        return [{"uri": {"regex": route.operation.build_regex(path)}}]
    if not path:
        return [{}]
    # A plain prefix would also match /orders-old for /orders.
    return [{"uri": {"exact": path}}, {"uri": {"prefix": f"{path}/"}}]


def _build_traffic_policy(contract: Contract, address: Address) -> dict[str, Any]:
    policy: dict[str, Any] = {}
    if connect := contract.take("timeouts.connect_ms"):
        policy["connectionPool"] = {"tcp": {"connectTimeout": units.format_seconds(connect)}}
    contract.note_default("timeouts.connect_ms", "Waits 10 s for a connection.", Severity.HINT)
    if limit := contract.take("rate_limit.max_concurrent_calls"):
        # Despite its name, this also limits HTTP/1.1.
        policy.setdefault("connectionPool", {})["http"] = {"http2MaxRequests": limit}
    if budget := take_concurrent_budget(contract):
        policy["retryBudget"] = {"percent": budget[0], "minRetryConcurrency": budget[1]}
        instead = "Use Istio 1.30 or later. Earlier versions may ignore the budget of a subset."
        contract.losses.append(Loss(f"{contract.pointer}.retry_budget", "Retry budget", instead, Severity.HINT))
    if outliers := _build_outlier_detection(contract):
        policy["outlierDetection"] = outliers
    if address.is_tls:
        policy["tls"] = _build_tls(address)
    return policy


def _build_tls(address: Address) -> dict[str, Any]:
    """Verify certificates with the authorities that the sidecar's system trusts."""
    return {"mode": "SIMPLE", "subjectAltNames": [address.host]} | ({"sni": address.host} if address.is_name else {})


def _build_outlier_detection(contract: Contract) -> dict[str, Any]:
    percent = contract.peek("circuit_breaker.failure_percent")
    open_seconds = contract.take("circuit_breaker.open_seconds")
    in_row = contract.take("circuit_breaker.consecutive_failures")
    if not percent and not in_row:
        return {}
    contract.lose("circuit_breaker.consecutive_failures", "Counts and ejects each host separately.", Severity.HINT)
    minimum = contract.peek("circuit_breaker.minimum_calls")
    failures = in_row or max(1, math.ceil(percent * (minimum or 10) / 100))
    contract.lose("circuit_breaker.failure_percent", f"Counts failures in a row: {failures:,} eject a host.")
    contract.lose("circuit_breaker.minimum_calls", "Has no minimum number of calls.", Severity.HINT)
    contract.lose("circuit_breaker.half_open_calls", "An ejected host receives all its calls again at once.")
    contract.lose("circuit_breaker.open_seconds", "Each ejection is longer than the previous one.")
    contract.note_default("circuit_breaker.open_seconds", "Ejects a host for 30 s, longer each time.", Severity.HINT)
    contract.lose("circuit_breaker.window_seconds", "Counts failures in a row, regardless of time.", Severity.HINT)
    return {
        "consecutive5xxErrors": failures,
        "interval": "1s",  # an ejected host only returns at a check
        **({"baseEjectionTime": f"{open_seconds}s"} if open_seconds else {}),
        "maxEjectionPercent": 100,
    }


def _build_retries(contract: Contract) -> dict[str, Any]:
    if not contract.take_retries():
        # Without a number of attempts or a retry condition, Istio would use its defaults.
        contract.note_default("retry.max_retries", "The file says 0: by default Istio retries twice.")
        return {"attempts": 0}
    reasons = ["connect-failure", "refused-stream", "reset"] if contract.on_network_errors else []
    if contract.protocol == "grpc":
        reasons += [*list_envoy_reasons(contract), *map(str, list_http_statuses(contract))]
    else:
        # Istio refuses a status that has no name, as most of 5xx.
        reasons += map(str, contract.take_statuses(set(HTTPStatus)))
    if not reasons:
        return {"attempts": 0}
    config: dict[str, Any] = {"attempts": contract.retries, "retryOn": ",".join(reasons)}
    if attempt := contract.take("retry.attempt_timeout_ms"):
        config["perTryTimeout"] = units.format_seconds(attempt)
    note_envoy_buffer(contract)
    contract.take("retry.delays_ms")
    if waits := contract.waits:
        first = max(waits[0], 1)
        config["backoff"] = units.format_seconds(first)
        backoff = Curve(first, 2.0, MAX_GROWTH * first)
        if backoff.waits(len(waits)) != waits:
            contract.lose("retry.delays_ms", f"Waits {backoff.describe(len(waits))}: each is twice the previous one.")
        take_jitter(contract, "Istio", "uses a random delay between 0 and the full value", exact=("full",))
    contract.note_default("retry.delays_ms", "Waits 25 ms at first.", Severity.HINT)
    return config


ISTIO = Dialect(
    "istio",
    "Istio",
    ".yaml",
    "live",
    "kubectl apply, in the namespace of the service: sidecars apply it within seconds. Istio accepts one "
    "VirtualService per host: if two integrations call the same host, combine their routes.",
    write,
    is_supported=True,
    is_tested=False,
    beside_others="Istio uses one VirtualService for a host. If two integrations call the same host from one "
    "namespace, combine their routes and subsets.",
)
