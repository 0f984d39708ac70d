"""python -m bench.live.calls.earlier COMMIT: the processor time of a call, beside the SDKs of an earlier commit."""

import argparse
import json
import os
import statistics
import subprocess
import sys
import tempfile
from collections import defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.live import reads
from bench.live.calls.__main__ import CONTRACT, HERE, LANGUAGES, TRACING, format_ratios, run_rounds
from server.demo.runtimes import SMALL_JVM, build_java_classpath
from server.places import PROJECT

GOAL = 1.1
PROGRAMS = LANGUAGES | {"spring": "Spring"}


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m bench.live.calls.earlier", description=__doc__)
    parser.add_argument("commit")
    parser.add_argument("--programs", nargs="+", choices=list(PROGRAMS), default=list(PROGRAMS))
    parser.add_argument("--rounds", type=int, default=15, help="measured rounds, after as many to warm up")
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder, reads.run_nginx(Path(folder), b"{}") as nginx:
        archive = subprocess.check_output(["git", "archive", options.commit, "sdk"], cwd=PROJECT)
        subprocess.run(["tar", "-x"], cwd=folder, input=archive, check=True)
        text = "\n".join(report(options, Path(folder), f"http://127.0.0.1:{nginx.port}"))
    print(text)
    if options.write:
        performance.write("bench.live.calls.earlier", text, performance.DETAILS)


def build_settings() -> str:
    """Return the slowest case: the call is outside the signed endpoint, and only its shortest path suffix matches."""
    ending = "/" + reads.ADDRESS.rpartition("/")[2]
    own = {"method": "POST", "retry": CONTRACT["retry"], "timeouts": CONTRACT["timeouts"]}
    operations = [own | {"path": path} for path in (ending, "/orders", "/orders/{id}", "/refunds", "/search")]
    others = [{"method": "POST", "path": f"/kind-{number}/{{id}}{ending}"} for number in range(10)]
    contract = CONTRACT | {"endpoint": "http://127.0.0.1:9", "operations": operations, "other_operations": others}
    return json.dumps({"contracts": {"api": contract}, "tracing": TRACING})


def build_command(program: str, sdk: Path, classes: Path) -> list[str]:
    if program == "python":
        return ["env", f"PYTHONPATH={sdk / 'python/src'}", sys.executable, str(HERE / "calls.py")]
    if program == "node":
        return ["env", f"SDK={sdk / 'node'}", "node", str(HERE / "calls.mjs")]
    classpath = os.pathsep.join([str(classes), *map(build_java_classpath, ("spring-boot-starter", "core"))])
    if not classes.exists():
        sources = [*sdk.glob("java/*/src/main/**/*.java"), *HERE.glob("*.java")]
        javac = ["javac", *(f"-J{option}" for option in SMALL_JVM)]
        subprocess.run([*javac, "-proc:none", "-cp", classpath, "-d", classes, *sources], check=True)
    # Under load, the client of JDK 17 now and then closes a pooled connection that it has just reused.
    resend = "-Djdk.httpclient.enableAllMethodRetry"
    return [
        "java",
        *SMALL_JVM,
        "-Dcalls=200",
        resend,
        "-cp",
        classpath,
        "SpringCalls" if program == "spring" else "Calls",
    ]


def compare(program: str, folder: Path, url: str, rounds: int) -> dict[str, list[list[float]]]:
    """Return, by client, the rounds' ratios in `full` and in `signed`."""
    earlier_command = build_command(program, folder / "sdk", folder / "earlier")
    today_command = build_command(program, PROJECT / "sdk", folder / "today")
    with ThreadPoolExecutor() as pool:
        earlier, today = pool.map(
            lambda command: run_rounds(command, build_settings(), rounds, url), [earlier_command, today_command]
        )
    ratios = defaultdict(list)
    for client in today:
        for column in (1, 2) if program == "spring" else (2, 3):
            earlier_cost = statistics.median(times[column] / times[0] for times in earlier[client])
            ratios[client].append([times[column] / times[0] / earlier_cost for times in today[client]])
    return ratios


def report(options: argparse.Namespace, folder: Path, url: str) -> Iterator[str]:
    yield "## Calls beside an earlier commit"
    yield f"\n`python -m bench.live.calls.earlier {options.commit}`, {datetime.now(UTC):%Y-%m-%d},"
    yield f"on {machine.describe()}."
    yield "Today's processor time per call, as a multiple of that commit's. Both run at once, and each is divided by"
    yield "the plain client in its own process. An HTTP call is matched by its ending, among 15 operations."
    yield f"Medians of {options.rounds} rounds, with the middle half in brackets. Java only uses its quick compiler.\n"
    yield "| client | `full` | `signed` |"
    yield "|---|---|---|"
    worst = {}
    for program in options.programs:
        for client, ratios in compare(program, folder, url, options.rounds).items():
            worst[client] = max(map(statistics.median, ratios))
            print(f"{client}: at most {worst[client]:.2f}", file=sys.stderr)
            yield f"| {PROGRAMS[program]}, {client} | {' | '.join(map(format_ratios, ratios))} |"
    yield f"\n{performance.name_misses(worst, GOAL)} The load was {os.getloadavg()[0]:.1f}."


if __name__ == "__main__":
    main()
