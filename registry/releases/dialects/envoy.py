"""Envoy: one cluster and one virtual host per contract, as a complete bootstrap file and as xDS resources."""

from collections import Counter
from collections.abc import Iterable
from typing import Any

import yaml

from registry.design.record import durations
from registry.design.record.findings import Severity
from registry.design.record.protocols import list_protocols

from .base import (
    CA_BUNDLE,
    Address,
    Contract,
    Dialect,
    Settings,
    make_writer,
    parse_address,
    split_supported,
)
from .codes import list_envoy_reasons, list_http_statuses
from .operations import PARAMETERS, is_plain, use_common_connections
from .parts import note_envoy_buffer, take_concurrent_budget
from .routes import ODD_SPELLING, Route, list_routes
from .streams import exempt_streams
from .units import format_interval, format_seconds
from .waits import fit_curve, take_jitter

TYPES = "type.googleapis.com/envoy"
CLUSTER = f"{TYPES}.config.cluster.v3.Cluster"
ROUTES = f"{TYPES}.config.route.v3.RouteConfiguration"
URI_TEMPLATE = f"{TYPES}.extensions.path.match.uri_template.v3.UriTemplateMatchConfig"
PROTOCOLS = list_protocols(lambda traits: traits.is_routable)
ROUTE_NAME = "registry"
LISTENER_PORT = 15_001
THRESHOLDS = ("max_connections", "max_pending_requests", "max_requests", "max_retries")
UNLIMITED = 2**32 - 1
DEFAULT_IDLE_MS = 300_000
FILLS_PER_MINUTE = 1_200
MAX_REGEX_SIZE = 100
"""Envoy refuses all routes if one regular expression compiles to more instructions."""


def _render(contracts: list[Contract]) -> str:
    """Return a bootstrap file, with a listener on the local machine and the clusters behind it."""
    hosts = [build_virtual_host(contract, contract.name, [contract.name]) for contract in contracts]
    static = {
        "listeners": [_build_listener(build_route_configuration(hosts))],
        "clusters": [build_cluster(contract, contract.name) for contract in contracts],
    }
    return yaml.safe_dump({"static_resources": static}, sort_keys=False, width=120)


def build_resources(
    documents: Iterable[Settings], *, authorities: str = ""
) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Return the clusters and routes of several integrations for xDS. Their names include that of the integration.

    `authorities` is the path of the certificate authorities on Envoy's machine, if it is not the default.
    """
    pairs = [
        (contract, settings["integration"])
        for settings in documents
        for contract in split_supported(settings, "Envoy", PROTOCOLS)[0]
    ]
    name_counts = Counter(contract.name for contract, _ in pairs)
    entries = [(contract, f"{integration}/{contract.name}", integration) for contract, integration in pairs]
    clusters = [{"@type": CLUSTER, **build_cluster(contract, name, authorities)} for contract, name, _ in entries]
    hosts = [
        build_virtual_host(
            contract, name, [f"{contract.name}.{integration}"] + [contract.name] * (name_counts[contract.name] == 1)
        )
        for contract, name, integration in entries
    ]
    return clusters, [{"@type": ROUTES, **build_route_configuration(_drop_duplicate_domains(hosts))}]


def _drop_duplicate_domains(hosts: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Remove repeated domains, because Envoy refuses all virtual hosts if two have the same domain."""
    counts = Counter(domain for virtual_host in hosts for domain in virtual_host["domains"])
    filtered = [
        virtual_host | {"domains": [domain for domain in virtual_host["domains"] if counts[domain] == 1]}
        for virtual_host in hosts
    ]
    return [virtual_host for virtual_host in filtered if virtual_host["domains"]]


