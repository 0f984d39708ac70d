"""Maps common alternative labels and columns to those of the template."""

import re
from collections.abc import Iterable, Iterator

from .headings import normalize_label

LABELS = {
    "purpose": "business purpose",
    "impact": "impact if down",
    "rto": "acceptable downtime",
    "rpo": "max data loss",
    "maximum data loss": "max data loss",
    "retries": "max retries",
    "maximum retries": "max retries",
    "backoff": "strategy",
    "attempt timeout": "timeout per attempt",
    "threshold": "failure threshold",
    "half-open": "half-open test",
    "requests/minute": "requests per minute",
    "requests/min": "requests per minute",
    "burst": "burst limit",
    "requests per second": "burst limit",
    "requests/second": "burst limit",
    "quota": "daily quota",
    "requests per day": "daily quota",
    "connect timeout": "connection timeout",
    "connection": "connection timeout",
    "read": "read timeout",
    "total timeout": "total request timeout",
    "request timeout": "total request timeout",
    "total": "total request timeout",
    "consistency model": "model",
    "lag": "acceptable lag",
    "max lag": "acceptable lag",
    "dedup window": "deduplication window",
    "producer": "published by",
    "publisher": "published by",
    "consumers": "consumed by",
}
COLUMNS = {
    "columns": {"data type": "type", "mandatory": "required"},
    "overview": {"role": "party", "side": "party", "name": "system", "service": "system"},
    "errors": {
        "status": "http status",
        "status code": "http status",
        "http code": "http status",
        "code": "error code",
        "error": "error code",
        "action": "consumer action",
        "remarks": "notes",
    },
    "topics": {
        "topic": "topic/queue",
        "queue": "topic/queue",
        "topics/queues": "topic/queue",
        "name": "topic/queue",
        "consumer groups": "consumers",
        "consumer group": "consumers",
        "partition count": "partitions",
        "replication factor": "replicas",
        "message key": "key",
        "producers": "producer",
        "dead letter": "dead letters",
        "dlq": "dead letters",
    },
    "ordering": {"topic": "integration", "topic/queue": "integration", "guarantee": "ordering"},
    "metrics": {"name": "metric", "alert": "alert condition", "condition": "alert condition"},
    "routes": {"alert": "condition", "channel": "alert channel"},
    "scenarios": {"expected": "expected outcome", "expectation": "expected outcome"},
    "environments": {"name": "environment"},
}
"""For each table, other names of the template's columns."""


def to_template_label(label: str) -> str:
    """Return a label as in the template: `Acceptable downtime (RTO)` and `RTO` become acceptable downtime."""
    normalized = re.sub(r"\s*\([^()]*\)$", "", normalize_label(label))
    return LABELS.get(normalized, normalized)


def to_template_columns(place: str, head: Iterable[str]) -> Iterator[str]:
    for heading in head:
        normalized = normalize_label(heading)
        yield COLUMNS.get(place, {}).get(normalized, normalized)
