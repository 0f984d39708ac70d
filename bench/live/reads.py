"""Measures reads from the front and from nginx. They run in turns on one core, and wrk on the other."""

import os
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from bench.live.http_client import fetch
from server.launching.ports import find_free_port
from server.places import PROJECT

SERVER_CORE, LOAD_CORE = 0, 1
CONNECTIONS = 32
KINDS = ("200", "304", "200, varied")
""""Varied" means that each request has different bytes, so that no server can recognize a repeated request."""
VARIED = Path(__file__).with_name("varied.lua")
NGINX = """
worker_processes 1; daemon off; pid {folder}/nginx.pid; error_log {folder}/nginx.log;
events {{ worker_connections 4096; }}
http {{
    access_log off; sendfile on; tcp_nopush on; tcp_nodelay on; keepalive_requests 1000000000;
    open_file_cache max=10; types {{}} default_type application/json;
    server {{ listen 127.0.0.1:{port} backlog=4096; root {folder}/files; error_page 405 =200 $uri; }}
}}
"""
ADDRESS = "/api/v1/settings/orders-to-payments"


@dataclass
class Target:
    """A server, and its results in each round."""

    name: str
    port: int
    token: str
    rates: dict[str, list[float]] = field(default_factory=lambda: {kind: [] for kind in KINDS})
    microseconds: dict[str, list[float]] = field(default_factory=lambda: {kind: [] for kind in KINDS})
    """Processor time per request, which doesn't depend on the load of the machine."""
    group: int = 0

    def measure(self, kind: str, seconds: int) -> None:
        status = 304 if kind == "304" else 200
        headers = {"Authorization": f"Bearer {self.token}"}
        _, response_headers, _ = fetch(self.port, ADDRESS, headers)
        if status == 304:
            headers["If-None-Match"] = response_headers["etag"]
        assert fetch(self.port, ADDRESS, headers)[0] == status, self.name
        extra_args = ["-s", str(VARIED)] if kind == "200, varied" else []
        before = read_processor_seconds(self.group)
        rate, requests = run_wrk(self.port, headers, seconds, *extra_args)
        self.rates[kind].append(rate)
        self.microseconds[kind].append((read_processor_seconds(self.group) - before) * 1e6 / requests)

    def median(self, kind: str) -> float:
        return statistics.median(self.rates[kind])

    def median_microseconds(self, kind: str) -> float:
        return statistics.median(self.microseconds[kind])


def compute_ratio(target: Target, other: Target, kind: str) -> float:
    """Return the ratio of two rates. Only rates of the same round are compared, so that both had the same load on the
    machine.
    """
    pairs = zip(target.rates[kind], other.rates[kind], strict=True)
    return statistics.median(rate / other_rate for rate, other_rate in pairs)


def read_processor_seconds(group: int) -> float:
    """Return the processor time that a process group has used so far."""
    total = 0
    for file in Path("/proc").glob("[0-9]*/stat"):
        try:
            words = file.read_text().rpartition(")")[2].split()
        except OSError:
            continue
        if int(words[2]) == group:
            total += int(words[11]) + int(words[12])
    return total / os.sysconf("SC_CLK_TCK")


def run_wrk(port: int, headers: dict[str, str], seconds: int, *extra_args: str) -> tuple[float, int]:
    """Run wrk. Return the requests per second and the number of requests."""
    header_args = [word for name, value in headers.items() for word in ("-H", f"{name}: {value}")]
    url = f"http://127.0.0.1:{port}{ADDRESS}"
    command = ["wrk", "-t1", f"-c{CONNECTIONS}", f"-d{seconds}s", *extra_args, *header_args, url]
    output = subprocess.run(pin_to_core(LOAD_CORE, command), capture_output=True, text=True, check=True).stdout
    match = re.search(r"Requests/sec:\s+([\d.]+)", output)
    assert match and "Non-2xx" not in output, output
    count = re.search(r"(\d+) requests in", output)
    assert count
    return float(match[1]), int(count[1])


def list_missing_tools() -> list[str]:
    """Return the required tools that aren't installed."""
    return [tool for tool in ("nginx", "wrk", "taskset") if not shutil.which(tool)]


def pin_to_core(core: int, command: list[str]) -> list[str]:
    return ["taskset", "-c", str(core), *command]


@contextmanager
def run_front(folder: Path, token: str) -> Iterator[Target]:
    target = Target("front", find_free_port(), token)
    environment = {"PORT": str(target.port), "STATE_DIR": str(folder), "HOST": "127.0.0.1"}
    with run_target([sys.executable, "-m", "server.front"], target, folder, environment):
        yield target


@contextmanager
def run_nginx(folder: Path, body: bytes) -> Iterator[Target]:
    target = Target("nginx", find_free_port(), "none")
    file = folder / "files" / ADDRESS.removeprefix("/")
    file.parent.mkdir(parents=True)
    file.write_bytes(body)
    for directory in (folder, *file.parents):
        if directory.is_relative_to(folder):
            directory.chmod(0o755)
    configuration = folder / "nginx.conf"
    configuration.write_text(NGINX.format(folder=folder, port=target.port), encoding="ascii")
    with run_target(["nginx", "-c", str(configuration)], target, folder, {}):
        yield target


@contextmanager
def run_target(command: list[str], target: Target, folder: Path, environment: dict[str, str]) -> Iterator[None]:
    with (folder / f"{target.name}.log").open("wb") as log:
        process = subprocess.Popen(
            pin_to_core(SERVER_CORE, command),
            cwd=PROJECT,
            env=os.environ | environment,
            stdin=subprocess.PIPE,
            stdout=log,
            stderr=subprocess.STDOUT,
            start_new_session=True,
        )
        target.group = process.pid
    try:
        wait_for(
            lambda: fetch(target.port, ADDRESS, {"Authorization": f"Bearer {target.token}"})[0] == 200, target.name
        )
        yield
    finally:
        os.killpg(process.pid, signal.SIGTERM)
        process.communicate()


def wait_for(is_ready: Callable[[], bool], name: str, seconds: float = 60) -> None:
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        try:
            if is_ready():
                return
        except OSError:
            pass
        time.sleep(0.1)
    raise SystemExit(f"{name} did not start")
