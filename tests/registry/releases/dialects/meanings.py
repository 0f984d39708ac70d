"""Interprets configuration files as each library or proxy would, with its rules and defaults, and returns the settings
in terms of a design record.

This module doesn't use the code that writes the files. A missing value means that the target has no such behaviour.
"""

import json
import re
from collections.abc import Callable, Iterable
from typing import Any

import yaml
from urllib3.util import Retry

Behavior = dict[str, Any]
NAME = "payments-api"
ERRORS = range(400, 600)


def parse_ms(text: str | None, default: int | None = None) -> Any:
    """Return `1.5s`, `200ms`, `1m30s` or `00:00:01.5` in milliseconds."""
    if text is None:
        return default
    if ":" in text:
        days, clock = ("0", text) if "." not in text.split(":")[0] else text.split(".", 1)
        hours, minutes, seconds = clock.split(":")
        return round(((int(days) * 24 + int(hours)) * 60 + int(minutes)) * 60_000 + float(seconds) * 1_000)
    units = {"h": 3_600_000, "m": 60_000, "s": 1_000, "ms": 1}
    return round(sum(float(count) * units[unit] for count, unit in re.findall(r"([\d.]+)(ms|[hms])", text)))


def list_backoff_delays(first: float, factor: float, longest: float, count: int) -> list[float]:
    return [min(first * factor**step, longest) for step in range(count)]


def classify_jitter(shortest: Iterable[float], longest: Iterable[float]) -> str:
    """Return the kind of jitter, from the shortest and longest delays. Delays of a few milliseconds are too short to
    tell.
    """
    shares = {round(low / high, 1) for low, high in zip(shortest, longest, strict=True) if high > 90}
    jitter_by_share = {0.0: "full", 0.5: "equal", 1.0: "none"}
    return "any" if not shares else jitter_by_share.get(shares.pop(), "own") if len(shares) == 1 else "own"


def read_resilience4j(text: str, requested: Behavior) -> Behavior:
    tree = yaml.safe_load(text) or {}
    kinds = {kind: section["instances"] for kind, section in tree.get("resilience4j", {}).items()}
    retry, breaker = kinds.get("retry", {}).get(NAME, {}), kinds.get("circuitbreaker", {}).get(NAME)
    retries = retry.get("maxAttempts", 3) - 1
    first, chance = parse_ms(retry.get("waitDuration"), 500) or 0, retry.get("randomizedWaitFactor", 0)
    factor = retry.get("exponentialBackoffMultiplier", 1)
    longest = parse_ms(retry.get("exponentialMaxWaitDuration")) or 10**12
    delays = list_backoff_delays(first, factor, 10**12, retries)
    max_delays = [min(delay * (1 + chance), longest) for delay in delays]
    jitter = classify_jitter([min(delay * (1 - chance), longest) for delay in delays], max_delays)
    if chance and any(delay * (1 + chance) > longest * 1.05 for delay in delays):
        jitter = "bunched at the cap"
    behavior: Behavior = {
        "retry.max_retries": retries, "retry.delays_ms": max_delays, "retry.jitter": jitter,
        "retry.retry_on_statuses": "by code", "retry.retry_on_network_errors": True,
        "retry.attempt_timeout_ms": parse_ms(kinds.get("timelimiter", {}).get(NAME, {}).get("timeoutDuration"), 1_000),
    }  # fmt: skip
    if breaker and "failureRateThreshold" in breaker:
        is_timed = breaker.get("slidingWindowType") == "TIME_BASED"
        behavior |= {
            "circuit_breaker.failure_percent": breaker["failureRateThreshold"],
            "circuit_breaker.window_seconds": breaker["slidingWindowSize"] if is_timed else "calls",
            "circuit_breaker.minimum_calls": breaker.get("minimumNumberOfCalls", 100),
            "circuit_breaker.open_seconds": (parse_ms(breaker.get("waitDurationInOpenState"), 60_000) or 0) / 1_000,
            "circuit_breaker.half_open_calls": breaker.get("permittedNumberOfCallsInHalfOpenState", 10),
        }
    for key, path in ((NAME, "requests_per_minute"), (f"{NAME}-burst", "burst_per_second")):
        if limit := kinds.get("ratelimiter", {}).get(key):
            behavior[f"rate_limit.{path}"] = limit["limitForPeriod"]
    return behavior


