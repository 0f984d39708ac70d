"""Simulates instances that follow several fronts, half of which read from a PostgreSQL replica, and measures what one
web process carries.
"""

import argparse
import os
import re
import statistics
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.deployment import SETTINGS, Deployment, Headers, Releases, call, deployment, end, report, wait_for
from bench.live.followers import started
from bench.live.reads import processor_seconds
from server.embedded import Postgres, postgres_bin
from server.front.__main__ import allow_many_connections
from server.processes import free_port
from server.unprivileged import own_folder, unprivileged

ROUNDS, IDLE_S, REQUESTS = 4, 15, 400


def replica_of(site: Deployment) -> Postgres:
    replica = Postgres(site.home / "replica", site.home / "replica-run", site.home / "replica.log")
    own_folder(replica.data)
    options = ("-d", site.postgres.url, "-D", str(replica.data), "--write-recovery-conf", "--checkpoint=fast")
    command, user = unprivileged([str(postgres_bin() / "pg_basebackup"), *options])
    subprocess.run(command, user=user, check=True)
    site.stack.callback(replica.stop)
    replica.start()
    return replica


def followed(site: Deployment, urls: list[str], fronts: int, each: int, who: Headers, release: Releases) -> str:
    """Connect the instances, make releases, and return a row of the table."""
    head = f"HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: {who['Authorization']}\r\n\r\n"
    requests = [f"GET {path} {head}" for path in ("/api/v1/settings/stream", SETTINGS)]
    running = {}
    with ExitStack() as stack:
        for number in range(fronts):
            port, state, url = free_port(), f"--state={site.home / f'front-{number}'}", urls[number % len(urls)]
            running[port] = site.start("server", state, "front", PORT=str(port), FRONT_DATABASE_URL=url)
            stack.callback(end, running[port])
            wait_for(port, "/healthz/settings")
        began = time.monotonic()
        fleets = [
            stack.enter_context(started([str(site.home / "fleet"), str(at), str(each), *requests])) for at in running
        ]

        def lines() -> list[list[str]]:
            found = [fleet.stdout.readline().split() for fleet in fleets if fleet.stdout]
            if not all(found):
                raise SystemExit("Instances lost their connection. See above.")
            return found

        def spent() -> float:
            return sum(processor_seconds(front.pid) for front in running.values())

        lines()
        connected_s, before = time.monotonic() - began, spent()
        time.sleep(IDLE_S)
        idle, before, rounds = (spent() - before) / IDLE_S, spent(), []
        for _ in range(ROUNDS):
            began = time.monotonic()
            release()
            rounds.append([max(map(float, times)) - began for times in zip(*lines(), strict=True)])
        told_s, served_s = map(statistics.median, zip(*rounds, strict=True))
        memory = max(megabytes(front.pid) for front in running.values())
        return (
            f"| {fronts * each:,} | {fronts} | {connected_s:.1f} s | {told_s:.1f} s | {served_s:.1f} s"
            f" | {(spent() - before) / ROUNDS:.1f} s | {idle:.2f} | {memory} MB |"
        )


def carried(name: str, request: Callable[[int], object], group: int) -> str:
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(request, range(20)))
        began, before = time.monotonic(), processor_seconds(group)
        list(pool.map(request, range(REQUESTS)))
    each_ms = (processor_seconds(group) - before) * 1_000 / REQUESTS
    return f"| {name} | {REQUESTS / (time.monotonic() - began):.0f} | {each_ms:.0f} ms |"


def megabytes(process: int) -> int:
    """Return the memory of a process and its descendants. Shared pages count in proportion."""
    own = int(re.findall(r"Pss:\s+(\d+)", Path(f"/proc/{process}/smaps_rollup").read_text())[0]) // 1_024
    children = subprocess.run(["pgrep", "-P", str(process)], capture_output=True, check=False).stdout.split()
    return own + sum(megabytes(int(each)) for each in children)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--fronts", type=int, nargs="+", default=[1, 4, 8])
    parser.add_argument("--each", type=int, default=12_500, help="instances per front")
    parser.add_argument("--write", action="store_true")
    asked = parser.parse_args()
    allow_many_connections()
    with deployment() as site:
        subprocess.run(["gcc", "-O2", "-o", site.home / "fleet", Path(__file__).with_suffix(".c")], check=True)
        who, port = site.fill(), free_port()
        site.run("manage.py", "collectstatic", "--no-input")
        web = site.start("server.web", DATABASE_POOL_SIZE="10")
        worker, beat, _ = (site.start("server", name, PORT=str(port)) for name in ("worker", "beat", "front"))
        wait_for(port)
        urls, release = [site.postgres.app_url, replica_of(site).app_url], Releases(port, who["ops"])
        rows = "\n".join(followed(site, urls, count, asked.each, who["service"], release) for count in asked.fronts)
        reports = carried(
            "report", lambda at: call(port, "/api/v1/instances", who["service"], report(at % 20)), web.pid
        )
        pages = carried("document", lambda _: call(port, "/integrations/orders-to-payments/", who["browser"]), web.pid)
        web_mb, worker_mb, beat_mb = (megabytes(each.pid) for each in (web, worker, beat))
        print(*site.errors()[:10], sep="\n")
    text = f"""## Many instances

`python -m bench.fleet --write` on {datetime.now(UTC):%-d %B %Y}: {machine.describe()}.
The machine's load, including other work, was {os.getloadavg()[1]:.1f}.
Fronts, PostgreSQL, its replica, Valkey and the simulated instances share this machine, without TLS. Every second front
reads from the replica. Each instance has its own stream, and all use the same integration. After a release they read
its settings over 64 connections per front. They send no reports. Times start with the request that makes the release,
and are medians of {ROUNDS} releases.

| instances | fronts | connected | notified | last served | fronts' time per release | idle cores | memory per front |
|---:|---:|---:|---:|---:|---:|---:|---:|
{rows}

One web process with the demo data, {REQUESTS} requests from four clients:

| request | per second | processor time of the web process |
|---|---:|---:|
{reports}
{pages}

Memory afterwards (PSS): web process {web_mb} MB, worker with four processes {worker_mb} MB, beat {beat_mb} MB.
"""
    print(text)
    if asked.write:
        performance.write("bench.fleet", text)


if __name__ == "__main__":
    main()
