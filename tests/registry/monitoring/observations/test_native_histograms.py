"""A native histogram, scraped by a real Prometheus in its Protobuf format."""

import struct
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import httpx
import pytest

from registry.models import Measurement
from registry.telemetry.summary import Summary
from tests import telemetry
from tests.registry.monitoring.observations.waiting import wait_until

pytestmark = pytest.mark.long("telemetry")

CONTENT_TYPE = "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited"
METRIC = "http_client_request_duration_seconds"


def encode_number(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + encode_number(number >> 7)


def encode(field, content):
    if isinstance(content, int):
        return encode_number(field << 3) + encode_number(content)
    if isinstance(content, float):
        return encode_number(field << 3 | 1) + struct.pack("<d", content)
    return encode_number(field << 3 | 2) + encode_number(len(content)) + content


def encode_family(calls, status):
    """All calls are in the bucket from 1 to 2 seconds. Signed numbers are doubled on the wire."""
    span = encode(1, 2) + encode(2, 1)
    histogram = encode(1, calls) + encode(2, 1.5 * calls) + encode(6, 1e-9) + encode(12, span) + encode(13, 2 * calls)
    labels = {b"server_address": b"stock", b"http_response_status_code": status}
    pairs = b"".join(encode(1, encode(1, name) + encode(2, text)) for name, text in labels.items())
    return encode(4, pairs + encode(7, histogram))


class Exporter(BaseHTTPRequestHandler):
    def do_GET(self):
        tenths = int(time.monotonic() * 10)
        family = encode(1, METRIC.encode()) + encode(3, 4) + encode_family(90 * tenths, b"200")
        family += encode_family(10 * tenths, b"500")
        self.send_response(200)
        self.send_header("Content-Type", CONTENT_TYPE)
        self.end_headers()
        self.wfile.write(encode_number(len(family)) + family)

    def log_message(self, *_):
        pass


def test_calls_errors_and_latency_are_read(catalog, tmp_path):
    with ThreadingHTTPServer(("127.0.0.1", 0), Exporter) as exporter:
        threading.Thread(target=exporter.serve_forever, args=(0.01,), daemon=True).start()
        target = {"targets": [f"127.0.0.1:{exporter.server_port}"]}
        job = {"job_name": "shop", "scrape_interval": "300ms", "static_configs": [target]}
        flags = ["--enable-feature=native-histograms"]
        with telemetry.run_prometheus(tmp_path, {"scrape_configs": [job]}, flags=flags) as url:
            query = {"query": f"histogram_count(rate({METRIC}[1m])) > 0"}
            wait_until(lambda: httpx.post(f"{url}/api/v1/query", data=query).json()["data"]["result"], "two scrapes")
            telemetry.connect(url)
            telemetry.run_worker()
        exporter.shutdown()
    summary = Summary.from_json(Measurement.objects.get(consumer="shop", provider="stock").summary)
    assert (round(summary.error_percent), [*summary.buckets]) == (10, [(1_000, 2_500)])
