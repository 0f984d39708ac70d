"""What the buckets of a latency histogram say about a percentile."""

import math
from collections.abc import Sequence
from itertools import accumulate

from .summary import Range


def estimate_percentile(
    limits_ms: Sequence[int], buckets: Sequence[int], percent: int, sum_ms: int = 0, slowest_ms: float = math.inf
) -> Range | None:
    """Return the percentile's bounds, and an estimate that is no longer than a call is known to have taken.

    The last bucket has no limit. `sum_ms` is that of all durations, or 0. No call took longer than `slowest_ms`.
    """
    if not any(buckets):
        return None
    lows, highs = [0, *limits_ms], [*limits_ms, math.inf]
    top = max(index for index, count in enumerate(buckets) if count)
    known_ms: float = lows[top]
    faster_sum_ms = sum(highs[index] * buckets[index] for index in range(top))
    if lows[top] < slowest_ms < highs[top]:
        known_ms = highs[top] = slowest_ms
    elif sum_ms:
        # Even if the other calls were as slow as their buckets allow, this is left for the slowest ones.
        known_ms = max(known_ms, (sum_ms - faster_sum_ms) / buckets[top])
    rank = sum(buckets) * percent / 100
    bucket = next(index for index, count in enumerate(accumulate(buckets)) if count >= rank)
    low, high = lows[bucket], highs[bucket]
    share = (rank - sum(buckets[:bucket])) / buckets[bucket]
    return Range(low=low, likely=min(low + (high - low) * share, known_ms), high=high)
