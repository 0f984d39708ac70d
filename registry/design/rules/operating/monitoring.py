"""Metrics, alerts, routes and traces: whether an alert can fire, fires too easily, and reaches somebody."""

import re
from decimal import Decimal

from ...phrases import format_count
from ...record import DesignRecord
from ...record.base import format_duration, to_seconds
from ...record.durations import format_ms
from ...record.findings import Severity
from ...record.monitoring import AlertRoute, Metric, Monitoring, Tracing
from ..base import About, MergedResults, RuleResults, Scope, merged_rule, rule
from ..calls.breaker import describe_late_alert
from ..integration_types import fit_to_type
from ..repairs import set_value
from ..standard_rows import is_standard_metric

KEY_METRICS = {
    "requests": ("SABF", r"request|message|file"),
    "error rate": ("SABF", r"error|fail"),
    "latency": ("SB", r"latency|duration"),
    "open circuits": ("SB", r"circuit|breaker"),
    "dead letters": ("AB", r"dlq|dead"),
    "consumer lag": ("AB", r"lag\b|lag_|_lag"),
}
"""For each key metric: the letters of the integration types that need it, and a pattern for its name."""

_COMMON_WORDS = frozenset(
    {"service", "system", "engine", "worker", "gateway", "server", "client", "message", "messages", "event", "events"}
    | {"integration", "request", "requests", "error", "errors", "rate", "total", "latency", "circuit", "open", "depth"}
    | {"consumer", "provider", "seconds", "platform", "data", "file", "files", "notification", "notifications"}
)
"""Words of systems' and metrics' names that say nothing of whose they are."""


@rule("latency-alert-never", Severity.WARNING, "The latency alert can never fire", on=Metric)
def check_latency_alert_never(scope: Scope[Metric]) -> RuleResults:
    """A call that takes longer than its timeout counts as failed, not as slow. A latency alert above the timeout never
    fires.

    Bad: alert above 5 s, read timeout 2 s, total 4 s. Good: alert above 1.5 s.

    Set the threshold below the timeout, close to the promised p99.
    """
    metric = scope.part
    if metric.threshold is None or metric.condition != "above" or not _is_latency(metric):
        return
    timeouts = [contract.policy.timeouts for contract in scope.record.contracts]
    limits = [limit for timeout in timeouts if (limit := timeout.total_ms or timeout.read_ms) is not None]
    threshold = Decimal(metric.threshold) * (1_000 if _get_unit(metric) == "s" else 1)
    if limits and threshold > max(limits):
        message = (
            f"The alert fires above {format_ms(float(threshold))}, but every call ends after {format_ms(max(limits))}."
        )
        yield "threshold", message, f"Use less than {format_ms(max(limits))}."


def _is_latency(metric: Metric) -> bool:
    is_named = re.search(r"latency|duration", metric.name or "", re.IGNORECASE) is not None
    return is_named and _get_unit(metric) in ("ms", "s")


def _get_unit(metric: Metric) -> str:
    unit = (metric.unit or "").lower()
    if unit in ("ms", "milliseconds") or (not unit and (metric.name or "").endswith("_ms")):
        return "ms"
    return "s" if unit in ("s", "seconds") or (not unit and (metric.name or "").endswith("_seconds")) else unit


@rule("dead-letter-page", Severity.WARNING, "Alert on a single dead letter", on=Metric)
def check_dead_letter_page(scope: Scope[Metric]) -> RuleResults:
    """A single dead letter can wait until the next day, but a hundred may be an outage. If every dead letter raises an
    urgent alert, people start to ignore it.

    Bad: dlq_depth above 0, critical. Good: above 0 for a day: low; above 50, or growing for 15 minutes: high.

    Raise the threshold or the duration, or lower the severity.
    """
    metric = scope.part
    counts_dead_letters = re.search(r"dlq|dead.?letter", metric.name or "", re.IGNORECASE) is not None
    if not counts_dead_letters or metric.condition != "above" or metric.severity not in ("critical", "high"):
        return
    if is_standard_metric(metric) and metric.severity == "high":
        return
    if metric.threshold is not None and Decimal(metric.threshold) == 0:
        message = f"A single dead letter raises an alert of severity {metric.severity}."
        yield "threshold", message, "Raise the threshold, or lower the severity."


@rule("error-alert-below-promise", Severity.WARNING, "Alert below the agreed error rate", on=Metric)
def check_error_alert_below_promise(scope: Scope[Metric]) -> RuleResults:
    """The service levels state how many calls may fail. An alert below that rate fires for errors that both sides
    accepted, and people start to ignore it.

    Bad: 2 percent may fail, alert above 1 percent. Good: 0.5 percent may fail, alert above 2 percent.

    Set the threshold above the promised error rate, or promise a lower error rate.
    """
    metric = scope.part
    promised = scope.record.sla.error_rate_percent
    if metric.threshold is None or metric.condition != "above" or promised is None or metric.unit != "%":
        return
    is_error_rate = re.search(r"error|fail", metric.name or "", re.IGNORECASE) is not None
    if is_error_rate and Decimal(metric.threshold) < Decimal(promised):
        message = f"The alert fires above {metric.threshold} %, but the service levels allow {promised} %."
        yield "threshold", message, f"Use more than {promised} %."


