"""The metric of circuit breakers, from the reports of instances. Only contracts of the served design are included, so
that the number of time series is bounded.
"""

from collections.abc import Iterator

from django.db import connection
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

LABELS = ("integration", "environment", "contract")
_BREAKERS = """
    SELECT integration.slug, environment.slug, breaker.key,
        count(*) FILTER (WHERE breaker.value ->> 'state' IN ('open', 'forced_open'))
    FROM registry_instancereport report
    CROSS JOIN LATERAL jsonb_each(report.breakers) breaker
    JOIN registry_integration integration ON integration.id = report.integration_id
    JOIN registry_environment environment ON environment.id = report.environment_id
    WHERE report.reported_at >= clock_timestamp() - make_interval(secs => %s)
        AND integration.state <> 'retired'
        AND EXISTS (
            SELECT FROM registry_indexedcontract designed
            WHERE designed.name = breaker.key AND designed.revision_id = (
                SELECT release.revision_id FROM registry_release release
                WHERE release.integration_id = report.integration_id AND release.environment_id = report.environment_id
                ORDER BY release.number DESC LIMIT 1
            )
        )
    GROUP BY 1, 2, 3 ORDER BY 1, 2, 3
"""


class Breakers(Collector):
    """Collects the open circuit breakers."""

    def collect(self) -> Iterator[Metric]:
        # Models can only be imported after Django has started, but this module is also needed before.
        from registry.models.instances import SILENT_AFTER

        with connection.cursor() as cursor:
            cursor.execute(_BREAKERS, [SILENT_AFTER.total_seconds()])
            rows = cursor.fetchall()
        text = "Instances that report an open circuit breaker."
        gauge = GaugeMetricFamily("registry_integration_circuit_open", text, labels=LABELS)
        for *labels, count in rows:
            gauge.add_metric(labels, count)
        yield gauge

    def describe(self) -> Iterator[Metric]:
        """Return nothing, so that registering the collector doesn't query the database."""
        return iter(())
