"""Tokens of services and of machine accounts."""

from datetime import datetime, timedelta
from typing import Annotated

from django.db.models import QuerySet
from django.utils import timezone
from pydantic import Field

from registry.access import permissions
from registry.accounts import tokens
from registry.configuration.base import Entry, Fields, IdFacts, Reference, Resource, Saved, refuse
from registry.models import Environment, Person, System, Token

DAY = timedelta(days=1)


class TokenEntry(Entry):
    name: str
    """What the token is for."""
    lifetime_days: Annotated[int | None, Field(ge=1, le=3_650)] = 90
    """The number of days from its issue until it expires. Null for never."""


class ServiceTokenEntry(TokenEntry):
    """A token with which a system reads its settings in one environment."""

    system: Annotated[str, Reference(System, "system")]
    """The slug of the system."""
    environment: Annotated[str, Reference(Environment, "environment")]
    """The slug of the environment."""


class MachineTokenEntry(TokenEntry):
    """A token with which a pipeline acts as its machine account."""

    person: Annotated[str, Reference(Person, "machine account", "username")]
    """The username of the machine account."""
    is_read_only: bool = False
    """Whether it can only read and plan."""


class TokenFacts(IdFacts):
    prefix: str
    """The characters after `reg_`, which identify the token."""
    expires_at: datetime | None
    """When it stops working."""
    last_used_at: datetime | None
    """When it was last used, to the minute."""
    rotated_at: datetime | None
    """When another token replaced it."""
    pinned_release: str | None
    """The release to whose fields its answers are cut. Null without a pin."""


class Tokens(Resource[Token]):
    """Tokens that still work. A file only describes those that were not rotated."""

    facts = TokenFacts
    address = "id"
    deletion = "revoke"
    is_key_unique = False
    has_secret = True
    require_reader = staticmethod(permissions.require_token_reader)
    require_writer = staticmethod(permissions.require_token_issuer)

    def issue(self, arguments: Fields, *, by: Person) -> tuple[Token, str]:
        raise NotImplementedError

    def read_special(self, row: Token) -> Fields:
        return {"lifetime_days": _count_days(row), "pinned_release": row.pinned_release or None}

    def is_deleted(self, row: Token) -> bool:
        return row.rotated_at is not None

    def save(self, arguments: Fields, row: Token | None, *, by: Person) -> Saved[Token]:
        days = arguments.pop("lifetime_days")
        issued_at = row.created_at if row else timezone.now()
        expires_at = issued_at + days * DAY if days else None
        if row is None:
            return Saved(*self.issue(arguments | {"expires_at": expires_at}, by=by))
        if days == _count_days(row):
            expires_at = row.expires_at
        elif expires_at and expires_at <= timezone.now():
            refuse("lifetime_days", "is less than the age of the token", "Write more days, or revoke the token.")
        return Saved(tokens.change(row, name=arguments["name"], expires_at=expires_at, by=by))

    def delete(self, row: Token, *, by: Person) -> None:
        tokens.revoke(row, by=by)


class ServiceTokens(Tokens):
    name = "service-tokens"
    noun = "service token"
    entry = ServiceTokenEntry
    key = ("system", "environment", "name")
    fixed = ("system", "environment")

    def select(self) -> QuerySet[Token]:
        valid_tokens = Token.objects.filter(Token.is_valid_now(), kind=Token.Kind.SERVICE)
        return valid_tokens.select_related("system", "environment").order_by("id")

    def issue(self, arguments: Fields, *, by: Person) -> tuple[Token, str]:
        return tokens.issue_service(**arguments, by=by)


class MachineTokens(Tokens):
    name = "machine-tokens"
    noun = "machine token"
    entry = MachineTokenEntry
    key = ("person", "name")
    fixed = ("person", "is_read_only")

    def select(self) -> QuerySet[Token]:
        valid_tokens = Token.objects.filter(Token.is_valid_now(), person__is_machine=True)
        return valid_tokens.select_related("person").order_by("id")

    def issue(self, arguments: Fields, *, by: Person) -> tuple[Token, str]:
        if not arguments["person"].is_machine:
            refuse("person", "is not a machine account", "People issue their own tokens on their account page.")
        return tokens.issue_personal(**arguments, by=by)


def _count_days(token: Token) -> int | None:
    return max(1, round((token.expires_at - token.created_at) / DAY)) if token.expires_at else None
