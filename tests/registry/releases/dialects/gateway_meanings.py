"""Interprets generated files as each gateway would, so that tests can compare the result with the record."""

import json
import re
from http import HTTPStatus

import yaml

from .meanings import ERRORS, NAME, list_backoff_delays, parse_ms, read_resilience4j


def find_first(pattern, text, default=None):
    return next(iter(re.findall(pattern, text)), default)


def describe_retry(count, statuses, errors, delays="own", jitter="own"):
    names = ("max_retries", "retry_on_statuses", "retry_on_network_errors", "delays_ms", "jitter")
    values = (int(count), set(map(int, statuses)), errors, delays, jitter)
    return {f"retry.{name}": value for name, value in zip(names, values, strict=True)}


def describe_breaker(percent, minimum, window, opened, trials=None):
    names = ("failure_percent", "minimum_calls", "window_seconds", "open_seconds", "half_open_calls")
    values = (percent, minimum, window, opened, trials)
    return {f"circuit_breaker.{name}": value for name, value in zip(names, values, strict=True)}


def read_haproxy(text, requested):
    reasons = find_first("retry-on (.*)", text, "conn-failure")
    behavior = describe_retry(
        find_first(r"retries (\d+)", text, 3), re.findall(r"\d+", reasons), "conn-" in reasons, jitter="none"
    )
    return behavior | {
        "timeouts.connect_ms": parse_ms(find_first("timeout connect (.*)", text)),
        "timeouts.read_ms": "pauses",
    }


def read_traefik(text, requested):
    http = yaml.safe_load(text)["http"]
    names = [name for router in http["routers"].values() for name in router.get("middlewares", ())]
    used = {kind: config for name in names for kind, config in http["middlewares"][name].items()}
    retry, limits = used.get("retry", {}), http["serversTransports"][NAME]["forwardingTimeouts"]
    behavior = describe_retry(
        retry.get("attempts", 1) - 1, retry.get("status", ()), not retry.get("disableRetryOnNetworkError")
    )
    if breaker := used.get("circuitBreaker"):
        percent = float(find_first(">= (.*)", breaker["expression"])) * 100
        behavior |= describe_breaker(percent, 1, 10, parse_ms(breaker["fallbackDuration"]) / 1_000, "growing")
    return behavior | {
        "timeouts.connect_ms": parse_ms(limits["dialTimeout"]),
        "timeouts.read_ms": parse_ms(limits.get("responseHeaderTimeout")),
    }


def read_spring_cloud_gateway(text, requested):
    route, *_ = yaml.safe_load(text)["spring"]["cloud"]["gateway"]["server"]["webflux"]["routes"]
    filters, limits = {entry["name"]: entry["args"] for entry in route["filters"]}, route.get("metadata", {})
    behavior = {
        "retry.max_retries": 0,
        "timeouts.connect_ms": limits.get("connect-timeout", 30_000),
        "timeouts.read_ms": limits.get("response-timeout"),
    }
    if retry := filters.get("Retry"):
        wait = retry.get("backoff", {})
        delays = list_backoff_delays(
            parse_ms(wait.get("firstBackoff"), 0), wait.get("factor", 2), parse_ms(wait.get("maxBackoff"), 0), 10
        )
        statuses = [HTTPStatus[name] for name in retry["statuses"].split(",") if name]
        behavior |= describe_retry(retry["retries"], statuses, bool(retry["exceptions"]), delays, "none")
    if "CircuitBreaker" in filters:
        inner = read_resilience4j(text, requested)
        behavior |= {path: value for path, value in inner.items() if path.startswith("circuit_breaker")}
        behavior["timeouts.total_ms"] = inner["retry.attempt_timeout_ms"]
    return behavior


def read_dapr(text, requested):
    policies = {kind: by_name[NAME] for kind, by_name in yaml.safe_load(text)["spec"]["policies"].items()}
    retry = policies["retries"]
    statuses = retry["matching"]["httpStatusCodes"].split(",") if "matching" in retry else ERRORS
    behavior = describe_retry(
        retry["maxRetries"], statuses, True, [parse_ms(retry.get("duration"), 5_000)] * 10, "none"
    )
    if breaker := policies.get("circuitBreakers"):
        minimum, _, percent = map(int, re.findall(r"\d+", breaker["trip"]))
        behavior |= describe_breaker(
            percent, minimum, "fixed", parse_ms(breaker["timeout"]) / 1_000, breaker["maxRequests"]
        )
    return behavior | {"retry.attempt_timeout_ms": parse_ms(policies.get("timeouts"))}


def read_envoy_gateway(text, requested):
    spec = yaml.safe_load(text)["spec"]
    behavior = {
        "retry.max_retries": 0,
        "timeouts.connect_ms": parse_ms(find_first("connectTimeout: (.*)", text), 10_000),
        "timeouts.total_ms": parse_ms(find_first("requestTimeout: (.*)", text), 15_000),
    }
    if retry := spec.get("retry"):
        wait, reasons = retry["perRetry"].get("backOff", {}), retry["retryOn"]
        delays = list_backoff_delays(
            parse_ms(wait.get("baseInterval"), 25), 2, parse_ms(wait.get("maxInterval"), 250), 10
        )
        behavior |= describe_retry(
            retry["numRetries"], reasons["httpStatusCodes"], "reset" in reasons["triggers"], delays, "full"
        )
        behavior["retry.attempt_timeout_ms"] = parse_ms(retry["perRetry"].get("timeout"))
    return behavior | (describe_breaker("in a row", None, None, "growing") if "healthCheck" in spec else {})


def read_azure(text, requested):
    behavior = describe_retry(
        find_first(r'count="(\d+)"', text, 0), re.findall(r"StatusCode == (\d+)", text), False, jitter="none"
    )
    if "circuitBreaker" in text:
        behavior |= describe_breaker("a count", None, *map(int, re.findall(r"'PT(\d+)S'", text)))
    return behavior | {"timeouts.read_ms": int(find_first(r'timeout-ms="(\d+)"', text))}


def read_aws(text, requested):
    [limit] = filter(
        None, (resource["Properties"].get("TimeoutInMillis") for resource in json.loads(text)["Resources"].values())
    )
    return {"retry.max_retries": 0, "timeouts.total_ms": limit}


READERS = {
    "haproxy": read_haproxy, "traefik": read_traefik, "spring-cloud-gateway": read_spring_cloud_gateway,
    "dapr": read_dapr,
    "envoy-gateway": read_envoy_gateway, "azure-api-management": read_azure, "aws-api-gateway": read_aws,
}  # fmt: skip
