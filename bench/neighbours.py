"""python -m bench.neighbours: how long background work takes while a server of every kind hangs.

A real worker with its defaults does each piece of work in turn, first with working servers only. Then twelve servers
that accept connections and never answer get work too.
"""

import argparse
import statistics
import sys
import time
from collections import defaultdict
from importlib import import_module
from pathlib import Path
from typing import Any

from bench import goals
from bench.processes import measure_megabytes
from bench.servers import run_servers

GOAL = 2
MAX_DELAY_S = 10
PAUSE_S = 0.5
Times = dict[str, list[float]]


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.neighbours", description=__doc__)
    parser.add_argument("--seconds", type=int, default=60, help="how long each of the two phases takes")
    options = parser.parse_args()
    with run_servers(), _set_up_world() as world:
        measure(world, seconds=5)  # Each process loads its code.
        usual_times = measure(world, seconds=options.seconds)
        usual_mb = _measure_worker_mb(world)
        world.add_bad_neighbours("hang")
        hanging_times = measure(world, seconds=options.seconds)
        hanging_mb = _measure_worker_mb(world)

    lines = ["| work | usually | while they hang | ratio | slowest |", "|---|---:|---:|---:|---:|"]
    ratios = {}
    for name, times in hanging_times.items():
        usual_s, hanging_s = statistics.mean(usual_times[name]), statistics.mean(times)
        ratios[name] = hanging_s / usual_s
        lines.append(f"| {name} | {usual_s:.2f} s | {hanging_s:.2f} s | {ratios[name]:.1f} | {max(times):.1f} s |")
    table = "\n".join(lines)
    text = f"{table}\n\nThe worker took {usual_mb} MB before, and {hanging_mb} MB at the end."
    text += f" {goals.name_misses(ratios, GOAL)}"
    print(text)
    return int(max(map(max, hanging_times.values())) > MAX_DELAY_S)


def _set_up_world() -> Any:
    import django
    from django.conf import settings
    from django.core.management import call_command

    django.setup()
    call_command("migrate", verbosity=0)
    folder = Path(settings.STATE_DIR) / "worker"
    folder.mkdir()
    database_url = import_module("tests.database").database_url()
    return import_module("tests.faults.neighbours.world").run_world(folder, database_url)


def measure(world: Any, *, seconds: float) -> Times:
    times: Times = defaultdict(list)
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        for name, work in world.list_other_work().items():
            started_at = time.monotonic()
            work()
            times[name].append(time.monotonic() - started_at)
        time.sleep(PAUSE_S)
    return times


def _measure_worker_mb(world: Any) -> int:
    return round(measure_megabytes({"worker": world.processes["worker"].pid}).total())


if __name__ == "__main__":
    sys.exit(main())
