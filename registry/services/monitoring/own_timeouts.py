"""The timeouts in the code of running services. A signed timeout can only shorten them."""

from collections.abc import Iterable
from typing import NamedTuple

from django.utils import timezone

from registry.models import sql
from registry.models.live.instances import SILENT_AFTER
from registry.telemetry.current import WINDOW_S

# Older SDKs only name a timeout that keeps ending calls, and do so beside the breaker.
_OWN_TIMEOUTS = """
    SELECT DISTINCT ON (integration_id, environment_id, contract) * FROM (
        SELECT integration_id, environment_id, key AS contract,
            coalesce(value ->> 'own_timeout_ms', breakers -> key ->> 'caller_timeout_ms')::bigint AS timeout_ms,
            coalesce((value ->> 'own_timeout_hit_s')::bigint >= %(hit_since_s)s,
                breakers -> key ? 'caller_timeout_ms', false) AS ends_calls
        FROM registry_instancereport, jsonb_each(counters)
        WHERE integration_id = ANY(%(integrations)s) AND reported_at >= %(reported_since)s
    ) own WHERE timeout_ms > 0 ORDER BY integration_id, environment_id, contract, ends_calls DESC, timeout_ms
"""


class OwnTimeout(NamedTuple):
    timeout_ms: int
    ends_calls: bool
    """Whether it has ended calls in the last minutes."""


def load(integration_ids: Iterable[int]) -> dict[tuple[int, int, str], OwnTimeout]:
    """Return the shortest by integration, environment and contract. One that ends calls goes first."""
    now = timezone.now()
    rows = sql.select(
        _OWN_TIMEOUTS,
        integrations=list(integration_ids),
        reported_since=now - SILENT_AFTER,
        hit_since_s=now.timestamp() - WINDOW_S,
    )
    return {
        (row.integration_id, row.environment_id, row.contract): OwnTimeout(row.timeout_ms, row.ends_calls)
        for row in rows
    }
