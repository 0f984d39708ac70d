"""python -m bench.change_sets: the processor time for a change set of 100 records, beside that for 10.

Submitting and signing go through the console, and include the worker's part and PostgreSQL's time.
"""

import argparse
import sys

import django

from bench.servers import run_servers
from server.progress import step

FEW, MANY, MAX_RATIO = 10, 100, 12
VALUES = {"contracts[*].policy.timeouts.total_ms": 8_000}


def main() -> int:
    argparse.ArgumentParser(prog="python -m bench.change_sets", description=__doc__).parse_args()
    with run_servers():
        keys = create_company()
        # The first set loads the templates.
        measure(keys[:1])
        few, many = measure(keys[1 : 1 + FEW]), measure(keys[1 + FEW :])
    ratios = {action: many[action] / few[action] for action in few}
    for action, ratio in ratios.items():
        print(f"{action} {MANY} records: {many[action]:.1f} s, which is {ratio:.1f} times as long as {FEW}.")
    return int(max(ratios.values()) > MAX_RATIO)


def create_company() -> list[int]:
    """Return the keys of its approved integrations."""
    django.setup()
    from django.core.management import call_command

    from registry.models import Integration
    from tests.change_sets import company

    with step("Making a company"):
        call_command("migrate", verbosity=0)
        company.create(1 + FEW + MANY)
    return list(Integration.objects.order_by("pk").values_list("pk", flat=True))


def measure(keys: list[int]) -> dict[str, float]:
    from django.db import connection

    from bench.pages.processor_time import make_clock
    from registry.change_sets import starting
    from registry.models import Integration, Person, SignOff
    from tests.change_sets import steps

    author, signer = Person.objects.get(username="arch"), Person.objects.get(username="plat1")
    selection = Integration.objects.filter(pk__in=keys)
    change_set = starting.start_from(starting.Source(values=VALUES), selection, by=author)
    steps.work()
    chosen = steps.list_boxes(steps.open_page(author), only_ticked=False)
    read_clock = make_clock(connection)
    started = read_clock()
    steps.send_preview(author, chosen=chosen)
    steps.work()
    submitted = read_clock()
    steps.sign_all(signer)
    signed = read_clock()
    assert SignOff.objects.filter(review__change_set_entry__change_set=change_set).count() == 2 * len(keys)
    return {"Submitting": submitted - started, "Signing": signed - submitted}


if __name__ == "__main__":
    sys.exit(main())
