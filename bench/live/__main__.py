"""python -m bench.live: reads beside nginx, and how soon followers are notified."""

import argparse
import os
import re
import resource
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path

from bench import machine
from bench.live import followers, reads
from bench.live.followers import FanOut
from bench.live.http_client import fetch
from bench.live.reads import ADDRESS, Target, compute_ratio
from bench.servers import run_servers
from server.places import PROJECT
from server.progress import step


def main() -> int:
    options = read_arguments()
    missing_tools = sorted({*reads.list_missing_tools(), *followers.list_missing_tools()})
    if missing_tools:
        print(f"Not measured: {', '.join(missing_tools)} not found.", file=sys.stderr)
        return 1
    _, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard_limit, hard_limit))
    load = os.getloadavg()[0]
    with tempfile.TemporaryDirectory(prefix="registry-bench-live-") as name:
        folder = Path(name)
        folder.chmod(0o755)
        fan_outs = list(follow(folder, options.followers, options.rounds))
        targets = read(folder, options.rounds, options.seconds)
    text = "\n".join(report(targets, fan_outs, options, (load, os.getloadavg()[0])))
    print(text)
    return 0


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.live", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="how often each is measured, in turns")
    parser.add_argument("--seconds", type=int, default=3, help="how long each read is measured")
    parser.add_argument("--followers", type=int, nargs="+", default=[1_000, 5_000, 10_000])
    return parser.parse_args()


def follow(folder: Path, counts: list[int], rounds: int) -> Iterator[FanOut]:
    followers.build(folder)
    for count in counts:
        with step(f"Telling {count:,} followers"):
            yield followers.measure(folder, count, rounds)


def read(folder: Path, rounds: int, seconds: int) -> list[Target]:
    with ExitStack() as stack:
        stack.enter_context(run_servers())
        with step("Loading the demo landscape"):
            token = load_demo_token()
        front = stack.enter_context(reads.run_front(folder, token))
        body = fetch(front.port, ADDRESS, {"Authorization": f"Bearer {token}"})[2]
        nginx = stack.enter_context(reads.run_nginx(folder, body))
        for turn in range(rounds):
            with step(f"Reading, round {turn + 1} of {rounds}"):
                for kind in reads.KINDS:
                    front.measure(kind, seconds)
                    nginx.measure(kind, seconds)
    return [front, nginx]


def load_demo_token() -> str:
    output = subprocess.run(
        [sys.executable, "-m", "server.prepare"], cwd=PROJECT, capture_output=True, text=True, check=True
    ).stdout
    match = re.search(r"order-service\s+(reg_\S+)", output)
    assert match, output
    return match[1]


def report(
    targets: list[Target], fan_outs: list[FanOut], options: argparse.Namespace, load: tuple[float, float]
) -> Iterator[str]:
    yield "## Live settings"
    yield f"\n`python -m bench.live`, {datetime.now(UTC):%Y-%m-%d}, on {machine.describe()}."
    yield f"The machine's load was {load[0]:.1f} before and {load[1]:.1f} after."
    yield "The benchmark itself adds a load of up to 2."
    yield "One core for the server, one for the load; all in turns; medians of rounds, ratios within a round.\n"
    yield from report_reads(targets, options)
    yield from report_followers(fan_outs, options)


def report_reads(targets: list[Target], options: argparse.Namespace) -> Iterator[str]:
    front, nginx = targets
    yield "### Reads"
    yield f"\nwrk, {reads.CONNECTIONS} connections, {options.rounds} rounds of {options.seconds} s; the demo's"
    yield "`orders-to-payments`, beside a static file of the same bytes. The front doesn't parse a request that repeats"
    yield "the one before it on its connection, as those of polling clients do; *varied* requests all differ.\n"
    yield "| answer | front, requests/s | nginx, requests/s | times as fast | time, front | nginx |"
    yield "|---|---|---|---|---|---|"
    for kind in reads.KINDS:
        rates = f"{front.median(kind):,.0f} | {nginx.median(kind):,.0f}"
        times = f"{front.median_microseconds(kind):.1f} µs | {nginx.median_microseconds(kind):.1f} µs"
        yield f"| {kind} | {rates} | {compute_ratio(front, nginx, kind):.2f} | {times} |"


def report_followers(fan_outs: list[FanOut], options: argparse.Namespace) -> Iterator[str]:
    yield "\n### Followers"
    yield "\nFrom the moment a release is in memory to the last of N clients (one C process on the other core), in"
    yield f"{options.rounds} rounds. Memory is what the process grew by, without the kernel's buffers.\n"
    yield "| followers | ms | memory each, kB |"
    yield "|---|---|---|"
    for fan_out in fan_outs:
        yield f"| {fan_out.count:,} | {statistics.median(fan_out.front_ms):.1f} | {fan_out.kilobytes_each:.1f} |"


if __name__ == "__main__":
    sys.exit(main())