def build_cluster(contract: Contract, name: str, authorities: str = "") -> dict[str, Any]:
    """Return the cluster with the provider's address, its timeouts and its circuit breaker."""
    provider = parse_address(contract)
    # By default, Envoy prefers IPv6 addresses, even on hosts without an IPv6 connection.
    config: dict[str, Any] = {"name": name, "type": "STRICT_DNS", "dns_lookup_family": "V4_PREFERRED"}
    if connect := contract.take("timeouts.connect_ms"):
        config["connect_timeout"] = format_seconds(connect)
    contract.note_default("timeouts.connect_ms", "Waits 5 s for a connection.", Severity.HINT)
    endpoints = [_build_endpoint(provider)] if provider else []
    config["load_assignment"] = {"cluster_name": name, "endpoints": [{"lb_endpoints": endpoints}] if provider else []}
    if outliers := _build_outlier_detection(contract):
        config["outlier_detection"] = outliers
        # Otherwise, Envoy keeps sending requests to a provider after all of its hosts have failed.
        config["common_lb_config"] = {"healthy_panic_threshold": {"value": 0}}
    config["circuit_breakers"] = {"thresholds": [_build_thresholds(contract)]}
    if contract.protocol == "grpc":
        config["typed_extension_protocol_options"] = {
            "envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
                "@type": f"{TYPES}.extensions.upstreams.http.v3.HttpProtocolOptions",
                "explicit_http_config": {"http2_protocol_options": {}},
            }
        }
    if provider and provider.is_tls:
        config["transport_socket"] = {
            "name": "envoy.transport_sockets.tls",
            "typed_config": _build_tls(provider, authorities or CA_BUNDLE),
        }
    return config


def _build_thresholds(contract: Contract) -> dict[str, Any]:
    """By default, Envoy allows 3 retries and 1,024 requests at the same time, and answers others with a 503."""
    thresholds: dict[str, Any] = dict.fromkeys(THRESHOLDS, UNLIMITED)
    thresholds["max_requests"] = contract.take("rate_limit.max_concurrent_calls") or UNLIMITED
    if budget := take_concurrent_budget(contract):
        thresholds["retry_budget"] = {"budget_percent": {"value": budget[0]}, "min_retry_concurrency": budget[1]}
    return dict.fromkeys(THRESHOLDS, 0) if contract.take("circuit_breaker.forced") == "open" else thresholds


def _build_tls(provider: Address, authorities: str) -> dict[str, Any]:
    """Return the TLS settings. Without a validation context, Envoy accepts any certificate."""
    name = {"san_type": "DNS" if provider.is_name else "IP_ADDRESS", "matcher": {"exact": provider.host}}
    validation = {"trusted_ca": {"filename": authorities}, "match_typed_subject_alt_names": [name]}
    config = {
        "@type": f"{TYPES}.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
        "common_tls_context": {"validation_context": validation},
    }
    return config | ({"sni": provider.host} if provider.is_name else {})


def build_virtual_host(contract: Contract, name: str, domains: list[str]) -> dict[str, Any]:
    """Return the virtual host that routes requests to a contract's provider."""
    exempt_streams(contract)
    routes = []
    for route in list_routes(contract, _can_match, has_regex=_fits_regex):
        if route.operation:
            use_common_connections(route.operation, contract)
        routes += [_build_route(route, path_match, name) for path_match in _list_path_matches(route)]
    host: dict[str, Any] = {"name": name, "domains": domains, "routes": routes}
    if limit := _build_rate_limit(contract):
        # Each route would have a token bucket of its own.
        owner = host if len(routes) > 1 else routes[0]
        owner["typed_per_filter_config"] = {"envoy.filters.http.local_ratelimit": limit}
    return host


def _can_match(path: str) -> bool:
    """A template only has whole segments as parameters."""
    segments = PARAMETERS.sub("*", path).split("/")[1:]
    is_template = all(segment == "*" or (segment and "*" not in segment) for segment in segments)
    return _fits_regex(path) or (is_plain(path) and is_template)


def _fits_regex(path: str) -> bool:
    """Whether the path's regular expression is within Envoy's limit, by an upper estimate of its instructions.

    K and S need more instructions, because Unicode has a third case variant of each.
    """
    literal, parameters = PARAMETERS.subn("", path.lower())
    size = 10 + len(literal) + 10 * parameters + 3 * (literal.count("k") + literal.count("s"))
    return is_plain(path) and size <= MAX_REGEX_SIZE


