"""What running services report of their own timeouts, and of the calls that timed out."""

import math
from collections.abc import Iterable
from typing import NamedTuple

from django.utils import timezone

from registry.models import sql
from registry.models.releases.instances import SILENT_AFTER
from registry.telemetry.current import WINDOW_S
from registry.telemetry.expired_timeouts import FailedCalls

# A client without `whole_calls` only names a timeout that keeps ending calls, and does so beside the breaker.
_TIMEOUTS = """
    SELECT integration_id, environment_id, contract, min(own_ms) AS own_ms,
        min(own_ms) FILTER (WHERE ends_calls) AS ending_own_ms,
        min((timed_out ->> 'shortest_ms')::bigint) AS shortest_ms,
        max(coalesce(timed_out ->> 'longest_ms', 'Infinity')::float) FILTER (WHERE timed_out IS NOT NULL) AS longest_ms,
        bool_or((timed_out ->> 'were_retried')::bool) AS were_retried,
        bool_or((timed_out ->> 'repeatedly')::bool) AS repeatedly
    FROM (
        SELECT integration_id, environment_id, key AS contract,
            nullif(coalesce(value ->> 'own_timeout_ms', breakers -> key ->> 'caller_timeout_ms')::bigint, 0) AS own_ms,
            coalesce((value ->> 'own_timeout_hit_s')::bigint >= %(hit_since_s)s,
                breakers -> key ? 'caller_timeout_ms') AS ends_calls,
            CASE WHEN (value #>> '{timed_out,at_s}')::bigint >= %(hit_since_s)s
                THEN value -> 'timed_out' END AS timed_out
        FROM registry_instancereport, jsonb_each(counters)
        WHERE integration_id = ANY(%(integrations)s) AND reported_at >= %(reported_since)s
    ) reported GROUP BY integration_id, environment_id, contract
"""


class ReportedTimeouts(NamedTuple):
    own_ms: int | None = None
    """The shortest timeout in the code of any instance."""
    ending_own_ms: int | None = None
    """The shortest of those that ended most of an instance's latest failed calls."""
    failed_calls: FailedCalls = FailedCalls()
    expire_repeatedly: bool = False
    """Whether several attempts of each call time out."""


def load(integration_ids: Iterable[int]) -> dict[tuple[int, int, str], ReportedTimeouts]:
    """Return the reported timeouts, keyed by integration ID, environment ID and contract."""
    now = timezone.now()
    rows = sql.select(
        _TIMEOUTS,
        integrations=list(integration_ids),
        reported_since=now - SILENT_AFTER,
        hit_since_s=now.timestamp() - WINDOW_S,
    )
    by_place = {}
    for row in rows:
        calls = FailedCalls(row.shortest_ms or 0, row.longest_ms or math.inf, bool(row.were_retried))
        place = row.integration_id, row.environment_id, row.contract
        by_place[place] = ReportedTimeouts(row.own_ms, row.ending_own_ms, calls, bool(row.repeatedly))
    return by_place
