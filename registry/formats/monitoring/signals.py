"""The metrics that a design record lists by the names of the template, and how they are computed."""

from collections.abc import Callable
from dataclasses import dataclass
from decimal import Decimal

BY_CONTRACT = "by (integration, environment, contract)"
MIN_BUCKET_MS, MAX_BUCKET_MS = 5, 30_000
"""The limits of the first and the last bucket in which durations are counted."""
HOLD = "10m"
"""How long the last value of a gauge counts."""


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
    computed: Callable[[str], str] | None = None
    """Return the PromQL expression for a selector. None if services export the metric themselves."""
    also_computed: Callable[[str], str] | None = None
    """The expression for a metric that services may export too. Its alert covers the values of both."""
    is_measured: bool = False
    """Whether the value is a fraction, which never equals a threshold exactly."""
    minimum: Decimal | None = None
    most: Decimal | None = None
    """The smallest and the largest value."""

    def get_factor(self, unit: str) -> Decimal | None:
        """Return the factor for the unit of a threshold, or None if it doesn't fit this metric."""
        return dict(self.units).get(unit.strip().lower()) if self.units else Decimal(1)


def build_error_ratio(selector: str, window: str, by: str) -> str:
    """Return the share of calls that failed or were rejected. There is no value while there are no calls."""

    def build_rate(name: str) -> str:
        return f"rate(registry_integration_{name}_total{selector}[{window}])"

    rejected = build_rate("rejected")
    return f"sum {by} ({build_rate('failures')} + {rejected}) / (sum {by} ({build_rate('requests')} + {rejected}) > 0)"


def _build_latency_query(selector: str) -> str:
    grouped = BY_CONTRACT.replace(")", ", le)")
    return f"histogram_quantile(0.99, sum {grouped} (rate(registry_integration_latency_ms_bucket{selector}[5m])))"


def _hold(aggregation: str, series: str) -> str:
    """Aggregate a gauge. While it has no value, as during a restart of the registry, its last one counts."""
    return f"({aggregation} ({series}) or {aggregation} (last_over_time({series}[{HOLD}])))"


def _build_breaker_query(selector: str) -> str:
    return _hold(f"max {BY_CONTRACT}", f"registry_integration_circuit_open{selector}") + " > bool 0"


def _build_dead_letter_query(selector: str) -> str:
    places = _hold("max by (integration, environment, place)", f"registry_dead_letters_waiting{selector}")
    return f"sum by (integration, environment) {places}"


def _build_lag_query(selector: str) -> str:
    groups = _hold("max by (integration, environment, topic, consumer_group)", f"registry_consumer_lag{selector}")
    return f"sum by (integration, environment) {groups}"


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
        lambda selector: f"max {BY_CONTRACT} (registry_integration_requests_total{selector})",
        is_measured=True, minimum=Decimal(0),
    ),
    "error_rate": Signal(
        "IntegrationErrorRate", "error rate", "%",
        (("%", _UNIT_FACTOR), ("percent", _UNIT_FACTOR), ("", _UNIT_FACTOR), ("ratio", Decimal(100))),
        frozenset({"error", "errors", "failure", "failures", "failing", "failed"}),
        lambda selector: f"100 * {build_error_ratio(selector, '5m', BY_CONTRACT)}",
        is_measured=True, minimum=Decimal(0), most=Decimal(100),
    ),
    "latency_p99_ms": Signal(
        "IntegrationLatency", "latency p99", "ms",
        (("ms", _UNIT_FACTOR), ("milliseconds", _UNIT_FACTOR), ("", _UNIT_FACTOR),
         ("s", Decimal(1000)), ("seconds", Decimal(1000))),
        frozenset({"latency", "p99", "slow", "slower", "duration"}),
        _build_latency_query,
        is_measured=True, minimum=Decimal(MIN_BUCKET_MS), most=Decimal(MAX_BUCKET_MS),
    ),
    "circuit_open": Signal(
        "IntegrationCircuitOpen", "open circuit breaker", "", (),
        frozenset({"circuit", "breaker", "breakers"}),
        _build_breaker_query,
        minimum=Decimal(0), most=Decimal(1),
    ),
    "dlq_depth": Signal(
        "IntegrationDeadLetters", "dead letters", "", (),
        frozenset({"dlq", "dead", "deadletter", "deadletters"}), _build_dead_letter_query, minimum=Decimal(0),
    ),
    "consumer_lag": Signal(
        "IntegrationConsumerLag", "consumer lag", "", (), frozenset({"lag", "lagging", "backlog"}), minimum=Decimal(0),
        also_computed=_build_lag_query,
    ),
}  # fmt: skip
"""The metrics of the template, by the end of their names."""
SYNTHETIC_CHECK = Signal(
    "IntegrationCheckFailed",
    "synthetic check",
    words=frozenset({"synthetic", "check", "checks", "available", "unavailable", "down", "unreachable"}),
    computed=lambda selector: _hold(f"min {BY_CONTRACT}", f"registry_synthetic_check_up{selector}"),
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
