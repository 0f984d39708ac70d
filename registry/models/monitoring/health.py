"""The current health of integrations in production, for lists. It only reads the last minutes of each one's history."""

from datetime import timedelta

from django.db import models
from django.utils import timezone

from ..sql import Sql

WINDOW = timedelta(minutes=5)
CURRENT_WITHIN = timedelta(seconds=90)
_HEALTH = """(
    SELECT jsonb_build_object('calls', sum(calls), 'failed', sum(failed), 'open_breakers', sum(open_breakers),
        'dead_letters', sum(dead_letters))
    FROM registry_environment environment, LATERAL (
        SELECT CASE WHEN count(calls) > 1 THEN max(calls) - min(calls) END AS calls,
            max(failed) - min(failed) AS failed,
            max(open_breakers) FILTER (WHERE starts_at >= {}) AS open_breakers,
            (array_agg(dead_letters ORDER BY starts_at DESC))[1] AS dead_letters
        FROM registry_healthpoint point
        WHERE point.integration_id = {} AND environment_id = environment.id AND step_seconds = 60 AND starts_at >= {}
    ) recent WHERE environment.is_production)"""


def select_health() -> Sql:
    """Return the calls, failed calls, open breakers and dead letters of an integration in an outer query.

    The calls are the difference between two samples, so they are null with only one.
    """
    now = timezone.now()
    return Sql(_HEALTH, now - CURRENT_WITHIN, "pk", now - WINDOW, output_field=models.JSONField())
