"""Measures the processor time of reading 10,000 pairs. Needs Prometheus."""

import argparse
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from bench import machine, performance
from bench.pages.visitors import visit_demo
from bench.processes import measure_seconds
from server.launching.ports import find_free_port

METRIC = "http_client_request_duration_seconds"
LIMITS = ("0.005", "0.01", "0.025", "0.05", "0.1", "0.25", "0.5", "1", "2.5", "5", "10", "+Inf")
WARM_UP_MINUTES = 7
MEASURE = """
import sys, time
from datetime import UTC, datetime
from django.db import connection
from registry.models import Environment, TelemetryServer
from registry.services.monitoring.observations import comparing, reading
def read_clock():
    with open(f"/proc/{connection.connection.info.backend_pid}/schedstat") as counter:
        return time.process_time() + int(counter.read().split()[0]) / 1e9
for line in sys.stdin:
    url, at_s = line.split()
    at = datetime.fromtimestamp(int(at_s), UTC)
    production = Environment.objects.get(slug="production")
    columns = {"url": url, "changed_at": at}
    server, _ = TelemetryServer.objects.update_or_create(environment=production, defaults=columns)
    started = read_clock()
    reading.read(server, at=at)
    comparing.compare(at=at)
    assert server.read_at == at and not server.sources[0]["remarks"], (server.problem, server.sources)
    print(read_clock() - started, flush=True)
"""


def list_samples(pair_count: int, times: range) -> Iterator[str]:
    """Each consumer calls ten providers, and one pair in ten has failures too."""
    for number in range(pair_count):
        pair = f'job="client-{number // 10}",instance="a",server_address="server-{number % 997}"'
        for status, per_minute in [(200, 100 + number % 50), (500, 2)][: 1 + (number % 10 == 0)]:
            labels = f'{pair},http_response_status_code="{status}"'
            shares = {f'_bucket{{{labels},le="{limit}"}}': min(index / 5, 1) for index, limit in enumerate(LIMITS)}
            for series, share in (shares | {f"_count{{{labels}}}": 1}).items():
                for minute, at_s in enumerate(times):
                    yield f"{METRIC}{series} {int(minute * per_minute * share)} {at_s}\n"


@contextmanager
def run_prometheus(samples: Iterator[str]) -> Iterator[tuple[str, int]]:
    """Yield its URL and its process ID."""
    with TemporaryDirectory() as home:
        with Path(home, "samples.txt").open("w") as file:
            file.writelines(samples)
            file.write("# EOF\n")
        Path(home, "prometheus.yml").write_text("{}")
        load = ["promtool", "tsdb", "create-blocks-from", "openmetrics", "samples.txt", "data"]
        subprocess.run(load, cwd=home, check=True, capture_output=True)
        address = f"127.0.0.1:{find_free_port()}"
        options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={address}"]
        with subprocess.Popen(["prometheus", *options, "--log.level=error"], cwd=home) as process:
            try:
                yield f"http://{address}", process.pid
            finally:
                process.terminate()


def measure(pair_count: int, rounds: int) -> tuple[float, float]:
    """Return the seconds of the registry and of Prometheus."""
    start_s = int(time.time() // 7_200 - 1) * 7_200
    times = range(start_s, start_s + 60 * (WARM_UP_MINUTES + rounds), 60)
    registry_costs, prometheus_costs = [], []
    with (
        run_prometheus(list_samples(pair_count, times)) as (url, pid),
        visit_demo(MEASURE, TELEMETRY_NETWORKS="127.0.0.0/8") as visit,
    ):
        visit(f"{url} {times[WARM_UP_MINUTES - 1] + 5}")
        for at_s in times[WARM_UP_MINUTES:]:
            before_s = measure_seconds(pid)
            registry_costs.append(visit(f"{url} {at_s + 5}"))
            prometheus_costs.append(measure_seconds(pid) - before_s)
    return median(registry_costs), median(prometheus_costs)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    registry_s, prometheus_s = measure(options.pairs, options.rounds)
    text = f"""## Reading telemetry

`python -m bench.telemetry`, {datetime.now(UTC):%F}, on {machine.describe()}, at a load of {os.getloadavg()[1]:.1f}. \
One reading and comparison of {options.pairs:,} pairs without designs costs the worker and PostgreSQL \
{registry_s:.1f} s of processor time, and Prometheus {prometheus_s:.1f} s (medians of {options.rounds}).
"""
    print(text)
    if options.write:
        performance.write("bench.telemetry", text, performance.DETAILS)
    return int(registry_s + prometheus_s > 60)


if __name__ == "__main__":
    sys.exit(main())