def _list_path_matches(route: Route) -> list[dict[str, Any]]:
    if route.is_for_odd_paths:
        return [{"safe_regex": {"regex": f".*{ODD_SPELLING}.*"}}]
    if route.operation is None:
        return [{"prefix": "/"}]
    if _fits_regex(route.operation.path):
        return [{"safe_regex": {"regex": route.operation.build_regex()}}]
    path = route.operation.build_wildcards()
    if route.operation.has_parameters:
        return [_match_template(path), _match_template(f"{path}/")]
    return [{"path": path}, {"path": f"{path}/"}]


def _match_template(template: str) -> dict[str, Any]:
    config = {"@type": URI_TEMPLATE, "path_template": template}
    return {"path_match_policy": {"name": "envoy.path.match.uri_template.uri_template_matcher", "typed_config": config}}


def _build_route(route: Route, match: dict[str, Any], cluster: str) -> dict[str, Any]:
    if route.methods:
        match["headers"] = [_match_header(":method", "|".join(route.methods))]
    if route.key_header:
        match["headers"].append(_match_header(route.key_header.lower(), ".+"))
    action = _build_action(route.contract, cluster)
    if "prefix" not in match and (prefix := action.pop("prefix_rewrite", "")):
        action["regex_rewrite"] = {"pattern": {"regex": "^/"}, "substitution": prefix}
    return {"match": match, "route": action}


def _match_header(name: str, regex: str) -> dict[str, Any]:
    return {"name": name, "string_match": {"safe_regex": {"regex": regex}}}


def _build_action(contract: Contract, cluster: str) -> dict[str, Any]:
    provider = parse_address(contract)
    action: dict[str, Any] = {"cluster": cluster}
    if provider and provider.path:
        action["prefix_rewrite"] = f"{provider.path}/"
    if provider:
        action["host_rewrite_literal"] = provider.authority
    action |= _build_call_timeout(contract)
    if policy := _build_retry_policy(contract):
        action["retry_policy"] = policy
    if contract.protocol == "websocket":
        action["upgrade_configs"] = [{"upgrade_type": "websocket"}]
    return action


def build_route_configuration(hosts: list[dict[str, Any]]) -> dict[str, Any]:
    return {"name": ROUTE_NAME, "virtual_hosts": hosts}


def _build_endpoint(provider: Address) -> dict[str, Any]:
    return {"endpoint": {"address": {"socket_address": {"address": provider.host, "port_value": provider.port}}}}


def _build_outlier_detection(contract: Contract) -> dict[str, Any]:
    percent = contract.peek("circuit_breaker.failure_percent")
    open_seconds = contract.peek("circuit_breaker.open_seconds")
    if contract.peek("circuit_breaker.forced") == "closed":
        contract.leave("circuit_breaker")
        return {}
    in_row = contract.take("circuit_breaker.consecutive_failures")
    if not percent and not in_row:
        return {}
    contract.lose("circuit_breaker.half_open_calls", "An ejected host receives all its calls again at once.")
    contract.note_default(
        "circuit_breaker.open_seconds", "Ejects a host for 30 s or more, longer each time.", Severity.HINT
    )
    config: dict[str, Any] = {}
    if percent:
        contract.lose("circuit_breaker.failure_percent", "Ejects individual hosts, not the whole provider.")
        contract.lose("circuit_breaker.window_seconds", "Only opens at the end of a window, not during it.")
        contract.note_default("circuit_breaker.window_seconds", "Checks every 10 s.", Severity.HINT)
        contract.note_default("circuit_breaker.minimum_calls", "Needs at least 50 calls per host.")
        config = {
            "failure_percentage_threshold": percent,
            "enforcing_failure_percentage": 100,
            "failure_percentage_minimum_hosts": 1,
        }
    config |= {
        "enforcing_consecutive_5xx": 100 if in_row else 0,
        "enforcing_success_rate": 0,
        "max_ejection_percent": 100,
    }
    if in_row:
        contract.lose("circuit_breaker.consecutive_failures", "Counts and ejects each host separately.", Severity.HINT)
        config["consecutive_5xx"] = in_row
    if percent and (minimum := contract.take("circuit_breaker.minimum_calls")):
        config["failure_percentage_request_volume"] = minimum
    if percent and (window := contract.peek("circuit_breaker.window_seconds")):
        config["interval"] = f"{window}s"
    elif not percent:
        config["interval"] = "1s"  # an ejected host only returns at a check
    if open_seconds:
        _note_open_time(contract, open_seconds, int(config.get("interval", "10s").removesuffix("s")))
        # The same as the maximum. Otherwise, each ejection lasts longer than the previous one.
        config["base_ejection_time"] = config["max_ejection_time"] = f"{open_seconds}s"
    return config


