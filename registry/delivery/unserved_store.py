"""Stores the calls for which a service had no settings, under the names that it used.

Nothing here asks whether a draft has such a name, so neither the answer nor its time can tell a token about one.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from typing import Any, NamedTuple

from pydantic_core import from_json, to_json

from . import totals
from .increases import Addition, advance_totals
from .reports import SILENT_RETENTION, Report

MAX_NAMES = 50
"""For each system and environment. A name expires a week after its last call."""


class NameKey(NamedTuple):
    system_id: int
    environment_id: int
    integration_name: str
    contract: str


class Reporter(NamedTuple):
    report: Report
    instance_id: int
    system_id: int
    environment_id: int


_READ_TOTALS = """
    SELECT instance_id, reported_at, counters::text FROM registry_unservedtotal
    JOIN unnest(%s::bigint[], %s::timestamptz[]) AS process (instance_id, started_at) USING (instance_id, started_at)
"""
_SAVE_TOTALS = """
    INSERT INTO registry_unservedtotal (instance_id, started_at, counters, reported_at)
    SELECT *, %s FROM json_to_recordset(%s::json) AS sent (instance_id bigint, started_at timestamptz, counters jsonb)
    ON CONFLICT (instance_id, started_at) DO UPDATE SET counters = EXCLUDED.counters, reported_at = EXCLUDED.reported_at
"""
_READ_NAMES = """
    SELECT DISTINCT system_id, environment_id, integration_name, contract FROM registry_unservedday
    WHERE system_id = ANY(%s)
"""
_ADD_TO_DAY = f"""
    WITH grown AS (
        SELECT * FROM jsonb_to_recordset(%(rows)s::jsonb)
            AS grown (system_id bigint, integration_name text, {totals.COLUMNS})
    ) {totals.build_day_statement("registry_unservedday", "system_id, integration_name")}
"""  # noqa: S608


def advance(cursor: Any, reporters: Sequence[Reporter], now: datetime) -> dict[NameKey, list[Addition]]:
    """Store the totals of these processes, whose instances are locked. Return what they add."""
    additions: dict[NameKey, list[Addition]] = defaultdict(list)
    if not reporters:
        return additions
    cursor.execute(_READ_TOTALS, [[own.instance_id for own in reporters], [own.report.started_at for own in reporters]])
    previous = {key: (reported_at, from_json(counters)) for key, reported_at, counters in cursor.fetchall()}
    rows = []
    for report, instance_id, system_id, environment_id in reporters:
        reported_at, stored = previous.get(instance_id, (report.started_at, {}))
        is_fresh = report.started_at > now - SILENT_RETENTION
        elapsed_s = (now - reported_at).total_seconds()
        for names, counters in report.unserved.items():
            key = "\n".join(names)
            if key in stored or len(stored) < MAX_NAMES:
                stored[key], addition = advance_totals(counters, stored.get(key, {}), now, elapsed_s, is_fresh=is_fresh)
                if (is_fresh or instance_id in previous) and not addition.is_empty:
                    additions[NameKey(system_id, environment_id, *names)].append(addition)
        rows.append({"instance_id": instance_id, "started_at": report.started_at.astimezone(UTC), "counters": stored})
    cursor.execute(_SAVE_TOTALS, [now, to_json(rows).decode()])
    return additions


def add(cursor: Any, additions: Mapping[NameKey, list[Addition]], now: datetime, interval_s: int) -> None:
    """Add the calls to their day. New names beyond `MAX_NAMES` are left out."""
    if not additions:
        return
    cursor.execute(_READ_NAMES, [list({key.system_id for key in additions})])
    names: dict[tuple[int, int], set[NameKey]] = defaultdict(set)
    for row in cursor.fetchall():
        names[row[:2]].add(NameKey(*row))
    admitted = {}
    for key in sorted(additions):
        stored_names = names[key[:2]]
        if key in stored_names or len(stored_names) < MAX_NAMES:
            stored_names.add(key)
            admitted[key] = additions[key]
    cursor.execute(_ADD_TO_DAY, totals.build_parameters(admitted, NameKey._fields, now, interval_s))
