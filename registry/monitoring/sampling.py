"""Writes the history of all integrations from the reports of SDKs and the counts of brokers.

A point of the history holds running totals, and exists once for each step: the length of its interval in seconds. A
snapshot is an earlier total, from which the calls of the last 30 days are computed.
"""

import json
from datetime import datetime, timedelta

from django.db import connection
from django.db.models import Exists, OuterRef, Subquery
from django.utils import timezone

from registry.models import Environment, HealthPoint, InstanceReport, Integration, Measurement, TelemetryServer
from registry.models.monitoring import days
from registry.models.monitoring.health import Health, select_health
from registry.models.monitoring.health_points import BUDGET_WINDOW, RETENTION_BY_STEP
from registry.models.releases.instances import SILENT_AFTER
from registry.monitoring.waiting_letters import WAITING
from registry.telemetry.current import MIN_EVIDENCE, SDK

HOURLY_RETENTION = timedelta(days=2)
"""Of older snapshots, only the first of each day is kept."""
_UPDATE_TRAFFIC = ", ".join(
    f"{column} = CASE point.source WHEN '' THEN coalesce(excluded.{column}, point.{column}) ELSE point.{column} END"
    for column in ("sampled_at", "calls", "failed", "latency", "month_calls", "month_failed")
)
"""A point whose calls were read from telemetry keeps them."""
_SAMPLE = f"""
    WITH reporting AS (
        SELECT integration_id, environment_id, CASE WHEN count(breaker.key) > 0 THEN count(DISTINCT report.id)
            FILTER (WHERE breaker.value ->> 'state' IN ('open', 'forced_open', 'half_open')) END AS open_breakers
        FROM registry_instancereport report LEFT JOIN LATERAL jsonb_each(report.breakers) breaker ON true
        WHERE reported_at >= %(reported_since)s GROUP BY 1, 2
    ), traffic AS (
        SELECT integration_id, environment_id,
            sum(total.calls + total.rejected) AS calls, sum(total.failures + total.rejected) AS failed,
            sum(total.calls + total.rejected - coalesce(before.calls + before.rejected, 0)) AS month_calls,
            sum(total.failures + total.rejected - coalesce(before.failures + before.rejected, 0)) AS month_failed
        FROM reporting JOIN registry_traffictotal total USING (integration_id, environment_id)
        LEFT JOIN LATERAL (
            SELECT * FROM registry_trafficsnapshot WHERE total_id = total.id AND at <= %(month_ago)s
            ORDER BY at DESC LIMIT 1
        ) before ON true
        GROUP BY 1, 2
    ), latencies AS (
        SELECT integration_id, environment_id, array_agg(calls ORDER BY bucket) AS latency FROM (
            SELECT integration_id, environment_id, bucket, sum(counted.calls)::bigint AS calls
            FROM reporting JOIN registry_traffictotal total USING (integration_id, environment_id),
                unnest(total.latency) WITH ORDINALITY AS counted (calls, bucket)
            GROUP BY 1, 2, 3
        ) buckets GROUP BY 1, 2
    ), lags AS (
        SELECT integration.id AS integration_id, broker.environment_id, sum(lag.messages) AS consumer_lag
        FROM registry_consumerlag lag JOIN registry_broker broker ON broker.id = lag.broker_id
        JOIN registry_indexedtopic topic ON topic.name = lag.topic AND topic.broker = broker.slug
            AND lag.consumer_group = ANY(topic.consumer_groups)
        JOIN registry_integration integration ON integration.in_force_id = topic.revision_id
        GROUP BY 1, 2
    ), letters AS (
        SELECT design.integration_id, broker.environment_id, sum({WAITING}) AS dead_letters
        FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id,
            LATERAL (
                SELECT source.integration_id
                UNION SELECT integration.id FROM registry_indexedtopic topic
                JOIN registry_integration integration ON integration.in_force_id = topic.revision_id
                WHERE topic.dead_letter = source.place AND topic.broker = broker.slug
            ) design
        WHERE source.is_active AND broker.is_active AND design.integration_id IS NOT NULL GROUP BY 1, 2
    )
    INSERT INTO registry_healthpoint AS point (
        integration_id, environment_id, step_seconds, starts_at, sampled_at, calls, failed, latency,
        month_calls, month_failed, open_breakers, consumer_lag, dead_letters
    )
    SELECT integration_id, environment_id, step, date_bin(step * interval '1 second', %(now)s, 'epoch'), %(now)s,
        calls, failed, latency, month_calls, month_failed, open_breakers, consumer_lag, dead_letters
    FROM reporting
    FULL JOIN lags USING (integration_id, environment_id) FULL JOIN letters USING (integration_id, environment_id)
    CROSS JOIN unnest(%(steps)s::integer[]) step
    LEFT JOIN (
        SELECT * FROM traffic LEFT JOIN latencies USING (integration_id, environment_id)
        CROSS JOIN unnest(%(steps)s::integer[]) step
        WHERE jsonb_build_array(integration_id, environment_id, step)
            NOT IN (SELECT jsonb_array_elements(%(observed)s::jsonb))
    ) chosen USING (integration_id, environment_id, step)
    ORDER BY 1, 2, 3
    ON CONFLICT (integration_id, environment_id, step_seconds, starts_at) DO UPDATE SET
        {_UPDATE_TRAFFIC},
        open_breakers = greatest(excluded.open_breakers, point.open_breakers),
        consumer_lag = greatest(excluded.consumer_lag, point.consumer_lag),
        dead_letters = greatest(excluded.dead_letters, point.dead_letters)
    WHERE excluded.sampled_at > point.sampled_at
"""  # noqa: S608
_SNAPSHOT = """
    INSERT INTO registry_trafficsnapshot (total_id, at, calls, failures, rejected, latency)
    SELECT id, date_trunc('hour', %(now)s::timestamptz), calls, failures, rejected, latency FROM registry_traffictotal
    ON CONFLICT (total_id, at) DO NOTHING
"""
_PRUNE = """
    DELETE FROM registry_trafficsnapshot old WHERE at < %(oldest)s OR (at < %(hourly)s AND EXISTS (
        SELECT FROM registry_trafficsnapshot first
        WHERE first.total_id = old.total_id AND first.at < old.at AND first.at >= date_trunc('day', old.at, 'UTC')
    ))
"""


