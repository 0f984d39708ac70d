"""The sources of metrics that a telemetry server is asked for."""

from collections.abc import Sequence
from dataclasses import replace

from registry.models import TelemetryServer
from registry.telemetry.instrumentation import SOURCES, Source, build_own_source


def list_sources(server: TelemetryServer, metrics: Sequence[str] = ()) -> dict[str, Source]:
    """Return the sources that the server has, by these names of metrics or by those of its last reading."""
    known_metrics = tuple(metrics or server.metrics)
    sources = [replace(source, label_filter=server.label_filter, known_metrics=known_metrics) for source in SOURCES]
    if server.calls_query:
        sources.insert(0, build_own_source(server.calls_query, server.errors_query, server.latency_query))
    return {source.name: source for source in sources if source.is_on_server}
