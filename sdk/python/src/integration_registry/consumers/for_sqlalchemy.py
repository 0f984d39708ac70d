"""The outermost transaction of a SQLAlchemy session."""

from datetime import datetime
from functools import lru_cache
from typing import Any

from sqlalchemy import Connection, DateTime, TextClause, bindparam, event, text
from sqlalchemy.orm import Session

from .. import drivers
from ..claims import Claim
from ..drivers import Statement
from .transactions import AsyncTransaction, Transaction, is_query

_IS_HANDLING = "integration_registry.is_handling"


class SessionTransaction(Transaction):
    def __init__(self, session: Session) -> None:
        self._session = session
        self._was_invalidated = False

    def require_idle(self) -> None:
        bind = self._session.bind
        if self._session.in_transaction() or (isinstance(bind, Connection) and bind.in_transaction()):
            raise RuntimeError(drivers.ALREADY_OPEN)

    def begin(self) -> None:
        self._outermost = self._session.begin()
        self._connection = self._session.connection()
        if _commits_each_statement(self._connection):
            raise RuntimeError("with the isolation level AUTOCOMMIT, a failed handler could not be rolled back")
        self._session.info[_IS_HANDLING] = True

    def execute(self, statement: Statement) -> None:
        sql, parameters = statement
        if self._connection.dialect.paramstyle == "pyformat":
            rows = self._connection.exec_driver_sql(*drivers.adapt(statement, "%s"))  # skips the compiler
        else:
            by_name = {f"p{index}": parameter for index, parameter in enumerate(parameters)}
            rows = self._connection.execute(_build_clause(sql, tuple(map(type, parameters))), by_name)
        self.rowcount = len(rows.all()) if is_query(statement) else rows.rowcount

    def require_intact(self, claim: Claim) -> None:
        if self._session.get_transaction() is not self._outermost or not self._session.is_active:
            raise RuntimeError(drivers.ENDED)
        self._session.flush()
        super().require_intact(claim)

    def commit(self) -> None:
        self._session.info.pop(_IS_HANDLING, None)
        self._session.commit()

    def roll_back(self) -> None:
        if self._session.info.pop(_IS_HANDLING, None):
            self._was_invalidated = self._connection.invalidated  # the handler may have caught that error
        try:
            self._session.rollback()
        finally:
            # After a failed hook, the session stays in a committed transaction, which refuses all further work.
            if remaining := self._session.get_transaction():
                remaining.close()

    def drop_connection(self) -> None:
        self._connection.invalidate()

    def has_lost_connection(self, error: BaseException) -> bool:
        return self._was_invalidated or bool(getattr(error, "connection_invalidated", False))


class AsyncSessionTransaction(AsyncTransaction):
    def __init__(self, session: Any) -> None:
        self._session = session
        self._steps = SessionTransaction(session.sync_session)

    def require_idle(self) -> None:
        self._steps.require_idle()

    async def begin_with(self, claim: Claim) -> None:
        def begin_and_store(_: Session) -> None:
            self._steps.begin()
            self._steps.store(claim)

        await self._session.run_sync(begin_and_store)

    async def require_intact(self, claim: Claim) -> None:
        await self._session.run_sync(lambda _: self._steps.require_intact(claim))

    async def commit(self) -> None:
        await self._session.run_sync(lambda _: self._steps.commit())

    async def roll_back(self) -> None:
        await self._session.run_sync(lambda _: self._steps.roll_back())

    async def drop_connection(self) -> None:
        await self._session.run_sync(lambda _: self._steps.drop_connection())

    async def run_alone(self, *statements: Statement) -> int:
        return int(await self._session.run_sync(lambda _: self._steps.run_alone(*statements)))

    def has_lost_connection(self, error: BaseException) -> bool:
        return self._steps.has_lost_connection(error)


@event.listens_for(Session, "before_commit")
def _refuse_commit_by_handler(session: Session) -> None:
    if session.info.get(_IS_HANDLING) and not session.in_nested_transaction():
        raise RuntimeError("a handler must not commit: call session.flush(), and leave the commit to the SDK")


def _commits_each_statement(connection: Connection) -> bool:
    driver: Any = connection.connection.driver_connection
    if connection.dialect.name == "sqlite":
        return drivers.has_autocommit(driver) and not driver.in_transaction
    return getattr(connection.connection.dbapi_connection, "autocommit", False) is True


@lru_cache
def _build_clause(sql: str, types: tuple[type, ...]) -> TextClause:
    """Times are typed, because asyncpg takes no text for them, and SQLite nothing else."""
    times = []
    for index, parameter_type in enumerate(types):
        sql = sql.replace("?", f":p{index}", 1)
        if issubclass(parameter_type, datetime):
            times.append(bindparam(f"p{index}", type_=DateTime()))
    return text(sql).bindparams(*times)
