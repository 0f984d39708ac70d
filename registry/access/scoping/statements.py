"""Applies the limits of an external user to the SQL statements of a request.

Each query gets a WITH clause that defines its tables again, with the visible rows only. That covers joins, subqueries
and hand-written SQL alike, and needs no state in the database session.
"""

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any

from django.db import connection
from django.db.models import Model

from registry.models import Person

from . import tables

_TABLE = re.compile(r"\bregistry_\w+")
_WITH = re.compile(r"\s*WITH(?:\s+RECURSIVE)?\s", re.IGNORECASE)
_WRITE = re.compile(r"^\s*(?:INSERT|UPDATE|DELETE)\b|\bFOR (?:NO KEY )?UPDATE\b", re.IGNORECASE)

_current: ContextVar[Scope | None] = ContextVar("scope", default=None)


class Scope:
    """The limits of one request. There are none until `admit` is called with an external user.

    From its first lock or write, a transaction sees all rows: a change has the same effect whoever makes it.
    """

    def __init__(self) -> None:
        self.person: Person | None = None
        self.is_lifted = False
        # Transactions that were open before the request, such as that of a test, don't count.
        self._depth = len(connection.atomic_blocks)
        self._writing: object = None

    @contextmanager
    def activate(self) -> Iterator[None]:
        token = _current.set(self)
        self.limit_to(self.person)
        try:
            with connection.execute_wrapper(self._execute):
                yield
        finally:
            _current.reset(token)
            connection.features.allows_group_by_selected_pks = True

    def limit_to(self, person: Person | None) -> None:
        self.person = person
        # The result of a query has no primary key, so GROUP BY has to name all its columns.
        connection.features.allows_group_by_selected_pks = person is None

    def _execute(self, execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
        if self.person and not self.is_lifted and not self._is_writing(sql):
            sql = restrict_sql(sql, self.person)
        return execute(sql, params, many, context)

    def _is_writing(self, sql: str) -> bool:
        """Whether the statement or its transaction locks or writes. `_writing` remembers such a transaction."""
        transaction = next(iter(connection.atomic_blocks[self._depth :]), None)
        is_writing = bool(_WRITE.search(sql)) or (transaction is not None and transaction is self._writing)
        self._writing = transaction if is_writing else None
        return is_writing


def restrict_sql(sql: str, person: Person) -> str:
    """Return the query with each table replaced by the rows that this user sees."""
    rows = tables.build_visible_row_queries()
    used_tables = sorted(rows.keys() & _TABLE.findall(sql))
    if not used_tables:
        return sql
    definitions = ", ".join([tables.SETS, *(f"{table} AS NOT MATERIALIZED ({rows[table]})" for table in used_tables)])
    definitions = definitions.format(person=int(person.pk))
    if start := _WITH.match(sql):
        return f"{start[0]}{definitions}, {sql[start.end() :]}"
    return f"WITH {definitions} {sql}"


def is_visible(row: Model, person: Person) -> bool:
    """Whether a request of this user would find the row."""
    if not person.is_restricted:
        return True
    sql = f"SELECT 1 FROM {row._meta.db_table} WHERE id = %s"  # noqa: S608 - the name of a table
    with lift_limits(), connection.cursor() as cursor:
        cursor.execute(restrict_sql(sql, person), [row.pk])
        return cursor.fetchone() is not None


def admit(person: Person) -> None:
    """Limit the rest of the request to what this user may see."""
    scope = _current.get()
    assert scope is not None, "Users are admitted within a request."
    scope.limit_to(person if person.is_restricted else None)


def get_restricted_user() -> Person | None:
    """Return the user of this request if they see only their own teams' integrations."""
    scope = _current.get()
    return scope.person if scope else None


def build_cache_key(name: str) -> str:
    """Return the key for caching the result of a query, so that no user receives what was read for another."""
    person = get_restricted_user()
    return f"{name}:for:{person.pk}" if person else name


@contextmanager
def lift_limits() -> Iterator[None]:
    """Read all rows. The caller makes sure that nothing foreign reaches the user."""
    scope = _current.get() or Scope()
    was_lifted, scope.is_lifted = scope.is_lifted, True
    try:
        yield
    finally:
        scope.is_lifted = was_lifted
