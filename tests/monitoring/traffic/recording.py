"""Records the metrics of real clients, and the true outcome of each call.

A recorded second stands for 15, so that three minutes cover many windows of five. Durations of calls stay as they are.
`python -m tests.monitoring.traffic.recording` replaces the stored recording.
"""

import json
import lzma
import subprocess
import sys
import time
from collections import defaultdict
from contextlib import ExitStack, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory

import httpx
import pytest

from server.launching.ports import find_free_port
from tests.monitoring.traffic.providers import Provider
from tests.programs import find_program
from tests.tools import jars

STORED = Path(__file__).with_name("recording.json.xz")
CALLERS = jars.HERE / "callers"
SPEED = 15
PHASES = {0: "healthy", 7: "failing", 13: "hanging", 19: "gone", 25: "healthy", 33: "gone", 40: "healthy"}
"""The providers' behaviour, keyed by the minute in which it begins."""
MINUTES = 47
EDGES = {
    "python": ("ledger",),
    "python-stable": ("fraud", "inventory"),
    "node": ("search", "reviews"),
    "go": ("inventory", "pricing", "rates"),
    "go-alone": ("tax",),
    "spring": ("billing",),
}
GRPC_PROVIDERS = ("pricing", "rates", "tax")
ALWAYS_HEALTHY = "rates"


def load():
    return json.loads(lzma.decompress(STORED.read_bytes()))


@contextmanager
def run_services(home):
    """Yield the providers by name, and the port of each consumer's metrics, once all of them call."""
    if not (CALLERS / "node_modules").exists():
        pytest.skip("OpenTelemetry for Node.js: npm ci --prefix tests/tools/callers")
    subprocess.run([find_program("go"), "build", "-o", home / "go-caller", "."], cwd=CALLERS, check=True)
    names = sorted(set().union(*EDGES.values()))
    providers = {name: Provider("grpc" if name in GRPC_PROVIDERS else "rest") for name in names}
    ports = {consumer: find_free_port() for consumer in EDGES}
    with ExitStack() as stack:
        for provider in providers.values():
            provider.switch("healthy")
            stack.callback(provider.switch, "gone")
        for consumer, port in ports.items():
            command = _build_command(consumer, port, [providers[name].address for name in EDGES[consumer]], home)
            log = stack.enter_context((home / f"{consumer}.log").open("w"))
            stack.callback(stack.enter_context(subprocess.Popen(command, stdout=log, stderr=log)).kill)
        _wait_for_calls(home)
        yield providers, ports


def record(home):
    """Return the providers' addresses, the samples of each series, and the time and outcome of each call."""
    with run_services(home) as (providers, ports):
        started_s = time.time()
        series = _run_phases(providers, ports, started_s)
    addresses = {name: provider.address for name, provider in providers.items()}
    calls = {consumer: _read_calls(home / f"{consumer}.log", started_s) for consumer in EDGES}
    return {"addresses": addresses, "series": series, "calls": calls}


def _build_command(consumer, port, addresses, home):
    if consumer == "spring":
        return [
            *(jars.find_java(), "-XX:TieredStopAtLevel=1", "-Xmx200m", "-cp", jars.build_classpath("spring-boot")),
            jars.HERE / "Caller.java",
            f"--provider={addresses[0]}",
            f"--server.port={port}",
            "--server.address=127.0.0.1",
            "--spring.http.clients.read-timeout=500ms",
            "--management.endpoints.web.exposure.include=prometheus",
            "--management.endpoints.web.base-path=/",
            "--management.endpoints.web.path-mapping.prometheus=metrics",
        ]
    python = [sys.executable, jars.HERE / "instrumented_caller.py"]
    programs = {
        "python": python,
        "python-stable": ["env", "OTEL_SEMCONV_STABILITY_OPT_IN=http", *python],
        "node": [find_program("node"), CALLERS / "caller.cjs"],
        "go": [home / "go-caller"],
        "go-alone": [home / "go-caller"],
    }
    return [*programs[consumer], str(port), *addresses]


def _wait_for_calls(home):
    deadline = time.monotonic() + 180
    for consumer in EDGES:
        while (log := (home / f"{consumer}.log").read_text()).count(" true\n") < 30:
            assert time.monotonic() < deadline, log
            time.sleep(0.5)


def _run_phases(providers, ports, started_s):
    series = defaultdict(list)
    with httpx.Client(timeout=30) as client:
        for second in range(60 * MINUTES // SPEED + 1):
            time.sleep(max(started_s + second - time.time(), 0))
            for consumer, port in ports.items():
                lines = client.get(f"http://127.0.0.1:{port}/metrics").text.splitlines()
                at_s = round(SPEED * (time.time() - started_s), 1)
                for line in lines:
                    if line.startswith(("http_client_", "rpc_client_")) and "_size" not in line:
                        name, _, total = line.replace("{", f'{{job="{consumer}",', 1).rpartition(" ")
                        series[name].append((at_s, round(float(total), 3)))
            minute, rest = divmod(second * SPEED, 60)
            if minute in PHASES and not rest:
                for name in providers.keys() - {ALWAYS_HEALTHY}:
                    providers[name].switch(PHASES[minute])
    return series


def _read_calls(log, started_s):
    calls_by_address = defaultdict(list)
    for line in log.read_text().splitlines():
        if line.startswith("call "):
            _, at_ms, address, is_good = line.split()
            calls_by_address[address].append((round(SPEED * (int(at_ms) / 1_000 - started_s)), is_good == "true"))
    return calls_by_address


if __name__ == "__main__":
    with TemporaryDirectory() as folder:
        STORED.write_bytes(lzma.compress(json.dumps(record(Path(folder))).encode()))