def _note_open_time(contract: Contract, open_seconds: int, interval_seconds: int) -> None:
    """One timer ends the windows and brings hosts back. A shorter one might never see the minimum of calls."""
    longest = open_seconds + interval_seconds
    if not contract.peek("circuit_breaker.consecutive_failures"):
        # The host is also ejected at a check.
        longest -= open_seconds % interval_seconds
    interval = durations.format_seconds(interval_seconds)
    instead = (
        f"Stays open for up to {durations.format_seconds(longest)}: a host only returns at a check, every {interval}."
    )
    contract.lose("circuit_breaker.open_seconds", instead, Severity.HINT if interval_seconds == 1 else Severity.WARNING)


def _build_call_timeout(contract: Contract) -> dict[str, Any]:
    """Return the time limit of the whole call. By default, Envoy ends it after 15 s, or after 5 idle minutes."""
    deadline_ms = contract.take_deadline_ms(is_retried=contract.is_retried())
    if contract.peek("is_stream"):
        return {"timeout": "0s", "idle_timeout": "0s"}
    if contract.protocol == "websocket":
        # Envoy runs no timer of a call on an upgraded connection.
        contract.handled.add("streams")
        contract.note_difference("timeouts.total_ms", "Closes an idle connection after 5 minutes.")
        return {"timeout": format_seconds(deadline_ms or 0)}
    if not deadline_ms:
        contract.note_default("timeouts.total_ms", "Ends a call after 5 minutes without data.", Severity.HINT)
        return {"timeout": "0s"}
    config = {"timeout": format_seconds(deadline_ms)}
    return config | ({"idle_timeout": config["timeout"]} if deadline_ms > DEFAULT_IDLE_MS else {})


def _build_retry_policy(contract: Contract) -> dict[str, Any]:
    statuses = list_http_statuses(contract)
    attempt = contract.take("retry.attempt_timeout_ms")
    read = contract.peek("timeouts.read_ms")
    idle_timeout = {"per_try_idle_timeout": format_seconds(read)} if read else {}
    contract.lose("timeouts.read_ms", "Applies to any pause, not only to the first byte.", Severity.HINT)
    if not contract.take_retries():
        return {"num_retries": 0, **idle_timeout} if read else {}
    reasons = ["retriable-status-codes"] * bool(statuses)
    reasons += ["connect-failure", "refused-stream", "reset"] * contract.on_network_errors
    if contract.protocol == "grpc":
        reasons += list_envoy_reasons(contract)
    config: dict[str, Any] = {"retry_on": ",".join(reasons), "num_retries": contract.retries}
    if attempt:
        config["per_try_timeout"] = format_seconds(attempt)
    config |= idle_timeout
    if statuses:
        config["retriable_status_codes"] = statuses
    note_envoy_buffer(contract)
    contract.note_default("retry.delays_ms", "Starts with up to 25 ms and increases.", Severity.HINT)
    if backoff := fit_curve(contract, factor=2.0):
        take_jitter(contract, "Envoy", "uses a random delay between 0 and the full value", exact=("full",))
        config["retry_back_off"] = {
            "base_interval": format_seconds(backoff.first),
            "max_interval": format_seconds(backoff.cap),
        }
    if statuses:
        longest = contract.peek("timeouts.total_ms") or 300_000
        config["rate_limited_retry_back_off"] = {
            "reset_headers": [{"name": "Retry-After", "format": "SECONDS"}],
            "max_interval": format_seconds(longest),
        }
    return config


