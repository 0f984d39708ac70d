"""Recording and alerting rules for Prometheus, in one group per integration."""

from collections.abc import Callable, Iterable, Iterator

from registry.design.alerts.listing import BUDGET, Alert
from registry.design.alerts.routes import Plan
from registry.design.alerts.signals import SIGNALS

from .observed_rules import describe_sources, list_observed_rules
from .outages import build_expression
from .recorded_metrics import RECENT_FAILURES, build_recent_failures, list_error_ratios, list_recorded_metrics
from .subject import Subject, build_plan
from .writing import dump_yaml, escape_template, format_comment

PERCENT = '{{ $value | printf "%.3g" }}'
PERIODS = {"5m": "5 minutes", "30m": "30 minutes", "6h": "6 hours"}


def render_prometheus_rules(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces."""
    yield "groups:\n"
    is_empty = True
    for subject in subjects:
        is_empty = False
        yield "".join(render_group(subject))
    if is_empty:
        yield "  []\n"


def render_group(subject: Subject) -> Iterator[str]:
    alert_plan = build_plan(subject)
    yield format_comment(f"{subject.name}, version {subject.version}", "  ")
    yield from (format_comment(str(omission), "  ") for omission in alert_plan.left_out)
    # Prometheus requires different labels for rules of the same name.
    added = {"labels": {"integration": subject.slug}}
    computed = [*list_recorded_metrics(subject), *list_error_ratios(subject)]
    if any(alert.is_about_failures for alert in alert_plan.alerts):
        computed.append((RECENT_FAILURES, build_recent_failures(subject)))
    rules = list(list_observed_rules(subject))
    rules += [{"record": name, "expr": expression, **added} for name, expression in computed]
    if sources := describe_sources(subject):
        yield format_comment(f"Calls come from: {sources}. Only an SDK reports circuit breakers.", "  ")
    yield f'  - name: "{subject.slug}"\n'
    if not rules and not alert_plan.alerts:
        yield "    rules: []\n"
        return
    yield "    rules:\n"
    if rules:
        yield dump_yaml(rules, "      ")
    for alert in alert_plan.alerts:
        for_clause = {"for": f"{alert.for_seconds}s"} if alert.for_seconds else {}
        alert_annotations = build_annotations(
            subject, alert_plan, alert, environment="{{ $labels.environment }}", percent=PERCENT, escape=escape_template
        )
        rule = {"alert": alert.name, "expr": build_expression(subject, alert_plan, alert), **for_clause}
        yield dump_yaml([{**rule, "labels": build_labels(subject, alert), "annotations": alert_annotations}], "      ")


def build_labels(subject: Subject, alert: Alert) -> dict[str, str]:
    """Return the labels that a rule adds to those of its time series, such as `environment`."""
    added = {"integration": subject.slug, "severity": alert.severity, "team": subject.team, "metric": alert.metric}
    added |= dict(alert.scope)
    return {name: value for name, value in added.items() if value}


def build_annotations(
    subject: Subject,
    alert_plan: Plan,
    alert: Alert,
    *,
    environment: str,
    percent: str,
    escape: Callable[[str], str] = str,
) -> dict[str, str]:
    """Return the texts and links of an alert. In rules, the environment and the percentage are templates."""
    responses = dict.fromkeys(route.escalation for route in alert_plan.find_routes(alert) if route.escalation)
    agreed = f" Agreed response: {'; '.join(responses)}." if responses else ""
    section = "overview" if alert.metric == BUDGET else "monitoring"
    meaning = escape(f"{alert.title}.{agreed}")
    is_about_calls = alert.signal in (SIGNALS["requests_total"], SIGNALS["error_rate"], SIGNALS["latency_p99_ms"])
    source = {"source": escape(describe_sources(subject))} if subject.observed and is_about_calls else {}
    what = escape(alert.meaning)
    if alert.is_about_failures:
        callee = f" to {' or '.join(subject.providers)}" if subject.providers else ""
        what = f"{percent} % of calls{callee} failed in the last {PERIODS[alert.window]}"
    return {
        "summary": f"{escape(subject.name)}: {what} ({environment})",
        "problem": subject.get_page_url(f"?environment={environment}"),
        "description": meaning,
        "record": subject.get_page_url(f"?revision={subject.version}#{section}"),
        "release": subject.get_page_url(f"live/?environment={environment}"),
        "dead_letters": subject.get_page_url("dead-letters/"),
        **source,
    }
