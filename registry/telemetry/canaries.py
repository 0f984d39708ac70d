"""Compares the calls of the instances that try a new version with those of the others. Pure functions."""

import math

from .current import Reading

MIN_CALLS = 20
STANDARD_ERRORS = 3
"""How far beyond chance a difference must be. It is tested every few seconds."""


def find_objection(new: Reading, old: Reading, *, tolerance_percent: int, is_over: bool) -> str:
    """Return why the new version must be rolled back, or "".

    When the time is over, more failures count against it even if they may be chance. Fewer successes don't, because
    lookups miss by chance.

    `is_over` says whether the rollout's time has ended.
    """
    has_more_failures = new.error_percent - old.error_percent > tolerance_percent
    if has_more_failures and (is_over or _is_beyond_chance(new.failed, new.calls, old.failed, old.calls)):
        return _describe_difference("failed", new.failed, new.calls, old.failed, old.calls)
    has_fewer_successes = old.success_percent - new.success_percent > tolerance_percent
    if has_fewer_successes and _is_beyond_chance(old.succeeded, old.calls, new.succeeded, new.calls):
        return _describe_difference("succeeded", new.succeeded, new.calls, old.succeeded, old.calls)
    if is_over and new.succeeded < MIN_CALLS:
        return f"Fewer than {MIN_CALLS} calls succeeded with the new version, which is too few to judge it."
    return ""


def _describe_difference(verb: str, new_count: int, new_calls: int, old_count: int, old_calls: int) -> str:
    return (
        f"{new_count:,} of {new_calls:,} calls {verb} with the new version, "
        f"and {old_count:,} of {old_calls:,} with the previous one."
    )


def _is_beyond_chance(higher: int, higher_calls: int, lower: int, lower_calls: int) -> bool:
    """A z-test of two proportions."""
    if min(higher_calls, lower_calls) < MIN_CALLS:
        return False
    pooled = (higher + lower) / (higher_calls + lower_calls)
    standard_error = math.sqrt(pooled * (1 - pooled) * (1 / higher_calls + 1 / lower_calls))
    return higher / higher_calls - lower / lower_calls > STANDARD_ERRORS * standard_error
