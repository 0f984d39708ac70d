"""nginx as a reverse proxy for the provider: directives to include in http { }."""

from urllib.parse import quote

from registry.design.record.findings import Severity

from . import units
from .base import CA_BUNDLE, Address, Contract, Dialect, make_writer, parse_address
from .parts import lose_daily_quota
from .routes import ODD_SPELLING, Route, list_routes

MAX_CONNECTIONS = 65_535
SUPPORTED_STATUSES = (403, 404, 429, 500, 502, 503, 504)
"""The statuses that proxy_next_upstream supports."""
VERIFY_DEPTH = 4
"""The maximum length of the provider's certificate chain. The default of nginx is 1."""
PASS_UNCHANGED = ("client_max_body_size 0;", "ignore_invalid_headers off;", "proxy_http_version 1.1;")
"""By default, nginx refuses bodies above 1 MB, drops headers such as api_key, and sends HTTP/1.0."""
REFUSE_OTHER_HOSTS = "if ($host != $server_name) { return 404; }"
"""nginx gives an unknown host to its first server. Only one of several files could declare a default_server."""


def _render(contracts: list[Contract]) -> str:
    return "\n".join(filter(None, map(_render_contract, contracts))) or "# No contract over HTTP with an endpoint.\n"


def _render_contract(contract: Contract) -> str:
    provider = parse_address(contract)
    zones, limits = _render_limits(contract)
    if limit := contract.get_within_limits("rate_limit.max_concurrent_calls", 1, MAX_CONNECTIONS, "nginx"):
        zones.append(f"limit_conn_zone $server_name zone={contract.name}/open:64k;")
        limits += [f"limit_conn {contract.name}/open {limit};", "limit_conn_status 429;"]
    routes = list_routes(contract)
    policies = [[*limits, *_render_retries(route.contract), *_render_timeouts(route.contract)] for route in routes]
    server = _render_server(contract, provider) if provider else ""
    if provider is None:
        return ""
    target = _render_target(contract, provider)
    jumps = []
    locations = ""
    # A location can't be chosen by method or header, so each route but the last is an internal one.
    for number, (route, policy) in enumerate(zip(routes[:-1], policies, strict=False), 1):
        jumps.append(f'if ($call ~ "{_build_call_regex(route)}") {{ rewrite ^ /.route-{number} last; }}')
        locations += _render_location(f"= /.route-{number}", ["internal;", *policy, *_render_key(route), *target])
    if locations:
        jumps.insert(0, _render_call_variable(routes))
    locations += _render_location("/", [*jumps, *policies[-1], *target])
    common = "".join(f"    {directive}\n" for directive in PASS_UNCHANGED)
    # With short names, callers may rely on any host being accepted.
    if contract.name != contract.short_name:
        common += f"    {REFUSE_OTHER_HOSTS}\n"
    zone_lines = "".join(f"{zone}\n" for zone in zones)
    return (
        f"{zone_lines}upstream {contract.name} {{\n    {server}\n}}\n"
        f"server {{\n    listen 127.0.0.1:8080;\n    server_name {contract.name};\n{common}{locations}}}\n"
    )


def _render_call_variable(routes: list[Route]) -> str:
    """Set $call to the method, the path and query as they were sent, and the idempotency key."""
    header = next((route.key_header for route in routes if route.key_header), "")
    key = _name_variable(header) if header else ""
    return f'set $call "$request_method $request_uri {key}";'


def _render_key(route: Route) -> list[str]:
    """nginx also reads Idempotency_Key as the key, which the provider would ignore. So it sends what it has checked."""
    if not route.key_header:
        return []
    return [f"proxy_set_header {route.key_header} {_name_variable(route.key_header)};"]


def _name_variable(header: str) -> str:
    return f"$http_{header.lower().replace('-', '_')}"


