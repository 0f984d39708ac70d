"""What instances report, and how much their totals have grown since their last report. Pure functions."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from itertools import zip_longest
from typing import Any, Literal, NamedTuple

from registry.design.alerts.signals import LATENCY_BUCKETS_MS as LATENCY_BUCKETS_MS

BreakerState = Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
MAX_CONTRACTS = 50
"""The maximum number of contracts per integration."""
MAX_CONTRACT_NAME_LENGTH = 100
MAX_MESSAGE_COUNTS = 200
MAX_TOPIC_NAME_LENGTH = 300
MAX_REASON_LENGTH = 500
SILENT_RETENTION = timedelta(hours=24)
"""How long instances that stopped reporting remain visible, and their totals are kept."""
COUNTERS = ("calls", "failures", "retries", "rejected", "timeouts")
ATTEMPT_COUNTERS = {"attempts": "calls", "failed_attempts": "failures"}
"""The counters of attempts, each with the counter of calls that stands in for it if a report has none."""
TOTALS = (*COUNTERS, *ATTEMPT_COUNTERS)
Growth = list[int]
"""What a report adds to each of TOTALS, and then to each entry of `Counters.latency` if it has that."""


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
    caller_timeout_ms: int | None = None


@dataclass(frozen=True, slots=True, kw_only=True)
class WholeCalls:
    """Calls over the span that the total timeout limits. `WholeCallsReport` in the API describes the fields."""

    successes: Sequence[int]
    failures: Sequence[int]
    slowest_success_ms: int = 0
    longest_open_ms: int = 0
    rescued: int = 0
    cancelled: int = 0
    own_timeouts: int = 0
    own_timeout_ms: int | None = None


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
    """This and `attempts` are 0 if the SDK doesn't report them."""
    whole_calls: WholeCalls | None = None
    refused: int | None = None
    """Calls answered with 401, 403 or 429. None if the SDK doesn't count them."""
    credential_failures: int | None = None
    """The failures that weren't sent, because the service couldn't get its credentials. None if not reported."""
    not_found: int | None = None
    """Calls answered with 404. None if the SDK doesn't count them."""
    succeeded: int | None = None

    @property
    def declined(self) -> int | None:
        """The calls that no other counter has. None if the SDK doesn't count successes."""
        if self.succeeded is None:
            return None
        return max(0, self.calls - self.succeeded - self.failures - (self.refused or 0) - (self.not_found or 0))

    @property
    def has_impossible_durations(self) -> bool:
        """Whether more calls were timed than made. An SDK may read its counters a moment apart."""
        timed = sum(self.latency[:-1])
        if self.whole_calls:
            timed = max(timed, sum(self.whole_calls.successes) + sum(self.whole_calls.failures))
        return timed > self.calls + self.calls // 50 + 2


@dataclass(frozen=True, slots=True)
class ShareRequest:
    """The shared limits of one contract as an instance knows them, and its use of them since it started."""

    calls_per_minute: int | None = None
    daily_quota: int | None = None
    # `demand` counts the attempts that asked for room. `share_ppm` is its share in parts per million.
    demand: int = 0
    sent: int = 0
    share_ppm: int | None = None
    # Whether the process gives its share back.
    is_last: bool = False
    quota_time_zone: str | None = None


@dataclass(frozen=True, slots=True)
class OwnUrl:
    """Where the calls of a contract go that don't take their URL from the settings."""

    origin: str | None
    # Whether that isn't the signed URL.
    differs: bool


class MessageCounts(NamedTuple):
    processed: int = 0
    duplicates: int = 0
    retried: int = 0
    dead: int = 0


class Postponements(NamedTuple):
    """How often a consumer put a message off without using a try, and for how long it has done nothing else."""

    total: int
    stuck_seconds: int | None
    stuck_on: str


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
    messages: Mapping[tuple[str, str], MessageCounts] = field(default_factory=dict)
    """Totals since the start of the instance, by topic and consumer group."""
    postponements: Mapping[tuple[str, str], Postponements] = field(default_factory=dict)
    own_urls: Mapping[str, OwnUrl] = field(default_factory=dict)

    @property
    def contract_names(self) -> set[str]:
        return {*self.breakers, *self.counters, *self.shares, *self.own_urls}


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
    unserved: Mapping[tuple[str, str], Counters] = field(default_factory=dict)
    """The calls without settings, by the names of integration and contract that the service used."""

    @property
    def process(self) -> str:
        """Several processes may have one name, at the same time or after each other."""
        return f"{self.instance} {self.started_at.timestamp()}"


def shorten_reason(reason: str) -> str:
    """Return the reason of a refusal as it is stored."""
    return " ".join(reason.split())[:MAX_REASON_LENGTH].strip()


def is_late(reported: IntegrationReport, counters: Mapping[str, Any], shares: Mapping[str, Any]) -> bool:
    """Whether the stored totals are from a later report of the same process."""
    for contract, totals in reported.counters.items():
        if any(getattr(totals, key) < counters.get(contract, {}).get(key, 0) for key in COUNTERS):
            return True
    for contract, request in reported.shares.items():
        stored = ShareRequest(**shares.get(contract, {}))
        if (request.demand, request.sent, request.is_last) < (stored.demand, stored.sent, stored.is_last):
            return True
    return False


def merge_totals(counters: Counters, stored: Mapping[str, Any]) -> dict[str, Any]:
    """Return the totals to store. SDKs leave optional ones out after an error, and they must not be added again."""
    totals: dict[str, Any] = {key: max(getattr(counters, key), _read_total(stored, key)) for key in TOTALS}
    unsent = stored.get("credential_failures", 0)
    if counters.credential_failures is not None:
        unsent = max(unsent, min(counters.credential_failures, counters.failures))
    if unsent:
        totals["credential_failures"] = unsent
    if not counters.attempts:
        totals |= {key: max(totals[key], totals[fallback] - unsent) for key, fallback in ATTEMPT_COUNTERS.items()}
    reported_latency = counters.latency
    if counters.has_impossible_durations:
        totals["has_impossible_durations"], reported_latency = True, ()
    latency = list(map(max, zip_longest(reported_latency, stored.get("latency", ()), fillvalue=0)))
    return totals | {"latency": latency} if latency else totals


def compute_growth(before: Mapping[str, Any], totals: Mapping[str, Any], *, is_fresh: bool) -> Growth:
    """Return the increase of a contract's totals.

    If the earlier totals have no durations, the reported ones only count for a recently started process (`is_fresh`).
    Those of an older process may have been counted before.
    """
    latency = totals.get("latency", [])
    old_latency = before.get("latency") or ([0] * len(latency) if is_fresh or not before else latency)
    counts = [totals[key] - _read_total(before, key) for key in TOTALS]
    return counts + [total - earlier for total, earlier in zip(latency, old_latency, strict=True)]


def _read_total(stored: Mapping[str, Any], key: str) -> int:
    """Return a total of a stored report. One from before an upgrade has no attempts."""
    fallback = ATTEMPT_COUNTERS.get(key, key)
    return int(stored.get(key, stored.get(fallback, 0)))
