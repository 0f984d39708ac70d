"""Metrics for prometheus_client, named as in the design document: `REGISTRY.register(Collector(registry))`."""

import re
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily, Metric
from prometheus_client.registry import Collector as Base

from .registry import Integration, Outlet, Registry
from .stats import BUCKETS_MS


@dataclass(frozen=True, slots=True)
class _Watch:
    metric: str
    help: str
    integration: str
    topic: str
    read: Callable[[], float]


class Collector(Base):
    """Collects the metrics of all integrations and of their settings.

    The metrics are `integration_<name>_requests_total`, `_error_rate`, `_latency_p99_ms` and `_circuit_open`.
    `_consumer_lag` and `_dlq_depth` are added for topics with a function that reads them.

    `_latency_p99_ms` is a histogram, despite its name from the design document. The 99th percentile is
    `histogram_quantile(0.99, rate(integration_<name>_latency_p99_ms_bucket[5m]))`.
    """

    def __init__(self, registry: Registry) -> None:
        self._registry = registry
        self._watches: list[_Watch] = []

    def watch_lag(self, integration: str, topic: str, read: Callable[[], float], *, metric: str | None = None) -> None:
        """Add a metric for the number of unprocessed messages in a topic for this consumer, which `read` returns.

        Alerts read the metric by its name in the design record. Pass it as `metric` if it isn't the default one.
        """
        name = metric or f"{prefix(integration)}_consumer_lag"
        self._watches.append(_Watch(name, "Messages that wait.", integration, topic, read))

    def watch_dead_letters(
        self, integration: str, topic: str, read: Callable[[], float], *, metric: str | None = None
    ) -> None:
        """Add a metric for the number of messages in a dead-letter queue, in the same way."""
        name = metric or f"{prefix(integration)}_dlq_depth"
        self._watches.append(_Watch(name, "Messages in the dead-letter queue.", integration, topic, read))

    def describe(self) -> Iterator[Metric]:
        return iter(())

    def collect(self) -> Iterator[Metric]:
        for integration in self._registry.integrations():
            yield from _collect_calls(integration)
        yield from self._collect_watches()
        yield from self._collect_settings()

    def _collect_watches(self) -> Iterator[Metric]:
        families: dict[str, GaugeMetricFamily] = {}
        labels = ["integration", "environment", "topic"]
        environment = self._find_environment()
        for watch in self._watches:
            family = families.setdefault(watch.metric, GaugeMetricFamily(watch.metric, watch.help, labels=labels))
            family.add_metric([watch.integration, environment, watch.topic], watch.read())
        yield from families.values()

    def _find_environment(self) -> str:
        """Return the token's environment, which all releases share. Empty until one has arrived."""
        for integration in self._registry.integrations():
            if integration.held and integration.settings.environment:
                return integration.settings.environment
        return ""

    def _collect_settings(self) -> Iterator[Metric]:
        release = GaugeMetricFamily(
            "integration_settings_release", "The release that is obeyed.", labels=["integration"]
        )
        age = GaugeMetricFamily(
            "integration_settings_confirmed_seconds", "Since the registry last answered.", labels=["integration"]
        )
        refused_gauge = GaugeMetricFamily(
            "integration_settings_refused", "1 while the newest release is refused.", labels=["integration"]
        )
        for integration in self._registry.integrations():
            if integration.held:
                release.add_metric([integration.name], integration.held.settings.release)
            if (confirmed := integration.confirmed_seconds_ago()) is not None:
                age.add_metric([integration.name], confirmed)
            refused_gauge.add_metric([integration.name], float(integration.refused is not None))
        yield from (release, age, refused_gauge)


def prefix(integration: str) -> str:
    """Return the prefix of an integration's metrics."""
    return "integration_" + re.sub(r"[^a-zA-Z0-9_]", "_", integration)


def _collect_calls(integration: Integration) -> Iterator[Metric]:
    start, outlets = prefix(integration.name), integration.outlets()
    if not outlets:
        return
    labels = ["contract"]
    requests = CounterMetricFamily(f"{start}_requests", "Calls, by how they ended.", labels=["contract", "outcome"])
    errors = GaugeMetricFamily(f"{start}_error_rate", "Percent of calls in 5 minutes that failed.", labels=labels)
    latency = HistogramMetricFamily(
        f"{start}_latency_p99_ms", "Milliseconds a call took, retries included.", labels=labels
    )
    is_open = GaugeMetricFamily(f"{start}_circuit_open", "1 while the circuit breaker is open.", labels=labels)
    for outlet in outlets:
        snapshot = outlet.stats.take_snapshot()
        for outcome, count in sorted(snapshot.by_outcome.items()):
            requests.add_metric([outlet.name, outcome], count)
        errors.add_metric([outlet.name], snapshot.error_percent)
        latency.add_metric([outlet.name], _accumulate_buckets(snapshot.buckets), snapshot.sum_ms)
        is_open.add_metric([outlet.name], float(_is_open(integration, outlet)))
    yield from (requests, errors, latency, is_open)


def _accumulate_buckets(counts: tuple[int, ...]) -> list[tuple[str, float]]:
    total, buckets = 0, []
    for edge, count in zip([*map(str, BUCKETS_MS), "+Inf"], counts, strict=True):
        total += count
        buckets.append((edge, float(total)))
    return buckets


def _is_open(integration: Integration, outlet: Outlet) -> bool:
    current = integration.held
    contract = current.settings.contracts.get(outlet.name) if current else None
    return contract is not None and outlet.line.breaker(contract)[0] in ("open", "forced_open")


def serve_text(registry: Registry) -> bytes:
    """Return the metrics as text, for programs without a /metrics endpoint."""
    collector_registry = CollectorRegistry()
    collector_registry.register(Collector(registry))
    return generate_latest(collector_registry)