def _build_call_regex(route: Route) -> str:
    methods = "|".join(route.methods) or "[^ ]+"
    target = "[^ ]+"
    if route.is_for_odd_paths:
        target = f"[^? ]*{ODD_SPELLING}[^ ]*"
    elif route.operation:
        target = route.operation.build_regex(parameter="[^/? ]+") + "([?][^ ]*)?"
    key = "." if route.key_header else ""
    return f"^({methods}) {target} {key}"


def _render_location(path: str, directives: list[str]) -> str:
    body = "".join(f"        {directive}\n" for directive in directives)
    return f"    location {path} {{\n{body}    }}\n"


def _render_target(contract: Contract, provider: Address) -> list[str]:
    scheme = "https" if provider.is_tls else "http"
    path = quote(provider.path, safe="/%:@&=+,~!*()")
    if provider.is_name:
        instead = "Resolves the name at start and reload. Both fail if the name is unknown."
        contract.lose("endpoint", instead, Severity.HINT)
    if provider.is_tls:
        require_host_name(contract, provider, "nginx")
    tls = _render_tls(provider) if provider.is_tls else []
    # Without $request_uri, nginx decodes the path, so that a%2Fb arrives as a/b.
    url = f"{scheme}://{contract.name}{path}$request_uri"
    return [*tls, f"proxy_set_header Host {provider.authority};", f"proxy_pass {url};"]


def require_host_name(contract: Contract, provider: Address, library: str) -> None:
    """Record a loss for IP addresses, because nginx and products based on it only compare names with certificates."""
    if not provider.is_name:
        instead = f"{library} can't verify certificates for IP addresses, so each call fails. Use a host name."
        contract.lose("endpoint", instead, Severity.ERROR)


def _render_tls(provider: Address) -> list[str]:
    """Return the directives that verify the provider's certificate. By default, nginx accepts any certificate."""
    return [
        "proxy_ssl_server_name on;",
        f"proxy_ssl_name {provider.host};",
        "proxy_ssl_verify on;",
        f"proxy_ssl_verify_depth {VERIFY_DEPTH};",
        f"proxy_ssl_trusted_certificate {CA_BUNDLE};",
    ]


