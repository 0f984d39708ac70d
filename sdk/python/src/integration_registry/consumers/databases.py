"""Chooses the transaction for a connection or session. A framework is only imported if the service uses it."""

import inspect
from functools import lru_cache
from typing import Any

from .for_drivers import AsyncDriverTransaction, DriverTransaction
from .transactions import AsyncTransaction, Transaction
lazy from .for_django import DjangoTransaction
lazy from .for_sqlalchemy import AsyncSessionTransaction, SessionTransaction

_KINDS = {
    ("django", "ConnectionProxy"): "django",
    ("django", "BaseDatabaseWrapper"): "django",
    ("sqlalchemy", "Session"): "session",
    ("sqlalchemy", "scoped_session"): "session",
    ("sqlalchemy", "AsyncSession"): "async session",
    ("sqlalchemy", "async_scoped_session"): "async session",
    ("psycopg", "AsyncConnection"): "async driver",
}


def create_transaction(database: Any) -> Transaction:
    match _find_kind(database.__class__):
        case "driver":
            return DriverTransaction(database)
        case "django":
            return DjangoTransaction(database)
        case "session":
            return SessionTransaction(_unwrap_scope(database))
    raise TypeError(
        f"{type(database).__name__} is not supported: pass Django's connection, a Session of SQLAlchemy, "
        "or a connection of psycopg or sqlite3. Asynchronous ones need receive_async or forget_async"
    )


def create_async_transaction(database: Any) -> AsyncTransaction:
    match _find_kind(database.__class__):
        case "async driver":
            return AsyncDriverTransaction(database)
        case "async session":
            return AsyncSessionTransaction(_unwrap_scope(database))
    raise TypeError(
        f"{type(database).__name__} is not supported: pass an AsyncSession of SQLAlchemy or an AsyncConnection of "
        "psycopg. With Django, call the synchronous method through sync_to_async"
    )


@lru_cache
def _find_kind(database_class: type) -> str | None:
    for base in database_class.__mro__:
        if kind := _KINDS.get((base.__module__.partition(".")[0], base.__name__)):
            return kind
    commit = getattr(database_class, "commit", None)
    if commit and hasattr(database_class, "cursor") and not inspect.iscoroutinefunction(commit):
        return "driver"
    return None


def is_django_connection(database: Any) -> bool:
    return _find_kind(database.__class__) == "django"


def is_driver_connection(database: Any) -> bool:
    return _find_kind(database.__class__) in ("driver", "async driver")


def _unwrap_scope(session: Any) -> Any:
    return session() if callable(session) else session
