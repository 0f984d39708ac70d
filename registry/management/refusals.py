"""Turns refusals into the error messages of commands."""

from collections.abc import Iterator
from contextlib import contextmanager

from django.core.management.base import CommandError
from django.db import ProgrammingError
from psycopg.errors import InsufficientPrivilege

from registry.errors import DomainError


@contextmanager
def explained(without_right: str = "Set DATABASE_URL to connect as the owner of the tables.") -> Iterator[None]:
    try:
        yield
    except DomainError as refused:
        raise CommandError(f"{refused.message} {refused.fix}".strip()) from None
    except ProgrammingError as problem:
        if not isinstance(problem.__cause__, InsufficientPrivilege):
            raise
        raise CommandError(f"{str(problem).splitlines()[0]}. {without_right}") from None
