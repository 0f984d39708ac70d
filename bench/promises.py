"""Compares the pages that show what is signed and running with those of release 0.8.0."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import fill_with_commit, measure_in_turns, start_visitor

RELEASE_0_8 = "7daa370d"
GOAL = 1.2
PAGES = {
    "an overview with calls": "/integrations/orders-to-payments/",
    "an overview with topics": "/integrations/orders-to-loyalty/",
    "an approved design": "/integrations/orders-to-payments/design/",
    "a team": "/teams/checkout/",
}
PREPARE = """
from registry.demo.traffic import load_past_traffic
from registry.services.monitoring.promises import storing
load_past_traffic()
storing.refresh()
"""
MEASURE = """
import logging, sys
from django.db import connection
from django.test import Client
from bench.pages.processor_time import make_clock
from registry.models import Person
logging.disable(logging.INFO)
client = Client(headers={"Host": "127.0.0.1"})
client.force_login(Person.objects.get(username="ann"))
read_clock = make_clock(connection)
for path in sys.stdin:
    before = read_clock()
    assert client.get(path.strip()).status_code == 200
    print(read_clock() - before, flush=True)
"""


def compare(rounds: int) -> dict[str, float]:
    with deploy() as site:
        old_code = fill_with_commit(site, RELEASE_0_8)
        site.run("manage.py", "shell", "--no-imports", "-c", PREPARE)
        with (
            start_visitor(site, MEASURE, old_code) as old,
            start_visitor(site, MEASURE) as new,
        ):
            return {name: measure_in_turns((old, path), (new, path), rounds)[1] for name, path in PAGES.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=31)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    text = f"""## Signed and running

`python -m bench.promises`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and PostgreSQL \
as a multiple of that of release 0.8.0; medians of {options.rounds} rounds in turns, in the demo without Prometheus.

| page | ratio |
|---|---:|
{rows}

{performance.name_misses(ratios, GOAL)}

The overview reads seven kinds of evidence, each from its own tables. A profile spreads the extra time over those
queries. Release 0.8.0 loaded its checks in a second request, which isn't counted here.
"""
    print(text)
    if options.write:
        performance.write("bench.promises", text, performance.DETAILS)


if __name__ == "__main__":
    main()
