"""How each kind of metric is computed from the registry's own metrics."""

from collections.abc import Callable

from registry.design.alerts.signals import MISSING_FILE, REFUSED_CALLS, SIGNALS, Signal

from .subject import restore_environment

BY_CONTRACT = "by (integration, environment, contract)"
HOLD = "10m"
"""How long the last value of a gauge counts."""


def build_error_ratio(selector: str, window: str, by: str) -> str:
    """Return the share of calls that failed or were rejected. There is no value while there are no calls."""

    def build_rate(name: str) -> str:
        return f"rate(registry_integration_{name}_total{selector}[{window}])"

    failed = restore_environment(f"{build_rate('failures')} + {build_rate('rejected')}")
    attempted = restore_environment(f"{build_rate('requests')} + {build_rate('rejected')}")
    return f"sum {by} ({failed}) / (sum {by} ({attempted}) > 0)"


def build_recent_rate(name: str, selector: str) -> str:
    return restore_environment(f"rate(registry_integration_{name}{selector}[5m])")


def _build_requests_query(selector: str) -> str:
    calls = restore_environment(f"registry_integration_requests_total{selector}")
    return f"max {BY_CONTRACT} ({calls})"


def _build_latency_query(selector: str) -> str:
    grouped = BY_CONTRACT.replace(")", ", le)")
    return f"histogram_quantile(0.99, sum {grouped} ({build_recent_rate('latency_ms_bucket', selector)}))"


def _hold(aggregation: str, series: str) -> str:
    """Aggregate a gauge. While it has no value, as during a restart of the registry, its last one counts."""
    current, last = restore_environment(series), restore_environment(f"last_over_time({series}[{HOLD}])")
    return f"({aggregation} ({current}) or {aggregation} ({last}))"


def _build_breaker_query(selector: str) -> str:
    return _hold(f"max {BY_CONTRACT}", f"registry_integration_circuit_open{selector}") + " > bool 0"


def _build_dead_letter_query(selector: str) -> str:
    places = _hold("max by (integration, environment, place)", f"registry_dead_letters_waiting{selector}")
    return f"sum by (integration, environment) {places}"


def _build_lag_query(selector: str) -> str:
    groups = _hold("max by (integration, environment, topic, consumer_group)", f"registry_consumer_lag{selector}")
    return f"sum by (integration, environment) {groups}"


def _build_refusal_query(selector: str) -> str:
    refused, calls = build_recent_rate("refused_total", selector), build_recent_rate("requests_total", selector)
    return f"100 * sum {BY_CONTRACT} ({refused}) / (sum {BY_CONTRACT} ({calls}) > 0)"


def build_check_query(selector: str) -> str:
    return _hold(f"min {BY_CONTRACT}", f"registry_synthetic_check_up{selector}")


QUERIES: dict[Signal, Callable[[str], str]] = {
    SIGNALS["requests_total"]: _build_requests_query,
    SIGNALS["error_rate"]: lambda selector: f"100 * {build_error_ratio(selector, '5m', BY_CONTRACT)}",
    SIGNALS["latency_p99_ms"]: _build_latency_query,
    SIGNALS["circuit_open"]: _build_breaker_query,
    SIGNALS["dlq_depth"]: _build_dead_letter_query,
    SIGNALS["consumer_lag"]: _build_lag_query,
    REFUSED_CALLS: _build_refusal_query,
    MISSING_FILE: lambda selector: _hold(f"max {BY_CONTRACT}", f"registry_file_missing{selector}"),
}
"""Each returns the PromQL expression for a selector of the registry's metrics."""
