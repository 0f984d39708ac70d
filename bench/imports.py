"""python -m bench.imports: processor time and memory for importing large API descriptions and a large sheet.

Each file is imported through the console in a process of its own: upload, preview, and confirmation.
"""

import argparse
import itertools
import json
import multiprocessing
import sys
import textwrap
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

import django
import yaml

from bench.servers import run_servers
from registry.formats.importers.reading import archives

MAX_SECONDS, MAX_MEGABYTES = 60, 1_000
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
    parser.parse_args()
    rows, is_within_limits = ["| file | upload | preview | confirm | peak memory |", "|---|---:|---:|---:|---:|"], True
    with (
        run_servers(),
        ProcessPoolExecutor(1, multiprocessing.get_context("spawn"), django.setup, max_tasks_per_child=1) as pool,
    ):
        pool.submit(prepare).result()
        for name, url, content in generate_files():
            seconds, megabytes = pool.submit(measure, name, url, content).result()
            rows.append(f"| {name} | {' | '.join(f'{duration:.1f} s' for duration in seconds)} | {megabytes} MB |")
            is_within_limits &= sum(seconds) <= MAX_SECONDS and megabytes <= MAX_MEGABYTES
            print(rows[-1], flush=True)
    return int(not is_within_limits)


def generate_files() -> Iterator[tuple[str, str, bytes]]:
    new = "/integrations/new/"
    yield "OpenAPI, 5 MB of YAML", new, build_yaml(5_000_000)
    yield "OpenAPI, 20 MB of YAML", new, build_yaml(20_000_000)
    paths, schemas = repeat_to_size(20_000_000, lambda value, _: json.dumps(value, separators=(",", ":"))[1:-1])
    text = '{"openapi":"3.1.0","paths":{' + ",".join(paths) + '},"components":{"schemas":{' + ",".join(schemas) + "}}}"
    yield "OpenAPI, 20 MB of minified JSON", new, text.encode()
    yield "OpenAPI, 4,001 files", new, build_archive(4_000)
    lines = (f"System {n % 300},Service {n // 5},REST,High\n" for n in range(1_000))
    yield "CSV, 1,000 integrations", "/landscape/import/", "".join(["From,To,Protocol,Criticality\n", *lines]).encode()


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
    parts = [(f"{n}.yaml", part.replace("NUMBER", str(n)).encode()) for n in range(count)]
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
    assert client.post(preview, {"create": "1", "name": name, "provider": "things"}).status_code == 302
    marks.append(time.process_time())
    kilobytes = Path("/proc/self/status").read_text(encoding="utf-8").partition("VmHWM:")[2].split()[0]
    return [end - start for start, end in itertools.pairwise(marks)], int(kilobytes) * 1_024 // 1_000_000


if __name__ == "__main__":
    sys.exit(main())
