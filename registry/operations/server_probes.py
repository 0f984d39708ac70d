"""Asks PostgreSQL and Valkey over new connections with a time limit. An existing one could block for minutes."""

from collections.abc import Iterator
from contextlib import contextmanager

import psycopg
import redis
from django.conf import settings
from django.db import connection
from django.db.migrations.loader import MigrationLoader

WAIT_SECONDS = 2
DATABASE_ERRORS = (psycopg.Error, OSError)
DJANGO_PARAMS = ("context", "cursor_factory", "prepare_threshold")
"""Connection parameters that Django adds for its own use. The others define how to connect."""


def find_database_error() -> Exception | None:
    try:
        with _open_connection() as database:
            database.execute("SELECT 1")
    except DATABASE_ERRORS as error:
        return error
    return None


def count_missing_migrations() -> int:
    """Raises one of DATABASE_ERRORS."""
    try:
        with _open_connection() as database:
            applied = set(database.execute("SELECT app, name FROM django_migrations"))
    except psycopg.errors.UndefinedTable:
        applied = set()
    return len(list_known_migrations() - applied)


def find_valkey_error() -> Exception | None:
    timeouts = {"socket_timeout": WAIT_SECONDS, "socket_connect_timeout": WAIT_SECONDS}
    try:
        with redis.Redis.from_url(settings.REDIS_URL, **timeouts) as client:
            client.ping()
    except (redis.RedisError, OSError) as error:
        return error
    return None


def list_known_migrations() -> set[tuple[str, str]]:
    return set(MigrationLoader(None).disk_migrations)


@contextmanager
def _open_connection() -> Iterator[psycopg.Connection[tuple[object, ...]]]:
    params = {name: value for name, value in connection.get_connection_params().items() if name not in DJANGO_PARAMS}
    with psycopg.connect(**{**params, "connect_timeout": WAIT_SECONDS}, prepare_threshold=None) as database:
        # Set here and not when connecting, because PgBouncer refuses it as a connection option.
        database.execute(f"SET LOCAL statement_timeout = {WAIT_SECONDS * 1000}")
        yield database
