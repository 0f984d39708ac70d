"""The metrics that the rules compute for an integration, and that its alerts compare."""

from collections.abc import Iterator

from registry.design.alerts.listing import BURN_RATES, NAME, compute_allowed_share
from registry.design.alerts.routes import can_page_in
from registry.design.alerts.signals import MISSING_DATA, SIGNALS, Signal, find_signal

from . import observed_rules
from .queries import BY_CONTRACT, QUERIES, build_error_ratio
from .subject import Subject, restore_environment

RECENT_FAILURES = "contract:failed_calls:increase5m"


def list_recorded_metrics(subject: Subject) -> Iterator[tuple[str, str]]:
    """Yield the metrics that the registry computes, with their expressions."""
    for name in dict.fromkeys(metric.name or "" for metric in subject.record.monitoring.metrics):
        signal = find_signal(name)
        if signal in QUERIES and NAME.fullmatch(name):
            yield name, _add_telemetry(subject, signal, QUERIES[signal](subject.registry_selector))
        elif signal is MISSING_DATA and NAME.fullmatch(name) and (query := _build_missing_data(subject)):
            yield name, query


def _build_missing_data(subject: Subject) -> str:
    """Return an expression that is 1 for each paging environment without reports or telemetry, and else 0.

    Each environment that serves a version is named, because nothing can be read from a series that is absent.
    """
    serving = {served.environment for served in subject.served}
    queries = []
    for environment in subject.environments:
        if environment.slug in serving and can_page_in(environment, subject.environments):
            limited = subject.limit_to(environment.slug)
            instances = f"registry_integration_instances{limited.registry_selector}"
            sources = f"{instances} or {observed_rules.CALLS}{limited.selector}"
            queries.append(
                f'label_replace(absent({sources}) or vector(0), "environment", "{environment.slug}", "", "")'
            )
    return " or ".join(queries)


def _add_telemetry(subject: Subject, signal: Signal, expression: str) -> str:
    if signal is SIGNALS["error_rate"]:
        ratio = observed_rules.build_observed_error_ratio(subject, "5m", BY_CONTRACT)
        return observed_rules.add_fallback(subject, expression, f"100 * {ratio}")
    if signal is SIGNALS["latency_p99_ms"]:
        return observed_rules.add_fallback(subject, expression, observed_rules.build_observed_latency(subject))
    return expression


def name_ratio_metric(window: str) -> str:
    """Return the name of the metric with the share of failed calls in a window."""
    return f"integration:registry_integration_errors:ratio_rate{window}"


def build_recent_failures(subject: Subject) -> str:
    counters = (f"registry_integration_{name}_total{subject.registry_selector}" for name in ("failures", "rejected"))
    failed = restore_environment(" + ".join(f"increase({counter}[5m])" for counter in counters))
    reported = f"max {BY_CONTRACT} ({failed}) > 0"
    observed = f"300 * sum {BY_CONTRACT} ({observed_rules.FAILURES}{subject.selector})"
    return observed_rules.add_fallback(subject, reported, observed)


def list_error_ratios(subject: Subject) -> Iterator[tuple[str, str]]:
    """Yield the metrics that the alerts of the error budget compare."""
    allowed = compute_allowed_share(subject.record.sla)
    # A burn rate has no alert if more than all calls would have to fail for it.
    pairs = (windows for factor, *windows, _ in BURN_RATES if allowed and factor * allowed < 1)
    for window in dict.fromkeys(window for pair in pairs for window in pair):
        by = "by (integration, environment)"
        ratio = build_error_ratio(subject.registry_selector, window, by)
        observed_ratio = observed_rules.build_observed_error_ratio(subject, window, by)
        yield name_ratio_metric(window), observed_rules.add_fallback(subject, ratio, observed_ratio)
