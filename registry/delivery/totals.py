"""Adds the calls in reports to those of the current minute and day, for pages, and to the totals, for metrics.

In the SQL, `grown` has what the reports add, and `stored` is the row that it is added to.
"""

import json
from collections.abc import Collection, Mapping
from datetime import UTC, datetime
from typing import Any

from .increases import Addition, build_row
from .reports import COUNTERS, TOTALS

ContractKey = tuple[int, int, str]
"""The IDs of the integration and the environment, and the name of the contract."""

COLUMNS = """environment_id bigint, contract text, calls bigint, failures bigint, retries bigint, rejected bigint,
    timeouts bigint, refused bigint, attempts bigint, failed_attempts bigint, latency bigint[], older_latency bigint[],
    whole_calls bigint, rescued bigint, cancelled bigint, success_latency bigint[], failure_latency bigint[],
    slowest_success_ms bigint, longest_open_ms bigint, own_timeout_ms bigint, recent bigint, minutes integer,
    credential_failures bigint, not_found bigint, declined bigint"""
_MINUTE_ATTEMPTS = """EXCLUDED.last_minute_attempts
    + CASE WHEN EXCLUDED.last_minute > stored.last_minute THEN 0 ELSE stored.last_minute_attempts END"""


def _add_counts(*columns: str) -> str:
    return ", ".join(f"{column} = stored.{column} + EXCLUDED.{column}" for column in columns)


def _add_optional(column: str) -> str:
    return f"{column} = coalesce(stored.{column} + EXCLUDED.{column}, stored.{column}, EXCLUDED.{column})"


def _add_buckets(column: str) -> str:
    return f"""{column} = ARRAY(
        SELECT coalesce(was, 0) + coalesce(more, 0)
        FROM unnest(stored.{column}, EXCLUDED.{column}) WITH ORDINALITY AS each (was, more, place) ORDER BY place
    )"""  # noqa: S608


def build_day_statement(table: str, owner_columns: str) -> str:
    """Return the statement that adds the rows of `grown` to a table of days."""
    counts = ("calls", "failures", "retries", "timeouts", "whole_calls", "rescued", "cancelled")
    copied = f"""{owner_columns}, environment_id, contract, {", ".join(counts)},
        success_latency, failure_latency, slowest_success_ms, longest_open_ms, own_timeout_ms"""
    return f"""
        INSERT INTO {table} AS stored ({copied}, day, latency,
            first_minute, last_minute, active_minutes, last_minute_attempts, busiest_minute_attempts)
        SELECT {copied}, %(day)s, older_latency,
            %(minute)s - (minutes - 1) * interval '1 minute', %(minute)s, minutes, recent, recent
        FROM grown
        ON CONFLICT ({owner_columns}, environment_id, contract, day) DO UPDATE SET {_add_counts(*counts)},
            {_add_buckets("latency")}, {_add_buckets("success_latency")}, {_add_buckets("failure_latency")},
            slowest_success_ms = greatest(stored.slowest_success_ms, EXCLUDED.slowest_success_ms),
            longest_open_ms = greatest(stored.longest_open_ms, EXCLUDED.longest_open_ms),
            own_timeout_ms = coalesce(EXCLUDED.own_timeout_ms, stored.own_timeout_ms),
            last_minute = greatest(stored.last_minute, EXCLUDED.last_minute),
            active_minutes = stored.active_minutes + least(EXCLUDED.active_minutes,
                greatest(0, extract(epoch FROM EXCLUDED.last_minute - stored.last_minute) / 60)),
            last_minute_attempts = {_MINUTE_ATTEMPTS},
            busiest_minute_attempts = greatest(stored.busiest_minute_attempts, {_MINUTE_ATTEMPTS})
    """  # noqa: S608


