"""Health checks: whether this process runs, and whether it can handle requests."""

from collections.abc import Callable, Iterator
from contextlib import contextmanager

import psycopg
import redis
from django.conf import settings
from django.db import connection
from django.db.migrations.loader import MigrationLoader
from django.http import HttpRequest, HttpResponse, JsonResponse

from api.problems import problem_response, read_only

WAIT_SECONDS = 2
DJANGO_PARAMS = ("context", "cursor_factory", "prepare_threshold")
"""Connection parameters that Django adds for its own use. The others define how to connect."""
OPTIONAL_SERVICES = ("valkey",)
"""Services whose failure only makes the registry slower. All pages and settings remain available."""
NO_STORE = {"Cache-Control": "no-store"}


@read_only
def live(request: HttpRequest) -> HttpResponse:
    """Return 200 if the process responds. Checks no other service, so that their failures don't make a supervisor
    restart this process.
    """
    return JsonResponse({"status": "live"}, headers=NO_STORE)


@read_only
def ready(request: HttpRequest) -> HttpResponse:
    """Check PostgreSQL, the migrations and Valkey. The response is 503 if PostgreSQL or the migrations fail, and
    `degraded` if only Valkey does.
    """
    states = {name: _run_check(check) for name, check in CHECKS.items()}
    failing = [name for name, state in states.items() if state != "ok"]
    if down := [name for name in failing if name not in OPTIONAL_SERVICES]:
        detail = f"Not ready: {', '.join(down)}."
        return problem_response(request, "not-ready", detail, headers={**NO_STORE, "Retry-After": "5"}, checks=states)
    return JsonResponse({"status": "degraded" if failing else "ready", "checks": states}, headers=NO_STORE)


def _run_check(check: Callable[[], str]) -> str:
    try:
        return check() or "ok"
    except (psycopg.Error, redis.RedisError, OSError) as error:
        # Only return the type of the error: its text may contain host and user names, and this endpoint is public.
        return f"down ({type(error).__name__})"


def _check_postgresql() -> str:
    with _open_connection() as database:
        database.execute("SELECT 1")
    return ""


def _check_migrations() -> str:
    with _open_connection() as database:
        applied = set(database.execute("SELECT app, name FROM django_migrations"))
    missing = len(list_known_migrations() - applied)
    return f"{missing} to apply" if missing else ""


def _check_valkey() -> str:
    with redis.Redis.from_url(
        settings.REDIS_URL, socket_timeout=WAIT_SECONDS, socket_connect_timeout=WAIT_SECONDS
    ) as client:
        client.ping()
    return ""


@contextmanager
def _open_connection() -> Iterator[psycopg.Connection[tuple[object, ...]]]:
    """Open a new connection with a timeout. An existing one could block until the server responds."""
    params = {name: value for name, value in connection.get_connection_params().items() if name not in DJANGO_PARAMS}
    with psycopg.connect(**params | {"connect_timeout": WAIT_SECONDS}, prepare_threshold=None) as database:
        # Set here and not when connecting, because PgBouncer refuses it as a connection option.
        database.execute(f"SET LOCAL statement_timeout = {WAIT_SECONDS * 1000}")
        yield database


def list_known_migrations() -> set[tuple[str, str]]:
    return set(MigrationLoader(None).disk_migrations)


CHECKS: dict[str, Callable[[], str]] = {
    "postgresql": _check_postgresql,
    "migrations": _check_migrations,
    "valkey": _check_valkey,
}
