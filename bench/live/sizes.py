"""python -m bench.live.sizes: the processor time for reading releases of several sizes, beside nginx."""

import argparse
import os
import statistics
import sys
import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.live import reads
from bench.live.http_client import fetch
from server.launching.processes import find_free_port

KINDS = ("200", "200, varied")


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.live.sizes", description=__doc__)
    parser.add_argument("--kilobytes", type=int, nargs="+", default=[6, 64])
    parser.add_argument("--rounds", type=int, default=7, help="how often each is measured for a second, in turns")
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    options = parser.parse_args()
    text = "\n".join(report(options.kilobytes, options.rounds))
    print(text)
    if options.write:
        performance.write("bench.live.sizes", text, performance.DETAILS)
    return 0


def measure(size: int, rounds: int) -> tuple[reads.Target, reads.Target]:
    front = reads.Target("front", find_free_port(), "reg_bench")
    command = [sys.executable, "-m", "bench.live.front_server", str(front.port), front.token, str(size)]
    with (
        tempfile.TemporaryDirectory(prefix="registry-bench-sizes-") as folder,
        reads.run_target(command, front, Path(folder), {}),
    ):
        body = fetch(front.port, reads.ADDRESS, {"Authorization": f"Bearer {front.token}"})[2]
        with reads.run_nginx(Path(folder), body) as nginx:
            for kind in KINDS * rounds:
                front.measure(kind, 1)
                nginx.measure(kind, 1)
    return front, nginx


def report(kilobytes: list[int], rounds: int) -> Iterator[str]:
    yield "## Large live settings"
    yield f"\n`python -m bench.live.sizes`, {datetime.now(UTC):%Y-%m-%d}, on {machine.describe()}."
    yield f"Processor time per request under wrk, beside a static file in nginx; in turns, medians of {rounds} rounds."
    yield "*Varied* requests differ from each other, so the front has to parse each one."
    yield f"The load was {os.getloadavg()[0]:.1f}.\n"
    yield "| size | answer | front | nginx | ratio |"
    yield "|---|---|---|---|---|"
    for size in kilobytes:
        front, nginx = measure(size * 1_000, rounds)
        for kind in KINDS:
            pairs = zip(front.microseconds[kind], nginx.microseconds[kind], strict=True)
            times = f"{front.median_microseconds(kind):.1f} µs | {nginx.median_microseconds(kind):.1f} µs"
            yield f"| {size} kB | {kind} | {times} | {statistics.median(ours / theirs for ours, theirs in pairs):.2f} |"


if __name__ == "__main__":
    sys.exit(main())
