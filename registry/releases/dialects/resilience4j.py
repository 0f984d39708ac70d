"""Resilience4j in Spring Boot: application.yml."""

from typing import Any

import yaml

from registry.design.record.durations import format_ms
from registry.design.record.findings import Severity
from registry.design.record.policy import DAY_MS
from registry.design.record.protocols import get_traits

from . import units
from .base import Contract, Dialect, Rendering, Settings, build_rendering, list_contracts
from .operations import describe_operations, name_operation_policies, take_named_operations, use_common_connections
from .parts import note_failures
from .repeats import name_policies
from .waits import fit_curve, take_jitter

DEFAULT_MINIMUM_CALLS = 100
SLOW_CALLS = ("slow_calls_percent", "slow_call_threshold_ms")


def write(settings: Settings) -> Rendering:
    tree, contracts = build_configuration(settings)
    return build_rendering(yaml.safe_dump(tree, sort_keys=False, width=120), settings, "resilience4j", contracts)


def build_configuration(settings: Settings) -> tuple[dict[str, Any], list[Contract]]:
    """Return the properties as a nested dictionary, and the contracts that were converted."""
    kinds: dict[str, dict[str, Any]] = {}
    clients: dict[str, Any] = {}
    all_contracts = list_contracts(settings)
    for contract in all_contracts:
        for kind, instances in _build_instances(contract).items():
            kinds.setdefault(kind, {}).update(instances)
        if timeouts := _build_client_timeouts(contract):
            clients[format_property_key(contract.name)] = timeouts
    tree: dict[str, Any] = {}
    if kinds:
        tree["resilience4j"] = {kind: {"instances": instances} for kind, instances in kinds.items()}
    if clients:
        tree["spring"] = {"cloud": {"openfeign": {"client": {"config": clients}}}}
    return tree, all_contracts


def _build_instances(contract: Contract) -> dict[str, dict[str, Any]]:
    name = format_property_key(contract.name)
    retries = {format_property_key(key): _build_retry(policy) for key, policy in name_policies([contract]).items()}
    kinds = {"retry": retries, "circuitbreaker": {name: build_breaker_properties(contract)}}
    # The file can't name the class: an application without it wouldn't start.
    instead = "Counts every exception, also for a 404. Add your client's exception for 4xx to ignoreExceptions."
    note_failures(contract, instead)
    kinds["ratelimiter"] = _build_rate_limiters(contract)
    kinds["timelimiter"] = {name: _build_time_limiter(contract)}
    if limit := contract.take("rate_limit.max_concurrent_calls"):
        kinds["bulkhead"] = {name: {"maxConcurrentCalls": limit, "maxWaitDuration": "0ms"}}
    for operation in take_named_operations(contract):
        operation_name = format_property_key(operation.contract.name)
        for key, policy in name_operation_policies(contract, operation).items():
            kinds["retry"][format_property_key(key)] = _build_retry(policy)
        kinds["timelimiter"][operation_name] = _build_time_limiter(operation.contract)
        use_common_connections(operation, contract)
        operation.contract.handled.add("timeouts.read_ms")
        if operation.contract.peek("timeouts.read_ms") != contract.peek("timeouts.read_ms"):
            operation.contract.lose("timeouts.read_ms", "Pass it to Feign as Request.Options.")
    instead = f"Name the retry and time limiter {contract.name}-<operation> in their annotations."
    contract.lose("operations", instead, Severity.HINT, designed=describe_operations(contract))
    return {
        kind: configured
        for kind, instances in kinds.items()
        if (configured := {key: config for key, config in instances.items() if config})
    }


def format_property_key(name: str) -> str:
    """Put a name with dots in brackets. Otherwise, each dot would start a new level."""
    return f"[{name}]" if "." in name else name


