"""Issues temporary tokens for the demo's clients, in the database of the local demo."""

import contextlib
from collections.abc import Iterator
from datetime import timedelta

from django.db import DatabaseError
from django.utils import timezone

from registry.models import Environment, Person, System
from registry.services.accounts import tokens
from registry.support.errors import DomainError

NAME = "demo-clients"
VALID_FOR = timedelta(hours=12)


class CannotIssue(Exception):
    """The token cannot be issued. The message says why."""


@contextlib.contextmanager
def issue_temporary_token(system: str | None = None, environment: str = "") -> Iterator[str]:
    """Yield a new token of this system, or else of an administrator, and revoke it at the end."""
    try:
        by = Person.objects.filter(is_superuser=True, is_active=True).order_by("pk").first()
        if by is None:
            raise CannotIssue("No one here may issue a token.")
        expires_at = timezone.now() + VALID_FOR
        if system is not None:
            token, secret = tokens.issue_service(
                name=NAME,
                system=System.objects.get(slug=system),
                environment=Environment.objects.get(slug=environment),
                by=by,
                expires_at=expires_at,
            )
        else:
            token, secret = tokens.issue_personal(name=NAME, person=by, by=by, expires_at=expires_at)
    except (DatabaseError, System.DoesNotExist, Environment.DoesNotExist, DomainError) as error:
        raise CannotIssue(f"No token can be issued here: {error}") from None
    try:
        yield secret
    finally:
        with contextlib.suppress(DatabaseError, DomainError):
            tokens.revoke(token, by=by)
