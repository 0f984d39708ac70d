"""Calls providers with OpenTelemetry's default instrumentation, and prints each call's outcome.

Arguments: the port for metrics, then a URL for each provider.
"""

import os
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import requests
from opentelemetry.exporter.prometheus import PrometheusMetricReader
from opentelemetry.instrumentation.requests import RequestsInstrumentor
from opentelemetry.sdk.metrics import MeterProvider
from prometheus_client import start_http_server

TIMEOUT_S = 0.5
INTERVAL_S = 0.1


def call(url: str) -> None:
    try:
        is_good = requests.get(url, timeout=TIMEOUT_S).ok
    except requests.RequestException:
        is_good = False
    os.write(sys.stdout.fileno(), f"call {time.time() * 1_000:.0f} {url} {str(is_good).lower()}\n".encode())


if __name__ == "__main__":
    RequestsInstrumentor().instrument(meter_provider=MeterProvider(metric_readers=[PrometheusMetricReader()]))
    start_http_server(int(sys.argv[1]), "127.0.0.1")
    with ThreadPoolExecutor(20) as pool:
        while True:
            pool.map(call, sys.argv[2:])
            time.sleep(INTERVAL_S)
