"""Runs actions at the same time."""

import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

import pytest
from django.db import connection

from registry.models import (
    Person,
    Review,
)
from registry.review import reviews
from registry.support.errors import DomainError

THREADS = 3
Action = Callable[[], object]


@dataclass
class Race:
    """Runs two actions at the same time, repeatedly, on two connections that stay open."""

    pool: ThreadPoolExecutor
    barrier: threading.Barrier = field(default_factory=lambda: threading.Barrier(2, timeout=30))

    def __call__(
        self, first_action: Action, second_action: Action, *, late_seconds: float = 0
    ) -> tuple[object, object]:
        """Return the result of each action, or the DomainError that refused it. Other exceptions fail the test.

        `late_seconds` is the delay of the second action. If it is negative, the first one is delayed.
        """
        first = self.pool.submit(self._run, first_action, max(0, -late_seconds))
        second = self.pool.submit(self._run, second_action, max(0, late_seconds))
        return first.result(timeout=60), second.result(timeout=60)

    def run_all(self, *actions: Action) -> list[object]:
        """Run several actions at the same time, at most as many as the pool has threads."""
        barrier = threading.Barrier(len(actions), timeout=30)
        return [
            future.result(timeout=60) for future in [self.pool.submit(self._start, act, barrier) for act in actions]
        ]

    def _start(self, act: Action, barrier: threading.Barrier) -> object:
        barrier.wait()
        try:
            return act()
        except DomainError as error:
            return error

    def _run(self, act: Action, late_seconds: float) -> object:
        self.barrier.wait()
        time.sleep(late_seconds)
        try:
            return act()
        except DomainError as error:
            return error


@pytest.fixture
def race(transactional_db: None) -> Iterator[Race]:
    with ThreadPoolExecutor(max_workers=THREADS) as pool:
        yield Race(pool)
        everybody = threading.Barrier(THREADS, timeout=30)
        for closed in [pool.submit(_close, everybody) for _ in range(THREADS)]:
            closed.result()


def _close(everybody: threading.Barrier) -> None:
    everybody.wait()
    connection.close()


def make_signing(review: Review, role: str, by: Person) -> Action:
    return lambda: reviews.sign(review, role=role, by=by, password=by.username, seen_hash=review.content_hash)


def name_outcomes(outcomes: tuple[object, object]) -> tuple[str, str]:
    first, second = outcomes
    return type(first).__name__, type(second).__name__
