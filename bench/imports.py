"""python -m bench.imports: processor time and memory for importing large API descriptions and a large sheet.

Each file is imported through the console in a process of its own: upload, preview, and confirmation. A sheet is
also imported by an earlier release, in turns, and each time into an empty database.
"""

import argparse
import itertools
import json
import multiprocessing
import os
import subprocess
import sys
import tempfile
import textwrap
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from statistics import median
from typing import Any

import django
import psycopg
import yaml
from psycopg.sql import SQL, Identifier

from bench.servers import run_servers
from registry.importers.reading import archives
from server.places import PROJECT
from tests.released.old_code import check_out, find_python

MAX_SECONDS, MAX_MEGABYTES = 60, 1_000
RELEASE_0_11 = "11e32c2c3"
SHEET_GOAL = 0.5
FIELDS = {
    f"field{n}": {"type": "string", "maxLength": 80, "description": f"Field {n} of thing NUMBER."} for n in range(20)
}
SCHEMA = {"ThingNUMBER": {"type": "object", "required": ["field0"], "properties": FIELDS}}
BODY = {
    "description": "A thing",
    "content": {"application/json": {"schema": {"$ref": "#/components/schemas/ThingNUMBER"}}},
}
OPERATION = {
    "tags": ["things-NUMBER"],
    "summary": "Reads or replaces thing NUMBER",
    "parameters": [{"name": "id", "in": "path", "required": True, "schema": {"type": "string"}}],
    "responses": {"200": BODY, "404": {"description": "Unknown"}},
}
PATH = json.loads(json.dumps({"/things-NUMBER/{id}": {"get": OPERATION, "put": OPERATION | {"requestBody": BODY}}}))


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.imports", description=__doc__)
    parser.add_argument("--against", metavar="COMMIT", default=RELEASE_0_11)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only-sheets", action="store_true")
    options = parser.parse_args()
    rows, is_within_limits = ["| file | upload | preview | confirm | peak memory |", "|---|---:|---:|---:|---:|"], True
    with (
        run_servers(),
        ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), django.setup, max_tasks_per_child=1) as pool,
    ):
        pool.submit(prepare).result()
        is_within_limits &= compare_sheets(options.against, options.rounds)
        for name, url, content in () if options.only_sheets else generate_files():
            seconds, megabytes = pool.submit(measure, name, url, content).result()
            rows.append(f"| {name} | {' | '.join(f'{duration:.1f} s' for duration in seconds)} | {megabytes} MB |")
            is_within_limits &= sum(seconds) <= MAX_SECONDS and megabytes <= MAX_MEGABYTES
            print(rows[-1], flush=True)
    return int(not is_within_limits)


def compare_sheets(commit: str, rounds: int) -> bool:
    """Print each ratio, and return whether all reach the goal."""
    ratios = []
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as folder:
        old_code = Path(folder)
        check_out(commit, old_code)
        for name, sheet in generate_sheets():
            pairs = [(measure_sheet(old_code, sheet), measure_sheet(PROJECT, sheet)) for _ in range(rounds)]
            ratios.append(median(new / old for old, new in pairs))
            seconds = median(new for _, new in pairs)
            print(f"{name}: {seconds:.1f} s with PostgreSQL, {ratios[-1]:.2f} times {commit}", flush=True)
    return round(max(ratios), 2) <= SHEET_GOAL


def generate_sheets() -> Iterator[tuple[str, str]]:
    rows = [f"System {n % 300},Service {n // 5},REST,High" for n in range(1_000)]
    header = "From,To,Protocol,Criticality"
    yield "CSV, 1,000 integrations", "\n".join([header, *rows])
    rows = [f"{row},{100 + n} ms,{n % 4}" for n, row in enumerate(rows)]
    yield "CSV, 1,000 integrations with two settings", "\n".join([f"{header},Read timeout,Max retries", *rows])


