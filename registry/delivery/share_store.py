"""Reads and writes the ledgers of shared limits.

A ledger is the stored state of one contract's limits: which instances hold which shares, and their recent calls.
"""

import json
from collections.abc import Mapping
from datetime import datetime
from typing import Any

from pydantic import TypeAdapter

from .shares import Claim, Holder, Ledger, Share

LimitKey = tuple[int, int, int, str]
"""The IDs of the system, the environment and the integration, and the name of the contract."""

_LEDGER = TypeAdapter(Ledger)
_LOCK = """
    INSERT INTO registry_sharedlimit AS stored
        (system_id, environment_id, integration_id, contract, holders, hourly_calls, updated_at)
    SELECT *, '{}', '{}', %s FROM unnest(%s::bigint[], %s::bigint[], %s::bigint[], %s::text[])
    ON CONFLICT (system_id, environment_id, integration_id, contract) DO UPDATE SET updated_at = stored.updated_at
    RETURNING id, holders::text, hourly_calls::text, recent::text, updated_at,
        system_id, environment_id, integration_id, contract
"""
_SAVE = """
    UPDATE registry_sharedlimit stored
    SET holders = ledger.holders, hourly_calls = ledger.hourly_calls, recent = ledger.recent, updated_at = %(now)s
    FROM json_to_recordset(%(rows)s::json) AS ledger (id bigint, holders jsonb, hourly_calls jsonb, recent jsonb)
    WHERE stored.id = ledger.id
"""


def divide_limits(
    cursor: Any, claims: Mapping[LimitKey, Mapping[str, Claim]], now: datetime, max_interval_s: int
) -> dict[LimitKey, dict[str, Share]]:
    """Return what each instance may use. Ledgers are locked in a fixed order, so that two batches can't deadlock."""
    if not claims:
        return {}
    key_columns = map(list, zip(*sorted(claims), strict=True))
    cursor.execute(_LOCK, [now, *key_columns])
    allotments = {}
    rows = []
    for ledger_id, holders, hourly_calls, recent, updated_at, *key in cursor.fetchall():
        ledger = _LEDGER.validate_python({**json.loads(recent), "hourly_calls": json.loads(hourly_calls)})
        ledger.holders = {name: Holder(*values) for name, values in json.loads(holders).items()}
        ledger.updated_at = updated_at.timestamp()
        allotments[tuple(key)] = ledger.divide(claims[tuple(key)], now.timestamp(), max_interval_s)
        holders = {name: tuple(vars(holder).values()) for name, holder in ledger.holders.items()}
        recent = {name: getattr(ledger, name) for name in ("grants", "recent_demand", "recent_calls", "awaited")}
        rows.append({"id": ledger_id, "holders": holders, "hourly_calls": ledger.hourly_calls, "recent": recent})
    cursor.execute(_SAVE, {"now": now, "rows": json.dumps(rows)})
    return allotments