def _build_rate_limit(contract: Contract) -> dict[str, Any]:
    rpm = contract.peek("rate_limit.requests_per_minute")
    burst = contract.peek("rate_limit.burst_per_second")
    contract.lose("rate_limit.daily_quota", "A token bucket can't count calls per day.")
    contract.handled |= {"rate_limit.daily_action"}
    for path in ("requests_per_minute_action", "burst_action"):
        if contract.take(f"rate_limit.{path}") not in (None, "reject_immediately"):
            contract.lose(f"rate_limit.{path}", "Responds with 429 immediately, without Retry-After.", Severity.HINT)
    if not rpm and not burst:
        return {}
    limit = {
        "@type": f"{TYPES}.extensions.filters.http.local_ratelimit.v3.LocalRateLimit",
        "stat_prefix": "registry",
        "token_bucket": _build_bucket(contract, rpm, burst),
        "filter_enabled": {"default_value": {"numerator": 100}},
        "filter_enforced": {"default_value": {"numerator": 100}},
    }
    # Otherwise, gRPC clients receive UNAVAILABLE and retry.
    return limit | ({"rate_limited_as_resource_exhausted": True} if contract.protocol == "grpc" else {})


def _build_bucket(contract: Contract, rpm: int | None, burst: int | None) -> dict[str, Any]:
    """Return a token bucket with the size of the allowed burst, which is refilled at the rate of the limit."""
    if not rpm:
        assert burst
        contract.lose(
            "rate_limit.burst_per_second", f"A token bucket: up to {2 * burst:,} in one second.", Severity.HINT
        )
        return {"max_tokens": burst, "tokens_per_fill": burst, "fill_interval": "1s"}
    capacity = min(burst or rpm, rpm)
    contract.lose(
        "rate_limit.requests_per_minute",
        f"A token bucket in each Envoy: up to {capacity + rpm:,} in the first minute.",
        Severity.HINT,
    )
    contract.lose(
        "rate_limit.burst_per_second",
        f"A token bucket: up to {capacity + -(-rpm // 60):,} in one second.",
        Severity.HINT,
    )
    # Envoy allows a refill every 50 ms at most.
    tokens = -(-rpm // FILLS_PER_MINUTE)
    return {
        "max_tokens": capacity,
        "tokens_per_fill": tokens,
        "fill_interval": format_interval(60 * tokens / rpm),
    }


def _build_listener(routes: dict[str, Any]) -> dict[str, Any]:
    filters = {
        "local_ratelimit": {
            "@type": f"{TYPES}.extensions.filters.http.local_ratelimit.v3.LocalRateLimit",
            "stat_prefix": "registry",
        },
        "router": {"@type": f"{TYPES}.extensions.filters.http.router.v3.Router"},
    }
    manager = {
        "@type": f"{TYPES}.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
        "stat_prefix": "registry",
        "route_config": routes,
        "http_filters": [
            {"name": f"envoy.filters.http.{name}", "typed_config": config} for name, config in filters.items()
        ],
    }
    chain = {"filters": [{"name": "envoy.filters.network.http_connection_manager", "typed_config": manager}]}
    local_address = {"socket_address": {"address": "127.0.0.1", "port_value": LISTENER_PORT}}
    return {"name": "registry", "address": local_address, "filter_chains": [chain]}


ENVOY = Dialect(
    "envoy",
    "Envoy",
    ".yaml",
    "restart",
    "A file is read when Envoy starts; by xDS it follows every release. Call 127.0.0.1:15001 with the contract's name "
    f"as Host. Providers are verified with {CA_BUNDLE}: change the path if yours is different.",
    make_writer("Envoy", _render, PROTOCOLS),
    is_supported=True,
    beside_others="Envoy reads one such file. For several integrations, use xDS.",
)