def _build_retry(contract: Contract) -> dict[str, Any]:
    retries = contract.retries
    contract.note_difference("retry.retry_on_statuses", "Set a resultPredicate or retryExceptionPredicate in code.")
    if contract.take("retry.retry_on_network_errors") is False:
        contract.lose("retry.retry_on_network_errors", "Every exception is retried, unless you list some to ignore.")
    contract.note_default("retry.max_retries", "Makes 3 attempts if a retry is configured.")
    if retries is None:
        return {}
    config: dict[str, Any] = {"maxAttempts": retries + 1}
    backoff = fit_curve(contract)
    if retries == 0 or backoff is None:
        contract.handled |= {"retry.jitter"}
        if retries:
            contract.note_default("retry.delays_ms", "Waits 500 ms.", Severity.HINT)
        return config
    jitter_kind = take_jitter(contract, "resilience4j", "uses 0.5 to 99.5 % of the delay", exact=("none", "equal"))
    # Jitter is defined around the middle: full is half the wait ± 100 %, and equal is three quarters of the wait.
    share = {"full": 0.5, "equal": 0.75}.get(jitter_kind, 1.0)
    config["waitDuration"] = units.format_simple(max(1, round(backoff.first * share)))
    if backoff.grows:
        config["enableExponentialBackoff"] = True
        config["exponentialBackoffMultiplier"] = round(backoff.factor, 6)
        # The library applies the jitter first, and the maximum after it.
        config["exponentialMaxWaitDuration"] = units.format_simple(backoff.cap)
        if jitter_kind != "none" and backoff.first * backoff.factor ** (retries - 1) > backoff.cap + 1:
            contract.lose("retry.jitter", f"Many of the last waits are {format_ms(backoff.cap)} exactly.")
    if jitter_kind != "none":
        config["enableRandomizedWait"] = True
        config["randomizedWaitFactor"] = 0.99 if jitter_kind == "full" else 0.333
    return config


def build_breaker_properties(contract: Contract) -> dict[str, Any]:
    config: dict[str, Any] = {
        "failureRateThreshold": contract.take("circuit_breaker.failure_percent"),
        "slidingWindowSize": contract.take("circuit_breaker.window_seconds"),
        "minimumNumberOfCalls": contract.take("circuit_breaker.minimum_calls"),
        "permittedNumberOfCallsInHalfOpenState": contract.take("circuit_breaker.half_open_calls"),
    }
    if config["slidingWindowSize"]:
        config["slidingWindowType"] = "TIME_BASED"
    config |= _build_other_triggers(contract)
    if open_seconds := contract.take("circuit_breaker.open_seconds"):
        config["waitDurationInOpenState"] = f"{open_seconds}s"
    if config["failureRateThreshold"] or config.get("slowCallRateThreshold"):
        _note_defaults(contract)
        # By default, it also opens when calls succeed after more than 60 s.
        config.setdefault("slowCallDurationThreshold", units.format_simple(DAY_MS))
        config["permittedNumberOfCallsInHalfOpenState"] = _take_trials(contract, config["failureRateThreshold"] or 50)
    return {name: value for name, value in config.items() if value is not None}


def _build_other_triggers(contract: Contract) -> dict[str, Any]:
    """Return the properties for slow calls or failures in a row. A breaker has only one window for all it counts."""
    percent, threshold_ms = (contract.peek(f"circuit_breaker.{name}") for name in SLOW_CALLS)
    if percent and threshold_ms:
        contract.handled |= {f"circuit_breaker.{name}" for name in SLOW_CALLS}
        contract.note_default("circuit_breaker.failure_percent", "Also opens at 50 % of failures.")
        contract.lose("circuit_breaker.consecutive_failures", "Can't count them beside a percentage.")
        return {"slowCallRateThreshold": percent, "slowCallDurationThreshold": units.format_simple(threshold_ms)}
    if contract.peek("circuit_breaker.failure_percent"):
        contract.lose("circuit_breaker.consecutive_failures", "Can't count them beside a percentage.")
    elif in_row := contract.take("circuit_breaker.consecutive_failures"):
        window = {"slidingWindowType": "COUNT_BASED", "slidingWindowSize": in_row, "minimumNumberOfCalls": in_row}
        return {"failureRateThreshold": 100, **window}
    return {}


