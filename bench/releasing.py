"""python -m bench.releasing: what a promotion and an override cost, beside an earlier commit on the same database."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import RELEASE_0_7, fill_with_commit, measure_in_turns, start_visitor

GOAL = 1.2
STEPS = """
import sys, time
from registry.models import Environment, Integration, Person, Release
from registry.services.live import overrides, releases
integration, belgium = Integration.objects.get(slug="orders-to-payments"), Environment.objects.get(slug="belgium")
zoe, ops = Person.objects.get(username="zoe"), Person.objects.get(username="ops")
first = Release.objects.filter(integration=integration, environment=belgium).earliest("number")
patch = {"contracts": {"payments-api": {"retry": {"max_retries": 0}}}}
for step in sys.stdin:
    started = time.perf_counter()
    if step.strip() == "promotion":
        releases.promote(integration, belgium, by=zoe)
        seconds = time.perf_counter() - started
        releases.roll_back(first, by=zoe, reason="For the next round")
    else:
        overrides.end(overrides.begin(integration, belgium, patch=patch, reason="An outage", by=ops), by=ops)
        seconds = time.perf_counter() - started
    print(seconds, flush=True)
"""


def compare(commit: str, rounds: int) -> list[float]:
    with deploy() as site:
        old_code = fill_with_commit(site, commit)
        with start_visitor(site, STEPS, old_code) as old, start_visitor(site, STEPS) as new:
            return [measure_in_turns((old, step), (new, step), rounds)[1] for step in ("promotion", "override")]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--against", default=RELEASE_0_7, metavar="COMMIT")
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    promotion, override = compare(options.against, options.rounds)
    text = f"""## Promotions and overrides

`python -m bench.releasing`, {datetime.now(UTC):%F}, on {machine.describe()}. Beside commit {options.against}, a \
promotion takes {promotion:.2f} times as long, and an override with its end {override:.2f} times. The goal is {GOAL}. \
This is elapsed time, and the median of {options.rounds} rounds in turns. Each promotion undoes a rollback.
"""
    print(text)
    if options.write:
        performance.write("bench.releasing", text, performance.DETAILS)


if __name__ == "__main__":
    main()
