"""Services without an SDK. They count their calls under the names of OpenTelemetry's HTTP client metrics."""

import random
import time

import httpx
from prometheus_client import CollectorRegistry, Histogram

from registry.demo.services import PlainCalls

BUCKETS_S = (0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1, 2.5, 5, 7.5, 10)
"""The histogram buckets that OpenTelemetry's conventions advise."""
METRICS = CollectorRegistry()
DURATIONS = Histogram(
    "http_client_request_duration_seconds",
    "Duration of HTTP client requests.",
    ("service_name", "server_address", "http_response_status_code"),
    buckets=BUCKETS_S,
    registry=METRICS,
)


def keep_calling(calls: PlainCalls, provider_url: str, interval_s: float) -> None:
    with httpx.Client(base_url=provider_url, trust_env=False) as client:
        while True:
            started_at = time.monotonic()
            try:
                status = client.get(calls.host).status_code
            except httpx.TransportError:
                status = None
            elapsed_s = time.monotonic() - started_at
            DURATIONS.labels(calls.client, calls.host, status or "").observe(elapsed_s)
            time.sleep(max(interval_s * random.uniform(0.7, 1.3) - elapsed_s, 0))  # noqa: S311 - not all in step
