"""Telemetry for tests: a real Prometheus filled with past samples, a server with fixed answers, and readings without
any server.
"""

import json
import math
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import parse_qs

import httpx
from django.utils import timezone

from registry.models import Environment, Observation, Person, TelemetryServer
from registry.monitoring.observations import comparing, reading, servers
from registry.telemetry.instrumentation import DISCOVERY
from server.launching.ports import find_free_port
from server.supervise import is_responding
from tests import database
from tests.programs import find_program
from tests.registry.dead_letters.brokers.servers import run_server

Answer = Callable[[str], tuple[int, bytes]]
STATUS = "http_response_status_code"
FAST = {"0.1": 0.9, "0.25": 1, "+Inf": 1}
SLOW = {"1": 0.9, "2": 0.96, "2.5": 0.985, "5": 1, "+Inf": 1}


@contextmanager
def run_prometheus(
    home: Path, config: dict[str, Any] | None = None, *, past: Iterable[str] = (), flags: Iterable[str] = ()
) -> Iterator[str]:
    """Yield its URL. `past` are samples in the OpenMetrics format."""
    if samples := "".join(f"{line}\n" for line in past):
        (home / "past.txt").write_text(samples + "# EOF\n")
        load = [find_program("promtool"), "tsdb", "create-blocks-from", "openmetrics", "past.txt", "data"]
        load.insert(3, "--max-block-duration=240h")
        subprocess.run(load, cwd=home, check=True, capture_output=True)
    (home / "prometheus.yml").write_text(json.dumps(config or {}))
    address = f"127.0.0.1:{find_free_port()}"
    command = [
        find_program("prometheus"),
        f"--config.file={home / 'prometheus.yml'}",
        f"--storage.tsdb.path={home / 'data'}",
        f"--web.listen-address={address}",
        "--web.enable-lifecycle",
        *flags,
    ]
    with run_server(command, home / "prometheus.log", is_ready=lambda: is_responding(f"http://{address}/-/ready")):
        yield f"http://{address}"


@contextmanager
def run_victoria_metrics(home: Path, *, past: Iterable[str]) -> Iterator[str]:
    """Yield its URL. `past` is as for Prometheus."""
    url = f"http://127.0.0.1:{find_free_port()}"
    command = [
        find_program("victoria-metrics"),
        f"-storageDataPath={home / 'data'}",
        f"-httpListenAddr={url.removeprefix('http://')}",
        "-memory.allowedBytes=200MB",
    ]
    samples = [line.rpartition(" ") for line in past]
    body = "".join(f"{sample} {float(at_s) * 1_000:.0f}\n" for sample, _, at_s in samples)
    with run_server(command, home / "victoria-metrics.log", is_ready=lambda: is_responding(f"{url}/health")):
        httpx.post(f"{url}/api/v1/import/prometheus", content=body, timeout=60).raise_for_status()
        httpx.get(f"{url}/internal/force_flush", timeout=60).raise_for_status()
        yield url


@contextmanager
def run_canned_server(answer: Answer, tls: ssl.SSLContext | None = None) -> Iterator[tuple[str, list[dict[str, str]]]]:
    """Yield the URL, and the headers of the requests."""
    requests = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            requests.append(dict(self.headers))
            form = parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
            status, body = answer(form["query"][0])
            self.send_response(status)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        def log_message(self, *_: Any) -> None:
            pass

    with ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        server.handle_error = lambda *_: None  # type: ignore[method-assign]
        if tls:
            server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.005,), daemon=True).start()
        yield f"{'https' if tls else 'http'}://127.0.0.1:{server.server_port}", requests
        server.shutdown()


@dataclass(frozen=True)
class Calls:
    """A pair in OpenTelemetry's HTTP client metrics. `shares` are cumulative, by the bucket's limit in seconds."""

    client: str = "order-service"
    server: str = "payment-service"
    per_minute: float = 100
    failure_share: float = 0
    shares: dict[str, float] | None = None
    pod: str = ""
    status: str = "200"

    def list_series(self, query: str) -> Iterator[tuple[dict[str, str], float]]:
        labels, rate = {"job": self.client, "server_address": self.server, "pod": self.pod}, self.per_minute / 60
        if "timestamp(" in query:
            yield labels, math.inf  # as new as the reading
        elif "_bucket" in query:
            shares = FAST if self.shares is None else self.shares
            yield from ((labels | {"le": limit}, rate * share) for limit, share in shares.items())
        elif STATUS not in query:
            yield labels, rate
        else:
            if self.failure_share:
                yield labels | {STATUS: "500"}, rate * self.failure_share
            if f"{STATUS}=~" not in query:
                yield labels | {STATUS: self.status}, rate * (1 - self.failure_share)


def answer_with(*pairs: Calls) -> Answer:
    def list_series(query: str) -> Iterator[tuple[dict[str, str], float]]:
        if query == DISCOVERY:
            yield {"__name__": "http_client_request_duration_seconds_count"}, 1
        if query.startswith("count") or "(http_client_request_duration_seconds" not in query:
            return
        for pair in pairs:
            yield from pair.list_series(query)

    def answer(query: str) -> tuple[int, bytes]:
        series = [
            {"metric": labels, "value": [0, "NaN" if math.isnan(rate) else str(rate)]}
            for labels, rate in list_series(query)
        ]
        return 200, json.dumps({"status": "success", "data": {"resultType": "vector", "result": series}}).encode()

    return answer


def connect(url: str, environment: str = "production", **settings: Any) -> TelemetryServer:
    secret = settings.pop("secret", None)
    place, ada = Environment.objects.get(slug=environment), Person.objects.get(username="ada")
    return servers.connect(place, servers.Connection(url, **settings), secret=secret, by=ada)


def backdate_releases():
    """Telemetry only speaks for a version that was live when its calls were made."""
    with database.without_triggers() as cursor:
        cursor.execute("UPDATE registry_release SET released_at = released_at - interval '3 days'")
        cursor.execute("UPDATE registry_liveperiod SET started_at = started_at - interval '3 days'")


def run_worker(at: datetime | None = None) -> None:
    for server in TelemetryServer.objects.all():
        reading.read(server, at=at)
    comparing.compare(at=at)


def observe(*pairs: Calls, minutes_ago: Iterable[float] = (0,), environment: str = "production") -> None:
    """Run the worker at these times, while the server has these calls."""
    with run_canned_server(answer_with(*pairs)) as (url, _):
        if not TelemetryServer.objects.filter(environment__slug=environment).update(url=url):
            connect(url, environment, silent_after_minutes=60)
        for minutes in minutes_ago:
            at = timezone.now() - timedelta(minutes=minutes)
            reading.read(TelemetryServer.objects.get(environment__slug=environment), at=at)
            comparing.compare(at=at)


def list_entries(state: str, *columns: str) -> list[Any]:
    entries = Observation.objects.current().filter(state=state).order_by("-calls_per_minute", "kind")
    return list(entries.values_list(*columns, flat=len(columns) == 1))
