"""Counts attempts or requests in the cache, within a window that begins with the first one."""

import hashlib
import logging
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from django.core.cache import cache
from redis.exceptions import RedisError

log = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class RateCounter:
    """The counter of one caller. While the cache is down, nothing is counted and nobody is locked out."""

    kind: str
    caller: str
    limit: int
    window_seconds: int

    def count(self) -> float | None:
        """Count one more. Above the limit, return the seconds until the window ends."""
        with self._ignore_cache_failures():
            if self._increment() > self.limit:
                started_at: float = cache.get(f"{self._key}:since", time.time())
                return started_at + self.window_seconds - time.time()
        return None

    def uncount(self) -> None:
        with self._ignore_cache_failures():
            cache.decr(self._key)

    def reset(self) -> None:
        with self._ignore_cache_failures():
            cache.delete(self._key)

    def _increment(self) -> int:
        try:
            count = cache.incr(self._key)
        except ValueError:
            cache.add(self._key, 0, self.window_seconds)
            count = cache.incr(self._key)
        if count == 1:
            # A counter that expires during `incr` comes back without an end.
            cache.touch(self._key, self.window_seconds)
            cache.set(f"{self._key}:since", time.time(), self.window_seconds)
        return count

    @property
    def _key(self) -> str:
        return f"{self.kind}:{hashlib.sha256(self.caller.encode(errors='replace')).hexdigest()}"

    @contextmanager
    def _ignore_cache_failures(self) -> Iterator[None]:
        try:
            # ValueError means that the counter has just expired.
            with suppress(ValueError):
                yield
        except RedisError as error:
            log.warning("%s are not counted: the cache does not answer (%s)", self.kind.replace("-", " "), error)