def measure_sheet(code: Path, sheet: str) -> float:
    """Import the sheet with the code in this folder, into a copy of the prepared database."""
    url = os.environ["DATABASE_URL"]
    location, mark, query = url.partition("?")
    server_url, _, prepared = location.rpartition("/")
    with psycopg.connect(url, dbname="template1", autocommit=True) as server:
        server.execute(SQL("CREATE DATABASE bench_sheet TEMPLATE {}").format(Identifier(prepared)))
        try:
            variables = {"DATABASE_URL": f"{server_url}/bench_sheet{mark}{query}", "PYTHONPATH": str(code)}
            command = [find_python(code), "-P", str(Path(__file__).with_name("sheet_import.py"))]
            return float(subprocess.check_output(command, cwd=code, env=os.environ | variables, input=sheet, text=True))
        finally:
            server.execute("DROP DATABASE bench_sheet WITH (FORCE)")


def generate_files() -> Iterator[tuple[str, str, bytes]]:
    new = "/integrations/new/"
    yield "OpenAPI, 5 MB of YAML", new, build_yaml(5_000_000)
    yield "OpenAPI, 20 MB of YAML", new, build_yaml(20_000_000)
    paths, schemas = repeat_to_size(20_000_000, lambda value, _: json.dumps(value, separators=(",", ":"))[1:-1])
    text = '{"openapi":"3.1.0","paths":{' + ",".join(paths) + '},"components":{"schemas":{' + ",".join(schemas) + "}}}"
    yield "OpenAPI, 20 MB of minified JSON", new, text.encode()
    yield "OpenAPI, 4,001 files", new, build_archive(4_000)


def repeat_to_size(size: int, write: Callable[[Any, int], str]) -> tuple[list[str], list[str]]:
    path, schema = write(PATH, 2), write(SCHEMA, 4)
    numbers = [f"{n:06}" for n in range(size // len(path + schema) + 1)]
    return [path.replace("NUMBER", number) for number in numbers], [
        schema.replace("NUMBER", number) for number in numbers
    ]


def build_yaml(size: int) -> bytes:
    paths, schemas = repeat_to_size(size, lambda value, depth: textwrap.indent(yaml.safe_dump(value), " " * depth))
    return "".join(["openapi: 3.1.0\npaths:\n", *paths, "components:\n  schemas:\n", *schemas]).encode()


def build_archive(count: int) -> bytes:
    part = yaml.safe_dump({"item": next(iter(PATH.values())), "components": {"schemas": SCHEMA}})
    paths = "".join(f"  /things-{n}/{{id}}: {{$ref: '{n}.yaml#/item'}}\n" for n in range(count))
    parts = [(f"{n}.yaml", part.replace("NUMBER", f"{n:06}").encode()) for n in range(count)]
    return archives.pack([("openapi.yaml", f"openapi: 3.1.0\npaths:\n{paths}".encode()), *parts])


def prepare() -> None:
    from django.contrib.auth.models import Permission
    from django.core.management import call_command

    from registry.models import Person

    call_command("migrate", verbosity=0)
    Person.objects.create(username="bench").user_permissions.set(Permission.objects.filter(codename="write_record"))


def measure(name: str, url: str, content: bytes) -> tuple[list[float], int]:
    from django.core.files.uploadedfile import SimpleUploadedFile
    from django.test import Client

    from registry.models import Person

    client = Client(headers={"host": "127.0.0.1"})
    client.force_login(Person.objects.get(username="bench"))
    client.get(url)
    marks = [time.process_time()]
    preview = client.post(url, {"file": SimpleUploadedFile("file", content)})["Location"]
    marks.append(time.process_time())
    assert client.get(preview).status_code == 200
    marks.append(time.process_time())
    # A contract takes only a part of such a file.
    answers = {"name": name, "provider": "things", "only": [f"things-{number:06}" for number in range(100)]}
    assert client.post(preview, {"create": "1", **answers}).status_code == 302
    marks.append(time.process_time())
    kilobytes = Path("/proc/self/status").read_text(encoding="utf-8").partition("VmHWM:")[2].split()[0]
    return [end - start for start, end in itertools.pairwise(marks)], int(kilobytes) * 1_024 // 1_000_000


if __name__ == "__main__":
    sys.exit(main())
