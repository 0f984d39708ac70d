"""What the plan of a release costs after 5,000 releases, beside one after 50."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import fill_with_commit, measure_in_turns, start_visitor
from bench.promises import RELEASE_0_8

GOAL = 2
ADD_RELEASES = """
import os
from copy import copy
from django.db import connection
from registry.models import Release
releases = Release.objects.filter(integration__slug="orders-to-payments")
own = releases.filter(environment__slug="production")
models = own.latest("number"), own.earliest("number")
for turn in reversed(range(int(os.environ["RELEASES"]) - releases.count())):
    release = copy(models[turn % 2])
    release.pk, release.number = None, 1_000_000 - turn
    release.save()
connection.cursor().execute("VACUUM ANALYZE")
"""
PLAN = """
import sys
from django.db import connection
from bench.pages.processor_time import make_clock
from registry.models import Environment, Integration
from registry.services.live.plans.loading import load_plan
from registry.services.live.plans.state import Action, Step
integration = Integration.objects.get(slug="orders-to-payments")
step = Step(action=Action.PROMOTE, environment=Environment.objects.get(slug="belgium"))
read_clock = make_clock(connection)
for _ in sys.stdin:
    before = read_clock()
    assert load_plan(integration, step).makes_release
    print(read_clock() - before, flush=True)
"""


def compare(rounds: int) -> float:
    with deploy() as young, deploy() as old:
        for site, count in ((young, "50"), (old, "5000")):
            fill_with_commit(site, RELEASE_0_8)
            site.run("manage.py", "shell", "--no-imports", "-c", ADD_RELEASES, RELEASES=count)
        with start_visitor(young, PLAN) as short, start_visitor(old, PLAN) as long:
            return measure_in_turns((short, "plan"), (long, "plan"), rounds)[1]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=51)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    text = f"""## A plan after many releases

`python -m bench.long_history`, {datetime.now(UTC):%F}, on {machine.describe()}. After 5,000 releases, a promotion's \
plan takes {compare(options.rounds):.2f} times the processor time that it takes after 50. The goal is {GOAL}. The \
releases alternate between two versions; a plan reads one row for each version. \
Median of {options.rounds} rounds in turns.
"""
    print(text)
    if options.write:
        performance.write("bench.long_history", text, performance.DETAILS)


if __name__ == "__main__":
    main()