@rule("alert-after-rto", Severity.WARNING, "Alert later than the recovery time", on=Metric)
def check_alert_after_rto(scope: Scope[Metric]) -> RuleResults:
    """The RTO is the longest acceptable outage. If the alert waits just as long, there is no time left to fix the
    problem.

    Bad: RTO 15 minutes, alert after 15 minutes. Good: RTO 15 minutes, alert after 2 minutes.

    Alert after a small part of the RTO.
    """
    metric = scope.part
    rto = scope.record.sla.rto
    if metric.severity != "critical" or metric.lasting is None or rto is None:
        return
    if to_seconds(metric.lasting) >= to_seconds(rto) > 0:
        yield (
            "lasting",
            f"The alert waits for {format_duration(metric.lasting)}, but the integration may be down for "
            f"at most {format_duration(rto)}.",
            "Alert well within the RTO, for example after 2 minutes.",
        )


@rule("circuit-alert-never", Severity.HINT, "Alert waits longer than the breaker is open", on=Metric)
def check_circuit_alert_never(scope: Scope[Metric]) -> RuleResults:
    """After the open duration, a breaker lets a trial call through and briefly reports “half-open”. The registry's
    alert counts that as open. An alert of your own that requires “open” for longer than that never fires.

    Bad: open for 30 s at a time, alert when open for 1 minute. Good: alert when open for 20 s, or at once.

    If you only use the generated alerts, no change is needed. Otherwise, use less than the open duration.
    """
    metric = scope.part
    open_durations = [contract.policy.circuit_breaker.open_seconds for contract in scope.record.contracts]
    longest = max((duration for duration in open_durations if duration is not None), default=None)
    if metric.lasting is None or longest is None or metric.condition != "equals":
        return
    if re.search(r"circuit|breaker", metric.name or "", re.IGNORECASE) and to_seconds(metric.lasting) > longest:
        yield "lasting", *describe_late_alert(longest, to_seconds(metric.lasting))


@rule("counter-alert", Severity.WARNING, "Alert on a counter", on=Metric)
def check_counter_alert(scope: Scope[Metric]) -> RuleResults:
    """A counter only increases until the process restarts. An alert above a threshold fires at some point and never
    ends.

    Bad: counter errors_total above 100. Good: gauge error_rate above 5 percent for 5 minutes.

    Use the counter's rate, as a gauge.
    """
    metric = scope.part
    if metric.type == "counter" and metric.condition == "above" and metric.threshold is not None:
        message = f"The counter exceeds {metric.threshold} eventually and never decreases."
        yield "condition", message, "Alert on its rate, as a gauge."


@merged_rule(
    "The form of a metric's name",
    on=Metric,
    errors="metric-name-form",
    hints="metric-histogram-p99 metric-unit-abbreviated",
)
def check_metric_name(scope: Scope[Metric]) -> MergedResults:
    """Prometheus refuses a whole rule file if a name has more than letters, digits and underscores. Dashboards expect
    base units such as seconds and bytes. A histogram has all percentiles, so its name shouldn't contain one of them.

    Bad: error rate (%). Good: integration_error_rate. Bad: histogram latency_p99_ms. Good: latency_seconds.

    Rename the metric. The template's own six names are always accepted.
    """
    name = scope.part.name or ""
    if name and not re.fullmatch(r"[a-zA-Z_:][a-zA-Z0-9_:]*", name):
        message = About(name[:100], "has characters other than letters, digits and underscores.")
        valid_name = re.sub(r"[^a-zA-Z0-9]+", "_", name).lstrip("_0123456789").rstrip("_")
        repair = set_value(f"Rename it to {valid_name}", "name", valid_name) if valid_name else None
        yield "metric-name-form", "name", message, "Rename it.", repair
    if is_standard_metric(scope.part):
        return
    if scope.part.type == "histogram" and re.search(r"p\d{2,3}(_|$)", name):
        fix = "Leave the percentile out of its name."
        yield "metric-histogram-p99", "name", f"The histogram {name} has all percentiles.", fix
    if match := re.search(r"_(ms|millis(?:econds)?|us|kb|mb|kib|mib|mins?|minutes)(?:_|$)", name, re.IGNORECASE):
        base = "bytes" if match[1].lower().endswith("b") else "seconds"
        fix = f"Use {base}, if the name can still be changed."
        yield "metric-unit-abbreviated", "name", About(name, f"counts in {match[1]}, not in {base}."), fix


