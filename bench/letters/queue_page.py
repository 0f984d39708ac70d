"""python -m bench.letters.queue_page: a queue's page at two sizes and with masks."""

import argparse
import json
import os
import sys
import time
from statistics import median

from bench import machine
from bench.letters.__main__ import prepare
from bench.servers import run_servers

ROUNDS = 15
COLLECTED = 500
MAX_MASK_RATIO = 2
INDEXES = "SELECT indexname, indexdef FROM pg_indexes WHERE tablename = 'registry_deadletter' AND indexname !~ 'pkey'"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--sizes", type=int, nargs="*", default=[10_000, 1_000_000])
    options = parser.parse_args()
    with run_servers():
        prepare()
        compare_pages(options.sizes)
        mask_ratio = compare_masks()
    print(f"On {machine.describe()}, with a load of {os.getloadavg()[0]:.1f}.")
    sys.exit(mask_ratio > MAX_MASK_RATIO)


def build_body(number: int) -> bytes:
    order = {"orderNo": f"SO-{number}", "tenant": f"tenant-{number % 3}", "schemaVersion": number % 2, "total": number}
    return json.dumps({"pattern": "order.placed", "data": order}).encode()


def build_large_body(number: int) -> bytes:
    """About 3 kB. The articles come from a range of 5,000, so that few texts repeat."""
    articles = [(38 * number + line) % 5_000 for line in range(38)]
    items = [{"sku": f"S-{key}", "qty": key % 9, "title": f"Product no. {key}", "price": key / 100} for key in articles]
    customer = {"email": f"person{number}@example.com", "name": f"Customer {number}"}
    order = {"orderNo": f"SO-{number}", "tenant": f"tenant-{number % 3}", "customer": customer, "items": items}
    return json.dumps(order).encode()


def create_source(entry_count: int) -> int:
    from bench.letters import rates
    from tests.registry.dead_letters.brokers.worlds import RedisStreamsWorld

    world = RedisStreamsWorld(os.environ["REDIS_URL"])
    place = world.place()
    world.put(place, *((build_body(number), (), None, "") for number in range(entry_count)))
    return rates.define(world, place, world.place()).pk


def fill_source(source_id: int, size: int) -> int:
    """The page reads neither histories nor old bodies, so only the newest open messages get a body."""
    from django.db import connection, transaction

    from bench.letters import fill
    from registry.dead_letters.brokers import BrokerMessage
    from registry.dead_letters.content import payloads
    from registry.models import DeadLetterSource
    from registry.models.dead_letters.letters import IS_OPEN

    source = DeadLetterSource.objects.get(pk=source_id)
    with transaction.atomic(), connection.cursor() as cursor:
        cursor.execute("SET LOCAL session_replication_role = replica")
        # Building an index afterwards is much faster than updating it for each row.
        cursor.execute(INDEXES)
        indexes = dict(cursor.fetchall())
        cursor.execute(f"DROP INDEX {', '.join(indexes)}")
        for statement in (fill.GROUP, fill.LETTERS, fill.UPDATE_COUNTS, fill.HOURS):
            cursor.execute(statement, {"source": source.pk, "first": 1, "last": size, "groups": fill.GROUPS})
        cursor.execute("SET LOCAL maintenance_work_mem = '256MB'")
        cursor.execute(";".join(indexes.values()))
    with connection.cursor() as cursor:
        cursor.execute("VACUUM ANALYZE registry_deadletter, registry_deadlettergroup, registry_grouphour")
    DeadLetterSource.objects.filter(pk=source.pk).update(harvested=size)
    newest = source.letters.filter(IS_OPEN)[:1_000]
    payloads.store(source, [(letter, BrokerMessage("", build_body(letter.pk))) for letter in newest])
    return source.pk


def compare_pages(sizes: list[int]) -> None:
    from django.test import Client
    from django.urls import reverse

    from registry.models import Person

    client = Client()
    client.force_login(Person.objects.get(username="ops"))
    urls = {size: reverse("source", args=[fill_source(create_source(0), size)]) for size in sizes}
    times: dict[int, list[float]] = {size: [] for size in sizes}
    for _ in range(ROUNDS):
        for size, url in urls.items():
            started = time.perf_counter()
            assert b"search=tenant" in client.get(url, {"cards": 1}).content
            times[size].append(time.perf_counter() - started)
    for size in sizes:
        ratio = median(times[size]) / median(times[sizes[0]])
        print(f"The page with {size:,} messages takes {median(times[size]) * 1_000:.0f} ms: a ratio of {ratio:.2f}.")


def compare_masks() -> float:
    """Open the list and then its cards, as a browser does. The time limit is lifted, so both count all messages."""
    from django.test import Client
    from django.urls import reverse

    from registry.dead_letters.brokers import BrokerMessage
    from registry.dead_letters.content import shared_values
    from registry.models import DeadLetterSource, Person
    from tests import letters

    shared_values.MAX_READING_S = 60
    source = DeadLetterSource.objects.get(pk=create_source(0))
    headers = (("content-type", "application/json"), ("error", "No warehouse has this article"))
    letters.collect(source, *(BrokerMessage(f"1-{key}", build_large_body(key), headers) for key in range(COLLECTED)))
    client, url = Client(), reverse("source", args=[source.pk])
    client.force_login(Person.objects.get(username="ops"))
    times: dict[str, list[float]] = {"list": [], "list with its cards": []}
    for _ in range(ROUNDS):
        for masked in ([], ["customer.email", "customer.name"]):
            DeadLetterSource.objects.filter(pk=source.pk).update(masked=masked)
            started = time.process_time()
            assert b"SO-" in client.get(url).content
            times["list"].append(time.process_time() - started)
            cards = client.get(url, {"cards": 1}, headers={"HX-Request": "true"}).content
            times["list with its cards"].append(time.process_time() - started)
            assert b"search=tenant" in cards and b"A sample" not in cards
    ratios = []
    for part, seconds in times.items():
        ratios.append(median(after / before for before, after in zip(seconds[::2], seconds[1::2], strict=True)))
        print(f"The {part} takes {median(seconds[1::2]) * 1_000:.0f} ms with two masks: a ratio of {ratios[-1]:.2f}.")
    return max(ratios)


if __name__ == "__main__":
    main()
