"""What instances report, and how much their totals have grown since their last report. Pure functions."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from typing import Any, Literal

BreakerState = Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
MAX_INTEGRATIONS = 200
MAX_CONTRACTS = 50
"""The maximum number of contracts per integration."""
MAX_CONTRACT_NAME_LENGTH = 100
MAX_REASON_LENGTH = 500
COUNTERS = ("calls", "failures", "retries", "rejected", "timeouts")
ATTEMPT_COUNTERS = {"attempts": "calls", "failed_attempts": "failures"}
"""The counters of attempts, each with the counter of calls that stands in for it if a report has none."""
TOTALS = (*COUNTERS, *ATTEMPT_COUNTERS)
LATENCY_BUCKETS_MS = (5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000)
"""The upper limits of the buckets in which SDKs count the duration of calls."""


@dataclass(frozen=True, slots=True)
class Refusal:
    """A release that an instance refused to apply."""

    release: int
    reason: str


@dataclass(frozen=True, slots=True)
class Breaker:
    """The state of a circuit breaker."""

    state: BreakerState
    since: datetime


@dataclass(frozen=True, slots=True)
class Counters:
    """Totals since the start of the instance."""

    calls: int = 0
    failures: int = 0
    retries: int = 0
    rejected: int = 0
    timeouts: int = 0
    latency: tuple[int, ...] = ()
    """The number of calls in each bucket of LATENCY_BUCKETS_MS, the number of slower calls, and the sum in
    milliseconds. Empty if the SDK doesn't report it.
    """
    attempts: int = 0
    failed_attempts: int = 0
    """Both are 0 if the SDK doesn't report them."""


@dataclass(frozen=True, slots=True)
class ShareRequest:
    """The shared limits of one contract as an instance knows them, and its use of them since it started."""

    calls_per_minute: int | None = None
    daily_quota: int | None = None
    demand: int = 0
    sent: int = 0
    share_ppm: int | None = None
    is_last: bool = False


@dataclass(frozen=True, slots=True)
class IntegrationReport:
    """What an instance reports about one integration."""

    release: int | None = None
    content_hash: str = ""
    applied_at: datetime | None = None
    refused: Refusal | None = None
    breakers: Mapping[str, Breaker] = field(default_factory=dict)
    counters: Mapping[str, Counters] = field(default_factory=dict)
    shares: Mapping[str, ShareRequest] = field(default_factory=dict)

    @property
    def contract_names(self) -> set[str]:
        return {*self.breakers, *self.counters, *self.shares}


@dataclass(frozen=True, slots=True)
class Report:
    """A valid report. The system, the environment and the integrations are named by their slugs."""

    system: str
    environment: str
    instance: str
    sdk: str
    features: frozenset[str]
    started_at: datetime
    integrations: Mapping[str, IntegrationReport]


@dataclass(frozen=True, slots=True)
class Growth:
    """What a report adds to the totals of a contract."""

    counts: list[int]
    """In the order of TOTALS."""
    latency: list[int]
    """Like `Counters.latency`. Empty if unknown."""


def shorten_reason(reason: str) -> str:
    """Return the reason of a refusal as it is stored."""
    return " ".join(reason.split())[:MAX_REASON_LENGTH].strip()


def complete_counters(counters: Counters, previous: Mapping[str, Any]) -> Counters:
    """Fill in the optional counters.

    SDKs leave them out of their first report and of the one after an error. If the previous totals were forgotten
    then, the next report would add them again.
    """
    return replace(
        counters,
        attempts=max(counters.attempts, counters.calls, previous.get("attempts", 0)),
        failed_attempts=max(counters.failed_attempts, counters.failures, previous.get("failed_attempts", 0)),
        latency=counters.latency or tuple(previous.get("latency", ())),
    )


def dump_counters(counters: Counters) -> dict[str, Any]:
    fields: dict[str, Any] = {key: getattr(counters, key) for key in TOTALS}
    return fields | ({"latency": counters.latency} if counters.latency else {})


def compute_growth(
    before: Mapping[str, Any] | None, current: Mapping[str, Counters], *, is_fresh: bool
) -> Iterator[tuple[str, Growth]]:
    """Yield the increase of each total. After a restart, or if the earlier total is unknown, counting starts with this
    report.
    """
    for contract, counters in current.items():
        counts = [getattr(counters, key) for key in TOTALS]
        latency = list(counters.latency)
        if before is not None and contract in before:
            old_counts = [_read_total(before[contract], key) for key in TOTALS]
            old_latency = before[contract].get("latency") or ([0] * len(latency) if is_fresh else latency)
        elif is_fresh or before is not None:
            old_counts, old_latency = [0] * len(TOTALS), [0] * len(latency)
        else:
            continue
        growth = Growth(_subtract_totals(counts, old_counts), _subtract_totals(latency, old_latency) if latency else [])
        if any(growth.counts) or any(growth.latency):
            yield contract, growth


def _read_total(stored: Mapping[str, Any], key: str) -> int:
    """Return a total of a stored report. One from before an upgrade has no attempts."""
    fallback = ATTEMPT_COUNTERS.get(key, key)
    return int(stored.get(key, stored.get(fallback, 0)))


def _subtract_totals(current: list[int], before: list[int]) -> list[int]:
    return [max(0, total - earlier) for total, earlier in zip(current, before, strict=True)]
