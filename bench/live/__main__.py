"""python -m bench.live: reads and followers beside nginx, a plain DRF view and a loop in C."""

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

from bench import machine, performance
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
    if options.write:
        performance.write("bench.live", text, performance.DETAILS)
    return 0


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.live", description=__doc__)
    parser.add_argument("--rounds", type=int, default=5, help="how often each is measured, in turns")
    parser.add_argument("--seconds", type=int, default=3, help="how long each read is measured")
    parser.add_argument("--followers", type=int, nargs="+", default=[1_000, 5_000, 10_000])
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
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
        drf = stack.enter_context(reads.run_drf(folder, token))
        for turn in range(rounds):
            with step(f"Reading, round {turn + 1} of {rounds}"):
                for kind in reads.KINDS:
                    front.measure(kind, seconds)
                    nginx.measure(kind, seconds)
                drf.measure("200", seconds)
    return [front, nginx, drf]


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
    yield f"The machine's load was {load[0]:.1f} before and {load[1]:.1f} after; the measurement makes up to 2."
    yield "One core for the server, one for the load; all in turns; medians of rounds, ratios within a round.\n"
    yield from report_reads(targets, options)
    yield from report_followers(fan_outs, options)


def report_reads(targets: list[Target], options: argparse.Namespace) -> Iterator[str]:
    front, nginx, drf = targets
    yield "### Reads"
    yield f"\nwrk, {reads.CONNECTIONS} connections, {options.rounds} rounds of {options.seconds} s; the demo's"
    yield "`orders-to-payments`, beside a static file of the same bytes, and a plain DRF view of the same row over"
    yield "PostgreSQL (granian, 8 threads). A request of the very bytes as the one before it on its connection, as"
    yield "clients that poll send it, is not parsed again; *varied* is what it costs when each differs.\n"
    yield ("| answer | front, requests/s | beside | requests/s | times as fast | target | time, front | beside |")
    yield "|---|---|---|---|---|---|---|---|"
    baselines = [(nginx, kind, 1.0) for kind in reads.KINDS] + [(drf, "200", 150.0)]
    for other, kind, target in baselines:
        speedup = compute_ratio(front, other, kind)
        rates = f"{front.median(kind):,.0f} | {other.name} | {other.median(kind):,.0f}"
        spent = f"{front.median_microseconds(kind):.1f} µs | {other.median_microseconds(kind):.1f} µs"
        yield f"| {kind} | {rates} | {speedup:.2f} | {format_verdict(speedup, target, 'at least')} | {spent} |"


def report_followers(fan_outs: list[FanOut], options: argparse.Namespace) -> Iterator[str]:
    yield "\n### Followers"
    yield "\nFrom the moment a release is in memory to the last of N clients (one C process on the other core), beside"
    yield f"a C program that does nothing but `send()` the same bytes to each; {options.rounds} rounds. Memory is what"
    yield "the process grew by, without the kernel's buffers.\n"
    yield "| followers | front, ms | C loop, ms | ratio | target | memory each, kB | target |"
    yield "|---|---|---|---|---|---|---|"
    for fan_out in fan_outs:
        front_ms, loop_ms = statistics.median(fan_out.front_ms), statistics.median(fan_out.loop_ms)
        times = (
            f"{front_ms:.1f} | {loop_ms:.1f} | {fan_out.ratio:.2f} | {format_verdict(fan_out.ratio, 1.3, 'at most')}"
        )
        memory = f"{fan_out.kilobytes_each:.1f} | {format_verdict(fan_out.kilobytes_each, 8, 'at most')}"
        yield f"| {fan_out.count:,} | {times} | {memory} |"


def format_verdict(measured: float, target: float, sense: str) -> str:
    is_met = measured >= target if sense == "at least" else measured <= target
    missed = abs(measured - target) / target
    return f"{sense} {target:g}: {'met' if is_met else f'missed by {missed:.0%}'}"


if __name__ == "__main__":
    sys.exit(main())
