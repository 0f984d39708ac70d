"""What reports add to the calls of one contract. Pure functions.

Whole calls are timed to the end of the response's body, which not all SDKs report. A process is fresh (`is_fresh`) if
it started so recently that its totals can't have been counted and deleted before.
"""

import math
from collections.abc import Mapping
from datetime import datetime
from itertools import zip_longest
from operator import sub
from typing import Any, NamedTuple

from .reports import LATENCY_BUCKETS_MS, TOTALS, Counters, Growth, WholeCalls, compute_growth, merge_totals

BUCKET_COUNT = len(LATENCY_BUCKETS_MS) + 1
_WHOLE_COUNTS = ("whole_calls", "rescued", "cancelled", "own_timeouts")
"""The stored list "whole" has these, and then the buckets of successes and those of failures."""
_SUCCESSES = slice(len(_WHOLE_COUNTS), len(_WHOLE_COUNTS) + BUCKET_COUNT)


class Addition(NamedTuple):
    """What one report adds."""

    growth: Growth
    whole_growth: list[int]
    """What it adds to `_WHOLE_COUNTS`, and then to the buckets of successes and of failures."""
    whole_calls: WholeCalls | None
    elapsed_s: float
    """The time since the previous report of its process, or since its start."""
    refused: int | None
    not_found: int | None
    declined: int | None
    credential_failures: int

    @property
    def is_empty(self) -> bool:
        if self.refused or self.not_found or self.declined or self.credential_failures:
            return False
        return not (
            any(self.growth) or any(self.whole_growth) or (self.whole_calls and self.whole_calls.longest_open_ms)
        )

    @property
    def slowest_success_ms(self) -> int:
        """An upper bound on the duration of its new successful calls, or 0.

        A process reports its slowest call ever, which may be weeks old. The buckets limit that to the new calls.
        """
        successes = self.whole_growth[_SUCCESSES]
        if self.whole_calls is None or not any(successes):
            return 0
        index = max(index for index, calls in enumerate(successes) if calls)
        # These are the limits of the slowest bucket in use. The last bucket has no upper one, so `high` is 0.
        low, high = (0, *LATENCY_BUCKETS_MS, 0)[index : index + 2]
        reported_ms = self.whole_calls.slowest_success_ms
        return reported_ms if low <= reported_ms <= (high or reported_ms) else high


def advance_totals(
    counters: Counters, before: Mapping[str, Any], now: datetime, elapsed_s: float, *, is_fresh: bool
) -> tuple[dict[str, Any], Addition]:
    """Return the totals to store for a process, and what they add to those `before`."""
    totals = merge_totals(counters, before)
    growth = compute_growth(before, totals, is_fresh=is_fresh)
    for key in ("whole", "refused", "not_found", "declined", "own_timeout_hit_s", "timed_out"):
        if key in before:
            totals[key] = before[key]
    refused = _advance_answers("refused", counters, before, totals, is_fresh=is_fresh)
    not_found = _advance_answers("not_found", counters, before, totals, is_fresh=is_fresh)
    declined = _advance_answers("declined", counters, before, totals, is_fresh=is_fresh)
    credential_failures = totals.get("credential_failures", 0) - before.get("credential_failures", 0)
    whole_calls = counters.whole_calls
    if whole_calls is None or "has_impossible_durations" in totals:
        return totals, Addition(growth, [], None, elapsed_s, refused, not_found, declined, credential_failures)
    reported = [
        counters.calls,
        whole_calls.rescued,
        whole_calls.cancelled,
        whole_calls.own_timeouts,
        *whole_calls.successes,
        *whole_calls.failures,
    ]
    old = before.get("whole") or ([0] * len(reported) if is_fresh or not before else reported)
    totals["whole"] = list(map(max, reported, old, strict=False))
    whole_growth = list(map(sub, totals["whole"], old, strict=False))
    if whole_calls.own_timeout_ms:
        totals["own_timeout_ms"] = whole_calls.own_timeout_ms
    addition = Addition(growth, whole_growth, whole_calls, elapsed_s, refused, not_found, declined, credential_failures)
    _note_timeouts(totals, addition, int(now.timestamp()))
    return totals, addition


