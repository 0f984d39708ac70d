"""Issues temporary tokens for the demo's clients, in the database of the local demo."""

import contextlib
from collections.abc import Callable, Iterator
from datetime import timedelta

from django.db import DatabaseError
from django.utils import timezone

from registry.models import Environment, Person, System, Token
from registry.services.accounts import tokens
from registry.support.errors import DomainError

VALID_FOR = timedelta(hours=12)


class CannotIssue(Exception):
    """The token cannot be issued. The message says why."""


@contextlib.contextmanager
def temporary_service_token(system: str, environment: str) -> Iterator[str]:
    """Yield the text of a new service token, and revoke it at the end."""

    def issue(by: Person) -> tuple[Token, str]:
        return tokens.issue_service(
            name="demo-clients",
            system=System.objects.get(slug=system),
            environment=Environment.objects.get(slug=environment),
            by=by,
            expires_at=timezone.now() + VALID_FOR,
        )

    with _issue_and_revoke(issue) as secret:
        yield secret


@contextlib.contextmanager
def temporary_admin_token() -> Iterator[str]:
    """Yield the text of a new personal token of an administrator, and revoke it at the end."""

    def issue(by: Person) -> tuple[Token, str]:
        return tokens.issue_personal(name="demo-clients", person=by, by=by, expires_at=timezone.now() + VALID_FOR)

    with _issue_and_revoke(issue) as secret:
        yield secret


@contextlib.contextmanager
def _issue_and_revoke(issue: Callable[[Person], tuple[Token, str]]) -> Iterator[str]:
    try:
        by = Person.objects.filter(is_superuser=True, is_active=True).order_by("pk").first()
        if by is None:
            raise CannotIssue("No one here may issue a token.")
        token, secret = issue(by)
    except (DatabaseError, System.DoesNotExist, Environment.DoesNotExist, DomainError) as error:
        raise CannotIssue(f"No token can be issued here: {error}") from None
    try:
        yield secret
    finally:
        with contextlib.suppress(DatabaseError, DomainError):
            tokens.revoke(token, by=by)