def _note_defaults(contract: Contract) -> None:
    """Record the defaults of the circuit breaker for settings that are not stated."""
    if contract.peek("circuit_breaker.failure_percent") or contract.peek("circuit_breaker.slow_calls_percent"):
        minimum = f"Waits for {DEFAULT_MINIMUM_CALLS} calls before it can open."
        contract.note_default("circuit_breaker.minimum_calls", minimum)
        contract.note_default("circuit_breaker.window_seconds", "Counts the last 100 calls, regardless of time.")
    contract.note_default("circuit_breaker.open_seconds", "Stays open for 60 s.", Severity.HINT)


def _take_trials(contract: Contract, failure_percent: int) -> int:
    trials: int = contract.take("circuit_breaker.half_open_calls") or 1
    if trials > 1:
        instead = f"Only opens again if {failure_percent} % of the trial calls fail, not at the first failure."
        contract.lose("circuit_breaker.half_open_calls", instead)
    return trials


def _build_rate_limiters(contract: Contract) -> dict[str, Any]:
    limits: dict[str, Any] = {}
    for path, name, period in (("requests_per_minute", "", "60s"), ("burst_per_second", "-burst", "1s")):
        limit = contract.take(f"rate_limit.{path}")
        action = f"rate_limit.{'burst' if name else path}_action"
        waits = contract.take(action) == "wait"
        if limit is None:
            continue
        wait_ms = 0
        if waits:
            wait_ms = contract.peek("timeouts.total_ms") or 5_000
        limits[format_property_key(contract.name + name)] = {
            "limitForPeriod": limit,
            "limitRefreshPeriod": period,
            "timeoutDuration": units.format_simple(wait_ms),
        }
        contract.lose(f"rate_limit.{path}", "Each process counts separately, in fixed periods.", Severity.HINT)
    if len(limits) > 1:
        instead = f"A second limiter, {contract.name}-burst. @RateLimiter supports one, so use this one in code."
        contract.lose("rate_limit.burst_per_second", instead)
    contract.lose("rate_limit.daily_quota", "No limit per day.")
    contract.handled.add("rate_limit.daily_action")
    return limits


def _build_time_limiter(contract: Contract) -> dict[str, Any]:
    attempt = contract.take("retry.attempt_timeout_ms")
    if contract.retries == 0:
        attempt = contract.take_deadline_ms(is_retried=False)
        contract.lose("timeouts.total_ms", "Ends asynchronous calls only.", Severity.HINT)
    else:
        contract.lose("timeouts.total_ms", "No timeout for all attempts together.")
    contract.lose("retry.attempt_timeout_ms", "Ends asynchronous calls only.", Severity.HINT)
    if not attempt:
        contract.note_default("retry.attempt_timeout_ms", "Ends asynchronous calls after 1 s if a time limiter is set.")
    return {"timeoutDuration": units.format_simple(attempt)} if attempt else {}


def _build_client_timeouts(contract: Contract) -> dict[str, Any]:
    """Return the connect and read timeouts. They belong to the HTTP client, which is Feign if that is used."""
    if not get_traits(contract.protocol).is_http:
        return {}
    timeouts = {
        "connect-timeout": contract.take("timeouts.connect_ms"),
        "read-timeout": contract.take("timeouts.read_ms"),
    }
    for path in ("connect_ms", "read_ms"):
        contract.lose(f"timeouts.{path}", "Written for Feign. Configure other clients in code.", Severity.HINT)
    return {name: value for name, value in timeouts.items() if value is not None}


RESILIENCE4J = Dialect(
    "resilience4j",
    "resilience4j (Spring Boot)",
    ".yml",
    "restart",
    "Import it in application.yml, or use Spring Cloud Config. A refresh changes the properties, not existing circuit "
    "breakers and retries: on Spring Boot 3, restart, or rebuild them on RefreshScopeRefreshedEvent.",
    write,
    is_supported=True,
)
