"""The kinds of metric that the registry knows, each recognized by the end of its name."""

from dataclasses import dataclass
from decimal import Decimal
from itertools import pairwise

LATENCY_BUCKETS_MS = (5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000)
"""The upper limits of the buckets in which SDKs count the duration of calls."""


@dataclass(frozen=True, slots=True, eq=False)
class Signal:
    """A kind of metric."""

    alert: str
    """The name of its alerts."""
    title: str
    unit: str = ""
    units: tuple[tuple[str, Decimal], ...] = ()
    """The units a threshold may have, with the factor that converts them to `unit`. Empty if any unit is accepted."""
    words: frozenset[str] = frozenset()
    """Words that name it in the condition of an alert route."""
    is_measured: bool = False
    """Whether the value is a fraction, which never equals a threshold exactly."""
    minimum: Decimal | None = None
    most: Decimal | None = None
    """The smallest and the largest value."""

    def get_factor(self, unit: str) -> Decimal | None:
        """Return the factor for the unit of a threshold, or None if it doesn't fit this metric."""
        return dict(self.units).get(unit.strip().lower()) if self.units else Decimal(1)


_UNIT_FACTOR = Decimal(1)
_PER_MINUTE = (
    ("", _UNIT_FACTOR),
    ("per minute", _UNIT_FACTOR),
    ("requests per minute", _UNIT_FACTOR),
    ("/min", _UNIT_FACTOR),
    ("rpm", _UNIT_FACTOR),
)
_PERCENT = (("%", _UNIT_FACTOR), ("percent", _UNIT_FACTOR), ("", _UNIT_FACTOR), ("ratio", Decimal(100)))
REFUSED_CALLS = Signal(
    "IntegrationCallsRefused", "calls answered with 401, 403 or 429", "%", _PERCENT,
    frozenset({"refused", "unauthorized", "forbidden", "401", "403", "429"}),
    is_measured=True, minimum=Decimal(0), most=Decimal(100),
)  # fmt: skip
MISSING_DATA = Signal(
    "IntegrationDataMissing", "missing data", words=frozenset({"missing", "silent", "data"}),
    minimum=Decimal(0), most=Decimal(1),
)  # fmt: skip
MISSING_FILE = Signal(
    "IntegrationFileMissing", "missing file", words=frozenset({"file", "files", "deadline"}),
    minimum=Decimal(0), most=Decimal(1),
)  # fmt: skip
SIGNALS = {
    "requests_total": Signal(
        "IntegrationRequests", "requests", "per minute", _PER_MINUTE,
        frozenset({"request", "requests", "traffic", "throughput", "volume"}),
        is_measured=True, minimum=Decimal(0),
    ),
    "error_rate": Signal(
        "IntegrationErrorRate", "error rate", "%", _PERCENT,
        frozenset({"error", "errors", "failure", "failures", "failing", "failed"}),
        is_measured=True, minimum=Decimal(0), most=Decimal(100),
    ),
    "latency_p99_ms": Signal(
        "IntegrationLatency", "latency p99", "ms",
        (("ms", _UNIT_FACTOR), ("milliseconds", _UNIT_FACTOR), ("", _UNIT_FACTOR),
         ("s", Decimal(1000)), ("seconds", Decimal(1000))),
        frozenset({"latency", "p99", "slow", "slower", "duration"}),
        is_measured=True, minimum=Decimal(LATENCY_BUCKETS_MS[0]), most=Decimal(LATENCY_BUCKETS_MS[-1]),
    ),
    "circuit_open": Signal(
        "IntegrationCircuitOpen", "open circuit breaker", "", (),
        frozenset({"circuit", "breaker", "breakers"}),
        minimum=Decimal(0), most=Decimal(1),
    ),
    "dlq_depth": Signal(
        "IntegrationDeadLetters", "dead letters", "", (),
        frozenset({"dlq", "dead", "deadletter", "deadletters"}), minimum=Decimal(0),
    ),
    "consumer_lag": Signal(
        "IntegrationConsumerLag", "consumer lag", "messages", (), frozenset({"lag", "lagging", "backlog"}),
        minimum=Decimal(0),
    ),
    "calls_refused_percent": REFUSED_CALLS,
    "call_data_missing": MISSING_DATA,
    "scheduled_file_missing": MISSING_FILE,
}  # fmt: skip
"""The metrics that the registry computes, by the end of their names."""
SYNTHETIC_CHECK = Signal(
    "IntegrationCheckFailed",
    "synthetic check",
    words=frozenset({"synthetic", "check", "checks", "available", "unavailable", "down", "unreachable"}),
    minimum=Decimal(0),
    most=Decimal(1),
)
"""The results of the registry's own requests to the provider."""
CUSTOM = Signal("IntegrationMetric", "")


def find_signal(name: str) -> Signal:
    """Return the kind of a metric. Names that the template doesn't have are used as services export them."""
    if not name.startswith("integration_"):
        return CUSTOM
    return next((signal for ending, signal in SIGNALS.items() if name.endswith(f"_{ending}")), CUSTOM)


def find_bucket(latency_ms: Decimal) -> tuple[int, int] | None:
    """Return the limits between which a latency can only be estimated. None if it is a limit itself."""
    for lower, upper in pairwise(LATENCY_BUCKETS_MS):
        if lower < latency_ms < upper:
            return lower, upper
    return None
