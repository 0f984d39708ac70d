"""Compares a system's page and the saving of a draft with those of release 0.9.0."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import fill_with_commit, measure_in_turns, start_visitor
from bench.promises import RELEASE_0_9

GOAL = 1.1
TASKS = {
    "the page of a system that runs a saga": "/systems/order-service/",
    "the page of a provider": "/systems/payment-service/",
    "saving a draft with a saga": "orders-to-stock",
    "saving a draft with topics": "orders-to-loyalty",
}
MEASURE = """
import logging, sys
from django.db import connection, transaction
from django.test import Client
from bench.pages.processor_time import make_clock
from registry.models import Integration, Person
from registry.services.authoring import revisions
logging.disable(logging.INFO)
ann = Person.objects.get(username="ann")
client = Client(headers={"Host": "127.0.0.1"})
client.force_login(ann)
read_clock = make_clock(connection)
for number, task in enumerate(map(str.strip, sys.stdin)):
    if task.startswith("/"):
        before = read_clock()
        assert client.get(task).status_code == 200
        duration = read_clock() - before
    else:
        with transaction.atomic():
            integration = Integration.objects.get(slug=task)
            draft = integration.current
            if not draft.may_change:
                draft = revisions.start_draft(integration, by=ann)
            for hours in ("Weekdays", f"{number} hours"):
                document = draft.document | {"sla": draft.document["sla"] | {"support_hours": hours}}
                before = read_clock()
                draft = revisions.save(draft, document, by=ann, if_match=draft.etag)
                duration = read_clock() - before
            transaction.set_rollback(True)
    print(duration, flush=True)
"""


def compare(rounds: int) -> dict[str, float]:
    with deploy() as site:
        old_code = fill_with_commit(site, RELEASE_0_9)
        with start_visitor(site, MEASURE, old_code) as old, start_visitor(site, MEASURE) as new:
            return {name: measure_in_turns((old, task), (new, task), rounds)[1] for name, task in TASKS.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=31)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    text = f"""## Involved systems

`python -m bench.involved_systems`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and \
PostgreSQL as a multiple of that of release 0.9.0; medians of {options.rounds} rounds in turns, in the demo.

| task | ratio |
|---|---:|
{rows}

{performance.name_misses(ratios, GOAL)}
"""
    print(text)
    if options.write:
        performance.write("bench.involved_systems", text, performance.DETAILS)


if __name__ == "__main__":
    main()
