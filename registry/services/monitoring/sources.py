"""The sources of metrics that a telemetry server is asked for."""

from dataclasses import replace

from registry.formats.monitoring.telemetry import SOURCES, Source, build_own_source
from registry.models import TelemetryServer


def list_sources(server: TelemetryServer) -> dict[str, Source]:
    sources = [replace(source, label_filter=server.label_filter) for source in SOURCES]
    if server.calls_query:
        sources.insert(0, build_own_source(server.calls_query, server.errors_query, server.latency_query))
    return {source.name: source for source in sources}
