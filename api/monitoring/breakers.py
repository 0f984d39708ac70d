"""The metric of circuit breakers, from the reports of instances.

A half-open breaker counts as open, because no call has shown yet that the provider is back. But an instance without
calls stays half open for ever, so it no longer counts once the calls of others succeed, or when such calls would have
been deleted.

If an instance with an open breaker falls silent, as all do while the registry is down, there is no value instead of 0
until it reports again or calls succeed. The rules then keep the last value.
"""

from collections.abc import Iterator
from datetime import timedelta

from django.utils import timezone
from prometheus_client.core import GaugeMetricFamily, Metric
from prometheus_client.registry import Collector

from api.monitoring.contracts import build_is_served, build_was_called
from registry.models import sql
from registry.models.releases.instances import SILENT_AFTER, TRAFFIC_RETENTION

LABELS = ("integration", "environment", "contract")
TRIAL_TIME = timedelta(minutes=5)
"""How long a half-open breaker counts whatever the calls of other instances show."""
MISSED_FOR = timedelta(minutes=10)
"""How long a silent instance with an open breaker leaves the value unknown."""
REMOVED_FOR = timedelta(minutes=15)
"""How long the breaker of a contract that has left the design counts after a call. Without calls, it never closes."""
# `calls > 2 * failures + rejected` says that in this minute more calls succeeded than failed or were rejected. HAVING
# leaves out a contract whose open breakers are all silent, and one with only silent instances.
_BREAKERS = f"""
    WITH breaker AS (
        SELECT report.integration_id, report.environment_id, report.reported_at, entry.key AS contract,
            entry.value ->> 'state' AS state, (entry.value ->> 'since')::timestamptz AS since,
            report.reported_at < %(silent_before)s AS is_silent
        FROM registry_instancereport report, jsonb_each(report.breakers) entry
        WHERE report.reported_at >= %(forgotten_before)s
    ), judged AS (
        SELECT breaker.*, CASE
            WHEN state NOT IN ('open', 'forced_open', 'half_open') THEN false
            WHEN state <> 'half_open' AND NOT is_silent THEN true
            WHEN state = 'half_open' AND since < %(idle_before)s THEN false
            ELSE NOT EXISTS (
                SELECT FROM registry_trafficminute traffic
                WHERE traffic.integration_id = breaker.integration_id
                    AND traffic.environment_id = breaker.environment_id AND traffic.contract = breaker.contract
                    AND traffic.minute > CASE WHEN is_silent THEN reported_at ELSE since + %(trial_time)s END
                    AND traffic.calls > 2 * traffic.failures + traffic.rejected
            )
        END AS is_open
        FROM breaker
    )
    SELECT integration.slug AS integration, environment.slug AS environment, judged.contract,
        count(*) FILTER (WHERE is_open AND NOT is_silent) AS open_count
    FROM judged
    JOIN registry_integration integration ON integration.id = judged.integration_id
    JOIN registry_environment environment ON environment.id = judged.environment_id
    WHERE integration.state <> 'retired' AND ({build_is_served("judged")} OR {build_was_called("judged")})
    GROUP BY 1, 2, 3
    HAVING bool_or(is_open AND NOT is_silent) OR (bool_or(NOT is_silent) AND NOT bool_or(is_open))
    ORDER BY 1, 2, 3
"""  # noqa: S608


class BreakerCollector(Collector):
    """Collects the open circuit breakers."""

    def collect(self) -> Iterator[Metric]:
        now = timezone.now()
        rows = sql.select(
            _BREAKERS,
            silent_before=now - SILENT_AFTER,
            forgotten_before=now - SILENT_AFTER - MISSED_FOR,
            idle_before=now - TRAFFIC_RETENTION,
            trial_time=TRIAL_TIME,
            called_since=now - REMOVED_FOR,
        )
        text = "Instances whose circuit breaker opened and has not closed again."
        gauge = GaugeMetricFamily("registry_integration_circuit_open", text, labels=LABELS)
        for *labels, count in rows:
            gauge.add_metric(labels, count)
        yield gauge