def read_dotnet(text: str, requested: Behavior) -> Behavior:
    section = json.loads(text)["Resilience"][NAME]
    retry, breaker = section.get("Retry", {}), section.get("CircuitBreaker", {})
    attempt = parse_ms(section.get("AttemptTimeout", {}).get("Timeout"), 10_000) or 0
    total = parse_ms(section.get("TotalRequestTimeout", {}).get("Timeout"), 30_000) or 0
    sampling = parse_ms(breaker.get("SamplingDuration"), 30_000) or 0
    assert 10 <= attempt <= total
    assert sampling >= 2 * attempt
    retries = retry.get("MaxRetryAttempts", 3)
    assert retries >= 1
    if parse_ms(retry.get("Delay"), 0) >= total and retry.get("ShouldRetryAfterHeader") is False:
        retries = 0
    factor = 2 if retry.get("BackoffType", "Exponential") == "Exponential" else 1
    waits = list_backoff_delays(
        parse_ms(retry.get("Delay"), 2_000) or 0, factor, parse_ms(retry.get("MaxDelay"), 10**12) or 0, retries
    )
    return {
        "retry.max_retries": retries, "retry.delays_ms": waits,
        "retry.jitter": "own" if retry.get("UseJitter", True) else "none",
        "retry.retry_on_statuses": {408, 429, *range(500, 600)},
        "retry.retry_on_network_errors": True,
        "retry.attempt_timeout_ms": attempt, "timeouts.total_ms": total,
        "circuit_breaker.failure_percent": breaker.get("FailureRatio", 0.1) * 100,
        "circuit_breaker.minimum_calls": breaker.get("MinimumThroughput", 100),
        "circuit_breaker.window_seconds": sampling / 1_000,
        "circuit_breaker.open_seconds": (parse_ms(breaker.get("BreakDuration"), 5_000) or 0) / 1_000,
        "circuit_breaker.half_open_calls": 1,
    }  # fmt: skip


def read_opossum(text: str, requested: Behavior) -> Behavior:
    options = json.loads(text)[NAME]
    # This timeout applies to each attempt or to the whole call, depending on how the service uses the circuit breaker.
    guarded = "retry.attempt_timeout_ms" if requested.get("retry.attempt_timeout_ms") else "timeouts.total_ms"
    share = options.get("errorThresholdPercentage", 50)
    return {
        guarded: options.get("timeout", 10_000),
        # Opossum opens above this percentage, while a design record states the lowest percentage at which it opens.
        "circuit_breaker.failure_percent": int(share) + 1,
        "circuit_breaker.minimum_calls": max(options.get("volumeThreshold", 0), 1),
        "circuit_breaker.window_seconds": options.get("rollingCountTimeout", 10_000) / 1_000,
        "circuit_breaker.open_seconds": options.get("resetTimeout", 30_000) / 1_000,
        "circuit_breaker.half_open_calls": 1,
    }


def read_urllib3(text: str, requested: Behavior) -> Behavior:
    options = json.loads(text)[NAME]
    retry = Retry(**options["retry"]) if "retry" in options else Retry(3)
    retries = int(retry.total or 0)
    waits = [0.0, *list_backoff_delays(retry.backoff_factor * 2_000, 2, 10**12, retries)][:retries]
    longest = retry.backoff_max * 1_000
    max_delays = [min(wait + retry.backoff_jitter * 1_000, longest) if step else 0 for step, wait in enumerate(waits)]
    # Use a POST request whose response has a Retry-After header. Whether it is retried also depends on urllib3's own
    # list of statuses.
    method = "POST" if retry.allowed_methods is None else "GET"
    limits = options.get("timeout", {})
    return {
        "retry.max_retries": retries, "retry.delays_ms": max_delays, 
        "retry.jitter": classify_jitter([min(wait, longest) for wait in waits], max_delays),
        "retry.retry_on_statuses": {status for status in range(100, 600) if retry.is_retry(method, status, True)},
        "retry.retry_on_network_errors": retry.connect is None,
        "retry.attempt_timeout_ms": seconds_to_ms(limits.get("total")),
        "timeouts.connect_ms": seconds_to_ms(limits.get("connect")),
        "timeouts.read_ms": seconds_to_ms(limits.get("read")),
    }  # fmt: skip


