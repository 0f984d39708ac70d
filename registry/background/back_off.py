"""Pauses the calls to a destination that doesn't answer, longer after each failure in a row.

Only background tasks pause. A person who tests a connection always gets a real attempt. The pauses are kept in Valkey:
if they are lost, a destination is only tried earlier.
"""

import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass

from django.core.cache import cache
from redis.exceptions import RedisError

FIRST_PAUSE_S = 5
MAX_PAUSE_S = 60
TRIAL_S = 30
"""After a pause, one task tries the destination. The others wait this long for its result."""
REMEMBERED_S = 3_600
"""How long after its pause a destination's failures still count as in a row."""

_own_trials: ContextVar[set[str] | None] = ContextVar("own_trials", default=None)
"""The destinations that the running task tries after their pause. None outside a task."""


@dataclass(frozen=True, slots=True)
class Pause:
    problem: str
    failure_count: int
    until_s: float


@contextmanager
def enforce() -> Iterator[None]:
    """Make pauses apply inside the block. Outside of one, `find_problem` finds none and failures aren't recorded."""
    token = _own_trials.set(set())
    try:
        yield
    finally:
        _own_trials.reset(token)


def is_enforced() -> bool:
    return _own_trials.get() is not None


def find_problem(destination: str) -> str:
    """Return why the destination is paused, or "" if the caller may try it. The caller then records the result."""
    own_trials = _own_trials.get()
    if own_trials is None:
        return ""
    with suppress(RedisError):
        if pause := _load(destination):
            if time.time() < pause.until_s:
                return pause.problem
            if destination not in own_trials and not cache.add(_build_trial_key(destination), True, TRIAL_S):
                return pause.problem
            own_trials.add(destination)
    return ""


def is_paused(destination: str) -> bool:
    with suppress(RedisError):
        pause = _load(destination)
        return pause is not None and time.time() < pause.until_s
    return False


def record_failure(destination: str, problem: str, *, at_least_s: float = 0) -> None:
    """Pause the destination. `problem` must not contain a secret."""
    if not is_enforced():
        return
    with suppress(RedisError):
        previous = _load(destination)
        failure_count = previous.failure_count + 1 if previous else 1
        pause_s = max(compute_pause_s(failure_count), at_least_s)
        cache.set(_build_key(destination), (problem, failure_count, time.time() + pause_s), pause_s + REMEMBERED_S)
        cache.delete(_build_trial_key(destination))


def forget(destination: str) -> None:
    """End the pause, because the destination has answered or its settings have changed."""
    with suppress(RedisError):
        cache.delete_many([_build_key(destination), _build_trial_key(destination)])


def compute_pause_s(failure_count: int) -> int:
    doublings = min(failure_count - 1, 10)
    return min(FIRST_PAUSE_S << doublings, MAX_PAUSE_S)


def _load(destination: str) -> Pause | None:
    fields = cache.get(_build_key(destination))
    return Pause(*fields) if fields else None


def _build_key(destination: str) -> str:
    return f"back-off:{destination}"


def _build_trial_key(destination: str) -> str:
    return f"back-off-trial:{destination}"