def sample(*, at: datetime | None = None) -> None:
    """Store the current values of everything that reports, in one statement, and delete old points."""
    now = at or timezone.now()
    times = {"now": now, "reported_since": now - SILENT_AFTER, "month_ago": now - BUDGET_WINDOW}
    observed = []
    for server in TelemetryServer.objects.select_related("environment"):
        for integration_id, steps in find_observed_steps(server.environment, now).items():
            observed += [(integration_id, server.environment_id, step) for step in steps]
    with connection.cursor() as cursor:
        cursor.execute(_SAMPLE, {**times, "steps": list(RETENTION_BY_STEP), "observed": json.dumps(observed)})
    for step_seconds, retention in RETENTION_BY_STEP.items():
        HealthPoint.objects.filter(step_seconds=step_seconds, starts_at__lt=now - retention).delete()


def find_observed_steps(environment: Environment, now: datetime) -> dict[int, list[int]]:
    """For the integrations that both sources count, return the steps of the history that telemetry writes."""
    own = {"integration": OuterRef("pk"), "environment": environment}
    counted = HealthPoint.objects.filter(**own, step_seconds=60, calls__isnull=False).order_by("-starts_at")
    integrations = Integration.objects.filter(
        Exists(Measurement.objects.filter(**own).exclude(counted_parts={})),
        Exists(InstanceReport.objects.filter(**own).counting_calls(now)),
    )
    health = select_health(environment.slug)
    rows = integrations.values_list("pk", health, Subquery(counted.values("source")[:1]))
    return {key: _follow_reading(Health.parse(selected), last_source) for key, selected, last_source in rows}


def _follow_reading(health: Health, last_source: str | None) -> list[int]:
    """Return the steps that telemetry writes. SDKs write the others.

    The history has one source for all contracts: that of the failing one, or else of the busiest.
    """
    reading = max(health.readings, key=lambda own: (own.is_broken, own.is_failing, own.calls), default=None)
    if reading is None or reading.calls < MIN_EVIDENCE:
        is_observed = bool(last_source)
    elif reading.is_partial:
        # The longer steps carry the error budget, which has to go on counting the calls of all instances.
        return [step for step in RETENTION_BY_STEP if step > 60]
    else:
        is_observed = reading.source != SDK
    return list(RETENTION_BY_STEP) if is_observed else []


def take_snapshot(*, at: datetime | None = None) -> None:
    """Store the totals once an hour, and delete old ones."""
    now = at or timezone.now()
    with connection.cursor() as cursor:
        cursor.execute(_SNAPSHOT, {"now": now})
        cursor.execute(_PRUNE, {"oldest": now - BUDGET_WINDOW - timedelta(days=1), "hourly": now - HOURLY_RETENTION})
    days.prune(now)
