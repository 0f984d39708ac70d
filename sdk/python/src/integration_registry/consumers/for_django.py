"""Django's outermost `atomic` block."""

from collections.abc import Callable
from typing import Any

from django.db import DEFAULT_DB_ALIAS, connections, transaction
from django.db import connection as default_connection

from .. import drivers
from ..claims import Claim
from ..drivers import Statement
from .transactions import Transaction, is_query

_MARKED = (
    "the handler marked the transaction for rollback, or caught a database error: "
    "put transaction.atomic() around what may fail, or let the error through"
)


class DjangoTransaction(Transaction):
    def __init__(self, connection: Any) -> None:
        self._connection = connections[DEFAULT_DB_ALIAS if connection is default_connection else connection.alias]
        self._block: transaction.Atomic | None = None
        self._driver_connection: Any = None
        self._has_committed = self._was_interrupted = False

    def require_idle(self) -> None:
        """An open block is left to `durable`, which refuses all but those of Django's TestCase."""
        if self._connection.in_atomic_block:
            return
        # Outside a request, nothing else replaces a broken connection.
        if getattr(self._connection.connection, "closed", False):
            self._connection.close()
        if not self._connection.get_autocommit():
            raise RuntimeError("autocommit is off on this connection, so atomic() would not commit")
        drivers.require_idle(self._connection.connection)

    def begin(self) -> None:
        block = transaction.atomic(using=self._connection.alias, durable=True)
        try:
            block.__enter__()
        except RuntimeError as error:
            raise RuntimeError(drivers.ALREADY_OPEN) from error
        self._block = block
        self._driver_connection = self._connection.connection
        self._connection.on_commit(self._note_commit)
        self._cursor = self._connection.cursor()

    def execute(self, statement: Statement) -> None:
        self._cursor.execute(*drivers.adapt(statement, "%s"))
        self.rowcount = len(self._cursor.fetchall()) if is_query(statement) else self._cursor.rowcount

    def run_handler(self, handler: Callable[[], object]) -> object:
        with self._connection.execute_wrapper(self._watch_statement):
            return handler()

    def _watch_statement(self, execute: Callable[..., object], *arguments: object) -> object:
        """Notice a raw ROLLBACK before the driver begins anew. That saves a query for every other message."""
        self._was_interrupted |= drivers.has_ended(self._driver_connection)
        return execute(*arguments)

    def require_intact(self, claim: Claim) -> None:
        if self._connection.get_rollback():
            raise RuntimeError(_MARKED)
        drivers.require_open(self._driver_connection)
        if self._was_interrupted:
            super().require_intact(claim)

    def commit(self) -> None:
        self._leave_block()

    def roll_back(self) -> None:
        if self._block:
            self._connection.set_rollback(True)
            self._leave_block()

    def drop_connection(self) -> None:
        """Django's own `close` would return it to a pool."""
        self._driver_connection.close()

    def has_lost_connection(self, error: BaseException) -> bool:
        return not self._has_committed and bool(getattr(self._driver_connection, "closed", False))

    def has_committed(self, claim: Claim) -> bool:
        return self._has_committed or super().has_committed(claim)

    def _leave_block(self) -> None:
        block, self._block = self._block, None
        assert block
        block.__exit__(None, None, None)

    def _note_commit(self) -> None:
        self._has_committed = True
