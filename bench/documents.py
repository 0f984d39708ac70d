"""python -m bench.documents: the time for importing 100 wiki pages at once, beside that for 10.

An import is the upload, the table and the button in the console, and the worker's part. PostgreSQL's time is included.
"""

import argparse
import multiprocessing
import statistics
import sys
import time
from concurrent.futures import ProcessPoolExecutor

import django

from bench.imports import prepare
from bench.servers import run_servers
from tests.console.importing import wiki_pages

FEW, MANY, ROUNDS, MAX_RATIO = 10, 100, 5, 12


def main() -> int:
    argparse.ArgumentParser(prog="python -m bench.documents", description=__doc__).parse_args()
    with run_servers(), ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), django.setup) as pool:
        pool.submit(prepare).result()
        pool.submit(add_team).result()
        # The first import loads the templates, and adds the systems.
        pool.submit(measure, range(FEW)).result()
        seconds: dict[int, list[float]] = {FEW: [], MANY: []}
        first = FEW
        for count in (FEW, MANY) * ROUNDS:
            seconds[count].append(pool.submit(measure, range(first, first + count)).result())
            first += count
    few, many = statistics.median(seconds[FEW]), statistics.median(seconds[MANY])
    print(f"{FEW} documents: {few:.2f} s. {MANY} documents: {many:.2f} s, which is {many / few:.1f} times as much.")
    return int(many / few > MAX_RATIO)


def add_team() -> None:
    from registry.models import Team

    Team.objects.create(slug="bench", name="Bench")


def measure(numbers: range) -> float:
    from django.core.files.uploadedfile import SimpleUploadedFile
    from django.test import Client

    from registry.importing import runs
    from registry.models import ImportRun, Integration, Person

    client = Client(headers={"host": "127.0.0.1"})
    client.force_login(Person.objects.get(username="bench"))
    files = [SimpleUploadedFile(*wiki_pages.write_page(number)) for number in numbers]
    fields = {"create": "1", "team": "Bench", "protocol-all": "rest", "criticality-all": "low"}
    for row, number in enumerate(numbers):
        fields |= {f"take-{row}": "1", f"name-{row}": f"Interface {number:03}"}
        consumer, provider = wiki_pages.get_sides(number)
        fields |= {f"consumer-{row}": wiki_pages.SYSTEMS[consumer], f"provider-{row}": wiki_pages.SYSTEMS[provider]}
    start = time.perf_counter()
    table = client.post("/integrations/new/", {"file": files})["Location"]
    assert client.get(table).status_code == 200
    answer = client.post(table, fields)
    while ImportRun.objects.filter(finished_at=None).exists():
        runs.continue_all()
    assert client.get(answer["Location"], follow=True).status_code == 200
    seconds = time.perf_counter() - start
    assert Integration.objects.count() == numbers.stop
    return seconds


if __name__ == "__main__":
    sys.exit(main())