def seconds_to_ms(value: float | None) -> int | None:
    return None if value is None else round(value * 1_000)


def read_smallrye(text: str, requested: Behavior) -> Behavior:
    config = dict(line.removeprefix(f'smallrye.faulttolerance."{NAME}".').split("=") for line in text.split())
    valid_keys = {
        "retry": {"max-retries", "delay", "delay-unit", "max-duration", "max-duration-unit", "jitter", "jitter-unit"},
        "exponential-backoff": {"factor", "max-delay", "max-delay-unit"},
        "circuit-breaker": {"delay", "delay-unit", "request-volume-threshold", "failure-ratio", "success-threshold"},
        "timeout": {"value", "unit"},
        "rate-limit": {"value", "window", "window-unit", "type"},
    }
    assert all(name.split(".")[1] in valid_keys[name.split(".")[0]] for name in config)
    retries, delay = int(config.get("retry.max-retries", 3)), int(config.get("retry.delay", 0))
    chance, longest = int(config.get("retry.jitter", 200)), int(config.get("exponential-backoff.max-delay", 60_000))
    within = int(config.get("retry.max-duration", 180_000))
    if retries:
        # SmallRye validates this when it creates a guard.
        assert delay < longest and (within == 0 or max(delay, longest) < within)
    delays = list_backoff_delays(delay, int(config.get("exponential-backoff.factor", 2)), 10**12, retries)
    max_delays = [min(wait + chance, longest) for wait in delays]
    behavior: Behavior = {
        "retry.max_retries": retries, "retry.delays_ms": max_delays,
        "retry.jitter": classify_jitter([min(max(wait - chance, 0), longest) for wait in delays], max_delays),
        "retry.retry_on_statuses": "by code", "retry.retry_on_network_errors": True,
        "retry.attempt_timeout_ms": int(config.get("timeout.value", 1_000)),
    }  # fmt: skip
    if limit := config.get("rate-limit.value"):
        name = {"60": "requests_per_minute", "1": "burst_per_second"}[config["rate-limit.window"]]
        behavior[f"rate_limit.{name}"] = int(limit)
    if ratio := config.get("circuit-breaker.failure-ratio"):
        behavior |= {
            "circuit_breaker.failure_percent": float(ratio) * 100,
            "circuit_breaker.minimum_calls": int(config.get("circuit-breaker.request-volume-threshold", 20)),
            "circuit_breaker.open_seconds": int(config.get("circuit-breaker.delay", 5)),
            "circuit_breaker.half_open_calls": int(config.get("circuit-breaker.success-threshold", 1)),
        }
    return behavior


def read_grpc(text: str, requested: Behavior) -> Behavior:
    [method] = json.loads(text)["methodConfig"]
    retry = method.get("retryPolicy", {"maxAttempts": 1})
    retries = retry["maxAttempts"] - 1
    assert 0 <= retries <= 4
    behavior: Behavior = {"retry.max_retries": retries, "timeouts.total_ms": parse_ms(method.get("timeout"))}
    if retries:
        longest = parse_ms(retry["maxBackoff"]) or 0
        assert retry["retryableStatusCodes"]
        behavior |= {
            "retry.delays_ms": list_backoff_delays(
                parse_ms(retry["initialBackoff"]) or 0, retry["backoffMultiplier"], longest, retries
            ),
            "retry.jitter": "own",
            "retry.retry_on_statuses": "codes",
            "retry.retry_on_network_errors": "UNAVAILABLE" in retry["retryableStatusCodes"],
        }
    return behavior


