"""Kong: a declarative configuration with a service, an upstream and a rate limit for each contract."""

from typing import Any

import yaml

from registry.design.record.durations import format_seconds
from registry.design.record.findings import Severity

from .base import Address, Contract, Dialect, Rendering, Settings, build_rendering, parse_address, split_supported
from .nginx import VERIFY_DEPTH, require_host_name, take_timeouts
from .repeats import IDEMPOTENT_METHODS, stop_unsafe_retries

MAX_SECONDS = 65_535
"""The maximum interval between two health checks, in seconds."""


def write(settings: Settings) -> Rendering:
    contracts, skipped = split_supported(settings, "Kong")
    pairs = [_build_service(contract) for contract in contracts]
    services, upstreams = [service for service, _ in pairs], [upstream for _, upstream in pairs]
    # decK only changes and deletes what has all of these tags.
    tags = [f"registry-integration-{settings['integration']}"]
    if only_contract := settings.get("only_contract"):
        tags.append(f"registry-contract-{only_contract}")
    document = {"_format_version": "3.0", "_info": {"select_tags": tags}, "services": services, "upstreams": upstreams}
    return build_rendering(yaml.safe_dump(document, sort_keys=False, width=120), settings, "Kong", contracts, skipped)


def _build_service(contract: Contract) -> tuple[dict[str, Any], dict[str, Any]]:
    provider = parse_address(contract)
    service: dict[str, Any] = {"name": contract.name, "host": contract.name, "port": 80, "protocol": "http"}
    if provider:
        service |= {
            "port": provider.port,
            "protocol": "https" if provider.is_tls else "http",
            "path": provider.path or "/",
        }
    if provider and provider.is_tls:
        service |= _build_tls(contract, provider)
    service |= _build_retries(contract) | _build_timeouts(contract)
    service["routes"] = [{"name": contract.name, "hosts": [contract.name]}]
    if limit := _build_rate_limit(contract):
        service["plugins"] = [{"name": "rate-limiting", "config": limit}]
    target = f"{provider.in_url}:{provider.port}" if provider else ""
    upstream: dict[str, Any] = {"name": contract.name, "targets": [{"target": target}] if target else []}
    if checks := _build_health_checks(contract):
        upstream["healthchecks"] = checks
    return service, upstream


def _build_retries(contract: Contract) -> dict[str, Any]:
    stop_unsafe_retries(contract, IDEMPOTENT_METHODS)
    contract.note_default("retry.max_retries", "The file says 0: by default Kong retries 5 times.", Severity.HINT)
    retries = contract.retries or 0
    if not contract.take("retry.retry_on_network_errors") and retries:
        contract.lose("retry.max_retries", "No retries: Kong only retries failed connections and timeouts.")
        retries = 0
    if retries:
        contract.note_difference("retry.delays_ms", "Retries immediately.")
        contract.lose("retry.retry_on_statuses", "Retries failed connections and timeouts only.")
        if contract.peek("idempotent"):
            contract.assume("idempotent", "Doesn't retry a POST that was sent.", "Marked as idempotent")
    contract.handled |= {"retry.retry_on_statuses", "retry.jitter", "retry.delays_ms"}
    return {"retries": retries}


def _build_timeouts(contract: Contract) -> dict[str, Any]:
    timeouts = take_timeouts(contract, ("connect_timeout", "read_timeout", "write_timeout"))
    contract.lose("timeouts.total_ms", "No timeout for all attempts together.")
    return timeouts


def _build_tls(contract: Contract, provider: Address) -> dict[str, Any]:
    """Enable certificate verification, which is off by default and needs a list of authorities."""
    contract.lose("endpoint", "Fails each call until nginx_proxy_proxy_ssl_trusted_certificate is in kong.conf.")
    require_host_name(contract, provider, "Kong")
    return {"tls_verify": True, "tls_verify_depth": VERIFY_DEPTH}


def _build_health_checks(contract: Contract) -> dict[str, Any]:
    """Return the health checks: passive ones remove a target, and only an active one can restore it."""
    percent = contract.peek("circuit_breaker.failure_percent")
    minimum = contract.peek("circuit_breaker.minimum_calls")
    if not percent:
        return {}
    failures = min(255, max(1, -(-percent * (minimum or 10) // 100)))
    instead = f"Counts failures in a row: {failures:,} take the target out. Kong does not support this in hybrid mode."
    contract.lose("circuit_breaker.failure_percent", instead)
    open_seconds = min(contract.peek("circuit_breaker.open_seconds") or 30, MAX_SECONDS)
    instead = f"The target returns when a connection succeeds, which is tried every {format_seconds(open_seconds)}."
    contract.note_difference("circuit_breaker.open_seconds", instead)
    statuses = [status for status in contract.statuses if status >= 500] or [500, 502, 503, 504]
    limits = {"http_failures": failures, "tcp_failures": failures, "timeouts": failures, "http_statuses": statuses}
    return {
        # Without this number, a success would not reset the count of earlier failures.
        "passive": {"healthy": {"successes": 1}, "unhealthy": limits},
        "active": {"type": "tcp", "healthy": {"successes": 1}, "unhealthy": {"interval": open_seconds}},
    }


LIMITS = {"second": "burst_per_second", "minute": "requests_per_minute", "day": "daily_quota"}


def _build_rate_limit(contract: Contract) -> dict[str, Any]:
    for name in ("requests_per_minute_action", "burst_action", "daily_action"):
        if contract.take(f"rate_limit.{name}") == "wait":
            contract.lose(f"rate_limit.{name}", "Answers 429.")
    limits: dict[str, int] = {}
    lowest = None
    for period, name in reversed(LIMITS.items()):
        limit = contract.peek(f"rate_limit.{name}")
        if limit is None:
            continue
        if lowest is not None and limit > lowest:
            instead = "Omitted: Kong refuses a limit above that of a longer period."
        else:
            limits[period] = lowest = limit
            instead = "Counts calendar periods, separately in each node."
        contract.lose(f"rate_limit.{name}", instead, Severity.HINT)
    return {**limits, "limit_by": "service", "policy": "local", "error_code": 429} if limits else {}


KONG = Dialect(
    "kong",
    "Kong",
    ".yaml",
    "live",
    "Use deck gateway sync, which leaves other services alone, because the file has select_tags. "
    "Call Kong with the contract's name as Host. Kong normalizes paths, such as /a//b.",
    write,
    is_tested=False,
    beside_others="POST /config deletes everything else on the gateway. Use deck gateway sync.",
)
