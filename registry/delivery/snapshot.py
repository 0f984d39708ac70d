"""The settings that are served from memory: the access of each token, and all responses as bytes.

Only used by the thread of the event loop. The feed supplies changes in the order in which they were committed.
"""

import time
from asyncio import WriteTransport
from collections.abc import Callable, Mapping
from dataclasses import dataclass, field

from .wire import PreparedResponse, Release, prepare_document

STALE_AFTER_S = 3.0
"""If the database didn't respond for this many seconds, responses state their age."""

Key = tuple[str, str]


@dataclass(frozen=True, slots=True)
class TokenRow:
    """A token, with the fields needed to read settings."""

    id: int
    digest: str
    system: str
    """The slug of the system; "" for a personal token."""
    environment: str
    ends_at: float
    """The expiry in seconds since 1970; 0 if revoked, infinity if the token doesn't expire."""


@dataclass(frozen=True, slots=True)
class Change:
    """The changes read in one round of the feed."""

    turn: int
    """The number of the round."""
    verified_at: float
    """When the database was queried, in seconds since 1970."""
    numbers: Mapping[str, int] = field(default_factory=dict)
    """The last release number of each environment."""
    put: tuple[tuple[Release, PreparedResponse], ...] = ()
    """New releases, ordered by number within an environment."""
    removed: tuple[Key, ...] = ()
    tokens: tuple[TokenRow, ...] | None = None
    """All tokens, if any of them changed."""


@dataclass(slots=True, eq=False)
class Scope:
    """The settings one system may read in one environment."""

    system: str
    environment: str
    releases: dict[str, tuple[int, bytes]] = field(default_factory=dict)
    """The number and body of each release, by integration."""
    retired: set[str] = field(default_factory=set)
    responses: dict[bytes, PreparedResponse] = field(default_factory=dict)
    """The prepared responses, by request path."""
    grants: list[Grant] = field(default_factory=list)
    waiting: dict[bytes, set[Callable[[], None]]] = field(default_factory=dict)
    """Callbacks that wait for the next release, by path."""

    def find_response(self, path: bytes) -> PreparedResponse | None:
        response = self.responses.get(path)
        if response is None and path == b"/api/v1/settings":
            bodies = ((name, number, body) for name, (number, body) in self.releases.items())
            response = self.responses[path] = prepare_document(self.system, self.environment, bodies, self.retired)
        return response

    def put(self, release: Release, response: PreparedResponse) -> None:
        self.releases[release.integration] = (release.number, release.body)
        self.retired.discard(release.integration)
        if release.is_retired:
            self.retired.add(release.integration)
        self.responses[response.path] = response
        self.responses.pop(b"/api/v1/settings", None)

    def drop(self, integration: str) -> None:
        if self.releases.pop(integration, None):
            self.retired.discard(integration)
            self.responses.pop(f"/api/v1/settings/{integration}".encode(), None)
            self.responses.pop(b"/api/v1/settings", None)

    def list_newer_than(self, number: int) -> list[PreparedResponse]:
        """Return the newest release of each integration above this number, in the order of their release."""
        newer = (response for path, response in self.responses.items() if response.event and response.number > number)
        return sorted(newer, key=lambda response: response.number)


@dataclass(slots=True, eq=False)
class Grant:
    """The access of one token."""

    id: int
    scope: Scope | None
    """None for a personal token, which belongs to no environment."""
    ends_at: float
    was_used: bool = False
    followers: set[WriteTransport] = field(default_factory=set)
    """The open connections on which it follows changes."""


@dataclass(slots=True, eq=False)
class Snapshot:
    """Everything in force, by token and path."""

    grants: dict[bytes, Grant] = field(default_factory=dict)
    """Access by the SHA-256 of the token."""
    scopes: dict[Key, Scope] = field(default_factory=dict)
    """Settings by system and environment."""
    parties: dict[Key, frozenset[str]] = field(default_factory=dict)
    """The systems that may read the release in force, by environment and integration."""
    numbers: dict[str, int] = field(default_factory=dict)
    turn: int = 0
    verified_at: float = 0.0

    @property
    def is_loaded(self) -> bool:
        return bool(self.verified_at)

    def stale_seconds(self, now: float) -> int:
        """Return the age of the settings in seconds; 0 while the database responds."""
        age = now - self.verified_at
        return int(age) if age > STALE_AFTER_S else 0

    def apply(self, change: Change) -> list[tuple[Scope, PreparedResponse]]:
        """Apply all changes at once. Return the notifications for each scope, in the order of their release."""
        if change.tokens is not None:
            self._replace_tokens(change.tokens)
        for environment, integration in change.removed:
            self._set_parties(environment, integration, frozenset())
        notifications = []
        for release, response in change.put:
            self._set_parties(release.environment, release.integration, release.parties)
            for system in release.parties:
                scope = self.get_scope(system, release.environment)
                scope.put(release, response)
                notifications.append((scope, response))
        self.numbers = dict(change.numbers)
        self.turn = max(self.turn, change.turn)
        self.verified_at = max(self.verified_at, change.verified_at)
        return notifications

    def get_scope(self, system: str, environment: str) -> Scope:
        key = (system, environment)
        if key not in self.scopes:
            self.scopes[key] = Scope(system, environment)
        return self.scopes[key]

    def list_ended_grants(self, now: float | None = None) -> list[Grant]:
        """Return expired or revoked tokens that still have open connections."""
        at = time.time() if now is None else now
        return [grant for grant in self.grants.values() if grant.followers and grant.ends_at <= at]

    def _set_parties(self, environment: str, integration: str, parties: frozenset[str]) -> None:
        key = (environment, integration)
        for system in self.parties.pop(key, frozenset()) - parties:
            self.get_scope(system, environment).drop(integration)
        if parties:
            self.parties[key] = parties

    def _replace_tokens(self, rows: tuple[TokenRow, ...]) -> None:
        before = self.grants
        self.grants = {}
        ended_grants: list[Grant] = []
        for scope in self.scopes.values():
            scope.grants = []
        for row in rows:
            digest = bytes.fromhex(row.digest)
            scope_of_row = self.get_scope(row.system, row.environment) if row.system else None
            grant = before.pop(digest, None)
            if grant is not None and grant.scope is not scope_of_row:
                ended_grants.append(grant)
                grant = None
            grant = grant or Grant(row.id, scope_of_row, row.ends_at)
            grant.ends_at = row.ends_at
            self.grants[digest] = grant
            if scope_of_row:
                scope_of_row.grants.append(grant)
        # Open connections refer to their grant. Keep the grants of removed tokens until `list_ended_grants` has
        # closed these connections.
        for grant in (*ended_grants, *before.values()):
            grant.ends_at = 0.0
        self.grants |= {digest: grant for digest, grant in before.items() if grant.followers}
