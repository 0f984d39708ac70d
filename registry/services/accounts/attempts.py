"""Limits attempts to guess a password, and reports failed sign-ins."""

import hashlib
import logging
import math
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass

from django.core.cache import cache
from django.db import transaction
from prometheus_client import Counter
from redis.exceptions import RedisError

from registry.errors import NotAllowed
from registry.models import Person
from registry.services.audit import events

log = logging.getLogger(__name__)

WINDOW_SECONDS = 15 * 60
FAILURES = Counter("registry_sign_in_failures_total", "Sign-ins that were refused, by reason.", ("reason",))


class TooManyAttempts(NotAllowed):
    """Further attempts are refused for some time."""

    def __init__(self, message: str, wait_seconds: float) -> None:
        self.wait_seconds = max(1, math.ceil(wait_seconds))
        minutes = math.ceil(self.wait_seconds / 60)
        super().__init__(message, f"Wait {minutes} minute{'' if minutes == 1 else 's'} and try again.")


@dataclass(frozen=True, slots=True)
class Limit:
    """The attempts that are allowed within 15 minutes of the first one."""

    name: str
    max_attempts: int
    message: str = "Too many wrong passwords."

    def take(self) -> None:
        """Count an attempt, or refuse it. Call this before the check, so that concurrent attempts are counted too."""
        with _cache_if_available():
            if cache.add(self._key, 0, WINDOW_SECONDS):
                cache.set(f"{self._key}:since", time.time(), WINDOW_SECONDS)
            if cache.incr(self._key) > self.max_attempts:
                since = cache.get(f"{self._key}:since", time.time())
                raise TooManyAttempts(self.message, since + WINDOW_SECONDS - time.time())

    def give_back(self) -> None:
        """Don't count the last attempt, because it succeeded."""
        with _cache_if_available():
            cache.decr(self._key)

    def reset(self) -> None:
        with _cache_if_available():
            cache.delete(self._key)

    @property
    def _key(self) -> str:
        return f"wrong-passwords:{hashlib.sha256(self.name.encode(errors='replace')).hexdigest()}"


@transaction.atomic
def failed(person: Person | None, reason: str) -> None:
    """Report a failed sign-in. Unknown names aren't stored, because people type passwords into that field."""
    FAILURES.labels(reason).inc()
    subject = f"person/{person}" if person else "unknown person"
    events.record("person.sign_in_failed", by=None, subject=subject, data={"reason": reason})


@contextmanager
def _cache_if_available() -> Iterator[None]:
    try:
        # ValueError means that the counter has just expired.
        with suppress(ValueError):
            yield
    except RedisError:
        # Without the cache nobody is locked out, but the password is still checked.
        log.warning("wrong passwords are not counted: the cache does not answer", exc_info=True)
