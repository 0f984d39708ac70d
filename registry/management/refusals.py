"""Turns refusals into the error messages of commands."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.core.management.base import CommandError
from django.db import ProgrammingError
from psycopg.errors import InsufficientPrivilege

from registry.support.errors import DomainError


@contextmanager
def explain_errors(privilege_fix: str = "Set DATABASE_URL to connect as the owner of the tables.") -> Iterator[None]:
    try:
        yield
    except DomainError as error:
        raise CommandError(f"{error.message} {error.fix}".strip()) from None
    except ProgrammingError as database_error:
        if not isinstance(database_error.__cause__, InsufficientPrivilege):
            raise
        raise CommandError(f"{str(database_error).splitlines()[0]}. {privilege_fix}") from None
