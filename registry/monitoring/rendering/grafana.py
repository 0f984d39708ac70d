"""A Grafana dashboard with the calls, errors, latency, circuit breakers and dead letters of each integration."""

import hashlib
import itertools
import json
from collections.abc import Iterable, Iterator
from typing import Any

from registry.design.alerts.listing import BUDGET, Alert, format_decimal
from registry.design.alerts.signals import SIGNALS

from .queries import build_error_ratio, build_recent_rate
from .subject import OWN_ENVIRONMENT, Subject, build_plan, restore_environment

SOURCE = {"type": "prometheus", "uid": "${source}"}
SCHEMA_VERSION = 36
WIDTH = 12
HEIGHT = 8


def render_grafana(subjects: Iterable[Subject]) -> Iterator[str]:
    """Yield the file in pieces. With several integrations, each has a row that can be opened."""
    rest = iter(subjects)
    first = list(itertools.islice(rest, 2))
    single = first[0] if len(first) == 1 else None
    dashboard = {
        "uid": f"registry-{hashlib.sha256((single.slug if single else '').encode()).hexdigest()[:16]}",
        "title": single.name if single else "Integrations",
        "tags": ["integration-registry"],
        "schemaVersion": SCHEMA_VERSION,
        "editable": True,
        "refresh": "1m",
        "time": {"from": "now-6h", "to": "now"},
        "links": [{"title": "Design record", "type": "link", "url": single.get_page_url()}] if single else [],
        "templating": {"list": [_build_source_variable(), _build_environment_variable()]},
    }
    yield json.dumps(dashboard, indent=2).removesuffix("\n}") + ',\n  "panels": ['
    panels = (
        _build_panels(single, 1, 0)
        if single
        else itertools.starmap(_build_row, enumerate(itertools.chain(first, rest)))
    )
    for index, panel in enumerate(panels):
        yield f"{',' if index else ''}\n    {json.dumps(panel)}"
    yield "\n  ]\n}\n"


def _build_source_variable() -> dict[str, Any]:
    return {"name": "source", "label": "Data source", "type": "datasource", "query": "prometheus"}


def _build_environment_variable() -> dict[str, Any]:
    query = f"label_values(registry_integration_requests_total, {OWN_ENVIRONMENT})"
    return {
        "name": "environment",
        "label": "Environment",
        "type": "query",
        "datasource": SOURCE,
        "query": {"query": query, "refId": "environments"},
        "refresh": 2,
        "includeAll": True,
        "multi": True,
        "current": {"text": ["All"], "value": ["$__all"]},
    }


def _build_row(index: int, subject: Subject) -> dict[str, Any]:
    first_id = index * 10 + 1
    position = {"x": 0, "y": index, "w": 2 * WIDTH, "h": 1}
    panels = [*_build_panels(subject, first_id + 1, index + 1)]
    return {
        "id": first_id,
        "type": "row",
        "title": subject.name,
        "collapsed": True,
        "gridPos": position,
        "panels": panels,
    }


def _build_panels(subject: Subject, first_id: int, top: int) -> Iterator[dict[str, Any]]:
    selector = f'{{integration="{subject.slug}", {OWN_ENVIRONMENT}=~"$environment"}}'
    plan = build_plan(subject.as_served_in(subject.requested_environment or subject.production))
    limits = {alert.signal.alert: alert for alert in plan.alerts if alert.metric != BUDGET}
    by = "by (environment, contract)"
    buckets = f"sum by (environment, contract, le) ({build_recent_rate('latency_ms_bucket', selector)})"
    breakers = restore_environment(f"registry_integration_circuit_open{selector}")
    dead_letters = restore_environment(f"registry_dead_letters_waiting{selector}")
    label = "{{environment}} {{contract}}"
    charts: tuple[tuple[str, str, str, dict[str, str]], ...] = (
        ("Calls per minute", "requests_total", "short",
         {label: f"60 * sum {by} ({build_recent_rate('requests_total', selector)})"}),
        ("Error rate", "error_rate", "percent", {label: f"100 * {build_error_ratio(selector, '5m', by)}"}),
        ("Latency", "latency_p99_ms", "ms",
         {f"{label} p{share}": f"histogram_quantile(0.{share}, {buckets})" for share in (50, 99)}),
        ("Instances with an open circuit breaker", "circuit_open", "short",
         {label: f"max {by} ({breakers})"}),
        ("Dead letters", "dlq_depth", "short",
         {"{{environment}} {{place}}": f"max by (environment, place) ({dead_letters})"}),
    )  # fmt: skip
    for index, (title, signal, unit, queries) in enumerate(charts):
        targets = [
            {"refId": "AB"[number], "datasource": SOURCE, "expr": query, "legendFormat": legend}
            for number, (legend, query) in enumerate(queries.items())
        ]
        yield {
            "id": first_id + index,
            "type": "timeseries",
            "title": title,
            "datasource": SOURCE,
            "gridPos": {"x": index % 2 * WIDTH, "y": top + index // 2 * HEIGHT, "w": WIDTH, "h": HEIGHT},
            "targets": targets,
            "fieldConfig": {
                "defaults": {"unit": unit, **_build_threshold_lines(limits.get(SIGNALS[signal].alert))},
                "overrides": [],
            },
        }


def _build_threshold_lines(alert: Alert | None) -> dict[str, Any]:
    if alert is None:
        return {"min": 0}
    good, bad = ("green", "red") if alert.condition != "below" else ("red", "green")
    steps = [{"color": good, "value": None}, {"color": bad, "value": float(format_decimal(alert.threshold))}]
    return {
        "min": 0,
        "custom": {"thresholdsStyle": {"mode": "line"}},
        "thresholds": {"mode": "absolute", "steps": steps},
    }