_ROWS = f"jsonb_to_recordset(%(rows)s::jsonb) AS grown (integration_id bigint, {COLUMNS})"
_OPTIONAL_COUNTERS = ("refused", "not_found", "declined")
MINUTE_COUNTERS = (*COUNTERS, "credential_failures", *_OPTIONAL_COUNTERS)
ADD_TO_MINUTE = ", ".join((_add_counts(*COUNTERS, "credential_failures"), *map(_add_optional, _OPTIONAL_COUNTERS)))
_MINUTE_COLUMNS = f"integration_id, environment_id, contract, {', '.join(MINUTE_COUNTERS)}"
_INSERT_MINUTE = f"""
    INSERT INTO registry_trafficminute AS stored ({_MINUTE_COLUMNS}, minute)
    SELECT {_MINUTE_COLUMNS}, %(minute)s FROM {_ROWS}
    WHERE greatest({", ".join((*TOTALS, "credential_failures", *_OPTIONAL_COUNTERS))}) > 0
    ON CONFLICT (integration_id, environment_id, contract, minute) DO UPDATE SET {ADD_TO_MINUTE}
"""  # noqa: S608
_TOTAL_COLUMNS = f"integration_id, environment_id, contract, {', '.join(TOTALS)}, refused, latency"
# Only contracts of a released design have a total, so that a service with invented names can't create any number of
# time series.
IS_RELEASED = """EXISTS (
    SELECT FROM registry_indexedcontract designed
    JOIN registry_release release ON release.revision_id = designed.revision_id
    WHERE release.integration_id = grown.integration_id AND release.environment_id = grown.environment_id
    AND designed.name = contract
)"""
_FIND_RELEASED = f"""
    SELECT * FROM unnest(%s::bigint[], %s::bigint[], %s::text[]) AS grown (integration_id, environment_id, contract)
    WHERE {IS_RELEASED}
"""  # noqa: S608
_ADD_TO_TOTAL_AND_DAY = f"""
    WITH grown AS (
        SELECT * FROM {_ROWS}
        WHERE {IS_RELEASED}
        ORDER BY integration_id, environment_id, contract COLLATE "C"
    ), days AS ({build_day_statement("registry_trafficday", "integration_id")})
    INSERT INTO registry_traffictotal AS stored ({_TOTAL_COLUMNS}) SELECT {_TOTAL_COLUMNS} FROM grown
    ON CONFLICT (integration_id, environment_id, contract) DO UPDATE SET
        {_add_counts(*TOTALS)}, {_add_optional("refused")}, {_add_buckets("latency")}
    RETURNING integration_id, environment_id, contract
"""  # noqa: S608


def add(
    cursor: Any, additions: Mapping[ContractKey, list[Addition]], now: datetime, interval_s: int
) -> set[ContractKey]:
    """Store the additions, and return the contracts that no released design has. Those only count in the minute."""
    if not additions:
        return set()
    parameters = build_parameters(additions, ("integration_id", "environment_id", "contract"), now, interval_s)
    cursor.execute(_INSERT_MINUTE, parameters)
    cursor.execute(_ADD_TO_TOTAL_AND_DAY, parameters)
    return set(additions).difference(cursor.fetchall())


def find_released(cursor: Any, keys: Collection[ContractKey]) -> set[ContractKey]:
    """Return the contracts that a released design has."""
    if not keys:
        return set()
    cursor.execute(_FIND_RELEASED, list(map(list, zip(*keys, strict=True))))
    return set(cursor.fetchall())


def build_parameters(
    additions: Mapping[Any, list[Addition]], key_columns: tuple[str, ...], now: datetime, interval_s: int
) -> dict[str, Any]:
    """Return the parameters of the statements, with one row for each key.

    Rows are always updated in the same order, to avoid deadlocks between writers.
    """
    minute = now.astimezone(UTC).replace(second=0, microsecond=0)
    rows = [
        dict(zip(key_columns, key, strict=True)) | build_row(additions[key], interval_s) for key in sorted(additions)
    ]
    return {"minute": minute, "day": minute.date(), "rows": json.dumps(rows)}
