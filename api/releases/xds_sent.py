"""Counts how often each version was sent to an Envoy. Over REST, Envoy doesn't report that it refused a version, but
requests the same version again.
"""

import hashlib
import logging
import time

from django.core.cache import cache
from redis.exceptions import RedisError

log = logging.getLogger(__name__)

MAX_LOST_RESPONSES = 2
"""How many responses may get lost before a version counts as refused."""
CACHE_SECONDS = 86_400
PAUSE_SECONDS = 60
"""How long to avoid a cache that doesn't respond. Envoy only waits about a second for its settings."""
_paused_until = 0.0


def record_sending(subscription: str, version: str) -> bool:
    """Record that a version is sent. Return whether it was sent so often that Envoy must have refused it."""
    if time.monotonic() < _paused_until:
        return False
    key = _build_key(subscription)
    try:
        last_version, times = cache.get(key, ("", 0))
        times = times + 1 if last_version == version else 1
        cache.set(key, (version, times), CACHE_SECONDS)
    except RedisError:
        _pause()
        return False
    return times > MAX_LOST_RESPONSES


def forget(subscription: str) -> None:
    """Forget the version that was sent, because Envoy uses it."""
    if time.monotonic() < _paused_until:
        return
    try:
        cache.delete(_build_key(subscription))
    except RedisError:
        _pause()


def _pause() -> None:
    global _paused_until
    _paused_until = time.monotonic() + PAUSE_SECONDS
    log.warning("what Envoys refuse is not noticed: the cache does not answer")


def _build_key(subscription: str) -> str:
    return f"xds-sent-{hashlib.sha256(subscription.encode()).hexdigest()}"
