"""Limits for database queries. They notice a query for each row, and survive one more query in the layout."""

from collections import defaultdict
from collections.abc import Callable
from typing import Any

from django.db import connection


class QueryLimit:
    """Fails a block that runs more than `at_most` queries, or one statement for more than `lookups` different values.

    When it is used again, it also fails a block that runs more queries than the first one:

        limit = QueryLimit(15)
        for count in (1, 20):
            create_orders(count)
            with limit:
                client.get("/orders/")
    """

    def __init__(self, at_most: int, *, lookups: int = 2) -> None:
        self.at_most = at_most
        self.lookups = lookups
        self.first_count: int | None = None
        self.statements: list[str] = []
        self.parameters: dict[str, set[str]] = defaultdict(set)

    def __enter__(self) -> list[str]:
        """Return the list that collects the block's statements, without their parameters."""
        self.statements = []
        self.parameters.clear()
        connection.execute_wrappers.append(self._record)
        return self.statements

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        connection.execute_wrappers.remove(self._record)
        if error_type is None:
            self._check()

    def _record(self, execute: Callable[..., Any], sql: str, parameters: Any, *arguments: Any) -> Any:
        self.statements.append(str(sql))
        self.parameters[str(sql)].add(repr(parameters))
        return execute(sql, parameters, *arguments)

    def _check(self) -> None:
        count, listing = len(self.statements), "\n".join(self.statements)
        if self.first_count is None:
            self.first_count = count
        assert count <= self.at_most, f"{count} queries, but the limit is {self.at_most}:\n{listing}"
        assert count <= self.first_count, f"The queries grew from {self.first_count} to {count}:\n{listing}"
        for statement, values in self.parameters.items():
            assert len(values) <= self.lookups, f"This statement ran for {len(values)} values:\n{statement}"
