"""Issues temporary tokens for the demo's clients, in the database of the local demo."""

import contextlib
from collections.abc import Iterator
from datetime import timedelta

from django.db import DatabaseError
from django.utils import timezone

from registry.accounts import tokens
from registry.models import Environment, Person, System
from registry.support.errors import DomainError
from server.launching.processes import StartError

NAME = "demo-clients"
VALID_FOR = timedelta(hours=12)
FIX = "Make one on the Account page, and pass --token, or REGISTRY_TOKEN=…"


@contextlib.contextmanager
def issue_temporary_token(system: str | None = None, environment: str = "") -> Iterator[str]:
    """Yield a new token of this system, or else of an administrator, and revoke it at the end."""
    try:
        by = Person.objects.filter(is_superuser=True, is_active=True).order_by("pk").first()
        if by is None:
            raise StartError(f"No one here may issue a token. {FIX}")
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
        raise StartError(f"No token can be issued here: {error} {FIX}") from None
    try:
        yield secret
    finally:
        with contextlib.suppress(DatabaseError, DomainError):
            tokens.revoke(token, by=by)
