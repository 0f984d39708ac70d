"""Compares the pages of a file with 500 fields with those of a file with 50."""

import argparse
from datetime import UTC, datetime

from bench import machine, performance
from bench.deployment import deploy
from bench.pages.visitors import fill_with_commit, measure_in_turns, start_visitor
from bench.promises import MEASURE, RELEASE_0_8

GOAL = 12
PAGES = {"opening the draft": "design/", "comparing it, after every field has moved": "diff/?from=1.0&to=1.1"}
PREPARE = """
from django.contrib.auth.models import Group
from registry.models import ApprovalRule, Integration, Organisation, Person
from registry.services.authoring import integrations, revisions
from registry.services.review import reviews, submitting
ApprovalRule.objects.all().delete()
Organisation.objects.update(review_mode="alone", requires_completeness=False)
author = Person.objects.create_user("author", "author@example.com", "author")
author.groups.set(Group.objects.filter(name__in=("lead-architects", "approvers")))
document = Integration.objects.get(slug="payments-to-ledger").in_force.document
def lay_out(count, length):
    columns = [
        {"record_type": f"Type {number // 50}", "name": f"Field {number}", "type": "AN",
         "start": number % 50 * length + 1, "length": length}
        for number in range(count)
    ]
    definition = document["contracts"][0]["definition"]
    definition.update(file_format="fixed_width", file_pattern="{date}.dat", delimiter=None, columns=columns)
    return document
for count in (50, 500):
    name = f"fields-{count}"
    integration = integrations.create(name=name, slug=name, document=lay_out(count, 4), by=author)
    draft = integration.revisions.get()
    review = submitting.submit(draft, by=author, if_match=draft.etag, change_note="First")
    reviews.sign(review, role="author", by=author, password="author", seen_hash=review.content_hash)
    draft = revisions.start_draft(integration, by=author)
    revisions.save(draft, lay_out(count, 5), by=author, if_match=draft.etag)
"""


def compare(rounds: int) -> dict[str, float]:
    ratios = {}
    with deploy() as site:
        fill_with_commit(site, RELEASE_0_8)
        site.run("manage.py", "shell", "--no-imports", "-c", PREPARE)
        with start_visitor(site, MEASURE) as visitor:
            for name, page in PAGES.items():
                small, large = ((visitor, f"/integrations/fields-{count}/{page}") for count in (50, 500))
                ratios[name] = measure_in_turns(small, large, rounds)[1]
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--write", action="store_true", help="write the results to the docs")
    options = parser.parse_args()
    ratios = compare(options.rounds)
    rows = "\n".join(f"| {name} | {ratio:.1f} |" for name, ratio in ratios.items())
    text = f"""## Layouts of files

`python -m bench.layouts`, {datetime.now(UTC):%F}, on {machine.describe()}. Processor time of Python and PostgreSQL \
for 500 fields, as a multiple of that for 50; medians of {options.rounds} rounds in turns.

| page | ratio |
|---|---:|
{rows}

{performance.name_misses(ratios, GOAL)}
"""
    print(text)
    if options.write:
        performance.write("bench.layouts", text, performance.DETAILS)


if __name__ == "__main__":
    main()
