"""Tests of the rules for `promtool test rules`: each alert is raised beyond its threshold, and not before.

Each test has two environments, `raised` and `quiet`, and expects the alert only in the first. An alert that is limited
to one environment is tested there.
"""

from collections.abc import Iterable, Iterator
from decimal import ROUND_UP, Context, Decimal
from typing import Any

from registry.design.alerts.listing import BUDGET, Alert, format_decimal
from registry.design.alerts.signals import CUSTOM, MISSING_DATA, MISSING_FILE, REFUSED_CALLS, SIGNALS, SYNTHETIC_CHECK

from .prometheus_rules import build_annotations, describe
from .subject import OWN_ENVIRONMENT, Subject
from .variants import Variant, list_variants
from .writing import dump_yaml, format_comment

RULES = "prometheus-rules.yml"
MAX_DURATION_S = 86_400
"""Alerts that must last longer have no test, because it would take too long."""
CALLS = 10**9
"""Calls per minute, so that each share of them is a whole number."""
GAUGES = {
    SIGNALS["circuit_open"]: "registry_integration_circuit_open",
    SYNTHETIC_CHECK: "registry_synthetic_check_up",
    MISSING_FILE: "registry_file_missing",
}
"""The signals whose value is a metric with a contract."""
EVERY_MINUTES = 5
"""How often the rules are evaluated. Alerts may have to last for hours, and each test evaluates all rules."""


