"""What is stored about calls: counts, latency buckets, and levels of load."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from itertools import pairwise
from typing import Any, NamedTuple

NEAR_TIMEOUT = 0.8
"""A call that waited for this share of a timeout is taken to have hit it."""
MAX_UNKNOWN_SHARE = 0.01
Buckets = dict[tuple[float, float], float]
"""The calls between two durations in ms. Both limits are stored, because services may change their buckets."""


class Range(NamedTuple):
    """An estimate with the limits between which the true value lies."""

    low: float
    likely: float
    high: float


@dataclass(slots=True)
class Summary:
    """The calls of one pair in a period.

    Counts are fractions, because they are rates multiplied by time.
    """

    calls: float = 0
    failed: float = 0
    buckets: Buckets = field(default_factory=dict)
    seconds_by_load: dict[float, float] = field(default_factory=dict)
    """How long each level of calls per minute lasted. Times without calls are left out."""
    instance_peak_per_minute: float = 0
    """0 if the source doesn't tell instances apart."""
    refused: float = 0
    cut_off: float = 0
    """The calls that the provider refused as too many, and those that hit the client's timeout."""
    unknown: float = 0
    """The calls whose outcome no known label states."""
    waits: dict[float, float] = field(default_factory=dict)
    """The other calls without an answer, by how many ms they took on average."""

    @classmethod
    def from_json(cls, stored: Mapping[str, Any]) -> Summary:
        buckets = {(low, math.inf if high is None else high): calls for low, high, calls in stored["buckets"]}
        parts = (
            stored.get("refused", 0),
            stored.get("cut_off", 0),
            stored.get("unknown", 0),
            dict(stored.get("waits", ())),
        )
        return cls(stored["calls"], stored["failed"], buckets, dict(stored["loads"]), stored["instance_peak"], *parts)

    def to_json(self) -> dict[str, Any]:
        return {
            "calls": round(self.calls, 3),
            "failed": round(self.failed, 3),
            "buckets": [
                [low, None if high == math.inf else high, round(calls, 3)]
                for (low, high), calls in sorted(self.buckets.items())
            ],
            "loads": [[load, round(seconds, 1)] for load, seconds in sorted(self.seconds_by_load.items())],
            "instance_peak": self.instance_peak_per_minute,
            "refused": round(self.refused, 3),
            "cut_off": round(self.cut_off, 3),
            "unknown": round(self.unknown, 3),
            "waits": [[wait_ms, round(calls, 3)] for wait_ms, calls in sorted(self.waits.items())],
        }

    def add(self, other: Summary) -> None:
        """Add the calls of another period."""
        self.calls += other.calls
        self.failed += other.failed
        self.refused += other.refused
        self.cut_off += other.cut_off
        self.unknown += other.unknown
        for wait_ms, calls in other.waits.items():
            self.waits[wait_ms] = self.waits.get(wait_ms, 0) + calls
        self.instance_peak_per_minute = max(self.instance_peak_per_minute, other.instance_peak_per_minute)
        for limits, calls in other.buckets.items():
            self.buckets[limits] = self.buckets.get(limits, 0) + calls
        for load, seconds in other.seconds_by_load.items():
            self.seconds_by_load[load] = self.seconds_by_load.get(load, 0) + seconds

    def apply_timeout(self, timeout_ms: int | None) -> Summary:
        """Count the calls that went unanswered for this long as cut off. Many clients have no label for that."""
        if not timeout_ms or not self.waits:
            return self
        shorter = {wait_ms: calls for wait_ms, calls in self.waits.items() if wait_ms < NEAR_TIMEOUT * timeout_ms}
        return replace(self, cut_off=self.cut_off + sum(self.waits.values()) - sum(shorter.values()), waits=shorter)

    @property
    def are_outcomes_known(self) -> bool:
        return self.unknown <= MAX_UNKNOWN_SHARE * self.calls

    @property
    def error_percent(self) -> float:
        return 100 * self.failed / self.calls if self.calls else 0

    @property
    def active_seconds(self) -> float:
        return sum(self.seconds_by_load.values())

    @property
    def timed_calls(self) -> float:
        """The calls whose duration is known."""
        return sum(self.buckets.values())

    @property
    def peak_per_minute(self) -> float:
        return max(self.seconds_by_load, default=0)

    @property
    def usual_per_minute(self) -> float:
        """The load that is reached in the busiest quarter of the time with calls."""
        remaining_s = self.active_seconds / 4
        for load, seconds in sorted(self.seconds_by_load.items(), reverse=True):
            remaining_s -= seconds
            if remaining_s <= 0:
                return load
        return 0

    def estimate_share_slower(self, limit_ms: float) -> Range:
        """Return the share of calls that took longer. Needs buckets, and assumes an even distribution within each."""
        certain = likely = possible = 0.0
        for (low, high), calls in self.buckets.items():
            if low >= limit_ms:
                certain += calls
            elif high > limit_ms:
                possible += calls
                likely += calls / 2 if high == math.inf else calls * (high - limit_ms) / (high - low)
        total = self.timed_calls
        return Range(certain / total, (certain + likely) / total, (certain + possible) / total)

    def estimate_p99_ms(self) -> Range | None:
        """Return the 99th percentile, and its bucket. The upper limit is infinite beyond the last bucket."""
        if not self.timed_calls:
            return None
        edges = sorted({edge for limits in self.buckets for edge in limits})
        after = 0.0
        for high, low in pairwise(reversed(edges)):
            before = self.estimate_share_slower(low).likely
            if before > 0.01:
                if high == math.inf:
                    return Range(low, low, high)
                return Range(low, low + (high - low) * (before - 0.01) / (before - after), high)
            after = before
        return None

    def count_in_buckets(self, limits_ms: Iterable[float]) -> list[int]:
        """Return the calls in buckets with these upper limits, and those beyond the last."""
        total = self.timed_calls
        faster = [round(self._count_faster(limit)) for limit in limits_ms]
        return [upper - lower for lower, upper in pairwise([0, *faster, round(total)])]

    def _count_faster(self, limit_ms: float) -> float:
        faster = 0.0
        for (low, high), calls in self.buckets.items():
            if high <= limit_ms:
                faster += calls
            elif low < limit_ms:
                faster += calls / 2 if high == math.inf else calls * (limit_ms - low) / (high - low)
        return faster


def combine_simultaneous(summaries: list[Summary], *, are_concurrent: bool) -> Summary:
    """Add up the calls under different names or protocols, such as two host names of one provider.

    Whether their peaks coincided isn't stored, so the load is that of the busiest name. It is scaled up to all calls
    if the names ran side by side, and didn't replace each other.
    """
    busiest = max(summaries, key=lambda summary: summary.calls)
    if len(summaries) == 1:
        return busiest
    total = Summary()
    for summary in summaries:
        total.add(summary)
    factor = total.calls / busiest.calls if busiest.calls and are_concurrent else 1
    total.seconds_by_load = {load * factor: seconds for load, seconds in busiest.seconds_by_load.items()}
    return total
