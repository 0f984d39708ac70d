"""The steps of an outermost transaction, which each framework takes in its own way."""

from abc import ABC, abstractmethod
from collections.abc import Callable
from contextlib import suppress

import anyio

from ..claims import Claim
from ..drivers import ENDED, Statement

ROLLBACK_S = 5


class Transaction(ABC):
    rowcount = -1
    """How many rows the last statement changed or returned."""

    @abstractmethod
    def require_idle(self) -> None: ...
    @abstractmethod
    def begin(self) -> None: ...
    @abstractmethod
    def execute(self, statement: Statement) -> None: ...
    @abstractmethod
    def commit(self) -> None: ...
    @abstractmethod
    def roll_back(self) -> None: ...
    @abstractmethod
    def has_lost_connection(self, error: BaseException) -> bool: ...

    def store(self, claim: Claim) -> None:
        for statement in claim.list_statements(self):
            self.execute(statement)

    def drop_connection(self) -> None:  # noqa: B027 - a plain connection can only be replaced by its owner
        """Make the framework open a new connection for the next transaction."""

    def run_handler(self, handler: Callable[[], object]) -> object:
        return handler()

    def require_intact(self, claim: Claim) -> None:
        """Check that a commit would store the claim. The handler may have aborted or replaced the transaction."""
        self.execute(claim.build_lookup())
        if not self.rowcount:
            raise RuntimeError(ENDED)

    def has_committed(self, claim: Claim) -> bool:
        return self.run_alone(claim.build_own_lookup()) > 0

    def run_alone(self, *statements: Statement) -> int:
        """Run statements in a transaction of their own, and return the last one's number of rows.

        Queries are rolled back, so no commit hooks run.
        """
        self.require_idle()
        try:
            self.begin()
            for statement in statements:
                self.execute(statement)
            if all(map(is_query, statements)):
                self.roll_back()
            else:
                self.commit()
        except BaseException:
            with suppress(Exception):
                self.roll_back()
            raise
        return self.rowcount


class AsyncTransaction(ABC):
    @abstractmethod
    def require_idle(self) -> None: ...
    @abstractmethod
    async def begin_with(self, claim: Claim) -> None: ...
    @abstractmethod
    async def require_intact(self, claim: Claim) -> None: ...
    @abstractmethod
    async def commit(self) -> None: ...
    @abstractmethod
    async def roll_back(self) -> None: ...
    @abstractmethod
    async def run_alone(self, *statements: Statement) -> int: ...
    @abstractmethod
    def has_lost_connection(self, error: BaseException) -> bool: ...

    async def drop_connection(self) -> None:  # noqa: B027 - a plain connection can only be replaced by its owner
        """Make the framework open a new connection for the next transaction."""

    async def try_to_roll_back(self) -> None:
        """A cancelled scope of anyio would cancel the rollback too, and the claim would stay locked."""
        with suppress(Exception), anyio.move_on_after(ROLLBACK_S, shield=True):
            await self.roll_back()


def is_query(statement: Statement) -> bool:
    return statement[0].startswith("SELECT")
