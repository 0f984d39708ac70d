"""The metrics that a design record lists by the names of the template."""

from dataclasses import dataclass
from decimal import Decimal

MIN_BUCKET_MS, MAX_BUCKET_MS = 5, 30_000
"""The limits of the first and the last bucket in which durations are counted."""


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
SIGNALS = {
    "requests_total": Signal(
        "IntegrationRequests", "requests", "per minute", _PER_MINUTE,
        frozenset({"request", "requests", "traffic", "throughput", "volume"}),
        is_measured=True, minimum=Decimal(0),
    ),
    "error_rate": Signal(
        "IntegrationErrorRate", "error rate", "%",
        (("%", _UNIT_FACTOR), ("percent", _UNIT_FACTOR), ("", _UNIT_FACTOR), ("ratio", Decimal(100))),
        frozenset({"error", "errors", "failure", "failures", "failing", "failed"}),
        is_measured=True, minimum=Decimal(0), most=Decimal(100),
    ),
    "latency_p99_ms": Signal(
        "IntegrationLatency", "latency p99", "ms",
        (("ms", _UNIT_FACTOR), ("milliseconds", _UNIT_FACTOR), ("", _UNIT_FACTOR),
         ("s", Decimal(1000)), ("seconds", Decimal(1000))),
        frozenset({"latency", "p99", "slow", "slower", "duration"}),
        is_measured=True, minimum=Decimal(MIN_BUCKET_MS), most=Decimal(MAX_BUCKET_MS),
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
        "IntegrationConsumerLag", "consumer lag", "", (), frozenset({"lag", "lagging", "backlog"}), minimum=Decimal(0),
    ),
}  # fmt: skip
"""The metrics of the template, by the end of their names."""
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
