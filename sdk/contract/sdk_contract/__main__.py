"""Runs the suite: `python -m sdk_contract [--only calls] [--option face=async] -- COMMAND …` starts the harness so."""

import argparse
import queue
import sys
import tempfile
import time
import traceback
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .cases import CASES, Bench, Case
from .harness import Harness, HarnessError
from .provider import Provider
from .registry import Registry


@dataclass(frozen=True)
class Result:
    """The result of a case: passed, failed with a reason, or skipped because the SDK lacks a feature."""

    case: Case
    problem: str = ""
    skipped: str = ""


def run(command: list[str], cases: list[Case], options: dict[str, Any], *, jobs: int = 4) -> Iterator[Result]:
    """Run the cases in parallel, each with its own servers, because they mostly wait."""
    free: queue.SimpleQueue[Harness] = queue.SimpleQueue()
    started: list[Harness] = []

    def start() -> Harness:
        harness = Harness(command, beside=started[0] if started else None)
        started.append(harness)
        return harness

    def run_on_free_harness(case: Case) -> Result:
        harness = free.get()
        result = run_one(case, harness, options)
        if "the harness" in result.problem:  # its state is unknown after a failure
            harness = start()
        free.put(harness)
        return result

    try:
        for _ in range(jobs):
            free.put(start())
        with ThreadPoolExecutor(jobs) as pool:
            yield from pool.map(run_on_free_harness, cases)
    finally:
        for harness in started:
            harness.close()


def run_one(case: Case, harness: Harness, options: dict[str, Any]) -> Result:
    if missing := case.needs - harness.can:
        return Result(case, skipped=f"it cannot: {', '.join(sorted(missing))}")
    with Registry() as registry, Provider() as provider, tempfile.TemporaryDirectory() as folder:
        try:
            case.run(Bench(registry, provider, harness, Path(folder), options))
        except (AssertionError, LookupError, ValueError) as error:
            return Result(case, problem=_describe_failure(error))
        except HarnessError as error:
            return Result(case, problem=f"the harness: {error}")
        finally:
            # The SDK may still write into the folder while it is removed.
            with suppress(HarnessError):
                harness.query("stop")
    return Result(case)


def _describe_failure(error: Exception) -> str:
    frames = traceback.extract_tb(error.__traceback__)
    frame = next((candidate for candidate in frames if Path(candidate.filename).parent.name == "cases"), frames[-1])
    return f"{Path(frame.filename).name}, line {frame.lineno}: {type(error).__name__} {error}".strip()


def print_result(result: Result) -> None:
    mark = "skipped" if result.skipped else "FAILED" if result.problem else "ok"
    print(f"{mark:<8} {result.case.about:<9} {result.case.name}", flush=True)
    if result.skipped or result.problem:
        print(f"         {result.skipped or result.problem}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m sdk_contract", description=__doc__)
    parser.add_argument(
        "--only",
        help=f"{', '.join(sorted({case.about for case in CASES}))}, or part of a case's name",
    )
    parser.add_argument("--option", action="append", default=[], help="name=value, handed to the harness at each start")
    parser.add_argument("--jobs", type=int, default=4, help="how many cases at once")
    parser.add_argument("command", nargs="+", help="how the harness is started")
    args = parser.parse_args()
    options = dict(option.split("=", 1) for option in args.option)
    group = [case for case in CASES if case.about == args.only]
    cases = group or [case for case in CASES if not args.only or args.only in case.name]
    started = time.monotonic()
    results = []
    for result in run(args.command, cases, options, jobs=args.jobs):
        print_result(result)
        results.append(result)
    failed = sum(bool(result.problem) for result in results)
    skipped = sum(bool(result.skipped) for result in results)
    passed = len(results) - failed - skipped
    print(f"\n{passed} passed, {failed} failed, {skipped} skipped in {time.monotonic() - started:.0f} s")
    return 1 if failed or not results else 0


if __name__ == "__main__":
    sys.exit(main())
