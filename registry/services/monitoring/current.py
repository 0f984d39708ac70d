"""What is known about the calls, circuit breakers and dead letters of an integration in each environment."""

from dataclasses import dataclass
from datetime import timedelta

from django.utils import timezone

from registry.models import Environment, Integration, sql
from registry.models.live.instances import SILENT_AFTER
from registry.services.monitoring.waiting_letters import WAITING

WINDOW = timedelta(hours=1)


@dataclass(frozen=True, slots=True)
class EnvironmentHealth:
    """One environment. Values that nothing reports are None."""

    environment: Environment
    calls: int | None
    """Calls in the last hour, with rejected ones."""
    failed: int | None
    """Calls that failed or were rejected."""
    open_breakers: int | None
    """Instances with an open or half-open circuit breaker."""
    consumer_lag: int | None
    """Messages that consumer groups have not finished, when last counted."""
    dead_letters: int | None
    """Dead letters that wait for a person, when last counted."""


_CURRENT = f"""
    SELECT environment.id, traffic.*, breakers.*, lags.*, letters.*
    FROM registry_environment environment
    CROSS JOIN LATERAL (
        SELECT sum(calls + rejected)::bigint AS calls, sum(failures + rejected)::bigint AS failed
        FROM registry_trafficminute
        WHERE integration_id = %(integration)s AND environment_id = environment.id AND minute >= %(since)s
    ) traffic
    CROSS JOIN LATERAL (
        SELECT count(DISTINCT report.id)
            FILTER (WHERE breaker.value ->> 'state' IN ('open', 'forced_open', 'half_open')) AS open_count,
            count(breaker.key) AS breaker_count
        FROM registry_instancereport report, jsonb_each(report.breakers) breaker
        WHERE report.integration_id = %(integration)s AND report.environment_id = environment.id
        AND report.reported_at >= %(reported_since)s
    ) breakers
    CROSS JOIN LATERAL (
        SELECT sum(lag.messages)::bigint AS lag FROM registry_consumerlag lag
        JOIN registry_broker broker ON broker.id = lag.broker_id AND broker.environment_id = environment.id
        JOIN registry_indexedtopic topic ON topic.revision_id = %(in_force)s AND topic.name = lag.topic
            AND topic.broker = broker.slug AND lag.consumer_group = ANY(topic.consumer_groups)
    ) lags
    CROSS JOIN LATERAL (
        SELECT sum({WAITING})::bigint AS waiting FROM registry_deadlettersource source
        JOIN registry_broker broker ON broker.id = source.broker_id
        WHERE source.integration_id = %(integration)s AND broker.environment_id = environment.id
        AND source.is_active AND broker.is_active
    ) letters
"""  # noqa: S608


def load_by_environment(integration: Integration) -> list[EnvironmentHealth]:
    """Return all environments in their order."""
    now = timezone.now()
    rows = sql.select(
        _CURRENT,
        integration=integration.pk,
        in_force=integration.in_force_id,
        since=now - WINDOW,
        reported_since=now - SILENT_AFTER,
    )
    values_by_id = {key: values for key, *values in rows}

    def build_health(environment: Environment) -> EnvironmentHealth:
        values = values_by_id.get(environment.pk, [None] * 6)
        calls, failed, open_count, breaker_count, lag, letters = values
        open_breakers = open_count if breaker_count else None
        return EnvironmentHealth(environment, calls, failed, open_breakers, lag, letters)

    return [build_health(environment) for environment in Environment.objects.all()]
