"""Recognizes what the Integration Design Document and the usual values prescribe. No rule objects to that."""

import re

from ..record.error_rows import ErrorRow
from ..record.monitoring import Metric

ENVIRONMENTS = ("local", "staging", "production")
UNAVAILABLE_STATUSES = (502, 503)
"""The template retries these, and also lets them fail fast."""
_METRIC = re.compile(
    r"integration_.+_(?:requests_total|files_total|error_rate|latency_p99_ms|circuit_open|dlq_depth|consumer_lag"
    r"|calls_refused_percent|call_data_missing|scheduled_file_missing)"
)


def is_standard_metric(metric: Metric) -> bool:
    return _METRIC.fullmatch(metric.name or "") is not None


def to_metric_part(slug: str) -> str:
    """Return an integration's slug as it stands in the name of a metric."""
    return slug[:80].replace("-", "_").replace(".", "_")


def build_refusal_metric(slug: str) -> Metric:
    """Return the usual alert on refused calls. A record has no slug before its integration exists."""
    name = f"integration_{to_metric_part(slug or 'new')}_calls_refused_percent"
    return Metric(name=name, type="gauge", condition="above", threshold="50", unit="%", lasting="PT5M", severity="high")


def is_standard_refresh(row: ErrorRow) -> bool:
    return (row.status, row.code) == ("401", "UNAUTHORIZED")


def is_standard_procedure(notes: str) -> bool:
    """Whether this is the template's procedure against duplicates, in any layout and with any name for its table."""
    return "duplicate event skipped" in notes.lower()
