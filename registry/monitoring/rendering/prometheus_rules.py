"""Recording and alerting rules for Prometheus, in one group per integration."""

from collections.abc import Callable, Iterable, Iterator
from dataclasses import replace
from typing import Any

from registry.design.alerts.listing import BUDGET, Alert
from registry.design.alerts.routes import Plan

from .holding import REGISTRY_DOWN, build_registry_down, hold_while_down
from .observed_rules import describe_sources, list_observed_rules
from .outages import build_expression, yields_to_breaker
from .proof_rules import list_proof_rules
from .recorded_metrics import RECENT_FAILURES, build_recent_failures, list_error_ratios, list_recorded_metrics
from .since_closing import list_copies
from .subject import OWN_ENVIRONMENT, Subject
from .variants import Variant, list_variants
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
    variants = list_variants(subject)
    for variant in variants:
        place = f" in {variant.environment}" if variant.environment else ""
        yield format_comment(f"{subject.name}, version {variant.subject.version}{place}", "  ")
        yield from (format_comment(str(omission), "  ") for omission in variant.plan.left_out)
    if sources := describe_sources(subject):
        yield format_comment(f"Calls come from: {sources}. Only an SDK reports circuit breakers.", "  ")
    rules = _list_recording_rules(subject, variants)
    alert_rules = [[_build_alert_rule(variant, alert) for alert in variant.alerts] for variant in variants]
    for variant_rules in alert_rules:
        rules += variant_rules
    rules += list_proof_rules(subject, variants, alert_rules)
    yield f'  - name: "{subject.slug}"\n    rules:\n'
    yield dump_yaml(rules, "      ")


def _list_recording_rules(subject: Subject, variants: list[Variant]) -> list[dict[str, Any]]:
    """A metric is computed in the same way for all versions, so one rule serves all environments."""
    records = {subject.version: subject.record} | {served.version: served.record for served in subject.served}
    expressions: dict[str, str] = {}
    for record in records.values():
        version = replace(subject, record=record)
        expressions.update(list_recorded_metrics(version))
        expressions.update(list_error_ratios(version))
    for variant in variants:
        if any(alert.is_about_failures for alert in variant.alerts):
            expressions[RECENT_FAILURES] = build_recent_failures(subject)
        for alert in variant.alerts:
            if yields_to_breaker(variant.plan, alert):
                expressions.update(list_copies(subject, alert))
    expressions[REGISTRY_DOWN] = build_registry_down(subject)
    # Prometheus requires different labels for rules of the same name.
    labels = {"integration": subject.slug}
    rules = [{"record": name, "expr": expression, "labels": labels} for name, expression in expressions.items()]
    return [*list_observed_rules(subject), *rules]


def _build_alert_rule(variant: Variant, alert: Alert) -> dict[str, Any]:
    subject, plan = variant.subject, variant.plan
    expression = hold_while_down(variant, alert, build_expression(subject, plan, alert))
    rule: dict[str, Any] = {"alert": alert.name, "expr": expression}
    if alert.for_seconds:
        rule["for"] = f"{alert.for_seconds}s"
    annotations = build_annotations(
        subject,
        plan,
        alert,
        environment="{{ $labels.environment }}",
        what=_write_summary_template(subject, alert),
        escape=escape_template,
    )
    return rule | {"labels": variant.build_alert_labels(alert), "annotations": annotations}


def _write_summary_template(subject: Subject, alert: Alert) -> str:
    if alert.is_about_failures:
        without_figure = "calls were failing when the registry stopped answering"
        what = (
            f"{{{{ if lt $value 0.0 }}}}{without_figure}{{{{ else }}}}{describe(subject, alert, PERCENT)}{{{{ end }}}}"
        )
    else:
        what = escape_template(alert.meaning)
    if not alert.is_about_failures and not alert.is_open_breaker:
        return what
    forced = f'registry_integration_circuit_forced_open{{integration="{subject.slug}", {OWN_ENVIRONMENT}=%q}}'
    remark = ', while an override holds the breaker of {{ . | label "contract" }} open'
    return (
        f"{what}{{{{ range printf `max by (contract) ({forced})` $labels.environment | query }}}}{remark}{{{{ end }}}}"
    )


def describe(subject: Subject, alert: Alert, percent: str) -> str:
    if not alert.is_about_failures:
        return alert.meaning
    callee = f" to {' or '.join(subject.providers)}" if subject.providers else ""
    return f"{percent} % of calls{callee} failed in the last {PERIODS[alert.window]}"


def build_annotations(
    subject: Subject,
    alert_plan: Plan,
    alert: Alert,
    *,
    environment: str,
    what: str,
    escape: Callable[[str], str] = str,
) -> dict[str, str]:
    """Return the texts and links of an alert. In rules, `environment` and `what` are templates."""
    responses = dict.fromkeys(route.escalation for route in alert_plan.find_routes(alert) if route.escalation)
    agreed = f" Agreed response: {'; '.join(responses)}." if responses else ""
    section = "overview" if alert.metric == BUDGET else "monitoring"
    meaning = escape(f"{alert.title}.{agreed}")
    source = {"source": escape(describe_sources(subject))} if subject.observed and alert.is_about_calls else {}
    return {
        "summary": f"{escape(subject.name)}: {what} ({environment})",
        "problem": subject.get_page_url(f"?environment={environment}"),
        "description": meaning,
        "record": subject.get_page_url(f"?revision={subject.version}#{section}"),
        "release": subject.get_page_url(f"live/?environment={environment}"),
        "dead_letters": subject.get_page_url("dead-letters/"),
        **source,
    }
