"""The registry sends its own spans to an OpenTelemetry collector."""

import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import httpx
import pytest
from opentelemetry.proto.collector.trace.v1.trace_service_pb2 import ExportTraceServiceRequest
from opentelemetry.proto.trace.v1.trace_pb2 import Span

from server.launching.ports import find_free_port
from tests.server.sites import Site, is_up, wait_until

pytestmark = [pytest.mark.faults, pytest.mark.django_db(transaction=True), pytest.mark.long("servers")]

TRACE, PARENT = "4bf92f3577b34da6a3ce929d0e0e4736", "00f067aa0ba902b7"


@pytest.fixture
def collector() -> Iterator[tuple[str, list[Span]]]:
    """Yield the URL of a collector, and the spans it receives."""
    received: list[Span] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            body = ExportTraceServiceRequest.FromString(self.rfile.read(int(self.headers["Content-Length"])))
            received.extend(
                span for resource in body.resource_spans for scope in resource.scope_spans for span in scope.spans
            )
            self.send_response(200)
            self.end_headers()

        def log_message(self, format: str, *args: object) -> None:  # noqa: A002
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", received
        server.shutdown()


def test_a_request_and_its_queries_belong_to_the_callers_trace(
    tmp_path: Path, collector: tuple[str, list[Span]]
) -> None:
    url, received = collector
    site = Site(tmp_path, find_free_port())
    site.environment |= {
        "OTEL_EXPORTER_OTLP_ENDPOINT": url,
        "OTEL_EXPORTER_OTLP_COMPRESSION": "none",
        "OTEL_BSP_SCHEDULE_DELAY": "100",
    }

    def list_trace_spans() -> list[Span]:
        return [span for span in received if span.trace_id.hex() == TRACE]

    try:
        site.start("server.front")
        site.start_web()
        wait_until(lambda: is_up(site))
        headers = {"traceparent": f"00-{TRACE}-{PARENT}-01"}
        assert httpx.get(f"{site.url}/healthz/ready", headers=headers, timeout=30).status_code in (200, 503)
        wait_until(lambda: any(span.parent_span_id.hex() == PARENT for span in list_trace_spans()))
        [request] = [span for span in list_trace_spans() if span.parent_span_id.hex() == PARENT]
        assert request.kind == Span.SPAN_KIND_SERVER
        assert any(span.parent_span_id == request.span_id for span in list_trace_spans()), "the queries"
    finally:
        site.stop()
