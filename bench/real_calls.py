"""Compares a report and a review with those of release 0.7.0, which counts no whole calls."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import RELEASE_0_7, fill_with_commit, measure_in_turns, start_visitor

GOAL = 1.2
TASKS = {"a review with fewer retries": "review", "one report": "1", "100 reports at once": "100"}
SUBMIT = """
from registry.demo.traffic import load_past_traffic
from registry.models import Integration, Person
from registry.services.authoring import revisions
from registry.services.review import submitting
load_past_traffic()
ann = Person.objects.get(username="ann")
draft = revisions.start_draft(Integration.objects.get(slug="orders-to-payments"), by=ann)
draft.document["contracts"][0]["policy"]["retry"]["max_retries"] = 1
draft = revisions.save(draft, draft.document, by=ann, if_match=draft.etag)
submitting.submit(draft, by=ann, if_match=draft.etag, change_note="Fewer", justifications={}, justification="Agreed")
"""
OLD_COUNTERS = """
def build_newer_fields(calls):
    return {}
"""
NEW_COUNTERS = """
from registry.delivery.reports import WholeCalls
def build_newer_fields(calls):
    return {"whole_calls": WholeCalls(successes=[calls, *[0] * 12], failures=[0] * 13, slowest_success_ms=4)}
"""
MEASURE = """
import logging, os, sys
from django.db import connection, transaction
from django.test import Client
from django.utils import timezone
from bench.pages.processor_time import make_clock
from registry.delivery.report_store import store_reports
from registry.delivery.reports import Counters, IntegrationReport, Report
from registry.models import Person
logging.disable(logging.INFO)
client = Client(headers={"Host": "127.0.0.1"})
client.force_login(Person.objects.get(username="cora"))
read_clock, started_at = make_clock(connection), timezone.now()
for calls, task in enumerate(sys.stdin, 1):
    counters = {"payments-api": Counters(calls=calls, latency=(calls, *[0] * 13), **build_newer_fields(calls))}
    facts = ("bench", frozenset(), started_at, {"orders-to-payments": IntegrationReport(1, counters=counters)})
    before = read_clock()
    if task.strip() == "review":
        assert client.get("/integrations/orders-to-payments/review/").status_code == 200
    else:
        names = [f"{os.getpid()}-{number}" for number in range(int(task))]
        reports = [Report("order-service", "production", name, *facts) for name in names]
        with transaction.atomic(), connection.cursor() as cursor:
            store_reports(cursor, reports, timezone.now(), 30)
    print(read_clock() - before, flush=True)
"""


def compare(rounds: int) -> dict[str, float]:
    with deploy() as site:
        old_code = fill_with_commit(site, RELEASE_0_7)
        site.run("manage.py", "shell", "--no-imports", "-c", SUBMIT)
        with (
            start_visitor(site, OLD_COUNTERS + MEASURE, old_code) as plain,
            start_visitor(site, NEW_COUNTERS + MEASURE) as counting,
        ):
            return {name: measure_in_turns((plain, task), (counting, task), rounds)[1] for name, task in TASKS.items()}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=61)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    text = f"""## The week's counts of calls

`python -m bench.real_calls`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and PostgreSQL \
as a multiple of that of release 0.7.0; medians of {options.rounds} rounds in turns. Reports are stored without HTTP.

| work | ratio |
|---|---:|
{rows}

{performance.name_misses(ratios, GOAL)}
"""
    print(text)
    if options.write:
        performance.write("bench.real_calls", text, performance.DETAILS)


if __name__ == "__main__":
    main()
