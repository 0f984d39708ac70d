"""The service levels as OpenSLO v1 documents."""

from collections.abc import Iterable, Iterator
from decimal import Decimal
from typing import Any

from registry.design.alerts.listing import compute_allowed_share, format_decimal
from registry.design.alerts.signals import SIGNALS

from .queries import QUERIES
from .subject import Subject
from .writing import dump_yaml, format_comment

VERSION = "openslo/v1"
WINDOW = [{"duration": "30d", "isRolling": True}]
MAX_NAME = 63


def render_openslo(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces: a service for each integration, and an objective for each of its service levels."""
    for subject in map(_limit_to_environment, subjects):
        objectives = [*_build_call_objectives(subject), *_build_latency_objectives(subject)]
        if not objectives:
            yield format_comment(
                f"{subject.slug} has no objectives. Its record states no service levels between 0 and 100 %."
            )
        service = {"description": _get_purpose(subject)} if subject.record.overview.purpose else {}
        for document in (_build_document(subject, "Service", "", subject.name, service), *objectives):
            yield "---\n"
            yield dump_yaml(document)


def _limit_to_environment(subject: Subject) -> Subject:
    environment = subject.requested_environment or subject.production
    return subject.as_served_in(environment).limit_to(environment) if environment else subject


def _build_document(subject: Subject, kind: str, suffix: str, title: str, spec: dict[str, Any]) -> dict[str, Any]:
    name = subject.slug.replace(".", "-")[: MAX_NAME - len(suffix)].rstrip("-") + suffix
    labels = {"labels": {"team": subject.team}} if subject.team else {}
    metadata = {"name": name, "displayName": title, **labels}
    return {"apiVersion": VERSION, "kind": kind, "metadata": metadata, "spec": spec}


def _get_purpose(subject: Subject) -> str:
    return (subject.record.overview.purpose or "")[:1_000]


def _build_call_objectives(subject: Subject) -> Iterator[dict[str, Any]]:
    allowed = compute_allowed_share(subject.record.sla)
    if allowed is None or not 0 < allowed <= 1:
        return
    rejected = f"sum(registry_integration_rejected_total{subject.registry_selector})"
    metric = {
        "counter": True,
        "bad": _build_query(f"sum(registry_integration_failures_total{subject.registry_selector}) + {rejected}"),
        "total": _build_query(f"sum(registry_integration_requests_total{subject.registry_selector}) + {rejected}"),
    }
    yield _build_objective(
        subject,
        "-calls",
        "Successful calls",
        {"ratioMetric": metric},
        {"targetPercent": _compute_target_percent(allowed)},
    )


def _build_latency_objectives(subject: Subject) -> Iterator[dict[str, Any]]:
    promised = subject.record.sla.latency_p99_ms
    build_latency = QUERIES[SIGNALS["latency_p99_ms"]]
    if promised is None:
        return
    metric = {"thresholdMetric": _build_query(f"max({build_latency(subject.registry_selector)})")}
    objective = {"op": "lte", "value": promised, "targetPercent": 99}
    yield _build_objective(subject, "-latency", "Latency p99 in milliseconds", metric, objective)


def _build_objective(
    subject: Subject, suffix: str, title: str, metric: dict[str, Any], objective: dict[str, Any]
) -> dict[str, Any]:
    service = _build_document(subject, "Service", "", "", {})["metadata"]["name"]
    indicator = {"metadata": {"name": f"{service[: MAX_NAME - len(suffix)]}{suffix}"}, "spec": metric}
    spec = {
        "service": service,
        "indicator": indicator,
        "timeWindow": WINDOW,
        "budgetingMethod": "Occurrences",
        "objectives": [{"displayName": title, **objective}],
    }
    return _build_document(subject, "SLO", suffix, f"{subject.name}: {title}", spec)


def _build_query(expression: str) -> dict[str, Any]:
    return {"metricSource": {"type": "Prometheus", "spec": {"query": expression}}}


def _compute_target_percent(allowed: Decimal) -> float:
    return float(format_decimal(100 * (1 - allowed)))
