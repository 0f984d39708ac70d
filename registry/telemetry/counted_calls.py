"""The calls of a contract in one environment, over all instances, and what a timeout would have done to them."""

import math
from collections.abc import Iterable, Sequence
from dataclasses import asdict, dataclass, field, replace
from typing import Any, Self

from registry.design.phrases import format_count
from registry.design.record.durations import format_ms

from .summary import Buckets
from .wording import format_count_range, format_period

_BUCKET_FIELDS = ("successes", "failed", "mixed")
_SUMMED_FIELDS = ("calls", "failures", "retries", "timeouts", "whole_calls", "rescued", "cancelled", "active_minutes")
_HIGHEST_FIELDS = ("last_s", "period_s", "slowest_success_ms", "longest_open_ms", "busiest_minute", "busiest_day")


@dataclass(frozen=True, slots=True, kw_only=True)
class CountedCalls:
    contract: str = ""
    environment: str
    environment_name: str
    distance: Sequence[int] = ()
    """The environment closest to production has the lowest."""
    system: str = ""
    """If only the team of a system and internal readers may see these calls: that system."""
    is_telemetry: bool = False
    period_s: float
    """The seconds from the first call until now."""
    first_s: float = 0
    last_s: float = 0
    calls: int
    failures: int = 0
    retries: int = 0
    timeouts: int = 0
    """Attempts, not calls."""
    whole_calls: int = 0
    """The calls of clients that time them to the end of the body. The next fields are about those."""
    successes: Buckets = field(default_factory=dict)
    failed: Buckets = field(default_factory=dict)
    slowest_success_ms: int = 0
    longest_open_ms: int = 0
    rescued: int = 0
    """The calls that succeeded after a retry."""
    cancelled: int = 0
    own_timeout_ms: int | None = None
    """The timeout in the service's own code."""
    mixed: Buckets = field(default_factory=dict)
    """The durations from telemetry and from reports without `whole_calls`, which don't tell successes from failures."""
    active_minutes: int = 1
    busiest_minute: int = 0
    busiest_day: int = 0
    """These two count retries too, as limits do."""

    @classmethod
    def from_json(cls, stored: dict[str, Any]) -> Self:
        buckets = {
            name: {(low, high or math.inf): calls for low, high, calls in stored[name]} for name in _BUCKET_FIELDS
        }
        return cls(**{**stored, **buckets})

    def to_json(self) -> dict[str, Any]:
        stored = asdict(self)
        for name in _BUCKET_FIELDS:
            stored[name] = [
                [low, None if high == math.inf else high, calls] for (low, high), calls in stored[name].items()
            ]
        return stored

    @property
    def label(self) -> str:
        return f"{self.environment_name} (telemetry)" if self.is_telemetry else self.environment_name

    @property
    def period(self) -> str:
        if self.is_telemetry:
            return f"{format_period(self.period_s)} of traffic"
        return f"the last {format_period(self.period_s).removeprefix('1 ')}"

    @property
    def span(self) -> str:
        return f"In {self.period} in {self.label}"

    @property
    def mixed_calls(self) -> int:
        return max(self.calls - self.whole_calls, 0)

    @property
    def mixed_failures(self) -> int:
        return min(max(self.failures - int(sum(self.failed.values())), 0), self.mixed_calls)

    @property
    def successful_calls(self) -> int:
        """A call whose body is still open is not among them yet."""
        return int(sum(self.successes.values())) + self.mixed_calls - self.mixed_failures

    @property
    def may_stop_at_headers(self) -> bool:
        return bool(self.mixed_calls) and not self.is_telemetry

    @property
    def slowest_ms(self) -> float:
        """No timed success took longer. Infinite if the highest bucket in use is open."""
        bounds: list[float] = [self.slowest_success_ms]
        bounds += [high for (low, high), calls in self.successes.items() if calls and low > self.slowest_success_ms]
        if self.mixed_calls > self.mixed_failures:
            bounds += [high for (_, high), calls in self.mixed.items() if calls]
        return max(bounds)

    def count_lost(self, limit_ms: int, *, is_whole_call: bool = True, applies_to_all: bool = True) -> tuple[int, int]:
        """Return how many successful calls a timeout would have ended, at least and at most.

        An attempt is never longer than its call, so the calls only give an upper bound for attempts.
        """
        fewest, most = _count_slower(self.successes, limit_ms) if self.slowest_ms > limit_ms else (0, 0)
        if mixed_successes := self.mixed_calls - self.mixed_failures:
            certain, possible = _count_slower(self.mixed, limit_ms)
            untimed = max(self.mixed_calls - math.ceil(sum(self.mixed.values())), 0)
            fewest += min(max(certain - self.mixed_failures, 0), mixed_successes)
            most += min(possible + untimed, mixed_successes)
        return fewest if is_whole_call and applies_to_all else 0, most

    def describe_lost(self, limit_ms: int, *, is_whole_call: bool, applies_to_all: bool = True) -> str:
        if not self.successful_calls:
            return "no call succeeded, so the effect isn't known"
        fewest, most = self.count_lost(limit_ms, is_whole_call=is_whole_call, applies_to_all=applies_to_all)
        calls = f"{format_count_range(fewest, most)} of {format_count(self.successful_calls, 'successful call')}"
        verb = "took" if is_whole_call or not most else "had an attempt that took"
        outcome = ", and would have failed" if is_whole_call and most else ""
        return f"{calls} {verb} longer than {format_ms(limit_ms)}{outcome}"

    def list_doubts(self, limit_ms: float) -> list[str]:
        """Say why a timeout that includes the body may end more calls than the durations show."""
        doubts = []
        if self.may_stop_at_headers:
            calls = format_count(self.mixed_calls, "call")
            doubts.append(f"For {calls}, the client may have stopped timing at the headers, so more may fail.")
        if self.longest_open_ms > max(limit_ms, self.slowest_success_ms):
            doubts.append(f"A response was still being read after {format_ms(self.longest_open_ms)}.")
        return doubts


def add_up(parts: Sequence[CountedCalls]) -> CountedCalls:
    """Add the calls of several days or systems in one environment."""
    fields: dict[str, Any] = {"first_s": min(part.first_s for part in parts)}
    for name in _SUMMED_FIELDS:
        fields[name] = sum(getattr(part, name) for part in parts)
    for name in _HIGHEST_FIELDS:
        fields[name] = max(getattr(part, name) for part in parts)
    for name in _BUCKET_FIELDS:
        fields[name] = add_buckets(getattr(part, name) for part in parts)
    return replace(max(parts, key=lambda part: part.last_s), **fields)


def add_buckets(histograms: Iterable[Buckets]) -> Buckets:
    total: Buckets = {}
    for buckets in histograms:
        for limits, calls in buckets.items():
            total[limits] = total.get(limits, 0) + calls
    return total


def _count_slower(buckets: Buckets, limit_ms: int) -> tuple[int, int]:
    """Return how many calls took longer than the limit, at least and at most."""
    certain = sum(calls for (low, _), calls in buckets.items() if low >= limit_ms)
    possible = sum(calls for (_, high), calls in buckets.items() if high > limit_ms)
    return math.floor(certain), math.ceil(possible)
