"""Like `meanings`, for p-retry and the generated modules. `test_modules` checks that those follow their tables."""

import json
import re

from .meanings import NAME, list_backoff_delays

PATHS = {
    "delaysMs": "retry.delays_ms", "statuses": "retry.retry_on_statuses",
    "networkErrors": "retry.retry_on_network_errors", "attemptMs": "retry.attempt_timeout_ms",
    "connectMs": "timeouts.connect_ms", "readMs": "timeouts.read_ms", "totalMs": "timeouts.total_ms",
    "failurePercent": "circuit_breaker.failure_percent", "minimumCalls": "circuit_breaker.minimum_calls",
    "windowSeconds": "circuit_breaker.window_seconds", "openSeconds": "circuit_breaker.open_seconds",
    "halfOpenCalls": "circuit_breaker.half_open_calls", "perSecond": "rate_limit.burst_per_second",
    "perMinute": "rate_limit.requests_per_minute", "perDay": "rate_limit.daily_quota",
}  # fmt: skip


def read_module(text, requested):
    table, end = json.JSONDecoder().raw_decode(text, text.index("{"))
    used = {name: value for name, value in table[NAME].items() if re.search(name, text[end:], re.IGNORECASE)}
    jitter = {0: "none", 0.5: "equal", 1: "full"}[used["jitter"]]
    return {path: used.get(name) for name, path in PATHS.items()} | {
        "retry.max_retries": len(used["delaysMs"]),
        "retry.jitter": jitter,
    }


def read_p_retry(text, requested):
    options = {"retries": 10, "minTimeout": 1_000, "factor": 2, "maxTimeout": 10**12} | json.loads(text)[NAME]
    first = options["minTimeout"] * (2 if options.get("randomize") else 1)
    return {
        "retry.max_retries": options["retries"],
        "retry.delays_ms": list_backoff_delays(first, options["factor"], options["maxTimeout"], options["retries"]),
        "retry.jitter": "own" if options.get("randomize") else "none",
        "retry.retry_on_network_errors": True,
    }


READERS = dict.fromkeys(("got", "axios-retry", "cockatiel", "tenacity", "failsafe-go", "gobreaker"), read_module)
READERS["p-retry"] = read_p_retry
