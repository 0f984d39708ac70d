"""Compares `make run` of the last commit with that of an earlier one, where writing bytecode is forbidden."""

import argparse
import os
import sys
import tempfile
import time
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from bench import machine
from bench.footprint import SETTLES_WITHIN_S, check_out, run_demo
from bench.processes import measure_megabytes, measure_seconds
from server.launching.processes import StartError, read_last_lines, wait_while_alive
from server.places import PROJECT

RELEASE_0_12 = "3e2fa79de"
FIRST_START_GOAL, SECOND_START_GOAL, MEMORY_GOAL = 0.45, 0.25, 0.75


@dataclass
class Start:
    """The time until one can sign in, and the memory of the running demo."""

    waiting_s: float
    processor_s: float
    megabytes: int


def measure_start(code: Path) -> Start:
    log = code / "demo.log"
    started_at = time.monotonic()
    with run_demo(code, PYTHONDONTWRITEBYTECODE="1") as supervisor:
        waiting_s = time.monotonic() - started_at
        processor_s = measure_seconds(supervisor.pid)
        if not wait_while_alive([supervisor], lambda: "Ready in" in log.read_text(), name="The demo", log=log):
            raise StartError(read_last_lines(log))
        time.sleep(SETTLES_WITHIN_S)
        start = Start(waiting_s, processor_s, measure_megabytes({"demo": supervisor.pid}).total())
    steps = log.read_text().partition("\nReady in")[0]
    print(f"{code.name}: {start}\n{steps}", file=sys.stderr)
    return start


def compare(commit: str) -> bool:
    """Print the table, and return whether all goals are met."""
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as folder:
        Path(folder).chmod(0o711)
        checkouts = check_out(Path(folder, "old"), commit), check_out(Path(folder, "new"))
        old_first, first = map(measure_start, checkouts)
        old_second, second = map(measure_start, checkouts)
    rows = [
        ("first start, s", old_first.waiting_s, first.waiting_s, FIRST_START_GOAL),
        ("second start, s", old_second.waiting_s, second.waiting_s, SECOND_START_GOAL),
        ("the demo's memory, MB", old_first.megabytes, first.megabytes, MEMORY_GOAL),
        ("first start, processor time, s", old_first.processor_s, first.processor_s, None),
        ("second start, processor time, s", old_second.processor_s, second.processor_s, None),
        ("the demo's memory after the second start, MB", old_second.megabytes, second.megabytes, None),
    ]
    print(f"`python -m bench.start`, {datetime.now(UTC):%F}, on {machine.describe()}.")
    print("A start lasts until one can sign in, without downloads. Memory is the PSS of all processes.\n")
    print(f"| | {commit} | now | ratio | goal |\n|---|---:|---:|---:|---:|")
    for name, old, new, goal in rows:
        print(f"| {name} | {old:.4g} | {new:.4g} | {new / old:.2f} | {goal or ''} |")
    return all(round(new / old, 2) <= goal for _, old, new, goal in rows if goal)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", metavar="COMMIT", default=RELEASE_0_12)
    options = parser.parse_args()
    os.chdir(PROJECT)
    return 0 if compare(options.against) else 1


if __name__ == "__main__":
    sys.exit(main())
