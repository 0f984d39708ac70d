"""Adds the calls in reports to those of the current minute, for charts, and to the running totals, for metrics."""

import json
from collections.abc import Mapping
from datetime import datetime
from itertools import zip_longest
from typing import Any

from .reports import TOTALS, Growth

ContractKey = tuple[int, int, str]
"""The IDs of the integration and the environment, and the name of the contract."""

_ADD_TO_MINUTE = """
    INSERT INTO registry_trafficminute
        (integration_id, environment_id, contract, minute, calls, failures, retries, rejected, timeouts)
    SELECT integration, environment, contract, date_trunc('minute', %(now)s::timestamptz), c, f, r, x, t
    FROM jsonb_to_recordset(%(rows)s::jsonb)
        AS grown (integration bigint, environment bigint, contract text,
            c bigint, f bigint, r bigint, x bigint, t bigint)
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
    SELECT integration, environment, contract, c, f, r, x, t, a, e, l
    FROM jsonb_to_recordset(%(rows)s::jsonb)
        AS grown (integration bigint, environment bigint, contract text,
            c bigint, f bigint, r bigint, x bigint, t bigint, a bigint, e bigint, l bigint[])
    WHERE EXISTS (
        SELECT FROM registry_indexedcontract designed
        JOIN registry_release release ON release.revision_id = designed.revision_id
        WHERE release.integration_id = integration AND release.environment_id = environment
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


def add(cursor: Any, growths: Mapping[ContractKey, list[Growth]], now: datetime) -> None:
    """Add the increases. Rows are always updated in the same order, to avoid deadlocks between writers."""
    if not growths:
        return
    params = {"now": now, "rows": json.dumps([_build_row(key, growths[key]) for key in sorted(growths)])}
    cursor.execute(_ADD_TO_MINUTE, params)
    cursor.execute(_ADD_TO_TOTAL, params)


def _build_row(key: ContractKey, growths: list[Growth]) -> dict[str, Any]:
    sums = list(map(sum, zip_longest(*growths, fillvalue=0)))
    place = dict(zip(("integration", "environment", "contract"), key, strict=True))
    return {**place, **dict(zip("cfrxtae", sums, strict=False)), "l": sums[len(TOTALS) :]}
