"""Adds the calls in a report to those of the current minute, for charts, and to the running totals, for metrics."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from django.db import connection

from registry.models import Environment
from registry.models.instances import ATTEMPT_COUNTERS, COUNTERS

TOTALS = (*COUNTERS, *ATTEMPT_COUNTERS)


@dataclass(frozen=True, slots=True)
class Growth:
    """What a report adds to the totals of a contract."""

    counts: list[int]
    """In the order of TOTALS."""
    latency: list[int]
    """Like `Counters.latency`. Empty if unknown."""


_ADD_TO_MINUTE = """
    INSERT INTO registry_trafficminute
        (integration_id, environment_id, contract, minute, calls, failures, retries, rejected, timeouts)
    SELECT integration, %(environment)s, contract, date_trunc('minute', %(now)s::timestamptz), c, f, r, x, t
    FROM jsonb_to_recordset(%(rows)s::jsonb)
        AS grown (integration bigint, contract text, c bigint, f bigint, r bigint, x bigint, t bigint)
    ON CONFLICT (integration_id, environment_id, contract, minute) DO UPDATE SET
        calls = registry_trafficminute.calls + EXCLUDED.calls,
        failures = registry_trafficminute.failures + EXCLUDED.failures,
        retries = registry_trafficminute.retries + EXCLUDED.retries,
        rejected = registry_trafficminute.rejected + EXCLUDED.rejected,
        timeouts = registry_trafficminute.timeouts + EXCLUDED.timeouts
"""
# Only contracts of a released design have a total, so that a service with invented names can't create any number of
# time series.
_ADD_TO_TOTAL = """
    INSERT INTO registry_traffictotal
        (integration_id, environment_id, contract, calls, failures, retries, rejected, timeouts,
        attempts, failed_attempts, latency)
    SELECT integration, %(environment)s, contract, c, f, r, x, t, a, e, l
    FROM jsonb_to_recordset(%(rows)s::jsonb)
        AS grown (integration bigint, contract text, c bigint, f bigint, r bigint, x bigint, t bigint,
            a bigint, e bigint, l bigint[])
    WHERE EXISTS (
        SELECT FROM registry_indexedcontract designed
        JOIN registry_release release ON release.revision_id = designed.revision_id
        WHERE release.integration_id = integration AND release.environment_id = %(environment)s
        AND designed.name = contract
    )
    ON CONFLICT (integration_id, environment_id, contract) DO UPDATE SET
        calls = registry_traffictotal.calls + EXCLUDED.calls,
        failures = registry_traffictotal.failures + EXCLUDED.failures,
        retries = registry_traffictotal.retries + EXCLUDED.retries,
        rejected = registry_traffictotal.rejected + EXCLUDED.rejected,
        timeouts = registry_traffictotal.timeouts + EXCLUDED.timeouts,
        attempts = registry_traffictotal.attempts + EXCLUDED.attempts,
        failed_attempts = registry_traffictotal.failed_attempts + EXCLUDED.failed_attempts,
        latency = ARRAY(
            SELECT coalesce(was, 0) + coalesce(more, 0)
            FROM unnest(registry_traffictotal.latency, EXCLUDED.latency) WITH ORDINALITY AS each (was, more, place)
            ORDER BY place
        )
"""


def add(environment: Environment, growths: Mapping[tuple[int, str], Growth], now: datetime) -> None:
    """Add the increases. Rows are always updated in the same order, to avoid deadlocks between instances."""
    if not growths:
        return
    rows = [
        {
            "integration": key[0],
            "contract": key[1],
            **dict(zip("cfrxtae", growth.counts, strict=True)),
            "l": growth.latency,
        }
        for key, growth in sorted(growths.items(), key=lambda pair: pair[0])
    ]
    params: dict[str, Any] = {"environment": environment.pk, "now": now, "rows": json.dumps(rows)}
    with connection.cursor() as cursor:
        cursor.execute(_ADD_TO_MINUTE, params)
        cursor.execute(_ADD_TO_TOTAL, params)
