"""Transactions on a plain connection of psycopg or sqlite3."""

from typing import Any

from .. import drivers
from ..claims import Claim
from ..drivers import Statement
from .transactions import AsyncTransaction, Transaction, is_query


class _Driver:
    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._placeholder = drivers.get_placeholder(connection)
        self._is_autocommit = drivers.has_autocommit(connection)
        self._cursor = connection.cursor()

    def require_idle(self) -> None:
        drivers.require_idle(self._connection)

    def has_lost_connection(self, error: BaseException) -> bool:
        return bool(getattr(self._connection, "closed", False))


class DriverTransaction(_Driver, Transaction):
    def begin(self) -> None:
        if self._is_autocommit:
            self._cursor.execute("BEGIN")

    def execute(self, statement: Statement) -> None:
        self._cursor.execute(*drivers.adapt(statement, self._placeholder))
        self.rowcount = len(self._cursor.fetchall()) if is_query(statement) else self._cursor.rowcount

    def require_intact(self, claim: Claim) -> None:
        drivers.require_open(self._connection)
        super().require_intact(claim)

    def commit(self) -> None:
        drivers.commit(self._connection, self._is_autocommit)

    def roll_back(self) -> None:
        drivers.roll_back(self._connection, self._is_autocommit)


class AsyncDriverTransaction(_Driver, AsyncTransaction):
    async def begin_with(self, claim: Claim) -> None:
        if self._is_autocommit:
            await self._cursor.execute("BEGIN")
        for statement in claim.list_statements(self._cursor):
            await self._execute(statement)

    async def require_intact(self, claim: Claim) -> None:
        drivers.require_open(self._connection)
        await self._execute(claim.build_lookup())
        drivers.require_stored(await self._cursor.fetchone())

    async def commit(self) -> None:
        await self._connection.commit()

    async def roll_back(self) -> None:
        await self._connection.rollback()

    async def run_alone(self, *statements: Statement) -> int:
        self.require_idle()
        async with self._connection.transaction():
            for statement in statements:
                await self._execute(statement)
        return int(self._cursor.rowcount)

    async def _execute(self, statement: Statement) -> None:
        await self._cursor.execute(*drivers.adapt(statement, self._placeholder))
