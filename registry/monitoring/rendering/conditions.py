"""The condition of each alert in PromQL."""

from registry.design.alerts.listing import BUDGET, LONG_WINDOWS, Alert, format_decimal
from registry.design.alerts.signals import CUSTOM, REFUSED_CALLS, SIGNALS, SYNTHETIC_CHECK

from . import observed_rules
from .queries import HOLD, build_check_query
from .recorded_metrics import RECENT_FAILURES, name_ratio_metric
from .subject import Subject, match_none_of, restore_environment

SIGNS = {"above": ">", "below": "<", "equals": "=="}
MIN_FAILURES = 5
MIN_TIMED_CALLS = 20


def build_condition(subject: Subject, alert: Alert) -> str:
    """Return the alert's expression. Alerts about calls need a minimum count, so that a few calls page nobody."""
    labels = "environment" if alert.metric == BUDGET else "environment, contract"
    if alert.is_about_failures:
        failures = f"{RECENT_FAILURES}{subject.selector}"
        earlier = f"sum_over_time({failures}[{'30m' if alert.window == '5m' else alert.window}:5m])"
        # The counts are estimates, so half a call is allowed for.
        minimum = " or ".join(f"sum by ({labels}) ({count}) > {MIN_FAILURES - 0.5}" for count in (failures, earlier))
    elif alert.signal is SIGNALS["latency_p99_ms"]:
        all_calls = subject.select_from_registry('le="+Inf"')
        reported = restore_environment(f"increase(registry_integration_latency_ms_bucket{all_calls}[5m])")
        minimum = f"({reported} or 300 * {observed_rules.CALLS}{subject.selector}) >= {MIN_TIMED_CALLS}"
    elif alert.signal is REFUSED_CALLS and alert.condition == "above":
        refused = restore_environment(f"increase(registry_integration_refused_total{subject.registry_selector}[30m])")
        minimum = f"{refused} > {MIN_FAILURES - 0.5}"
    elif alert.signal is SIGNALS["requests_total"] and alert.condition != "above":
        # The calls of a removed contract are meant to end.
        removed = f"last_over_time(registry_integration_contract_removed{subject.registry_selector}[{HOLD}])"
        return f"({_build_comparison(subject, alert)}) unless on ({labels}) {restore_environment(removed)}"
    else:
        return _build_comparison(subject, alert)
    return f"({_build_comparison(subject, alert)}) and on ({labels}) ({minimum})"


def _build_value_expression(subject: Subject, alert: Alert) -> str:
    name, signal = alert.metric, alert.signal
    if signal is SYNTHETIC_CHECK:
        return build_check_query(subject.registry_selector)
    if alert.is_histogram:
        buckets = f"{name}_bucket{subject.service_selector}"
        return f"histogram_quantile(0.99, sum by (environment, le) (rate({buckets}[5m])))"
    if signal is SIGNALS["requests_total"]:
        calls = f"60 * rate({name}{subject.selector}[5m])"
        with_telemetry = observed_rules.add_fallback(subject, calls, observed_rules.build_observed_calls(subject))
        return f"({with_telemetry})" if subject.observed else calls
    if signal is SIGNALS["dlq_depth"]:
        # A service only knows the length of its queue, so the registry's count, which has no job, comes first.
        computed = name + subject.select('job=""')
        return f"({computed} or on (environment) {name}{subject.service_selector})"
    if signal in (CUSTOM, SIGNALS["consumer_lag"]):
        return name + subject.service_selector
    return name + subject.select(*list_matchers(alert))


def _build_comparison(subject: Subject, alert: Alert) -> str:
    comparison = f"{SIGNS[alert.condition]} {format_decimal(alert.threshold)}"
    if not alert.is_about_budget:
        return f"{_build_value_expression(subject, alert)} {comparison}"
    windows = (alert.window, LONG_WINDOWS[alert.window])
    conditions = (f"{name_ratio_metric(window)}{subject.selector} {comparison}" for window in windows)
    return f"100 * ({' and '.join(conditions)})"


def list_matchers(alert: Alert) -> list[str]:
    """Return what tells the alert from others of the same metric."""
    matchers = [f'{label}="{slug}"' for label, slug in alert.scope]
    if alert.excluded:
        label = alert.excluded[0][0]
        matchers.append(match_none_of(label, [slug for _, slug in alert.excluded]))
    return matchers
