"""What is stored about calls: counts, latency buckets, levels of load, and periods in which calls failed."""

import math
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from itertools import pairwise
from typing import Any, NamedTuple

Buckets = dict[tuple[float, float], float]
"""The calls between two durations in ms. Both limits are stored, because services may change their buckets."""
MIN_EPISODE_PERCENT = 5
EPISODE_GAP_S = 150
MAX_EPISODES = 200


class Episode(NamedTuple):
    """A period in which calls failed, with the error rate and the load at its worst reading."""

    starts_s: float
    ends_s: float
    error_percent: float
    per_minute: float


class Range(NamedTuple):
    """An estimate with the limits between which the true value lies."""

    low: float
    likely: float
    high: float


@dataclass(slots=True)
class Summary:
    """Counts are fractions, because they are rates multiplied by time."""

    calls: float = 0
    failed: float = 0
    buckets: Buckets = field(default_factory=dict)
    seconds_by_load: dict[float, float] = field(default_factory=dict)
    """How long each level of calls per minute lasted. Times without calls are left out."""
    episodes: list[Episode] = field(default_factory=list)
    instance_peak_per_minute: float = 0
    """0 if the source doesn't tell instances apart."""

    @classmethod
    def from_json(cls, stored: Mapping[str, Any]) -> "Summary":
        buckets = {(low, math.inf if high is None else high): calls for low, high, calls in stored["buckets"]}
        episodes = [Episode(*episode) for episode in stored["episodes"]]
        return cls(stored["calls"], stored["failed"], buckets, dict(stored["loads"]), episodes, stored["instance_peak"])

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
            "episodes": [list(episode) for episode in self.episodes],
        }

    def add_reading(
        self, calls_per_s: float, failed_per_s: float, rates: Buckets, *, seconds: float, at_s: float
    ) -> None:
        """Add rates that lasted for `seconds`, until the Unix time `at_s`."""
        per_minute = float(f"{60 * calls_per_s:.2g}")
        error_percent = round(100 * failed_per_s / calls_per_s, 1)
        self.add(
            Summary(
                calls_per_s * seconds,
                failed_per_s * seconds,
                {limits: rate * seconds for limits, rate in rates.items()},
                {per_minute: seconds},
            )
        )
        if error_percent >= MIN_EPISODE_PERCENT:
            self._add_episodes([Episode(round(at_s - seconds), round(at_s), error_percent, per_minute)])

    def note_busiest_instance(self, calls_per_s: float) -> None:
        self.instance_peak_per_minute = max(self.instance_peak_per_minute, float(f"{60 * calls_per_s:.2g}"))

    def add(self, other: "Summary") -> None:
        """Add the calls of another period."""
        self.calls += other.calls
        self.failed += other.failed
        self.instance_peak_per_minute = max(self.instance_peak_per_minute, other.instance_peak_per_minute)
        for limits, calls in other.buckets.items():
            self.buckets[limits] = self.buckets.get(limits, 0) + calls
        for load, seconds in other.seconds_by_load.items():
            self.seconds_by_load[load] = self.seconds_by_load.get(load, 0) + seconds
        if other.episodes:
            self._add_episodes(other.episodes)

    def _add_episodes(self, episodes: Iterable[Episode]) -> None:
        merged: list[Episode] = []
        for episode in sorted([*self.episodes, *episodes]):
            if merged and episode.starts_s - merged[-1].ends_s <= EPISODE_GAP_S:
                last = merged[-1]
                worst = max(last, episode, key=lambda candidate: candidate.error_percent)
                merged[-1] = worst._replace(starts_s=last.starts_s, ends_s=max(last.ends_s, episode.ends_s))
            else:
                merged.append(episode)
        self.episodes = merged[-MAX_EPISODES:]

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
        """Return the share of calls that took longer. Needs buckets. Calls are assumed to be even within a bucket."""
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
        for low, high in pairwise(edges):
            if high == math.inf:
                return Range(low, low, high)
            after = self.estimate_share_slower(high).likely
            if after <= 0.01:
                before = self.estimate_share_slower(low).likely
                return Range(low, low + (high - low) * (before - 0.01) / (before - after), high)
        return None

    def count_in_buckets(self, limits_ms: Iterable[float]) -> list[int]:
        """Return the calls in buckets with these upper limits, and those beyond the last."""
        total = self.timed_calls
        faster = [round(total * (1 - self._share_known_slower(limit))) for limit in limits_ms]
        return [upper - lower for lower, upper in pairwise([0, *faster, round(total)])]

    def _share_known_slower(self, limit_ms: float) -> float:
        return self.estimate_share_slower(limit_ms).likely if self.timed_calls else 0


def combine_simultaneous(summaries: list[Summary]) -> Summary:
    """Add up calls that ran side by side under different names, such as two host names of one provider.

    Whether their peaks coincided isn't stored, so the load and the failures in time are those of the busiest name.
    """
    busiest = max(summaries, key=lambda summary: summary.calls)
    if len(summaries) == 1:
        return busiest
    total = Summary()
    for summary in summaries:
        total.add(summary)
    total.seconds_by_load = busiest.seconds_by_load
    total.episodes = busiest.episodes
    return total