@rule("metric-of-one-integration", Severity.HINT, "A metric name for each integration", on=Monitoring)
def check_metric_of_one_integration(scope: Scope[Monitoring]) -> RuleResults:
    """If the metric's name contains the integration, every integration needs its own rules and dashboards. With a
    label, they can share them.

    Example: orders_payments_declined_total. Better: declined_total{integration="orders-to-payments"}.

    Use a label, if the name can still be changed. The template's own six names are always accepted.
    """
    party_words = {word for party in scope.record.parties for word in _list_distinctive_words(party.system or "")}
    metric_names = [
        metric.name
        for metric in scope.part.metrics
        if metric.name and not is_standard_metric(metric) and party_words & set(_list_distinctive_words(metric.name))
    ]
    if metric_names:
        message = "With the same metric names everywhere, one dashboard fits all integrations."
        yield "metrics", message, f"Move the system's name from {metric_names[0][:100]} to a label."


def _list_distinctive_words(name: str) -> list[str]:
    """The words of a name that tell it from others, in the singular."""
    words = re.split(r"[^a-z0-9]+", name.lower())
    return [word.removesuffix("s") for word in words if len(word) > 3 and word not in _COMMON_WORDS]


@rule("key-metric-missing", Severity.HINT, "A key metric is missing", on=Monitoring, is_checklist=True)
def check_key_metric_missing(scope: Scope[Monitoring]) -> RuleResults:
    """Calls need metrics for requests, error rate, latency and open circuits; messages also need dead letters and
    consumer lag. Without them, users notice problems first.

    Example: requests and errors only. Better: those, latency above 1.5 s for 5 minutes, and circuit open.

    Add the metric.
    """
    kind = scope.record.overview.type
    if kind is None or not scope.part.metrics:
        return
    names = " ".join(metric.name or "" for metric in scope.part.metrics)
    for title, (types, pattern) in KEY_METRICS.items():
        if fit_to_type(Severity.HINT, types, scope.record) and not re.search(pattern, names, re.IGNORECASE):
            yield "metrics", f"No metric for {title}.", "Add a metric for it."


@rule("alert-without-route", Severity.WARNING, "Alerts without a route", on=Monitoring, is_checklist=True)
def check_alert_without_route(scope: Scope[Monitoring]) -> RuleResults:
    """Metrics raise alerts here, but there is no alert route, so no one is notified.

    Bad: circuit open is critical, no alert routes. Good: circuit breaker open by PagerDuty to checkout-on-call.

    Add a route.
    """
    alerts = [metric.name for metric in scope.part.metrics if metric.condition is not None]
    if alerts and not scope.part.alert_routes:
        subject = format_count(len(alerts), "metric has an alert", "metrics have alerts")
        yield "alert_routes", f"{subject}, but there is no alert route.", "Add a route."


@rule("nobody-woken", Severity.WARNING, "Critical alerts without a pager", on=DesignRecord)
def check_nobody_woken(scope: Scope[DesignRecord]) -> RuleResults:
    """If a critical integration fails at night, someone must be called. E-mail and chat messages may not be read until
    the morning.

    Bad: critical, all alerts to Slack. Good: circuit breaker open by PagerDuty, all others to Slack.

    Add a route by PagerDuty, or a webhook that calls someone.
    """
    record = scope.record
    channels = {route.channel for route in record.monitoring.alert_routes if route.channel}
    if record.overview.criticality == "critical" and channels and channels <= {"slack", "email"}:
        message = "The integration is critical, but alerts go only to e-mail and chat."
        yield "monitoring.alert_routes", message, "Add a route by PagerDuty or a webhook."


@rule("alert-target-form", Severity.WARNING, "Invalid alert recipient", on=AlertRoute)
def check_alert_target_form(scope: Scope[AlertRoute]) -> RuleResults:
    """An e-mail alert needs an e-mail address, and a webhook needs a URL. Otherwise the alert never arrives.

    Bad: e-mail to checkout; webhook to ops. Good: checkout@example.com; https://alerts.example.com/hook.

    Correct the recipient.
    """
    channel = scope.part.channel
    target = scope.part.target
    if target is None:
        return
    if channel == "email" and not re.fullmatch(r"[^@\s]+@[^@\s]+\.[^@\s]+", target):
        yield "target", About(target, "is not an e-mail address."), "Write it like checkout@example.com."
    if channel == "webhook" and not re.match(r"https?://\S+$", target):
        yield "target", About(target, "is not a URL."), "Write it like https://alerts.example.com/hook."


@rule("traceparent-missing", Severity.WARNING, "Traces are not continued", on=Tracing)
def check_traceparent_missing(scope: Scope[Tracing]) -> RuleResults:
    """Tracing tools connect the calls of both sides by the W3C header traceparent. Without it, each side has separate
    traces.

    Bad: X-Request-ID only. Good: X-Request-ID and traceparent.

    Add traceparent.
    """
    headers = [header.lower() for header in scope.part.headers]
    if headers and "traceparent" not in headers and "b3" not in headers:
        repair = set_value("Forward traceparent", "headers", [*scope.part.headers, "traceparent"])
        yield "headers", "traceparent is not forwarded.", "Add traceparent.", repair
