"""Compares the pages that count what runs, in a company with 150 unsigned integrations and in one with 1,500."""

import argparse
from datetime import UTC, datetime

from bench import goals, machine
from bench.deployment import deploy
from bench.pages.visitors import OPEN_PAGES, measure_in_turns, start_visitor
from server.places import PROJECT

GOAL = 1.5
SIZES = (150, 1_500)
PAGES = {
    "inbox": "/",
    "integrations": "/integrations/",
    "unsigned integrations": "/integrations/?stage=unsigned",
    "search in the list": "/integrations/?q=kassa",
    "systems": "/systems/?order=name",
    "a system": "/systems/app-0/",
    "if it is down": "/systems/app-0/down/",
    "teams": "/teams/?order=name",
    "map": "/landscape/",
    "map around a system": "/landscape/?system=app-0",
}
# The company grows by groups of five systems with ten integrations, so that app-0 keeps its neighbours.
IMPORT = """
from itertools import batched, combinations
from django.contrib.auth.models import Group
from registry.document.sheet_editor import load_editor
from registry.models import Person
from registry.importing import sheet_imports
Person.objects.get(username="ivy").groups.add(Group.objects.get(name="architects"))
ivy, rows = Person.objects.get(username="ivy"), []
for first in range(0, {count} // 2, 5):
    for provider, consumer in combinations(range(first, first + 5), 2):
        rows.append(f"App {{consumer}},App {{provider}},REST,Live,Team {{first % 100}},Team {{first % 100}}")
for batch in batched(rows, 500):
    sheet = "\\n".join(["Consumer,Provider,Protocol,Status,Consumer team,Provider team", *batch]).encode()
    sheet_imports.apply_import(sheet_imports.plan_import(sheet, "list.csv", {{}}, editor=load_editor(), by=ivy), by=ivy)
from django.db import connection
connection.cursor().execute("ANALYZE")
"""


def compare(rounds: int) -> dict[str, float]:
    with deploy() as small, deploy() as large:
        for site, count in zip((small, large), SIZES, strict=True):
            site.fill(PROJECT)
            site.run("manage.py", "shell", "--no-imports", "-c", IMPORT.format(count=count))
        with start_visitor(small, OPEN_PAGES) as visit_small, start_visitor(large, OPEN_PAGES) as visit_large:
            ratios = {}
            for name, url in PAGES.items():
                ratios[name] = measure_in_turns((visit_small, url), (visit_large, url), rounds)[1]
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=11)
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in ratios.items())
    print(f"""## Pages with unsigned integrations

`python -m bench.pages.inventory`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and \
PostgreSQL with {SIZES[1]:,} running drafts, as a multiple of that with {SIZES[0]}; medians of {options.rounds} \
requests in turns.

| page | ratio |
|---|--:|
{rows}

{goals.name_misses(ratios, GOAL)}
""")


if __name__ == "__main__":
    main()