def _render_server(contract: Contract, provider: Address) -> str:
    directive = f"server {provider.in_url}:{provider.port}"
    percent = contract.peek("circuit_breaker.failure_percent")
    open_seconds = contract.take("circuit_breaker.open_seconds")
    if not open_seconds:
        # By default, nginx stops using one of several servers for 10 s after a single failure.
        return f"{directive} max_fails=0;"
    minimum = contract.peek("circuit_breaker.minimum_calls") or 10
    failures = contract.peek("circuit_breaker.consecutive_failures") or max(1, -(-(percent or 50) * minimum // 100))
    contract.lose("circuit_breaker.failure_percent", f"Counts failures: {failures:,} within the open time.")
    contract.lose("circuit_breaker.consecutive_failures", "Counts failures within the open time, not only in a row.")
    contract.lose("circuit_breaker.open_seconds", "Ignored while the group has one server; add the others.")
    return f"{directive} max_fails={failures} fail_timeout={open_seconds}s;"


def _render_retries(contract: Contract) -> list[str]:
    retries = contract.retries
    contract.take("retry.retry_on_statuses")
    on_errors = contract.take("retry.retry_on_network_errors")
    total = contract.peek("timeouts.total_ms")
    contract.lose("timeouts.total_ms", "Only connecting and pauses have a timeout.")
    if retries is None:
        return ["proxy_next_upstream off;"]
    contract.lose("retry.delays_ms", "Retries immediately.")
    contract.handled |= {"retry.jitter"} if retries == 0 else set()
    if retries == 0:
        return ["proxy_next_upstream off;"]
    contract.lose("retry.jitter", "Retries immediately.", Severity.HINT)
    contract.lose("retry.max_retries", "Tries the next server of the group; a single server is not retried.")
    statuses = contract.take_statuses(SUPPORTED_STATUSES)
    reasons = (["error", "timeout"] if on_errors else []) + [f"http_{status}" for status in statuses]
    if not reasons:
        return ["proxy_next_upstream off;"]
    reasons.append("non_idempotent")  # only calls that may be repeated reach this route
    lines = [f"proxy_next_upstream {' '.join(reasons)};", f"proxy_next_upstream_tries {retries + 1};"]
    if total:
        contract.lose("timeouts.total_ms", "Starts no attempt after it; the last one may end later.", Severity.HINT)
        lines.append(f"proxy_next_upstream_timeout {units.format_simple(total)};")
    return lines


def _render_timeouts(contract: Contract) -> list[str]:
    timeouts = take_timeouts(contract, ("connect", "read", "send"))
    return [f"proxy_{name}_timeout {units.format_simple(milliseconds)};" for name, milliseconds in timeouts.items()]


def take_timeouts(contract: Contract, names: tuple[str, str, str]) -> dict[str, int]:
    """Return those of nginx's timeouts for connecting, reading and sending that the design sets, under these names."""
    connect_ms = contract.take("timeouts.connect_ms")
    idle_ms = get_idle_timeout(contract)
    contract.note_default("timeouts.connect_ms", "Waits 60 s for a connection.", Severity.HINT)
    if not idle_ms:
        contract.note_default("timeouts.read_ms", "Ends a call after 60 s without data.", Severity.HINT)
    contract.lose("timeouts.read_ms", "Applies to pauses between reads, not only to the first byte.", Severity.HINT)
    contract.lose("retry.attempt_timeout_ms", "An attempt can continue as long as data arrives.")
    return {name: limit for name, limit in zip(names, (connect_ms, idle_ms, idle_ms), strict=True) if limit}


def get_idle_timeout(contract: Contract) -> int | None:
    """Return the longest time without data, in milliseconds, that the design's timeouts allow. The default is 60 s."""
    paths = ("timeouts.read_ms", "retry.attempt_timeout_ms", "timeouts.total_ms")
    return next((value for path in paths if (value := contract.peek(path))), None)


def _render_limits(contract: Contract) -> tuple[list[str], list[str]]:
    rpm = contract.take("rate_limit.requests_per_minute")
    burst = contract.take("rate_limit.burst_per_second")
    waits = contract.take("rate_limit.requests_per_minute_action") == "wait"
    for name in ("requests_per_minute_action", "burst_action"):
        if contract.take(f"rate_limit.{name}") not in (None, "wait", "reject_immediately"):
            contract.lose(f"rate_limit.{name}", "Responds with 429, without Retry-After.", Severity.HINT)
    lose_daily_quota(contract)
    if not rpm and not burst:
        return [], []
    capacity = min(burst or rpm, rpm or burst)
    rate = f"{rpm}r/m" if rpm else f"{burst}r/s"
    if rpm:
        instead = f"A leaky bucket in each nginx: up to {capacity + rpm:,} in the first minute."
        contract.lose("rate_limit.requests_per_minute", instead, Severity.HINT)
    per_second = capacity + (-(-rpm // 60) if rpm else burst)
    contract.lose("rate_limit.burst_per_second", f"A leaky bucket: up to {per_second:,} in one second.", Severity.HINT)
    # One request is always allowed; the burst is the number of additional ones.
    burst_option = f" burst={capacity - 1}" if capacity > 1 else ""
    zone = f"limit_req_zone $server_name zone={contract.name}:64k rate={rate};"
    wait = " nodelay" if burst_option and not waits else ""
    return [zone], [f"limit_req zone={contract.name}{burst_option}{wait};", "limit_req_status 429;"]


NGINX = Dialect(
    "nginx",
    "nginx",
    ".conf",
    "live",
    "Put it into conf.d/ and run nginx -s reload: it applies to new requests. Providers "
    f"are verified by {CA_BUNDLE}: change the path if yours is different.",
    make_writer("nginx", _render),
    is_supported=True,
)
