"""The heartbeat of the workers, sent every few seconds."""

import logging
import time

from django.core.cache import cache
from redis.exceptions import RedisError

log = logging.getLogger(__name__)

KEY = "worker-seen"
STARTED_AT = time.time()


def beat() -> None:
    """Record that the worker is running."""
    try:
        cache.set(KEY, time.time(), None)
    except RedisError:
        log.warning("the worker's heartbeat was not recorded: the cache does not answer")


def get_silent_seconds() -> float:
    """Return the seconds since the last heartbeat, or since the start of this process if there is none or the cache
    isn't available.
    """
    try:
        last_beat = float(cache.get(KEY, STARTED_AT))
    except RedisError:
        last_beat = STARTED_AT
    return max(0.0, time.time() - last_beat)
