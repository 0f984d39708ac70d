"""Finds what may have a problem, so that a page judges only a few integrations."""

from datetime import timedelta
from typing import Any

from django.utils import timezone

from registry.models import sql
from registry.models.monitoring.alerts import REPEATED_WITHIN, URGENT_SEVERITIES
from registry.models.monitoring.conditions import Level
from registry.models.monitoring.owners import OWNERS
from registry.monitoring.queue_counts import MAY_NEED_ATTENTION
from registry.monitoring.server_readings import QUEUE_READING_LASTS
from registry.telemetry.current import WINDOW_S

MAX_STORED = 1_000
# A `level` is 0 for broken, 1 for attention and 2 for not known. `own` has the places that the teams own.
_SUSPECTS = f"""
    WITH own AS (SELECT DISTINCT integration_id, environment_id FROM {OWNERS} WHERE team_slug = ANY(%(teams)s)),
    problem AS NOT MATERIALIZED (
        SELECT integration_id, NULL::bigint, environment_id, level FROM registry_storedcondition
        WHERE level < {Level.NOT_SET_UP} AND NOT is_installation_wide),
    suspect (integration_id, source_id, environment_id, level) AS (
        SELECT worst.* FROM registry_environment environment,
            LATERAL (SELECT * FROM problem WHERE environment_id = environment.id ORDER BY level LIMIT %(stored)s) worst
        UNION ALL SELECT problem.* FROM problem JOIN own USING (integration_id, environment_id)
        UNION ALL SELECT integration_id, NULL, environment.id, (severity <> ALL(%(urgent)s))::int FROM registry_alert
            JOIN registry_environment environment ON coalesce(environment.id = environment_id, is_production)
            WHERE ended_at IS NULL AND greatest(seen_at, polled_at) >= %(heard_since)s
        UNION ALL SELECT integration_id, NULL, environment_id, 1 FROM registry_override WHERE ended_at IS NULL
        UNION ALL (SELECT integration_id, NULL, environment_id, 2 FROM registry_observedreading
            WHERE read_at < %(observed_since)s LIMIT %(stored)s)
        UNION ALL SELECT integration_id, CASE WHEN integration_id IS NULL THEN source.id END, environment_id, 1
            FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = broker_id
            WHERE source.is_active AND broker.is_active AND {MAY_NEED_ATTENTION.format("%(read_since)s")})
    SELECT * FROM (
        SELECT integration_id, source_id, is_production, row_number() OVER (PARTITION BY is_production
            ORDER BY min(level), count(own) = 0, max(criticality_rank) DESC, integration_id, source_id) AS position
        FROM suspect LEFT JOIN own USING (integration_id, environment_id)
        LEFT JOIN registry_integration integration ON integration.id = integration_id
        JOIN registry_environment environment ON environment.id = environment_id
        WHERE NOT %(only_own)s OR own IS NOT NULL OR source_id IN (
            SELECT id FROM registry_deadlettersource
            WHERE team_id IN (SELECT id FROM registry_team WHERE slug = ANY(%(teams)s)))
        GROUP BY 1, 2, 3
    ) ranked WHERE position <= %(limit)s ORDER BY position"""  # noqa: S608


def list_suspects(team_slugs: list[str], *, only_own: bool, limit: int) -> list[Any]:
    """Return the worst for production, and the worst for the other environments. Failing calls are not included.

    Each has an `integration_id`, or else the `source_id` of a team's queue.
    """
    return sql.select(
        _SUSPECTS,
        teams=team_slugs,
        only_own=only_own,
        limit=limit,
        stored=max(MAX_STORED, 10 * limit),
        urgent=list(URGENT_SEVERITIES),
        heard_since=timezone.now() - REPEATED_WITHIN,
        observed_since=timezone.now() - timedelta(seconds=WINDOW_S),
        read_since=timezone.now() - QUEUE_READING_LASTS,
    )
