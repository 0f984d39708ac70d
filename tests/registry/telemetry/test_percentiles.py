"""The durations themselves judge what is said from their buckets."""

import math
import random
from bisect import bisect_left

import pytest

from registry.delivery.reports import LATENCY_BUCKETS_MS
from registry.telemetry.percentiles import estimate_percentile


@pytest.mark.parametrize("percent", [50, 99])
def test_the_range_holds_the_percentile_and_no_estimate_passes_the_slowest_call(percent):
    chance = random.Random(percent)
    for _ in range(300):
        usual_ms, timeout_ms = 10 ** chance.uniform(0, 5), chance.choice((1_500, 5_001, 11_000, 90_000))
        count = chance.choice((1, 3, 150))
        durations = sorted(min(math.ceil(usual_ms * chance.lognormvariate(0, 1)), timeout_ms) for _ in range(count))
        buckets = [0] * (len(LATENCY_BUCKETS_MS) + 1)
        for ms in durations:
            buckets[bisect_left(LATENCY_BUCKETS_MS, ms)] += 1
        for sum_ms, slowest_ms in ((0, math.inf), (sum(durations), math.inf), (sum(durations), durations[-1])):
            estimate = estimate_percentile(LATENCY_BUCKETS_MS, buckets, percent, sum_ms, slowest_ms)
            assert estimate
            assert estimate.low <= durations[math.ceil(count * percent / 100) - 1] <= estimate.high <= slowest_ms
            assert estimate.low <= estimate.likely <= min(durations[-1], estimate.high)