def _advance_answers(
    name: str, counters: Counters, before: Mapping[str, Any], totals: dict[str, Any], *, is_fresh: bool
) -> int | None:
    """Store an optional count of answers in `totals`, and return its growth. None if the SDK doesn't report it."""
    reported: int | None = getattr(counters, name)
    if reported is None:
        return None
    earlier: int = before.get(name, 0 if is_fresh or not before else reported)
    totals[name] = total = max(earlier, min(reported, counters.calls))
    return total - earlier


def _note_timeouts(totals: dict[str, Any], addition: Addition, now_s: int) -> None:
    """Record in `totals` whether timeouts caused the latest failures. This stays until a report has new failures."""
    _, failures, retries, _, timeouts = addition.growth[:5]
    failures = max(0, failures - addition.credential_failures)
    own_timeouts = addition.whole_growth[_WHOLE_COUNTS.index("own_timeouts")]
    if failures:
        totals.pop("own_timeout_hit_s", None)
        totals.pop("timed_out", None)
    # The timeout in the service's own code ended at least half of the failed calls.
    if own_timeouts and 2 * own_timeouts >= failures:
        totals["own_timeout_hit_s"] = now_s
    used_buckets = [index for index, calls in enumerate(addition.whole_growth[_SUCCESSES.stop :]) if calls]
    if timeouts and failures and used_buckets:
        totals["timed_out"] = {
            "at_s": now_s,
            "shortest_ms": (0, *LATENCY_BUCKETS_MS)[used_buckets[0]],
            "longest_ms": (*LATENCY_BUCKETS_MS, None)[used_buckets[-1]],
            "were_retried": retries > 0,
            "repeatedly": 2 * timeouts >= 3 * failures,
        }


def add_counters(additions: list[Addition]) -> dict[str, Any]:
    """Add up the counts of calls and attempts, and their latency."""
    sums = _add_lists([addition.growth for addition in additions])
    return {
        "refused": _add_counted([addition.refused for addition in additions]),
        "not_found": _add_counted([addition.not_found for addition in additions]),
        "declined": _add_counted([addition.declined for addition in additions]),
        "credential_failures": sum(addition.credential_failures for addition in additions),
        **dict(zip(TOTALS, sums, strict=False)),
        "latency": sums[len(TOTALS) :],
    }


def build_row(additions: list[Addition], interval_s: int) -> dict[str, Any]:
    """Add up the reports of one contract, under the names of `totals.COLUMNS`."""
    whole_sums = _add_lists([[0] * len(_WHOLE_COUNTS), *(addition.whole_growth for addition in additions)])
    whole_calls = [addition.whole_calls for addition in additions if addition.whole_calls]
    older = [addition.growth[len(TOTALS) :] for addition in additions if addition.whole_calls is None]
    return {
        **add_counters(additions),
        **dict(zip(_WHOLE_COUNTS, whole_sums, strict=False)),
        "older_latency": _add_lists(older),
        "success_latency": whole_sums[_SUCCESSES],
        "failure_latency": whole_sums[_SUCCESSES.stop :],
        "slowest_success_ms": max(addition.slowest_success_ms for addition in additions),
        "longest_open_ms": max((counts.longest_open_ms for counts in whole_calls), default=0),
        "own_timeout_ms": min(filter(None, (counts.own_timeout_ms for counts in whole_calls)), default=None),
        "recent": math.ceil(sum(_count_recent_attempts(addition, interval_s) for addition in additions)),
        "minutes": max(1, *(int(addition.elapsed_s // 60) for addition in additions)),
    }


def _count_recent_attempts(addition: Addition, interval_s: int) -> float:
    """Count a report's attempts. A delayed one covers minutes, and is scaled down so it doesn't look like a burst."""
    calls, _, retries = addition.growth[:3]
    share = min(interval_s, 60) / addition.elapsed_s if addition.elapsed_s > 60 else 1
    return share * max(0, calls + retries - addition.credential_failures)


def _add_counted(counts: list[int | None]) -> int | None:
    counted = [count for count in counts if count is not None]
    return sum(counted) if counted else None


def _add_lists(lists: list[list[int]]) -> list[int]:
    return list(map(sum, zip_longest(*lists, fillvalue=0)))
