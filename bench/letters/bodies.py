"""python -m bench.letters.bodies: collecting Avro beside JSON, and searching bodies beside a bare loop."""

import argparse
import io
import json
import os
import time
import tracemalloc
from collections.abc import Callable
from datetime import UTC, datetime
from statistics import median
from typing import TYPE_CHECKING, Any

import fastavro

from bench import machine, performance
from bench.letters.__main__ import prepare
from bench.servers import run_servers

if TYPE_CHECKING:
    from registry.models import DeadLetterSource

TEXT_FIELDS = ("number", "email", "street", "city", "note")
SCHEMA = {"type": "record", "name": "Order", "fields": [{"name": name, "type": "string"} for name in TEXT_FIELDS]}
HEADERS = (
    ("kafka_dlt-exception-fqcn", b"shop.PaymentRefused"),
    ("kafka_dlt-exception-message", b"The card was refused"),
    ("kafka_dlt-exception-stacktrace", b"shop.PaymentRefused\n" + b"\tat shop.Billing.charge(Billing.java:7)\n" * 20),
)


def build_order(number: int) -> dict[str, str]:
    return {name: f"{name}-{number}-" + "x" * 40 for name in TEXT_FIELDS}


def write_json(number: int) -> bytes:
    return json.dumps(build_order(number)).encode()


def write_avro(number: int) -> bytes:
    stream = io.BytesIO()
    fastavro.schemaless_writer(stream, SCHEMA, build_order(number))
    return b"\0\0\0\0\x01" + stream.getvalue()


def collect(write: Callable[[int], bytes], count: int) -> "tuple[DeadLetterSource, float]":
    """Collect from a new Redis stream into a source that masks a field. Return the source and the seconds."""
    from bench.letters import rates
    from registry.dead_letters.brokers import Place
    from registry.dead_letters.collection import collecting
    from tests.registry.dead_letters.brokers.worlds import RedisStreamsWorld

    world = RedisStreamsWorld(os.environ["REDIS_URL"])
    place = world.place()
    world.put(place, *[(write(number), HEADERS, None, f"evt-{number}") for number in range(count)])
    source = rates.define(world, place, Place(world.url, "orders.dead-0"))
    source.masked, source.searchable, source.broker.schema_registry_url = ["email"], ["number"], "https://example.com"
    source.save()
    source.broker.save()
    source.broker.schemas.get_or_create(schema_id="id 1", text=json.dumps(SCHEMA))
    seconds = measure_seconds(lambda: collecting.collect(source.pk, limit=count))
    assert source.letters.exclude(facts={}).count() == count
    return source, seconds


def search(source: "DeadLetterSource") -> None:
    from registry.dead_letters.content import content_search

    source.searches.all().delete()
    while (letter_search := content_search.find_or_start(source, "number-77-")).remaining:
        content_search.continue_searches()
    assert len(letter_search.matches) == 1


def search_bare(source: "DeadLetterSource") -> None:
    """Decrypt each payload, and look for the bytes in its body and headers."""
    from registry.dead_letters.content import payloads
    from registry.models import Payload
    from registry.support.sealing import SourceCipher

    cipher, match_count = SourceCipher(source.sealed_key), 0
    for row in Payload.objects.filter(source=source).iterator(500):
        payload: Any = payloads.try_decrypt(row, cipher)
        match_count += b"number-77-" in payload.body or any(
            b"number-77-" in repr(value).encode() for _, value in payload.headers
        )
    assert match_count == 1


def measure_seconds(action: Callable[[], object]) -> float:
    started = time.perf_counter()
    action()
    return time.perf_counter() - started


def measure_peak_bytes(source: "DeadLetterSource") -> int:
    tracemalloc.start()
    search(source)
    _, peak_bytes = tracemalloc.get_traced_memory()
    tracemalloc.stop()
    return peak_bytes


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m bench.letters.bodies", description=__doc__)
    parser.add_argument("--letters", type=int, default=2_000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--write", action="store_true", help="write the results to bench/results.md")
    options = parser.parse_args()
    ratios: dict[str, list[float]] = {}
    with run_servers():
        prepare()
        for _ in range(options.rounds):
            json_source, json_seconds = collect(write_json, options.letters)
            avro_source, avro_seconds = collect(write_avro, options.letters)
            ratios.setdefault("rate of collecting Avro, to JSON", []).append(json_seconds / avro_seconds)
            for name, source in (("JSON", json_source), ("Avro", avro_source)):
                ratio = measure_seconds(lambda: search_bare(source)) / measure_seconds(lambda: search(source))  # noqa: B023
                ratios.setdefault(f"rate of searching {name}, to a loop that decrypts and matches", []).append(ratio)
        large_source, _ = collect(write_avro, 10 * options.letters)
        memory_ratio = measure_peak_bytes(large_source) / measure_peak_bytes(avro_source)
        ratios["peak memory of a search, at ten times the messages"] = [memory_ratio]
    rows = "".join(f"| {name} | {median(values):.2f} |\n" for name, values in ratios.items())
    text = (
        f"## Bodies of dead letters\n\n`python -m bench.letters.bodies`, {datetime.now(UTC):%Y-%m-%d}, on"
        f" {machine.describe()}. {options.letters:,} messages of five fields with a stack, one field masked; medians of"
        f" {options.rounds} rounds.\n\n| measure | ratio |\n|---|---|\n{rows}"
    )
    print(text)
    if options.write:
        performance.write("bench.letters.bodies", text, performance.DETAILS)


if __name__ == "__main__":
    main()
