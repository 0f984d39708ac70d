"""Adds the messages in reports to those of the current hour, and notes which consumers put messages off.

A postponement counts how often a consumer put a message off without using one of its tries.
"""

import json
from collections.abc import Mapping, Sequence
from datetime import UTC, datetime
from operator import sub
from typing import Any

from .reports import MAX_MESSAGE_COUNTS, MessageCounts, Postponements

CountsByReader = Mapping[tuple[str, str], MessageCounts]
"""Message counts, keyed by topic and consumer group."""
StoredTotals = Sequence[Sequence[Any]]
"""Each has the topic, the group and the counts."""

# Only names from a released design get a row, so that generated names of groups can't create any number of rows.
_ADD_TO_HOUR = """
    INSERT INTO registry_messagehour AS stored (integration_id, environment_id, topic, consumer_group, hour,
        reported_at, processed, duplicates, retried, dead, dead_at)
    SELECT integration, environment, topic, CASE WHEN design.has_group THEN consumer_group ELSE '' END,
        %(hour)s, %(now)s, sum(processed), sum(duplicates), sum(retried), sum(dead),
        CASE WHEN sum(dead) > 0 THEN %(now)s END
    FROM jsonb_to_recordset(%(rows)s::jsonb) AS grown (integration bigint, environment bigint, topic text,
        consumer_group text, processed bigint, duplicates bigint, retried bigint, dead bigint)
    JOIN LATERAL (
        SELECT bool_or(consumer_group = ANY (designed.consumer_groups)) AS has_group
        FROM registry_indexedtopic designed JOIN registry_release release USING (revision_id)
        WHERE release.integration_id = integration AND release.environment_id = environment AND designed.name = topic
    ) design ON design.has_group IS NOT NULL
    GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3, 4
    ON CONFLICT (integration_id, environment_id, topic, consumer_group, hour) DO UPDATE SET
        processed = stored.processed + EXCLUDED.processed, duplicates = stored.duplicates + EXCLUDED.duplicates,
        retried = stored.retried + EXCLUDED.retried, dead = stored.dead + EXCLUDED.dead,
        reported_at = greatest(stored.reported_at, EXCLUDED.reported_at),
        dead_at = greatest(stored.dead_at, EXCLUDED.dead_at)
"""


def advance(reported: CountsByReader, stored: StoredTotals) -> tuple[StoredTotals, list[dict[str, Any]]]:
    """Return the new totals of a process, and their growth. A late, repeated or shortened report adds nothing."""
    totals = {(topic, group): MessageCounts(*counts) for topic, group, *counts in stored}
    growth = []
    for (topic, group), counts in reported.items():
        if (topic, group) not in totals and len(totals) >= MAX_MESSAGE_COUNTS:
            continue
        before = totals.get((topic, group), MessageCounts())
        after = totals[topic, group] = MessageCounts(*map(max, counts, before, strict=True))
        if after != before:
            added = MessageCounts(*map(sub, after, before, strict=True))
            growth.append({"topic": topic, "consumer_group": group, **added._asdict()})
    return [(*names, *counts) for names, counts in totals.items()], growth


def advance_postponements(
    reported: Mapping[tuple[str, str], Postponements], stored: Sequence[Mapping[str, Any]], now: datetime
) -> list[Mapping[str, Any]]:
    """Return the postponements of a process, each with the time at which its total last grew."""
    earlier = {(entry["topic"], entry["group"]): entry for entry in stored}
    entries = []
    for (topic, group), postponements in reported.items():
        before = earlier.get((topic, group))
        if before and postponements.total < before["total"]:
            entries.append(before)
            continue
        grown_at = before["grown_at"] if before and postponements.total == before["total"] else now.isoformat()
        entries.append({"topic": topic, "group": group, "grown_at": grown_at, **postponements._asdict()})
    return entries


def add(cursor: Any, rows: list[dict[str, Any]], now: datetime) -> None:
    if rows:
        hour = now.astimezone(UTC).replace(minute=0, second=0, microsecond=0)
        cursor.execute(_ADD_TO_HOUR, {"rows": json.dumps(rows), "hour": hour, "now": now})
