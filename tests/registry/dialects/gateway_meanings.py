"""Like `meanings`, for gateways."""

import json
import re
from http import HTTPStatus

import yaml

from .meanings import ERRORS, NAME, growing, ms, resilience4j


def first(pattern, text, default=None):
    return next(iter(re.findall(pattern, text)), default)


def retrying(count, statuses, errors, delays="own", jitter="own"):
    names = ("max_retries", "retry_on_statuses", "retry_on_network_errors", "delays_ms", "jitter")
    values = (int(count), set(map(int, statuses)), errors, delays, jitter)
    return {f"retry.{name}": value for name, value in zip(names, values, strict=True)}


def breaking(percent, minimum, window, opened, trials=None):
    names = ("failure_percent", "minimum_calls", "window_seconds", "open_seconds", "half_open_calls")
    values = (percent, minimum, window, opened, trials)
    return {f"circuit_breaker.{name}": value for name, value in zip(names, values, strict=True)}


def haproxy(text, asked):
    reasons = first("retry-on (.*)", text, "conn-failure")
    does = retrying(first(r"retries (\d+)", text, 3), re.findall(r"\d+", reasons), "conn-" in reasons, jitter="none")
    return does | {"timeouts.connect_ms": ms(first("timeout connect (.*)", text)), "timeouts.read_ms": "pauses"}


def traefik(text, asked):
    http = yaml.safe_load(text)["http"]
    used = {
        kind: each
        for name in http["routers"][NAME].get("middlewares", ())
        for kind, each in http["middlewares"][name].items()
    }
    retry, limits = used.get("retry", {}), http["serversTransports"][NAME]["forwardingTimeouts"]
    does = retrying(retry.get("attempts", 1) - 1, retry.get("status", ()), not retry.get("disableRetryOnNetworkError"))
    if breaker := used.get("circuitBreaker"):
        percent = float(first(">= (.*)", breaker["expression"])) * 100
        does |= breaking(percent, 1, 10, ms(breaker["fallbackDuration"]) / 1_000, "growing")
    return does | {
        "timeouts.connect_ms": ms(limits["dialTimeout"]),
        "timeouts.read_ms": ms(limits.get("responseHeaderTimeout")),
    }


def spring_cloud_gateway(text, asked):
    [route] = yaml.safe_load(text)["spring"]["cloud"]["gateway"]["server"]["webflux"]["routes"]
    filters, limits = {each["name"]: each["args"] for each in route["filters"]}, route.get("metadata", {})
    does = {
        "retry.max_retries": 0,
        "timeouts.connect_ms": limits.get("connect-timeout", 30_000),
        "timeouts.read_ms": limits.get("response-timeout"),
    }
    if retry := filters.get("Retry"):
        wait = retry.get("backoff", {})
        delays = growing(ms(wait.get("firstBackoff"), 0), wait.get("factor", 2), ms(wait.get("maxBackoff"), 0), 10)
        statuses = [HTTPStatus[each] for each in retry["statuses"].split(",") if each]
        does |= retrying(retry["retries"], statuses, bool(retry["exceptions"]), delays, "none")
    if "CircuitBreaker" in filters:
        inner = resilience4j(text, asked)
        does |= {path: each for path, each in inner.items() if path.startswith("circuit_breaker")}
        does["timeouts.total_ms"] = inner["retry.attempt_timeout_ms"]
    return does


def dapr(text, asked):
    policies = {kind: each[NAME] for kind, each in yaml.safe_load(text)["spec"]["policies"].items()}
    retry = policies["retries"]
    statuses = retry["matching"]["httpStatusCodes"].split(",") if "matching" in retry else ERRORS
    does = retrying(retry["maxRetries"], statuses, True, [ms(retry.get("duration"), 5_000)] * 10, "none")
    if breaker := policies.get("circuitBreakers"):
        minimum, _, percent = map(int, re.findall(r"\d+", breaker["trip"]))
        does |= breaking(percent, minimum, "fixed", ms(breaker["timeout"]) / 1_000, breaker["maxRequests"])
    return does | {"retry.attempt_timeout_ms": ms(policies.get("timeouts"))}


def envoy_gateway(text, asked):
    spec = yaml.safe_load(text)["spec"]
    does = {
        "retry.max_retries": 0,
        "timeouts.connect_ms": ms(first("connectTimeout: (.*)", text), 10_000),
        "timeouts.total_ms": ms(first("requestTimeout: (.*)", text), 15_000),
    }
    if retry := spec.get("retry"):
        wait, reasons = retry["perRetry"].get("backOff", {}), retry["retryOn"]
        delays = growing(ms(wait.get("baseInterval"), 25), 2, ms(wait.get("maxInterval"), 250), 10)
        does |= retrying(
            retry["numRetries"], reasons["httpStatusCodes"], "reset" in reasons["triggers"], delays, "full"
        )
        does["retry.attempt_timeout_ms"] = ms(retry["perRetry"].get("timeout"))
    return does | (breaking("in a row", None, None, "growing") if "healthCheck" in spec else {})


def azure(text, asked):
    does = retrying(first(r'count="(\d+)"', text, 0), re.findall(r"StatusCode == (\d+)", text), False, jitter="none")
    if "circuitBreaker" in text:
        does |= breaking("a count", None, *map(int, re.findall(r"'PT(\d+)S'", text)))
    return does | {"timeouts.read_ms": int(first(r'timeout-ms="(\d+)"', text))}


def aws(text, asked):
    [limit] = filter(
        None, (each["Properties"].get("TimeoutInMillis") for each in json.loads(text)["Resources"].values())
    )
    return {"retry.max_retries": 0, "timeouts.total_ms": limit}


READERS = {
    "haproxy": haproxy, "traefik": traefik, "spring-cloud-gateway": spring_cloud_gateway, "dapr": dapr,
    "envoy-gateway": envoy_gateway, "azure-api-management": azure, "aws-api-gateway": aws,
}  # fmt: skip
