"""Reads and writes the ledgers of shared limits."""

import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from .shares import Allotment, Claim, Holder, Ledger

LimitKey = tuple[int, int, int, str]
"""The IDs of the system, the environment and the integration, and the name of the contract."""

_KEY_COLUMNS = ("system_id", "environment_id", "integration_id", "contract")
_LOCK = """
    INSERT INTO registry_sharedlimit AS stored
        (system_id, environment_id, integration_id, contract, holders, hourly_calls, updated_at)
    SELECT system_id, environment_id, integration_id, contract, '{}', '{}', %(now)s
    FROM json_to_recordset(%(rows)s::json)
        AS claimed (system_id bigint, environment_id bigint, integration_id bigint, contract text)
    ON CONFLICT (system_id, environment_id, integration_id, contract) DO UPDATE SET updated_at = stored.updated_at
    RETURNING id, holders::text, hourly_calls::text, updated_at, system_id, environment_id, integration_id, contract
"""
_SAVE = """
    UPDATE registry_sharedlimit stored
    SET holders = ledger.holders, hourly_calls = ledger.hourly_calls, updated_at = %(now)s
    FROM json_to_recordset(%(rows)s::json) AS ledger (id bigint, holders jsonb, hourly_calls jsonb)
    WHERE stored.id = ledger.id
"""


def divide_limits(
    cursor: Any, claims: Mapping[LimitKey, Mapping[str, Claim]], now: datetime, max_interval_s: int
) -> dict[LimitKey, dict[str, Allotment]]:
    """Return what each instance may use. Ledgers are always locked in the same order."""
    if not claims:
        return {}
    keys = [dict(zip(_KEY_COLUMNS, key, strict=True)) for key in sorted(claims)]
    cursor.execute(_LOCK, {"now": now, "rows": json.dumps(keys)})
    allotments = {}
    rows = []
    for ledger_id, holders, hourly_calls, updated_at, *key in cursor.fetchall():
        ledger = Ledger(
            {name: Holder(*values) for name, values in json.loads(holders).items()},
            {int(hour): calls for hour, calls in json.loads(hourly_calls).items()},
            updated_at.timestamp(),
        )
        allotments[tuple(key)] = ledger.divide(claims[tuple(key)], now.timestamp(), max_interval_s)
        dumped_holders = {
            name: (holder.share_ppm, holder.daily_calls, holder.demand_per_minute, holder.expires_at)
            for name, holder in ledger.holders.items()
        }
        rows.append({"id": ledger_id, "holders": dumped_holders, "hourly_calls": ledger.hourly_calls})
    cursor.execute(_SAVE, {"now": now, "rows": json.dumps(rows)})
    return allotments