def read_envoy(text: str, requested: Behavior) -> Behavior:
    static = yaml.safe_load(text)["static_resources"]
    [cluster] = static["clusters"]
    manager = static["listeners"][0]["filter_chains"][0]["filters"][0]["typed_config"]
    [host] = manager["route_config"]["virtual_hosts"]
    route = host["routes"][0]
    action = route["route"]
    total = parse_ms(action.get("timeout"), 15_000) or None
    silence = parse_ms(action.get("idle_timeout"), 300_000) or 0
    ends = total if total and total <= silence else silence
    assert cluster["circuit_breakers"]["thresholds"][0]["max_retries"] > 10**9
    behavior: Behavior = {
        "timeouts.connect_ms": parse_ms(cluster.get("connect_timeout"), 5_000),
        "timeouts.total_ms": ends,
    }
    behavior |= _read_envoy_retries(action.get("retry_policy", {}), requested)
    if outliers := cluster.get("outlier_detection"):
        behavior |= {
            "circuit_breaker.failure_percent": "each host",
            "circuit_breaker.minimum_calls": outliers.get("failure_percentage_request_volume", 50),
            "circuit_breaker.window_seconds": "intervals",
            "circuit_breaker.open_seconds": (parse_ms(outliers.get("base_ejection_time"), 30_000) or 0) / 1_000,
        }
    if limit := (host | route).get("typed_per_filter_config", {}).get("envoy.filters.http.local_ratelimit"):
        behavior |= _read_bucket(limit["token_bucket"], requested)
    return behavior


def _read_envoy_retries(policy: Behavior, requested: Behavior) -> Behavior:
    reasons = policy.get("retry_on", "").split(",")
    retries = policy.get("num_retries", 1) if any(reasons) else 0
    backoff = policy.get("retry_back_off", {"base_interval": "0.025s"})
    first = parse_ms(backoff["base_interval"]) or 0
    longest = parse_ms(backoff.get("max_interval"), 10 * first) or 0
    return {
        "retry.max_retries": retries, "retry.delays_ms": list_backoff_delays(first, 2, longest, retries),
        "retry.jitter": "full",
        "retry.retry_on_statuses": set(policy.get("retriable_status_codes", [])),
        "retry.retry_on_network_errors": "reset" in reasons,
        "retry.attempt_timeout_ms": parse_ms(policy.get("per_try_timeout")),
        "timeouts.read_ms": parse_ms(policy.get("per_try_idle_timeout")),
    }  # fmt: skip


def _read_bucket(bucket: Behavior, requested: Behavior) -> Behavior:
    interval = float(bucket["fill_interval"].removesuffix("s"))
    assert interval >= 0.05
    rate = bucket["tokens_per_fill"] / interval
    if rpm := requested.get("rate_limit.requests_per_minute"):
        assert abs(rate * 60 / rpm - 1) < 1e-6
        assert bucket["max_tokens"] <= rpm
    return _describe_buckets(requested)


def _describe_buckets(requested: Behavior) -> Behavior:
    """Describe the limits as a token bucket, which matches neither of them exactly."""
    limits = ("rate_limit.requests_per_minute", "rate_limit.burst_per_second")
    return {path: "a bucket" for path in limits if path in requested}


def read_istio(text: str, requested: Behavior) -> Behavior:
    objects = {resource["kind"]: resource["spec"] for resource in yaml.safe_load_all(text)}
    [subset], [route, *_] = objects["DestinationRule"]["subsets"], objects["VirtualService"]["http"]
    assert route["route"][0]["destination"]["subset"] == subset["name"]
    traffic, retries = subset.get("trafficPolicy", {}), route["retries"]
    attempts = retries["attempts"]
    reasons = retries.get("retryOn") or "connect-failure,refused-stream,unavailable,cancelled,503"
    statuses = {int(reason) for reason in reasons.split(",") if reason.isdigit()}
    first = parse_ms(retries.get("backoff"), 25) or 0
    behavior = {
        "retry.max_retries": attempts, "retry.delays_ms": list_backoff_delays(first, 2, 10 * first, attempts),
        "retry.jitter": "full",
        "retry.retry_on_statuses": statuses, "retry.retry_on_network_errors": "reset" in reasons,
        "retry.attempt_timeout_ms": parse_ms(retries.get("perTryTimeout")),
        "timeouts.total_ms": parse_ms(route.get("timeout")),
        "timeouts.connect_ms": parse_ms(traffic.get("connectionPool", {}).get("tcp", {}).get("connectTimeout"), 10_000),
    }  # fmt: skip
    if outliers := traffic.get("outlierDetection"):
        behavior |= {
            "circuit_breaker.failure_percent": "in a row",
            "circuit_breaker.open_seconds": "longer each time" if "baseEjectionTime" in outliers else 30,
        }
    return behavior


