"""Compares a queue's page and its next message with the pages of an earlier release, on one database."""

import argparse
import sys

from bench import machine
from bench.deployment import deploy
from bench.pages.release import RELEASE_0_10
from bench.pages.visitors import OPEN_PAGES, fill_with_commit, measure_in_turns, start_visitor

QUEUE_GOAL, MESSAGE_GOAL = 1.0, 0.5
FILL = """
import os
from bench.letters.queue_page import fill_source
from registry.models import DeadLetterSource
size = int(os.environ["SIZE"])
source = DeadLetterSource.objects.earliest("pk")
source.pk, source.place, source._state.adding = None, f"bench-{size}", True
source.save()
fill_source(source.pk, size)
letter = source.letters.filter(state="open", payload__isnull=False).first()
print(source.pk, letter.pk, letter.group_id)
"""


def compare(commit: str, sizes: list[int], rounds: int) -> list[str]:
    """Print each ratio, and return the names of those that miss their goal."""
    misses = []
    with deploy() as site:
        site.environment["VISITOR"] = "ops"
        old_code = fill_with_commit(site, commit)
        with start_visitor(site, OPEN_PAGES, old_code) as visit_old, start_visitor(site, OPEN_PAGES) as visit_new:
            for size in sizes:
                output = site.run("manage.py", "shell", "--no-imports", "-c", FILL, SIZE=str(size))
                source_id, letter_id, group_id = output.split()[-3:]
                queue, message = f"/dead-letters/{source_id}/", f"/dead-letters/letters/{letter_id}/"
                cause = f"{queue}?group={group_id}"
                cases = {
                    "the queue": (queue, queue, QUEUE_GOAL),
                    "one cause": (cause, cause, QUEUE_GOAL),
                    "the next message": (message, f"part:{message}?tab=body", MESSAGE_GOAL),
                }
                for name, (old_path, new_path, goal) in cases.items():
                    seconds, ratio = measure_in_turns((visit_old, old_path), (visit_new, new_path), rounds)
                    label = f"{name}, with {size:,} messages"
                    print(f"{label}: {seconds * 1_000:.0f} ms, {ratio:.2f} times {commit}", flush=True)
                    if round(ratio, 2) > goal:
                        misses.append(label)
    return misses


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", metavar="COMMIT", default=RELEASE_0_10)
    parser.add_argument("--sizes", type=int, nargs="*", default=[1_000, 1_000_000])
    parser.add_argument("--rounds", type=int, default=31)
    options = parser.parse_args()
    misses = compare(options.against, options.sizes, options.rounds)
    print(f"Processor time of Python and PostgreSQL, on {machine.describe()}. Missed: {'; '.join(misses) or 'none'}.")
    sys.exit(bool(misses))


if __name__ == "__main__":
    main()
