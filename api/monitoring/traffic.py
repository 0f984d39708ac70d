"""Metrics of each integration, from the reports of instances."""

from collections.abc import Iterator
from datetime import timedelta
from itertools import accumulate

from django.utils import timezone
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily, Metric
from prometheus_client.registry import Collector

from api.monitoring.contracts import build_is_served, build_was_called
from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.models import sql

LABELS = ("integration", "environment", "contract")
COUNTERS = {
    "calls": ("requests", "Calls that services made, each counted once."),
    "failures": ("failures", "Calls that failed after all retries."),
    "attempts": ("attempts", "Attempts, including retries."),
    "failed_attempts": ("failed_attempts", "Attempts that failed, even if a retry succeeded."),
    "retries": ("retries", "Retries."),
    "rejected": ("rejected", "Calls stopped by a circuit breaker or a limit."),
    "refused": ("refused", "Calls answered with 401, 403 or 429, from the SDKs that count them."),
    "timeouts": ("timeouts", "Attempts that timed out."),
}
"""The ending of the metric's name, and its help text, for each column of the totals."""
REMOVED_FOR = timedelta(days=7)
"""How long a contract that has left the design keeps its totals after a call. A job may call it only once a week."""
# Without the OFFSET, PostgreSQL looks each contract up twice.
_TOTALS = f"""
    SELECT integration.slug AS integration, environment.slug AS environment, total.contract,
        {", ".join(f"total.{name}" for name in COUNTERS)}, total.latency, served.is_served
    FROM registry_traffictotal total
    JOIN registry_integration integration ON integration.id = total.integration_id
    JOIN registry_environment environment ON environment.id = total.environment_id
    CROSS JOIN LATERAL (SELECT {build_is_served("total")} AS is_served OFFSET 0) served
    WHERE integration.state <> 'retired' AND (served.is_served OR {build_was_called("total")}) ORDER BY 1, 2, 3
"""  # noqa: S608


class TrafficCollector(Collector):
    """Collects the totals and the latencies."""

    def collect(self) -> Iterator[Metric]:
        totals = sql.select(_TOTALS, called_since=timezone.now() - REMOVED_FOR)
        for column, (name, text) in enumerate(COUNTERS.values(), start=len(LABELS)):
            counter = CounterMetricFamily(f"registry_integration_{name}", text, labels=LABELS)
            for row in totals:
                if row[column] is not None:
                    counter.add_metric(row[: len(LABELS)], row[column])
            yield counter
        text = "Duration of calls in milliseconds, from the SDKs that report it."
        histogram = HistogramMetricFamily("registry_integration_latency_ms", text, labels=LABELS)
        for row in totals:
            if row.latency:
                *buckets, sum_ms = row.latency
                limits = [*map(str, LATENCY_BUCKETS_MS), "+Inf"]
                counts = list(zip(limits, accumulate(buckets), strict=True))
                histogram.add_metric(row[: len(LABELS)], counts, sum_ms)
        yield histogram
        text = "Contracts that were called lately, although the served design no longer has them."
        removed = GaugeMetricFamily("registry_integration_contract_removed", text, labels=LABELS)
        for row in totals:
            if not row.is_served:
                removed.add_metric(row[: len(LABELS)], 1)
        yield removed
