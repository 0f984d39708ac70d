"""Metrics of each integration, from the reports of instances. Only contracts of the served design are included, so that
the number of time series is bounded.
"""

from collections.abc import Iterator
from itertools import accumulate

from prometheus_client.core import CounterMetricFamily, HistogramMetricFamily, Metric
from prometheus_client.registry import Collector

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
_IS_IN_DESIGN = """EXISTS (
    SELECT FROM registry_indexedcontract designed
    WHERE designed.name = total.contract AND designed.revision_id = (
        SELECT release.revision_id FROM registry_release release
        WHERE release.integration_id = total.integration_id AND release.environment_id = total.environment_id
        ORDER BY release.number DESC LIMIT 1
    )
) AND integration.state <> 'retired'"""
_TOTALS = f"""
    SELECT integration.slug AS integration, environment.slug AS environment, total.contract,
        {", ".join(f"total.{name}" for name in COUNTERS)}, total.latency
    FROM registry_traffictotal total
    JOIN registry_integration integration ON integration.id = total.integration_id
    JOIN registry_environment environment ON environment.id = total.environment_id
    WHERE {_IS_IN_DESIGN} ORDER BY 1, 2, 3
"""  # noqa: S608


class TrafficCollector(Collector):
    """Collects the totals and the latencies."""

    def collect(self) -> Iterator[Metric]:
        totals = sql.select(_TOTALS)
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
