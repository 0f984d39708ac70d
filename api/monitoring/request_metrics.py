"""Counts requests and measures their duration.

With several web processes, set PROMETHEUS_MULTIPROC_DIR to an empty folder that they share. The counters are then
summed over all processes at each scrape. Without it, each process only reports its own.
"""

import os
import time
from collections.abc import Callable

from django.http import HttpRequest
from django.http.response import HttpResponseBase
from prometheus_client import REGISTRY, CollectorRegistry, Counter, Histogram, disable_created_metrics, generate_latest
from prometheus_client.multiprocess import MultiProcessCollector

disable_created_metrics()  # type: ignore[no-untyped-call]

REQUESTS = Counter("registry_http_requests_total", "Requests answered.", ("method", "route", "status"))
DURATION = Histogram(
    "registry_http_request_duration_seconds",
    "Time until the response was ready.",
    ("method", "route"),
    buckets=(0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10),
)
SETTINGS = Counter("registry_settings_requests_total", "Requests for live settings, by result.", ("result",))
RESULTS = {200: "sent", 304: "not_modified", 401: "token_refused", 403: "not_allowed", 404: "not_found"}
METHODS = frozenset({"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"})

GetResponse = Callable[[HttpRequest], HttpResponseBase]


class RequestMetricsMiddleware:
    """Counts requests and measures their duration by route, not by URL."""

    def __init__(self, get_response: GetResponse) -> None:
        self.get_response = get_response

    def __call__(self, request: HttpRequest) -> HttpResponseBase:
        started = time.perf_counter()
        response = self.get_response(request)
        match = request.resolver_match
        route = match.route if match else "none"
        method = request.method if request.method in METHODS else "other"
        REQUESTS.labels(method, route, response.status_code).inc()
        DURATION.labels(method, route).observe(time.perf_counter() - started)
        if match and match.url_name in ("api-settings", "api-settings-all", "api-settings-stream"):
            SETTINGS.labels(RESULTS.get(response.status_code, "error")).inc()
        return response


def render_request_metrics() -> bytes:
    """Return the request metrics of this process, or of all processes that share the folder."""
    if not os.environ.get("PROMETHEUS_MULTIPROC_DIR"):
        return generate_latest(REGISTRY)
    shared = CollectorRegistry()
    MultiProcessCollector(shared)  # type: ignore[no-untyped-call]
    return generate_latest(shared)