def read_gateway_api(text: str, requested: Behavior) -> Behavior:
    rule, *_ = next(resource for resource in yaml.safe_load_all(text) if resource["kind"] == "HTTPRoute")["spec"][
        "rules"
    ]
    retry, timeouts = rule.get("retry", {}), rule.get("timeouts", {})
    codes = retry.get("codes", [])
    assert len(codes) == len(set(codes)) and all(code >= 400 for code in codes)
    attempt, total = parse_ms(timeouts.get("backendRequest")), parse_ms(timeouts.get("request"))
    assert not attempt or not total or attempt <= total
    return {
        "retry.max_retries": retry.get("attempts", 0), "retry.delays_ms": "at least", "retry.jitter": "own",
        "retry.retry_on_statuses": set(codes), "retry.retry_on_network_errors": True,
        "retry.attempt_timeout_ms": attempt, "timeouts.total_ms": total,
    }  # fmt: skip


def read_nginx(text: str, requested: Behavior) -> Behavior:
    directives = dict(re.findall(r"^ *(\w+) (.*);$", text, re.MULTILINE))
    limit = re.search(r"rate=(\d+)r/m", text)
    if limit:
        burst = re.search(r"burst=(\d+)", text)
        at_once = 1 + int(burst[1] if burst else 0)
        requested_burst = requested.get("rate_limit.burst_per_second") or requested["rate_limit.requests_per_minute"]
        assert int(limit[1]) == requested["rate_limit.requests_per_minute"]
        assert at_once == min(requested_burst, int(limit[1]))
    return {
        "retry.max_retries": 0,
        "timeouts.connect_ms": parse_ms(directives.get("proxy_connect_timeout"), 60_000),
        "timeouts.read_ms": parse_ms(directives.get("proxy_read_timeout"), 60_000),
        **_describe_buckets(requested),
    }


def read_kong(text: str, requested: Behavior) -> Behavior:
    config = yaml.safe_load(text)
    [service], [upstream] = config["services"], config["upstreams"]
    limit = service.get("plugins", [{"config": {}}])[0]["config"]
    ordered = [limit[period] for period in ("second", "minute", "day") if period in limit]
    assert ordered == sorted(ordered)
    behavior = {
        "retry.max_retries": service.get("retries", 5), "retry.delays_ms": [0] * 99, "retry.jitter": "any",
        "retry.retry_on_statuses": set(), "retry.retry_on_network_errors": True,
        "timeouts.connect_ms": service.get("connect_timeout", 60_000),
        "timeouts.read_ms": service.get("read_timeout", 60_000),
        "rate_limit.burst_per_second": limit.get("second"), "rate_limit.requests_per_minute": limit.get("minute"),
        "rate_limit.daily_quota": limit.get("day"),
    }  # fmt: skip
    if checks := upstream.get("healthchecks"):
        assert checks["passive"]["healthy"]["successes"] > 0
        assert checks["active"]["unhealthy"]["interval"] > 0 and checks["active"]["healthy"]["successes"] > 0
        behavior["circuit_breaker.failure_percent"] = "in a row"
        behavior["circuit_breaker.open_seconds"] = "until it takes a connection"
    return behavior


READERS: dict[str, Callable[[str, Behavior], Behavior]] = {
    "resilience4j": read_resilience4j, "dotnet": read_dotnet, "opossum": read_opossum,
    "urllib3": read_urllib3, "smallrye": read_smallrye,
    "grpc-service-config": read_grpc, "envoy": read_envoy, "istio": read_istio,
    "gateway-api": read_gateway_api, "nginx": read_nginx,
    "kong": read_kong,
}  # fmt: skip
