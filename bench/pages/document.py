"""Compares writing and reviewing in the document with the forms and lists of 0.4.0, on the same demo database."""

import argparse
import os
from datetime import UTC, datetime
from pathlib import Path

from bench import machine, performance
from bench.pages.against_release import measure_in_turns, start_visitors

WITH_FORMS = "ced437a"
TASKS = {
    "open the retries, against opening the contracts form": "open policy.retry",
    "open the table of errors, against the same": "open errors",
    "save the retries, against saving the contracts form": "save policy.retry",
    "draw a draft's page, which follows when a block closes": "read draft",
    "review a first version": "get /integrations/shop-to-catalogue/review/",
    "review a change": "get /integrations/orders-to-payments/review/",
    "comment": "comment shop-to-catalogue",
}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=21)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    script = (
        f"import runpy; runpy.run_path({str(Path(__file__).with_name('document_visitor.py'))!r}, run_name='__main__')"
    )
    with start_visitors(WITH_FORMS, script) as (visit_old, visit_new):
        costs = {
            name: measure_in_turns((visit_old, task), (visit_new, task), options.rounds) for name, task in TASKS.items()
        }
        sizes = measure_in_turns((visit_new, "read 20"), (visit_new, "read 200"), options.rounds)
    costs["a draft with 200 operations, against one with 20 today"] = sizes
    rows = "\n".join(f"| {name} | {seconds * 1000:.0f} | {ratio:.2f} |" for name, (seconds, ratio) in costs.items())
    text = f"""## Writing and reviewing

`python -m bench.pages.document`, {datetime.now(UTC):%F}, on {machine.describe()}, at a load of \
{os.getloadavg()[1]:.1f}. Processor time of Python and PostgreSQL for the demo's records, as a multiple of that at \
{WITH_FORMS}; medians of {options.rounds} requests in turns.

| request | ms | ratio |
|---|---:|---:|
{rows}
"""
    print(text)
    if options.write:
        performance.write("bench.pages.document", text, performance.DETAILS)


if __name__ == "__main__":
    main()
