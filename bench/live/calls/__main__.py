"""python -m bench.live.calls: the processor time of a call through each SDK, beside the library that it wraps."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.live import reads
from server.demo.runtimes import build_java_classpath
from server.places import PROJECT

HERE = Path(__file__).parent
LIBRARIES = {"java": "Java, HttpClient", "node": "Node.js, fetch", "python": "Python, httpx"}
CONTRACT = {
    "idempotency_header": "Idempotency-Key",
    "retry": {"max_retries": 2, "retry_on_statuses": [500, 502, 503]},
    "circuit_breaker": {"window_seconds": 10},
    "rate_limit": {"requests_per_minute": 10_000_000, "burst_per_second": 1_000_000},
}


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.live.calls", description=__doc__)
    parser.add_argument("--languages", nargs="+", choices=list(LIBRARIES), default=list(LIBRARIES))
    parser.add_argument("--rounds", type=int, default=15, help="measured rounds, after as many to warm up")
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    options = parser.parse_args()
    with (
        tempfile.TemporaryDirectory(prefix="registry-bench-calls-") as folder,
        reads.run_nginx(Path(folder), b"{}") as nginx,
    ):
        text = "\n".join(report(options.languages, options.rounds, f"http://127.0.0.1:{nginx.port}"))
    print(text)
    if options.write:
        performance.write("bench.live.calls", text, performance.DETAILS)
    return 0


def build_command(language: str) -> list[str]:
    if language == "java":
        return [
            "java",
            "-Dslf4j.internal.verbosity=ERROR",
            "-cp",
            build_java_classpath("core"),
            str(HERE / "Calls.java"),
        ]
    return ["node", str(HERE / "calls.mjs")] if language == "node" else [sys.executable, str(HERE / "calls.py")]


def measure(language: str, provider: str, rounds: int, endpoint: str) -> tuple[float, float]:
    """Return the microseconds of a bare call, and what the SDK adds. The programs print both times for each round."""
    settings = json.dumps({"contracts": {"api": CONTRACT | {"endpoint": endpoint}}})
    arguments = [settings, endpoint, reads.ADDRESS, provider, str(2 * rounds)]
    environment = os.environ | {"PYTHONPATH": str(PROJECT / "sdk" / "python" / "src")}
    lines = subprocess.check_output([*build_command(language), *arguments], env=environment, text=True).splitlines()
    times = [tuple(map(float, line.split())) for line in lines[rounds:]]
    return statistics.median(bare for bare, _ in times), statistics.median(wrapped - bare for bare, wrapped in times)


def report(languages: list[str], rounds: int, endpoint: str) -> Iterator[str]:
    yield "## Calls through the SDKs"
    yield f"\n`python -m bench.live.calls`, {datetime.now(UTC):%Y-%m-%d}, on {machine.describe()}."
    yield "Processor time per POST, with retries, a circuit breaker, two rate limits, timeouts, an idempotency key and"
    yield f"tracing, beside the bare library without any of them; in turns, medians of {rounds} rounds. *In memory*,"
    yield "the transport responds at once, so the network is left out. *Over loopback* to nginx, the library"
    yield "also sends three more headers and handles the timeout. Python is measured without OpenTelemetry,"
    yield "and its figure is net of the work that the SDK saves httpx on plain paths and responses without cookies."
    yield "Node.js's figure is net too: the SDK reads the body with fewer copies than fetch does."
    yield f"Java's time excludes the compiler and garbage collector. The load was {os.getloadavg()[0]:.1f}.\n"
    yield "| SDK | in memory: bare | added | over loopback: bare | added |"
    yield "|---|---|---|---|---|"
    for language in languages:
        bare, added = measure(language, "memory", rounds, endpoint)
        in_memory = f"{bare:.1f} µs | {added:.1f} µs"
        bare, added = measure(language, "loopback", rounds, endpoint)
        yield f"| {LIBRARIES[language]} | {in_memory} | {bare:.0f} µs | {added:.0f} µs |"


if __name__ == "__main__":
    sys.exit(main())
