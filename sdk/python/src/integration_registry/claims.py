"""The table of processed events, and the statements that store and delete their IDs.

An ID is inserted first, in the transaction of its effect. If two workers looked for it first, both could find none.
Here, the second waits at the unique key, and only runs the effect if the first rolls back.

An event gets a second row, whose `consumer_group` names the group and the source. An ID without any such
row was stored without a source by an older SDK, and counts for every source.

A group's processes may read different topics, with different windows. So each topic has a reserved row, whose time is
that of the oldest ID that it needs. Its `consumer_group` names the group, the second when the row lapses, and the
topic. All SDKs use these rows in the same way.
"""

import hashlib
import re
from collections.abc import Iterator, Mapping
from datetime import UTC, datetime, timedelta
from functools import lru_cache
from typing import Any

from .drivers import Statement, has_changed_row

TABLE = "processed_events"
SCHEMA = """
CREATE TABLE IF NOT EXISTS {table} (
    event_id varchar(500) NOT NULL,
    consumer_group varchar(200) NOT NULL,
    processed_at timestamp NOT NULL,
    PRIMARY KEY (event_id, consumer_group)
)
"""
_NAME = re.compile(r"[A-Za-z_][A-Za-z0-9_]*(?:\.[A-Za-z_][A-Za-z0-9_]*)?")
_INSERT = "INSERT INTO {table} (event_id, consumer_group, processed_at) VALUES (?, ?, ?) ON CONFLICT DO NOTHING"
_COMBINED_INSERT = _INSERT.replace("(?, ?, ?)", "(?, ?, ?), (?, ?, ?)")
_LOOKUP = "SELECT event_id FROM {table} WHERE event_id = ? AND consumer_group = ?"
_WITHDRAWAL = (
    "DELETE FROM {table} WHERE event_id = ? AND consumer_group = ? AND NOT EXISTS "
    "(SELECT 1 FROM {table} WHERE event_id = ? AND consumer_group <> ? AND consumer_group LIKE ?)"
)
"""Deletes the source's row again, unless it was another source that stored the ID."""
_DELETION = (
    "DELETE FROM {table} WHERE processed_at < "
    "(SELECT min(processed_at) FROM {table} WHERE event_id = ? AND consumer_group LIKE ?) "
    "AND (consumer_group = ? OR consumer_group LIKE ?)"
)
WINDOW_ID = "deduplication-window"
WINDOW_GRACE = timedelta(days=2)
"""A process states its windows at least daily. Its rows outlast it for as long as its last IDs are needed."""
UNKNOWN_WINDOW_LAPSE = timedelta(days=30)
_EPOCH = datetime(1970, 1, 1)  # noqa: DTZ001 - the table's times have no zone


class Claim:
    """One try to store an event's ID.

    It stores both rows in one round trip. If only one is new, it sets `is_ambiguous`. The caller must
    then roll back and store the claim again, which goes row by row.
    """

    def __init__(self, event_id: str, group: str, source: str, table: str) -> None:
        self._table = table
        self._event_id, self._group = event_id, group
        self._source_prefix = _build_source_prefix(group)
        self._own_group = self._source_prefix + _hash(source)
        self._now = _read_clock()
        self.is_new = self.is_ambiguous = False

    def list_statements(self, cursor: Any) -> Iterator[Statement]:
        """Yield statements, each of which the caller runs on the cursor before the next. Sets `is_new`."""
        own_row = (self._event_id, self._own_group)
        if not self.is_ambiguous:
            yield self._build(_COMBINED_INSERT, *own_row, self._now, self._event_id, self._group, self._now)
            self.is_new = cursor.rowcount == 2
            self.is_ambiguous = not self.is_new and has_changed_row(cursor)
            return
        yield self._build(_INSERT, *own_row, self._now)
        self.is_new = has_changed_row(cursor)
        if not self.is_new:
            return
        yield self._build(_INSERT, self._event_id, self._group, self._now)
        if not has_changed_row(cursor):
            yield self._build(_WITHDRAWAL, *own_row, *own_row, f"{self._source_prefix}%")
            self.is_new = not has_changed_row(cursor)

    def build_lookup(self) -> Statement:
        return self._build(_LOOKUP, self._event_id, self._own_group)

    def build_own_lookup(self) -> Statement:
        """The time tells this claim's row from one that another worker has stored since the rollback."""
        return self._build(f"{_LOOKUP} AND processed_at = ?", self._event_id, self._own_group, self._now)

    def _build(self, sql: str, *parameters: str | datetime) -> Statement:
        return sql.format(table=self._table), parameters


def schema(table: str = TABLE) -> str:
    """Return the SQL statement that creates the table. Run it once, with your other migrations."""
    return SCHEMA.format(table=validate_table(table))


def list_window_statements(windows: Mapping[str, timedelta | None], group: str, table: str) -> list[Statement]:
    """Replace the rows of these topics, and delete lapsed ones. A topic whose window is unknown needs all IDs."""
    now, prefix = _read_clock(), _build_window_prefix(group)
    deletion = f"DELETE FROM {table} WHERE event_id = ? AND consumer_group LIKE ?"  # noqa: S608 - a checked name
    statements: list[Statement] = [
        (f"{deletion} AND consumer_group < ?", (WINDOW_ID, f"{prefix}%", prefix + _format_second(now)))
    ]
    for topic, window in sorted(windows.items()):
        needed_since, lapses_at = _EPOCH, now + UNKNOWN_WINDOW_LAPSE
        if window:
            needed_since, lapses_at = now - window, now + window + WINDOW_GRACE
        name = f"{prefix}{_format_second(lapses_at)}:{_hash(topic)}"
        statements.append((deletion, (WINDOW_ID, f"{prefix}%:{_hash(topic)}")))
        statements.append((_INSERT.format(table=table), (WINDOW_ID, name, needed_since)))
    return statements


def build_deletion(group: str, table: str) -> Statement:
    """Delete the group's IDs that none of its topics needs."""
    parameters = (WINDOW_ID, f"{_build_window_prefix(group)}%", group, f"{_build_source_prefix(group)}%")
    return _DELETION.format(table=table), parameters


def validate_table(table: str) -> str:
    if not _NAME.fullmatch(table):
        raise ValueError(f"{table!r} is not a table's name")
    return table


def _read_clock() -> datetime:
    return datetime.now(UTC).replace(tzinfo=None)


def _build_source_prefix(group: str) -> str:
    return f"source:{_hash(group)}:"


def _build_window_prefix(group: str) -> str:
    return f"window:{_hash(group)}:"


def _format_second(moment: datetime) -> str:
    """Its fixed width lets the database compare it as text."""
    return f"{(moment - _EPOCH) // timedelta(seconds=1):012}"


@lru_cache
def _hash(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]
