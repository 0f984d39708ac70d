"""`python -m bench.letters` times collecting and redriving with each broker, and queries on a million dead letters."""

import argparse
import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from datetime import UTC, datetime
from pathlib import Path
from typing import TYPE_CHECKING

from bench import machine
from bench.servers import run_servers
from server.progress import step
from tests.registry.dead_letters.brokers.servers import RABBITMQ

if TYPE_CHECKING:
    from bench.letters.questions import Cost
    from bench.letters.rates import Rate

Measurements = dict[int, dict[str, "Cost"]]


def main() -> int:
    options = read_arguments()
    load = os.getloadavg()[0]
    with ExitStack() as stack:
        stack.enter_context(run_servers())
        prepare()
        rates = measure_rates(stack, options) if options.rounds else []
        measurements = measure_queries(options)
    text = "\n".join(report(rates, measurements, options, load))
    print(text)
    growing = [name for name, counts in count_queries(measurements).items() if len(set(counts)) > 1]
    for name in growing:
        print(f"More queries where there is more: {name}")
    return 1 if growing else 0


def read_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m bench.letters", description=__doc__)
    parser.add_argument(
        "--sizes", type=int, nargs="+", default=[10_000, 1_000_000], help="letters, in growing order, from 10,000 on"
    )
    parser.add_argument("--letters", type=int, default=2_000, help="how many are taken in and sent in each round")
    parser.add_argument("--rounds", type=int, default=3, help="how often at each broker, in turns; 0 leaves them out")
    parser.add_argument("--brokers", nargs="+", help="only these, such as Kafka")
    return parser.parse_args()


def prepare() -> None:
    """Create an empty registry with an approved design that contains the topics of all rounds."""
    import django

    django.setup()
    from django.core.management import call_command

    from tests.faults.redrive import stand

    with step("Making tables"):
        call_command("migrate", interactive=False, verbosity=0)
    stand.seed_registry([f"orders{mark}dead-{number}" for mark in ".-" for number in range(99)])


def measure_rates(stack: ExitStack, options: argparse.Namespace) -> list[Rate]:
    from bench.letters import rates

    results = []
    for name, (_, server, _) in rates.WORLDS.items():
        if name not in select_brokers(options) or name in list_missing_brokers(options):
            continue
        with step(f"Taking in and sending: {name}"), ExitStack() as broker_stack:
            home = Path(broker_stack.enter_context(tempfile.TemporaryDirectory(prefix="registry-bench-broker-")))
            url = broker_stack.enter_context(server(home)) if server else os.environ["REDIS_URL"]
            count = options.letters // 10 if name == "SQS" else options.letters
            results.append(rates.measure(name, url, count, options.rounds))
    return results


def select_brokers(options: argparse.Namespace) -> list[str]:
    from bench.letters import rates

    return [broker for broker in rates.WORLDS if not options.brokers or broker in options.brokers]


def list_missing_brokers(options: argparse.Namespace) -> list[str]:
    """Return the brokers that aren't installed on this machine."""
    return [broker for broker in select_brokers(options) if "RabbitMQ" in broker and not RABBITMQ.exists()]


def measure_queries(options: argparse.Namespace) -> Measurements:
    from bench.letters import fill, questions, rates
    from registry.dead_letters.brokers import QueueAddress
    from registry.models import Integration
    from tests.registry.dead_letters.brokers.worlds import RedisStreamsWorld

    world = RedisStreamsWorld(os.environ["REDIS_URL"])
    source = rates.define(world, QueueAddress(world.url, "many.dead"), QueueAddress(world.url, "orders.dead-0")).pk
    # Make every redrive require a second person, so that the page of a plan also queries who could approve it.
    Integration.objects.update(criticality="critical")
    measurements: Measurements = {}
    existing = 0
    for size in sorted(options.sizes):
        with step(f"Making {size:,} letters"):
            fill.fill(source, existing + 1, size)
        with step(f"Asking of {size:,}"):
            measurements[size] = questions.measure(source, 7)
        existing = size
    return measurements


def count_queries(measurements: Measurements) -> dict[str, list[int]]:
    names = next(iter(measurements.values()))
    return {name: [max(costs[name].queries) for costs in measurements.values()] for name in names}


def report(rates: list[Rate], measurements: Measurements, options: argparse.Namespace, load: float) -> Iterator[str]:
    yield "## Dead letters"
    yield f"\n`python -m bench.letters`, {datetime.now(UTC):%Y-%m-%d}, on {machine.describe()}."
    yield f"The machine's load was {load:.1f} before and {os.getloadavg()[0]:.1f} after."
    yield "The benchmark itself adds a load of 1."
    if options.rounds:
        yield from report_rates(rates, options)
    yield "\n### Read"
    yield "\nOne source, asked as pages and services ask: medians in milliseconds, with the queries of each. What"
    yield "begins with *page* is the whole answer to a request, with its menus and template, and of a file the first"
    yield "bytes. The last column is the ratio of the largest to the smallest.\n"
    sizes = list(measurements)
    yield f"| question | queries | {' | '.join(f'{size:,}' for size in sizes)} | ratio |"
    yield f"|---|---|{'---|' * len(sizes)}---|"
    for name, counts in count_queries(measurements).items():
        times = [measurements[size][name].median_ms for size in sizes]
        query_counts = " → ".join(dict.fromkeys(map(str, counts)))
        yield (
            f"| {name} | {query_counts} | {' | '.join(f'{time_ms:,.1f}' for time_ms in times)} | "
            f"{times[-1] / times[0]:.1f} |"
        )


def report_rates(rates: list[Rate], options: argparse.Namespace) -> Iterator[str]:
    yield "\n### Collected and sent again"
    yield (
        f"\nLetters per second, one worker, {options.letters:,} letters (SQS a tenth) in each of {options.rounds} "
        "rounds."
    )
    yield "A redrive commits an attempt before it sends each letter, and waits until the broker has it.\n"
    yield "| broker | collect | redrive |"
    yield "|---|---|---|"
    yield from (rate.line() for rate in rates)
    if list_missing_brokers(options):
        yield f"\nNot measured, as RabbitMQ is not installed here: {'; '.join(list_missing_brokers(options))}."


if __name__ == "__main__":
    sys.exit(main())
