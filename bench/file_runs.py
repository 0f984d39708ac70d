"""Compares judging the files of many contracts after ten days with judging them after 400."""

import argparse
from contextlib import ExitStack
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import measure_in_turns, start_visitor
from server.places import PROJECT

DAYS = (10, 400)
GOAL = 1.2
MEASURE = """
import sys
from django.db import connection
from django.utils import timezone
from bench.pages.processor_time import make_clock
from registry.design.definitions.due_times import Timing
from registry.models import FileFeed, LivePeriod
from registry.services.file_deliveries.histories import load_histories
from registry.services.file_deliveries.punctuality import Terms
served, now = LivePeriod.objects.now().first(), timezone.now().replace(hour=3)
timing = Timing("daily at 02:00 UTC", "04:00 UTC", file_pattern="YYYY-MM-DD.csv")
all_terms = []
for number in range(CONTRACTS):
    all_terms.append(Terms(served.integration_id, served.environment_id, f"file-{number}", timing))
    FileFeed.objects.create(integration=served.integration, environment=served.environment, contract=f"file-{number}",
        reported_since=now, settled_at=now)
connection.cursor().execute('''
    INSERT INTO registry_filedelivery (feed_id, name, stated_at, arrived_at, source)
    SELECT id, at::date || '.csv', at, at, 'job'
    FROM generate_series(current_date - DAYS + time '02:00', current_date + time '02:00', '1 day') at, registry_filefeed
    ORDER BY at;
    INSERT INTO registry_filerun (feed_id, contract, timing_hash, file_pattern, name_time, scheduled_at, opens_at,
        due_at, closes_at, is_watched, outcome, excuse, arrived_at, file_name, source)
    SELECT feed_id, '', '', '', '', arrived_at, arrived_at - interval '3h', arrived_at + interval '2h',
        arrived_at + interval '21h', true, 'in_time', '', arrived_at, name, source
    FROM registry_filedelivery WHERE arrived_at < current_date;
    ANALYZE''')
read_clock = make_clock(connection)
for _ in sys.stdin:
    before = read_clock()
    outcomes = [history.deciding_run.outcome for history in load_histories(all_terms, now)]
    assert outcomes == ["in_time"] * CONTRACTS
    print(read_clock() - before, flush=True)
"""


def compare(contracts: int, rounds: int) -> tuple[float, float]:
    with ExitStack() as stack:
        visitors = []
        for days in DAYS:
            site = stack.enter_context(deploy())
            site.fill(PROJECT)
            script = MEASURE.replace("CONTRACTS", str(contracts)).replace("DAYS", str(days))
            visitors.append(stack.enter_context(start_visitor(site, script)))
        young, old = visitors
        return measure_in_turns((young, ""), (old, ""), rounds)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=15)
    parser.add_argument("--contracts", type=int, default=1_000)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    seconds, ratio = compare(options.contracts, options.rounds)
    text = f"""## Judging files

`python -m bench.file_runs`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and \
PostgreSQL; medians of {options.rounds} rounds in turns, in two databases.

Judging {options.contracts:,} contracts with one daily schedule and {DAYS[1]} days of files takes {seconds:.2f} s. \
That is {ratio:.2f} times as long as with {DAYS[0]} days.

{performance.name_misses({"a long history": ratio}, GOAL)}
"""
    print(text)
    if options.write:
        performance.write("bench.file_runs", text, performance.DETAILS)


if __name__ == "__main__":
    main()
