"""Compares an edit and the opening of the document in large records with small ones."""

import argparse
import os
from datetime import UTC, datetime
from pathlib import Path

from bench import machine
from bench.deployment import deploy
from bench.pages.visitors import fill_with_commit, measure_in_turns, start_visitor, visit_demo

AGAINST_SMALL_RECORD = {
    "an edit with ten contracts, against one": ("edit 1", "edit 10", 1.5),
    "opening 42 contracts, against the usual record": ("read usual", "read 42", 3),
}


def format_row(name: str, cost: str, ratio: float, goal: float) -> str:
    verdict = "met" if ratio <= goal else "missed"
    return f"| {name} | {cost} | {ratio:.2f} | {goal}, {verdict} |\n"


def compare_with_commit(script: str, commit: str, rounds: int) -> None:
    with deploy() as site:
        old_code = fill_with_commit(site, commit)
        with start_visitor(site, script, old_code) as old, start_visitor(site, script) as new:
            for task in ("read usual", "read 42", "edit 1", "edit 10", "read approved"):
                seconds, ratio = measure_in_turns((old, task), (new, task), rounds)
                print(f"{task}: {seconds * 1000:.0f} ms, {ratio:.2f} times {commit}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--against", metavar="COMMIT", help="compare with an earlier commit instead")
    options = parser.parse_args()
    script = (
        f"import runpy; runpy.run_path({str(Path(__file__).with_name('document_visitor.py'))!r}, run_name='__main__')"
    )
    if options.against:
        compare_with_commit(script, options.against, options.rounds)
        return
    rows = []
    with visit_demo(script) as visit:
        for name, (small, large, goal) in AGAINST_SMALL_RECORD.items():
            seconds, ratio = measure_in_turns((visit, small), (visit, large), options.rounds)
            rows.append(format_row(name, f"{seconds * 1000:.0f} ms", ratio, goal))
        size, ratio = measure_in_turns((visit, "bytes 1"), (visit, "bytes 10"), 1)
        rows.append(
            format_row("the bytes of an edit with ten contracts, against one", f"{size / 1000:.1f} kB", ratio, 1.5)
        )
    text = f"""## Writing and reading

`python -m bench.pages.document`, {datetime.now(UTC):%F}, on {machine.describe()}, at a load of \
{os.getloadavg()[1]:.1f}. Processor time of Python and PostgreSQL; medians of {options.rounds} turns. \
The usual record is \
a draft of the demo's *Orders to payments*, and the others repeat its first contract. An edit is every request that \
changing a timeout takes.

| task | cost | ratio | goal |
|---|---:|---:|---|
{"".join(rows)}"""
    print(text)


if __name__ == "__main__":
    main()
