"""Opens each page in registries of each size in turn, and measures queries and processor time."""

import statistics
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from django.db import connections
from django.db.backends.base.base import BaseDatabaseWrapper
from django.test import Client, override_settings

from bench.pages import bare, processor_time
from bench.pages.visits import Visit
from registry.models import Person

Databases = dict[int, BaseDatabaseWrapper]
"""The database connections by number of integrations."""
SLOW_MS = 1_000
MIN_TIMES = 3


@dataclass(slots=True)
class Cost:
    """The queries and times of one page at one size."""

    times_ms: list[float] = field(default_factory=list)
    queries: set[int] = field(default_factory=set)
    size: int = 0

    @property
    def median_ms(self) -> float:
        return statistics.median(self.times_ms)


Costs = dict[str, dict[int, Cost]]


@override_settings(ROOT_URLCONF=bare.__name__)
def measure(visits: list[Visit], databases: Databases, *, rounds: int, report: Callable[[str], None]) -> Costs:
    """Open each page once per round at every size, so that other load on the machine affects all sizes alike."""
    costs: Costs = {}
    for number, visit in enumerate(visits, start=1):
        report(f"{number} of {len(visits)}: {visit.name}")
        costs[visit.name] = _measure(visit, databases, rounds)
    return costs


def _measure(visit: Visit, databases: Databases, rounds: int) -> dict[int, Cost]:
    costs = {size: Cost() for size in databases}
    openers = {size: _make_opener(visit, database) for size, database in databases.items()}
    for turn in range(rounds):
        for size, open_page in openers.items():
            cost = costs[size]
            if len(cost.times_ms) < MIN_TIMES or cost.median_ms < SLOW_MS:
                milliseconds, queries, length = open_page()
                # Ignore the first round, in which templates are loaded and queries planned.
                if turn:
                    cost.times_ms.append(milliseconds)
                    cost.queries.add(queries)
                    cost.size = length
    return costs


def _make_opener(visit: Visit, database: BaseDatabaseWrapper) -> Callable[[], tuple[float, int, int]]:
    with use_database(database):
        client = Client()
        if visit.user:
            client.force_login(Person.objects.get(username=visit.user))
        address = visit.address()
    clock = processor_time.make_clock(database)
    headers = {"HX-Request": "true", "HX-Target": visit.part} if visit.part else {}

    def open_page() -> tuple[float, int, int]:
        with use_database(database), count_queries(database) as count:
            started = clock()
            response = client.get(address, headers=headers)
            milliseconds = (clock() - started) * 1_000
        if response.status_code != 200:
            raise RuntimeError(f"{address} answered {response.status_code}")
        return milliseconds, count(), len(response.content)

    return open_page


@contextmanager
def use_database(database: BaseDatabaseWrapper) -> Iterator[None]:
    """Make Django use this database."""
    before = connections["default"]
    connections["default"] = database
    try:
        yield
    finally:
        connections["default"] = before


@contextmanager
def count_queries(database: BaseDatabaseWrapper) -> Iterator[Callable[[], int]]:
    """Count the queries in this block."""
    number = 0

    def count(execute: Callable[..., Any], sql: str, params: Any, many: bool, context: Any) -> Any:
        nonlocal number
        number += 1
        return execute(sql, params, many, context)

    with database.execute_wrapper(count):
        yield lambda: number
