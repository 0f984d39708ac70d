"""Limits attempts to guess a password, and reports failed sign-ins."""

import math
from dataclasses import dataclass

from django.db import transaction
from prometheus_client import Counter

from registry.accounts.counters import RateCounter
from registry.audit import events
from registry.design.phrases import format_count
from registry.models import Person
from registry.support.errors import NotAllowed

WINDOW_SECONDS = 15 * 60
FAILURES = Counter("registry_sign_in_failures_total", "Sign-ins that were refused, by reason.", ("reason",))


class TooManyAttempts(NotAllowed):
    """Further attempts are refused for some time."""

    def __init__(self, message: str, wait_seconds: float) -> None:
        self.wait_seconds = max(1, math.ceil(wait_seconds))
        minutes = math.ceil(self.wait_seconds / 60)
        super().__init__(message, f"Wait {format_count(minutes, 'minute')} and try again.")


@dataclass(frozen=True, slots=True)
class Limit:
    """The attempts that are allowed within 15 minutes of the first one."""

    name: str
    max_attempts: int
    message: str = "Too many wrong passwords."

    def count_attempt(self) -> None:
        """Count an attempt, or refuse it. Call this before the check, so that concurrent attempts are counted too."""
        wait_seconds = self._counter.count()
        if wait_seconds is not None:
            raise TooManyAttempts(self.message, wait_seconds)

    def refund_attempt(self) -> None:
        """Don't count the last attempt, because it succeeded."""
        self._counter.uncount()

    def reset(self) -> None:
        self._counter.reset()

    @property
    def _counter(self) -> RateCounter:
        return RateCounter("wrong-passwords", self.name, self.max_attempts, WINDOW_SECONDS)


@transaction.atomic
def record_failure(person: Person | None, reason: str) -> None:
    """Report a failed sign-in. Unknown names aren't stored, because people type passwords into that field."""
    FAILURES.labels(reason).inc()
    subject = f"person/{person}" if person else "unknown person"
    events.record("person.sign_in_failed", by=None, subject=subject, data={"reason": reason})
