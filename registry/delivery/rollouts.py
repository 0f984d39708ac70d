"""Compares the instances that try a new version with the others. Pure functions."""

import hashlib
import math
from dataclasses import dataclass

MIN_CALLS = 20
STANDARD_ERRORS = 3
"""How far beyond chance a difference must be to end a rollout early. It is tested every few seconds."""


@dataclass(frozen=True, slots=True)
class Calls:
    """The attempts of a group of instances. Errors are those that failed, or that a breaker or a limit rejected."""

    total: int
    errors: int

    @property
    def error_percent(self) -> float:
        return 100 * self.errors / self.total if self.total else 0.0


def hash_instance_name(instance: str) -> str:
    """Return how a release names an instance. All parties read the release, so it doesn't contain host names."""
    return hashlib.sha256(instance.encode()).hexdigest()[:16]


def compute_share(instances: int, percent: int) -> int:
    """Return how many instances get the new version: rounded up, but never all."""
    return max(0, min(math.ceil(instances * percent / 100), instances - 1))


def find_objection(new: Calls, old: Calls, *, tolerance_percent: int, is_over: bool) -> str:
    """Return why the new version must be rolled back, or "". When the time is over, doubt counts against it."""
    is_worse = new.error_percent - old.error_percent > tolerance_percent
    if is_worse and (is_over or _is_beyond_chance(new, old)):
        return (
            f"{new.errors:,} of {new.total:,} calls failed with the new version, "
            f"and {old.errors:,} of {old.total:,} with the previous one."
        )
    if is_over and new.total - new.errors < MIN_CALLS:
        return f"Fewer than {MIN_CALLS} calls succeeded with the new version, which is too few to judge it."
    return ""


def _is_beyond_chance(new: Calls, old: Calls) -> bool:
    """A z-test of two proportions."""
    if min(new.total, old.total) < MIN_CALLS:
        return False
    pooled = (new.errors + old.errors) / (new.total + old.total)
    standard_error = math.sqrt(pooled * (1 - pooled) * (1 / new.total + 1 / old.total))
    return (new.error_percent - old.error_percent) / 100 > STANDARD_ERRORS * standard_error
