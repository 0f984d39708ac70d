"""Reads the settings in force from PostgreSQL, either all or only newer ones. Uses SQL without the Django models.

Release numbers are committed in order, because their counter row is locked while releasing. The same applies to the
number that increases with each change of a token, and with each retirement. So no lower number can appear after a
higher one was read.
"""

import contextlib
from collections.abc import Iterable
from dataclasses import dataclass, field, replace
from typing import Any

import psycopg

from .snapshot import Key, TokenRow
from .wire import Release

Database = psycopg.Connection[tuple[Any, ...]]

MARKS = """
    SELECT '', number, 0 FROM registry_tokenchanges
    UNION ALL SELECT environment.slug, counter.number, counter.epoch FROM registry_releasecounter counter
    JOIN registry_environment environment ON environment.id = counter.environment_id
"""
TOKENS = """
    SELECT token.id, token.digest, coalesce(system.slug, ''), coalesce(environment.slug, ''), CASE
            WHEN token.revoked_at IS NULL THEN coalesce(extract(epoch FROM token.expires_at), 'infinity') ELSE 0 END
    FROM registry_token token
    LEFT JOIN registry_system system ON system.id = token.system_id
    LEFT JOIN registry_environment environment ON environment.id = token.environment_id
"""
_PARTIES = """ARRAY(
    SELECT DISTINCT party.system_slug FROM registry_indexedparty party WHERE party.revision_id = release.revision_id)"""
_COLUMNS = f"""environment.slug, integration.slug, release.number, release.epoch, release.sha256, release.key_id,
    release.signature, {_PARTIES}, integration.state = 'retired'"""
IN_FORCE = f"""
    SELECT {_COLUMNS}, release.id FROM registry_integration integration CROSS JOIN registry_environment environment
    CROSS JOIN LATERAL (
        SELECT newest.* FROM registry_release newest
        WHERE newest.integration_id = integration.id AND newest.environment_id = environment.id
        ORDER BY newest.number DESC LIMIT 1
    ) release
"""  # noqa: S608 - our own text
RETIRED = "SELECT slug FROM registry_integration WHERE state = 'retired'"
BODIES = "SELECT id, body FROM registry_release WHERE id = ANY(%s)"
NEWER = f"""
    SELECT {_COLUMNS}, release.body FROM registry_release release
    JOIN registry_environment environment ON environment.id = release.environment_id
    JOIN registry_integration integration ON integration.id = release.integration_id
    WHERE environment.slug = %s AND release.number > %s AND release.number <= %s ORDER BY release.number
"""  # noqa: S608 - our own text
RELEASE_HASH = """
    SELECT release.sha256 FROM registry_release release
    JOIN registry_environment environment ON environment.id = release.environment_id
    WHERE environment.slug = %s AND release.number = %s
"""
NOTE_USE = """
    UPDATE registry_token SET last_used_at = now()
    WHERE id = ANY(%s) AND (last_used_at IS NULL OR last_used_at < now() - interval '1 minute')
"""


class DatabaseBehindError(Exception):
    """The database is older than what was already served from it, and the epoch wasn't raised."""


@dataclass(frozen=True, slots=True)
class Mark:
    """The latest epoch and release number of an environment."""

    number: int
    epoch: int


@dataclass(frozen=True, slots=True)
class Marks:
    """The latest numbers of all environments and of the tokens. If they are unchanged, there is nothing to read."""

    tokens: int = -1
    environments: dict[str, Mark] = field(default_factory=dict)


@dataclass(slots=True)
class FeedState:
    """Everything read so far. Only used by the thread that reads."""

    marks: Marks = field(default_factory=Marks)
    releases: dict[Key, Release] = field(default_factory=dict)
    tokens: tuple[TokenRow, ...] = ()

    def find_newest(self, environment: str) -> Release | None:
        releases = (release for release in self.releases.values() if release.environment == environment)
        return max(releases, key=lambda release: release.number, default=None)


def read_marks(database: Database) -> Marks:
    """Read the latest numbers, with one query on two small tables."""
    rows = database.execute(MARKS).fetchall()
    tokens = next((number for slug, number, _ in rows if not slug), 0)
    return Marks(tokens, {slug: Mark(number, epoch) for slug, number, epoch in rows if slug})


def read_tokens(database: Database) -> tuple[TokenRow, ...]:
    rows = database.execute(TOKENS).fetchall()
    return tuple(TokenRow(row[0], row[1], row[2], row[3], float(row[4])) for row in rows)


def read_newly_retired(database: Database, releases: Iterable[Release]) -> list[Release]:
    """Return those releases, now marked, whose integration has been retired since they were read."""
    slugs = {slug for (slug,) in database.execute(RETIRED)}
    unmarked = [release for release in releases if release.integration in slugs and not release.is_retired]
    return [replace(release, is_retired=True) for release in unmarked]


def read_newer(database: Database, environment: str, above: int, up_to: int) -> list[Release]:
    """Return all releases of an environment with a number above `above`, up to `up_to`."""
    return [_build_release(row, bytes(row[-1])) for row in database.execute(NEWER, [environment, above, up_to])]


def read_all(database: Database, state: FeedState) -> FeedState:
    """Read everything in force in one consistent snapshot. Bodies that are already known aren't read again."""
    database.execute("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY")
    try:
        marks = read_marks(database)
        rows = database.execute(IN_FORCE).fetchall()
        unknown = [row[-1] for row in rows if _find_known_body(row, state) is None]
        bodies = {key: bytes(body) for key, body in database.execute(BODIES, [unknown])} if unknown else {}
        releases = (_build_release(row, _find_known_body(row, state) or bodies[row[-1]]) for row in rows)
        return FeedState(
            marks, {(release.environment, release.integration): release for release in releases}, read_tokens(database)
        )
    finally:
        database.execute("COMMIT")


def require_same_history(database: Database, state: FeedState, marks: Marks) -> None:
    """Raise DatabaseBehindError if the database lacks releases that were already read from it, unless a higher epoch
    shows that it was restored.
    """
    for environment, before in state.marks.environments.items():
        current = marks.environments.get(environment)
        if current is not None and current.epoch > before.epoch:
            continue
        if before.number and (current is None or (current.epoch, current.number) < (before.epoch, before.number)):
            raise DatabaseBehindError(f"{environment} is at {current and current.number}, and was at {before.number}")
        newest = state.find_newest(environment)
        if newest and database.execute(RELEASE_HASH, [environment, newest.number]).fetchone() != (newest.sha256,):
            raise DatabaseBehindError(f"release {newest.number} of {environment} is another one than was served")


def note_use(database: Database, ids: Iterable[int]) -> None:
    """Record when tokens were used, to the minute. A replica can't."""
    with contextlib.suppress(psycopg.errors.ReadOnlySqlTransaction):
        database.execute(NOTE_USE, [list(ids)])


def _build_release(row: tuple[Any, ...], body: bytes) -> Release:
    environment, integration, number, epoch, sha256, key_id, signature, parties, is_retired = row[:9]
    return Release(
        environment, integration, number, epoch, sha256, body, key_id, signature, frozenset(parties), is_retired
    )


def _find_known_body(row: tuple[Any, ...], state: FeedState) -> bytes | None:
    release = state.releases.get((row[0], row[1]))
    return release.body if release and release.sha256 == row[4] else None
