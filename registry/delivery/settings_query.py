"""Reads the settings that a token may access, with one statement. Uses SQL without the Django models."""

from dataclasses import dataclass, replace
from typing import Any

from django.db import DatabaseError, connection

USED_PRECISION_SECONDS = 60

_HOLDER = """
    SELECT token.id, token.kind = 'service',
        token.revoked_at IS NULL AND (token.expires_at IS NULL OR token.expires_at > now()),
        token.last_used_at IS NULL OR token.last_used_at < now() - make_interval(secs => %(precision)s),
        system.slug, environment.slug, release.integration, release.number, release.sha256, release.body,
        release.key_id, release.signature, release.is_retired,
        (SELECT number FROM registry_releasecounter counter WHERE counter.environment_id = token.environment_id)
    FROM registry_token token
    LEFT JOIN registry_system system ON system.id = token.system_id
    LEFT JOIN registry_environment environment ON environment.id = token.environment_id
"""
# First finds the newest release, then checks whether the system is one of its parties. A system that was removed must
# not receive an older release.
_RELEASE = """
    LEFT JOIN LATERAL (
        SELECT integration.slug AS integration, newest.number, newest.sha256, newest.body,
            newest.key_id, newest.signature, integration.state = 'retired' AS is_retired
        FROM registry_integration integration
        CROSS JOIN LATERAL (
            SELECT release.number, release.sha256, release.body, release.revision_id,
                release.key_id, release.signature
            FROM registry_release release
            WHERE release.integration_id = integration.id AND release.environment_id = token.environment_id
            ORDER BY release.number DESC LIMIT 1
        ) newest
        WHERE {which} AND EXISTS (
            SELECT FROM registry_indexedparty party
            WHERE party.revision_id = newest.revision_id AND party.system_slug = system.slug
        )
    ) release ON true
    WHERE token.digest = %(digest)s
"""
_SINGLE = _HOLDER + _RELEASE.format(which="integration.slug = %(integration)s")
# Limits the search to integrations whose record mentioned the system at any time.
_NAMING = """integration.id IN (
            SELECT revision.integration_id FROM registry_indexedparty named
            JOIN registry_revision revision ON revision.id = named.revision_id
            WHERE named.system_slug = system.slug
        )"""
_ALL = _HOLDER + _RELEASE.format(which=_NAMING) + " ORDER BY release.integration"


@dataclass(frozen=True, slots=True)
class ServedRelease:
    """A release as it is sent."""

    integration: str
    number: int
    sha256: str
    body: bytes
    key_id: str
    signature: str
    is_retired: bool

    @property
    def etag(self) -> str:
        return f'"{self.number}-{self.sha256}"'


@dataclass(frozen=True, slots=True)
class Grant:
    """The settings a token may access: none, one release, or all releases of its system."""

    token_id: int
    is_service: bool
    is_valid: bool
    use_is_due: bool
    """Whether the last recorded use is more than a minute ago."""
    system: str
    environment: str
    releases: tuple[ServedRelease, ...]
    counter: int
    """The last release number of the environment."""

    @property
    def newest_number(self) -> int:
        return max((release.number for release in self.releases), default=0)

    @property
    def retired_integrations(self) -> list[str]:
        return [release.integration for release in self.releases if release.is_retired]

    def limit_to(self, *releases: ServedRelease) -> Grant:
        return replace(self, releases=releases)


def load_grant(digest: str, integration: str) -> Grant | None:
    """Return the access of a token, with the release in force of one integration if the token may read it. Return None
    for an unknown token.
    """
    return _query_grant(_SINGLE, digest=digest, integration=integration)


def load_full_grant(digest: str) -> Grant | None:
    """Return the access of a token, with all releases in force that its system may read, by integration."""
    return _query_grant(_ALL, digest=digest)


def note_use(grant: Grant) -> None:
    """Record that the token was used. This never delays or breaks reading settings."""
    due = "last_used_at IS NULL OR last_used_at < now() - make_interval(secs => %s)"
    try:
        with connection.cursor() as cursor:
            cursor.execute(
                f"UPDATE registry_token SET last_used_at = now() WHERE id = %s AND ({due})",  # noqa: S608 - our own text
                [grant.token_id, USED_PRECISION_SECONDS],
            )
    except DatabaseError:
        connection.close()


def _query_grant(statement: str, **params: str) -> Grant | None:
    with connection.cursor() as cursor:
        cursor.execute(statement, {**params, "precision": USED_PRECISION_SECONDS})
        rows: list[tuple[Any, ...]] = cursor.fetchall()
    if not rows:
        return None
    token_id, is_service, is_valid, use_is_due, system, environment = rows[0][:6]
    releases = tuple(
        ServedRelease(row[6], row[7], row[8], bytes(row[9]), *row[10:13]) for row in rows if row[6] is not None
    )
    counter = rows[0][13]
    return Grant(token_id, is_service, is_valid, use_is_due, system or "", environment or "", releases, counter or 0)
