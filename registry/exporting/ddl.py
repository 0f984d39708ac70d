"""Exports the table in which consumers store the IDs of processed events. The SQL contains no text of users."""

from registry.design.record import DesignRecord
from registry.design.record.base import spell_duration, to_seconds

from .markdown import Cover

POSTGRESQL = """\
CREATE TABLE IF NOT EXISTS processed_events (
    event_id text NOT NULL,
    consumer_group text NOT NULL,
    processed_at timestamp NOT NULL DEFAULT (now() AT TIME ZONE 'UTC'),
    PRIMARY KEY (event_id, consumer_group)
);
CREATE INDEX IF NOT EXISTS processed_events_by_time ON processed_events (processed_at);

-- Run this first in the transaction that processes an event. If it inserts no row, skip the event.
--   INSERT INTO processed_events (event_id, consumer_group) VALUES ($1, $2) ON CONFLICT DO NOTHING;
"""
MYSQL = """\
-- The columns are binary, so that IDs that differ in case or trailing spaces are different events.
CREATE TABLE IF NOT EXISTS processed_events (
    event_id VARBINARY(2048) NOT NULL,
    consumer_group VARBINARY(255) NOT NULL,
    processed_at DATETIME(6) NOT NULL DEFAULT (UTC_TIMESTAMP(6)),
    PRIMARY KEY (event_id, consumer_group),
    INDEX processed_events_by_time (processed_at)
) ENGINE = InnoDB;

-- Run this first in the transaction that processes an event. If it fails with error 1062, skip the event.
--   INSERT INTO processed_events (event_id, consumer_group) VALUES (?, ?);
"""
CLEAN_UP = """
-- Run this regularly. IDs are kept for {window}.
--   DELETE FROM processed_events WHERE processed_at < {before};
"""


def write_postgresql(record: DesignRecord, cover: Cover) -> str:
    return _build_script(record, POSTGRESQL, "now() AT TIME ZONE 'UTC' - interval '{} seconds'")


def write_mysql(record: DesignRecord, cover: Cover) -> str:
    return _build_script(record, MYSQL, "UTC_TIMESTAMP(6) - INTERVAL {} SECOND")


def _build_script(record: DesignRecord, table: str, cutoff_sql: str) -> str:
    if record.deduplication.strategy != "processed_events":
        return ""
    if not (window := record.deduplication.window):
        return table
    return table + CLEAN_UP.format(window=spell_duration(window), before=cutoff_sql.format(to_seconds(window)))
