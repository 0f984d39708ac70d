"""Limits the work of one comparison. It counts steps and not seconds, so that a verdict is the same on each machine."""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar

MAX_STEPS = 1_500_000
"""A step takes a few microseconds."""
TOO_COMPLEX = "The schema has too many combinations"
# The list holds one number, so that it can be changed in place.
_remaining: ContextVar[list[int] | None] = ContextVar("remaining steps", default=None)


class TooComplex(Exception):
    """A schema has more alternatives than are compared, or the comparison has used all its steps."""


@contextmanager
def limit_work(steps: int = 0) -> Iterator[None]:
    token = _remaining.set([steps or MAX_STEPS])
    try:
        yield
    finally:
        _remaining.reset(token)


def spend(steps: int = 1) -> None:
    """Count steps against the current limit, if there is one. Raises TooComplex."""
    if remaining := _remaining.get():
        remaining[0] -= steps
        if remaining[0] < 0:
            raise TooComplex
