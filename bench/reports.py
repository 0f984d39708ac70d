"""Measures the processor time of a report, in a small and in a large fleet."""

import argparse
import asyncio
import json
import os
import statistics
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

import psycopg
import uvloop

from bench import machine
from bench.deployment import Deployment, Headers, UnexpectedResponse, call, deploy, end, wait_for
from server.front.__main__ import allow_many_connections
from server.launching.ports import find_free_port

INTERVAL_S = 30
SMALL_INSTANCES, SMALL_RATE = 1_000, 167
"""The rate, in reports per second, is what 5,000 instances would send."""
STARTED_AT = datetime.now(UTC).isoformat()


@dataclass(frozen=True, slots=True)
class Round:
    """One report of each instance."""

    per_second: float
    processor_ms: dict[str, float]
    """The processor time that one report costs each process."""
    waits_s: list[float]

    @property
    def total_ms(self) -> float:
        return sum(self.processor_ms.values())

    def format_row(self, name: str) -> str:
        times = " | ".join(f"{ms:.2f}" for ms in (*self.processor_ms.values(), self.total_ms))
        return f"| {name} | {self.per_second:,.0f} | {times} | {statistics.quantiles(self.waits_s, n=100)[-1]:.2f} s |"


@dataclass(frozen=True, slots=True)
class Site:
    port: int
    token: str
    process_ids: dict[str, int]

    def measure(self, name: str, instances: int, calls: int, per_second: float, connections: int) -> Round:
        before = {process: read_tree_seconds(root) for process, root in self.process_ids.items()}
        started_at = time.monotonic()
        waits_s = uvloop.run(self._send_all(name, instances, calls, per_second, connections))
        elapsed_s = time.monotonic() - started_at
        seconds = {process: read_tree_seconds(root) - before[process] for process, root in self.process_ids.items()}
        return Round(instances / elapsed_s, {key: 1_000 * used / instances for key, used in seconds.items()}, waits_s)

    async def _send_all(
        self, name: str, instances: int, calls: int, per_second: float, connections: int
    ) -> list[float]:
        numbers, started_at, waits_s = iter(range(instances)), time.monotonic(), []

        async def send_some() -> None:
            reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
            for number in numbers:
                await asyncio.sleep(started_at + number / per_second - time.monotonic())
                sent_at = time.monotonic()
                writer.write(build_request(self.token, f"{name}-{number}", calls))
                await read_answer(reader)
                waits_s.append(time.monotonic() - sent_at)
            writer.close()

        await asyncio.gather(*(send_some() for _ in range(connections)))
        return waits_s


def build_request(token: str, instance: str, calls: int) -> bytes:
    """Return a report about one contract, with all that an SDK sends."""
    counters = dict.fromkeys(("failures", "retries", "rejected", "timeouts"), 0)
    latency = {"buckets": [0, 0, calls, *[0] * 10], "sum_ms": 20 * calls}
    reported = {
        "release": 1,
        "content_hash": "0" * 64,
        "applied_at": STARTED_AT,
        "refused": None,
        "breakers": {"payments-api": {"state": "closed", "since": STARTED_AT}},
        "counters": {"payments-api": {**counters, "calls": calls, "latency": latency}},
    }
    identity = {"instance": instance, "sdk": "bench", "started_at": STARTED_AT}
    body = json.dumps({**identity, "integrations": {"orders-to-payments": reported}})
    head = f"POST /api/v1/instances HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: {token}\r\n"
    return f"{head}Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


async def read_answer(reader: asyncio.StreamReader) -> None:
    head = (await reader.readuntil(b"\r\n\r\n")).lower()
    length = head.partition(b"content-length: ")[2].partition(b"\r\n")[0]
    body = await (reader.readexactly(int(length)) if length else reader.readuntil(b"\r\n0\r\n\r\n"))
    if not head.startswith(b"http/1.1 200"):
        raise UnexpectedResponse(f"{head[:20]!r}: {body[:300]!r}")


def read_tree_seconds(root: int) -> float:
    """Return the processor time of a process and its descendants, including those that have ended."""
    try:
        fields = Path(f"/proc/{root}/stat").read_text().rpartition(")")[2].split()
    except FileNotFoundError:
        return 0.0
    children = subprocess.run(["pgrep", "-P", str(root)], capture_output=True, check=False).stdout.split()
    own_seconds = sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
    return own_seconds + sum(read_tree_seconds(int(child)) for child in children)


@contextmanager
def serve(deployment: Deployment, headers: Headers) -> Iterator[Site]:
    port = find_free_port()
    with ExitStack() as stack:
        web = deployment.start("server.web", DATABASE_POOL_SIZE="10")
        front = deployment.start("server.front", PORT=str(port))
        for process in (web, front):
            stack.callback(end, process)
        wait_for(port, "/api/v1/keys")
        assert deployment.postgres.process
        process_ids = {"front": front.pid, "web": web.pid, "PostgreSQL": deployment.postgres.process.pid}
        yield Site(port, headers["Authorization"], process_ids)


def count_calls(deployment: Deployment) -> int:
    with psycopg.connect(deployment.postgres.url) as database:
        [(calls,)] = database.execute("SELECT sum(calls) FROM registry_traffictotal")
    return int(calls)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--instances", type=int, default=100_000)
    options = parser.parse_args()
    allow_many_connections()
    with deploy() as deployment:
        headers = deployment.fill()
        deployment.run("manage.py", "collectstatic", "--no-input")
        with serve(deployment, headers["service"]) as site:
            site.measure("small", SMALL_INSTANCES, 10, SMALL_RATE, 200)
            small = site.measure("small", SMALL_INSTANCES, 20, SMALL_RATE, 200)
            rate = options.instances / INTERVAL_S
            first = site.measure("fleet", options.instances, 10, rate, 2_000)
            calls_before = count_calls(deployment)
            later = site.measure("fleet", options.instances, 20, rate, 2_000)
            counted_calls = count_calls(deployment) - calls_before
            board = "/integrations/orders-to-payments/live/"
            call(site.port, board, headers["browser"])
            started_at = time.monotonic()
            call(site.port, board, headers["browser"])
            board_s = time.monotonic() - started_at
        print(*deployment.errors()[:10], sep="\n")
    text = f"""## Reports of instances

`python -m bench.reports` on {datetime.now(UTC):%-d %B %Y}: {machine.describe()}.
The machine's load, including other work, was {os.getloadavg()[1]:.1f}.
One front, one web process, PostgreSQL and the simulated instances share this machine, without TLS. All instances
belong to one system and report one contract, over connections that stay open. Times are milliseconds of processor time
for one report. A report is answered once it is committed. A front uses one core: where the rate is below the fleet's,
it is the most that the front reached on this machine.

| | reports per second | front | web | PostgreSQL | all | 99 % answered within |
|---|---:|---:|---:|---:|---:|---:|
{small.format_row("at the rate of 5,000 instances")}
{first.format_row(f"{options.instances:,} new instances")}
{later.format_row(f"{options.instances:,} known instances")}

At one report in {INTERVAL_S} s, the large fleet sends
{rate:,.0f} a second and needs {rate * later.total_ms / 1_000:.1f} cores. Of its
{10 * options.instances:,} further calls, {counted_calls:,} were counted. Its *Live settings* took {board_s:.1f} s.
"""
    print(text)


if __name__ == "__main__":
    main()
