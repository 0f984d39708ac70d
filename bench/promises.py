"""Compares the pages that show what is signed and running with those of release 0.9.0."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import extract_commit, fill_with_commit, measure_in_turns, start_visitor

RELEASE_0_8 = "7daa370d"
RELEASE_0_9 = "b5553128"
GOAL = 1.0
PAGES = {
    "an overview with calls": "/integrations/orders-to-payments/",
    "an overview with topics": "/integrations/orders-to-loyalty/",
    "Problems": "/problems/",
    "the list": "/integrations/",
    "a team": "/teams/checkout/",
}
LOAD_TRAFFIC = "from registry.demo.traffic import load_past_traffic; load_past_traffic()"
JUDGE = "from registry import tasks; tasks.check_promises()"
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
BREAK_ONE = """
import time
from django.conf import settings
from django.db import connection
from django.utils import timezone
from registry.models import Judgement, LivePeriod, Person, StoredCondition, SyntheticCheck
from registry.services.monitoring.promises import storing
connection.cursor().execute("ANALYZE")
started = time.monotonic()
while Judgement.objects.count() < LivePeriod.objects.now().count():
    storing.refresh()
first_s = time.monotonic() - started
connection.cursor().execute("ANALYZE")
last, now = Judgement.objects.filter(environment__is_production=True).latest("judged_at"), timezone.now()
SyntheticCheck.objects.create(integration=last.integration, environment=last.environment, contract="api",
    outcome="failed", started_by=Person.objects.first(), started_at=now, due_at=now, checked_at=now, duration_ms=1)
started = time.monotonic()
storing.refresh()
round_s = time.monotonic() - started
assert StoredCondition.objects.get(level=0).integration == last.integration
[pause_s] = [job["schedule"] for job in settings.CELERY_BEAT_SCHEDULE.values() if job["task"].endswith("promises")]
print(f"a round of the worker takes {round_s:.1f} s, and finds a failed check that was last in line. One begins every "
    f"{pause_s:.0f} s. Judging all {Judgement.objects.count():,} live versions takes {first_s:.0f} s.")
"""


def measure_at_scale(count: int, rounds: int) -> tuple[str, float]:
    """Return a sentence on how soon a problem shows, and the ratio of *Problems*."""
    with deploy() as site:
        old_code = extract_commit(site, RELEASE_0_9)
        site.run("manage.py", "migrate", code=old_code)
        fill = f"from bench.pages import load; load.fill({count}, lambda *_: None); {JUDGE}"
        site.run("manage.py", "shell", "--no-imports", "-c", fill, code=old_code)
        for command in ("migrate", "grant_app_role"):
            site.run("manage.py", command)
        sentence = site.run("manage.py", "shell", "--no-imports", "-c", BREAK_ONE).splitlines()[-1]
        with start_visitor(site, MEASURE, old_code) as old, start_visitor(site, MEASURE) as new:
            return sentence, measure_in_turns((old, "/problems/"), (new, "/problems/"), rounds)[1]


def compare(rounds: int) -> dict[str, float]:
    with deploy() as site:
        old_code = fill_with_commit(site, RELEASE_0_9)
        site.run("manage.py", "shell", "--no-imports", "-c", f"{LOAD_TRAFFIC}; {JUDGE}", code=old_code)
        site.run("manage.py", "shell", "--no-imports", "-c", JUDGE)
        with (
            start_visitor(site, MEASURE, old_code) as old,
            start_visitor(site, MEASURE) as new,
        ):
            return {name: measure_in_turns((old, path), (new, path), rounds)[1] for name, path in PAGES.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=31)
    parser.add_argument("--integrations", type=int, default=10_000)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    ratios = compare(options.rounds)
    size = f"{options.integrations:,} integrations"
    sentence, ratios[f"Problems, with {size}"] = measure_at_scale(options.integrations, options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    text = f"""## Signed and running

`python -m bench.promises`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and PostgreSQL \
as a multiple of that of release 0.9.0; medians of {options.rounds} rounds in turns, in the demo without Prometheus.

| page | ratio |
|---|---:|
{rows}

{performance.name_misses(ratios, GOAL)}

With {size}, {sentence} Failing calls wait for no round.

The query for an integration also reads its conditions, and PostgreSQL takes longer to plan that than to run it.
A team's page judges its integrations as *Problems* does.
"""
    print(text)
    if options.write:
        performance.write("bench.promises", text, performance.DETAILS)


if __name__ == "__main__":
    main()
