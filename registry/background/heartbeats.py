"""Signs of life of the background work, kept in Valkey."""

import logging
import time
from collections.abc import Iterable

from django.core.cache import cache
from redis.exceptions import RedisError

valkey_log = logging.getLogger("valkey")
"""For failures of Valkey. `server.logs` lets one line a minute pass."""

TASKS = "worker-seen"
"""Recorded by a task, so it shows that both beat and a worker run."""
BEAT = "beat-seen"
STARTED_AT = time.time()


def name_queue(queue: str) -> str:
    """Return the heartbeat of the workers that read this queue."""
    return f"queue-seen:{queue}"


def record(*heartbeats: str) -> None:
    try:
        cache.set_many(dict.fromkeys(heartbeats, time.time()), None)
    except RedisError:
        valkey_log.warning("a heartbeat was not recorded: Valkey does not answer")


def record_task() -> None:
    record(TASKS)


def load_ages_s(heartbeats: Iterable[str]) -> dict[str, float]:
    """Return the seconds since each heartbeat that was ever recorded. Raises RedisError."""
    now = time.time()
    return {name: max(0.0, now - float(seen_at)) for name, seen_at in cache.get_many(heartbeats).items()}


def get_uptime_s() -> float:
    return max(0.0, time.time() - STARTED_AT)


def measure_silence_s(*heartbeats: str) -> float:
    """Return the seconds since the oldest of these heartbeats. One that isn't known is as old as this process."""
    try:
        ages_s = load_ages_s(heartbeats)
    except RedisError:
        ages_s = {}
    return max(ages_s.get(heartbeat, get_uptime_s()) for heartbeat in heartbeats)