def render_rule_tests(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    yield f"# Run `promtool test rules` beside {RULES}.\nrule_files:\n  - {RULES}\n"
    yield f"evaluation_interval: {EVERY_MINUTES}m\ntests:\n"
    is_empty = True
    for subject in subjects:
        variants = list_variants(subject)
        rollouts = {variant.environment for variant in variants if variant.is_rolled_out}
        for variant in variants:
            for alert in variant.alerts:
                reason = _explain_untested(variant, alert, rollouts)
                if reason:
                    yield format_comment(f"No test for {alert.metric} of {subject.slug}. {reason}", "  ")
                    continue
                is_empty = False
                yield dump_yaml([_build_test(variant, alert)], "  ")
    if is_empty:
        yield "  []\n"


def _explain_untested(variant: Variant, alert: Alert, rollouts: set[str]) -> str:
    if variant.build_alert_labels(alert).get("environment") in rollouts:
        return "The alerts of two versions apply during a rollout."
    if alert.signal is MISSING_DATA:
        return "It only watches the environments that serve a version."
    if alert.for_seconds > MAX_DURATION_S:
        return "The alert must last longer than a day."
    metrics = {other.metric for other in variant.alerts if other.name == alert.name}
    if alert.signal is not CUSTOM and len(metrics) > 1:
        return "Several alerts depend on the same value."
    return "Durations are never below 0." if alert.is_histogram and not alert.threshold else ""


def _build_test(variant: Variant, alert: Alert) -> dict[str, Any]:
    subject, labels = variant.subject, variant.build_alert_labels(alert)
    # Rates are known at the second evaluation.
    minutes = (-(-alert.for_seconds // (60 * EVERY_MINUTES)) + 2) * EVERY_MINUTES
    raised, quiet = _pick_example_values(alert)
    if alert.is_about_failures:
        raised = Context(prec=3, rounding=ROUND_UP).plus(raised)  # The summary has three digits.
    percent = f"{float(100 * raised if alert.metric == BUDGET else raised):.3g}"
    firing_environment = labels.get("environment", "raised")
    examples = [(firing_environment, raised)]
    if not variant.environment:
        examples.append(("quiet", quiet))
    series = [
        {"series": f"{name}{{{_format_selector(series_labels)}}}", "values": values}
        for environment, value in examples
        for name, series_labels, values in _list_series(subject, alert, value, environment, minutes)
    ]
    alert_annotations = build_annotations(
        subject, variant.plan, alert, environment=firing_environment, what=describe(subject, alert, percent)
    )
    expected = {
        "exp_labels": _build_series_labels(alert) | labels,
        "exp_annotations": alert_annotations,
    }
    rule_test = {"alertname": alert.name, "eval_time": f"{minutes}m", "exp_alerts": [expected]}
    name = f"{subject.slug}: {alert.meaning}"
    return {"name": name, "interval": "1m", "input_series": series, "alert_rule_test": [rule_test]}


def _format_selector(series_labels: dict[str, str]) -> str:
    return ", ".join(f'{name}="{value}"' for name, value in series_labels.items())


def _pick_example_values(alert: Alert) -> tuple[Decimal, Decimal]:
    """Return a value that raises the alert and one that doesn't."""
    limit = alert.threshold
    signal = alert.signal
    if signal is SIGNALS["circuit_open"]:
        is_above, is_equal = alert.condition == "above", alert.condition == "equals"
        is_open = (is_above and limit < 1) or (is_equal and limit == 1)
        return (Decimal(1), Decimal(0)) if is_open else (Decimal(0), Decimal(1))
    if alert.condition == "equals":
        return limit, limit + 1
    if alert.metric == BUDGET:
        # Less than twice the limit, so that no faster alert replaces this one.
        return min(limit * 3 / 2, (limit + 1) / 2), limit / 2
    maximum = signal.most
    if signal.is_measured or alert.is_histogram:
        above, below = ((limit + maximum) / 2 if maximum else 2 * limit + 1), limit / 2
    else:
        above, below = limit + 1, limit - (alert.condition == "below")
    if alert.condition == "above":
        return above, below
    return below, (above if signal.is_measured or alert.is_histogram else limit)


def _build_series_labels(alert: Alert) -> dict[str, str]:
    has_contract = alert.metric != BUDGET and alert.signal not in (
        CUSTOM,
        SIGNALS["consumer_lag"],
        SIGNALS["dlq_depth"],
    )
    return {"environment": "raised"} | ({"contract": "tested"} if has_contract else {})


def _list_series(
    subject: Subject, alert: Alert, value: Decimal, environment: str, minutes: int
) -> Iterator[tuple[str, dict[str, str], str]]:
    """Yield the name, labels and values of the time series from which the alert's value is computed."""
    base_labels = {"integration": subject.slug, "environment": environment}
    registry_labels = base_labels | {OWN_ENVIRONMENT: environment}
    contract = registry_labels | {"contract": dict(alert.scope).get("contract", "tested")}
    constant = f"{format_decimal(value)}x{minutes}"
    if alert.signal is SIGNALS["error_rate"]:
        failed = value if alert.metric == BUDGET else value / 100
        for name, count in (("requests", CALLS), ("failures", int(CALLS * failed)), ("rejected", 0)):
            yield f"registry_integration_{name}_total", contract, f"0+{count}x{minutes}"
    elif alert.signal is SIGNALS["latency_p99_ms"]:
        is_slow = value > alert.threshold
        for limit, count in (("5", 0 if is_slow else 100), ("30000", 0 if is_slow else 100), ("+Inf", 100)):
            yield "registry_integration_latency_ms_bucket", contract | {"le": limit}, f"0+{count}x{minutes}"
    elif alert.signal is SIGNALS["requests_total"]:
        yield "registry_integration_requests_total", contract, f"0+{format_decimal(value)}x{minutes}"
    elif alert.signal is REFUSED_CALLS:
        for name, count in (("requests", CALLS), ("refused", int(CALLS * value / 100))):
            yield f"registry_integration_{name}_total", contract, f"0+{count}x{minutes}"
    elif alert.signal in GAUGES:
        yield GAUGES[alert.signal], contract, constant
    elif alert.signal is SIGNALS["dlq_depth"]:
        yield "registry_dead_letters_waiting", registry_labels | {"place": "tested"}, constant
    elif alert.is_histogram:
        is_slow = value > alert.threshold
        buckets = {
            format_decimal(alert.threshold / 2): 0 if is_slow else 100,
            format_decimal(alert.threshold * 2): 100,
            "+Inf": 100,
        }
        for limit, count in buckets.items():
            yield f"{alert.metric}_bucket", base_labels | {"le": limit}, f"0+{count}x{minutes}"
    else:
        yield alert.metric, base_labels, constant
