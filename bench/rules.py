"""Benchmark of the rules across integrations: checks of single integrations among 1,000, 10,000 and 100,000, and of all
of them.

    python -m bench.rules [SIZE[/DENSITY] ...]

Creates integrations in a temporary PostgreSQL, or in the one of DATABASE_URL: five layers of systems with four
integrations per system, calls from layer to layer and some back, a few hubs that every system calls, shared topics and
old versions. The last data set has a hundred integrations per system, which is far denser than any real one.

For a sample of integrations with calls, prints the SQL statements, the calls examined, the milliseconds, and their
ratio to the first data set. For a check of all integrations, prints the seconds and the findings.
"""

import os
import platform
import random
import shutil
import statistics
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

SIZES = ("1000", "10000", "100000", "10000/100")
DENSITY = 4
"""Integrations per system."""
SAMPLE = 300
BATCH = 5_000
LAYERS = (0.1, 0.2, 0.3, 0.3, 0.1)
HUBS = 5
COLUMNS = {
    "integrations": 12,
    "statements": 10,
    "calls near": 10,
    "at most": 8,
    "ms median": 9,
    "95 %": 7,
    "worst": 7,
    "ratio": 6,
    "SQL only": 8,
    "survey s": 8,
    "found": 7,
}


def main() -> None:
    print(f"{platform.processor() or platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}")
    print("  ".join(name.rjust(width) for name, width in COLUMNS.items()))
    first = 0.0
    for argument in sys.argv[1:] or SIZES:
        size, _, density = argument.partition("/")
        fill(int(size), int(density or DENSITY))
        costs = measure(int(size))
        first = first or costs["ms median"]
        costs["ratio"] = costs["ms median"] / first
        print("  ".join(_format_cell(costs[name]).rjust(width) for name, width in COLUMNS.items()), flush=True)


def _format_cell(value: Any) -> str:
    return f"{value:.1f}" if isinstance(value, float) else f"{value:,}" if isinstance(value, int) else str(value)


# --- a landscape, the same one every time -----------------------------------------------------------------------------


def fill(size: int, density: int) -> None:
    """Empty the registry's tables, and insert this number of integrations as the services would have saved them."""
    from django.core.management import call_command
    from django.db import connection

    from registry.models import IndexedContract, IndexedEvent, IndexedTopic, Integration, Person, Revision

    call_command("migrate", verbosity=0)
    with connection.cursor() as cursor:
        # Disable triggers and foreign keys, because the rows are written in bulk and only used here.
        cursor.execute("SET session_replication_role = replica")
        for model in (IndexedContract, IndexedEvent, IndexedTopic, Revision, Integration, Person):
            cursor.execute(f'DELETE FROM "{model._meta.db_table}"')  # noqa: S608
    by = Person.objects.create_user("bench")
    rows: dict[type[Any], list[Any]] = {}
    for key, document in enumerate(generate_landscape(size, random.Random(size), density), start=1):  # noqa: S311
        for row in build_rows(key, document, by):
            rows.setdefault(type(row), []).append(row)
        if key % BATCH == 0 or key == size:
            for model, batch in rows.items():
                model.objects.bulk_create(batch, batch_size=2_000)
            rows = {}
    with connection.cursor() as cursor:
        cursor.execute("SET session_replication_role = DEFAULT")
        cursor.execute("VACUUM ANALYZE")


def generate_landscape(size: int, rng: random.Random, density: int) -> Iterator[dict[str, Any]]:
    """Yield the documents of this number of integrations."""
    layers = [
        [f"s{number}-{index}" for index in range(max(HUBS, int(size / density * share)))]
        for number, share in enumerate(LAYERS)
    ]
    names = max(2, size // 12)
    for _ in range(size):
        kind, level = rng.random(), rng.choices(("critical", "high", "medium", "low"), (10, 25, 40, 25))[0]
        document: dict[str, Any] = {"overview": {"criticality": level}}
        if kind < 0.6:
            document["contracts"] = [make_contract(layers, rng, number) for number in range(2 if kind < 0.05 else 1)]
        else:
            name = rng.randrange(names)
            schema = '{"type": "object"}' if rng.random() < 0.97 else '{"type": "array"}'
            document["topics"] = [make_topic(topic_number, rng) for topic_number in (name, (name + 1) % names)]
            document["events"] = [{"name": "thing.DONE", "type": f"com.example.t{name}", "data_schema": schema}]
        yield document


def make_contract(layers: list[list[str]], rng: random.Random, number: int) -> dict[str, Any]:
    """Return a call from one layer to the next. One in twenty goes to a hub, and three in a hundred to any system,
    which includes calls back.
    """
    layer, roll = rng.choices(range(4), (3, 4, 4, 2))[0], rng.random()
    providers = layers[4][:HUBS] if roll < 0.05 else rng.choice(layers) if roll < 0.08 else layers[layer + 1]
    retries, attempt = rng.choices(range(4), (35, 25, 25, 15))[0], rng.choice((300, 500, 1_000, 2_000))
    policy: dict[str, Any] = {
        "retry": {"max_retries": retries, "attempt_timeout_ms": attempt, "strategy": "fixed", "base_delay_ms": 100},
        "timeouts": {"total_ms": (retries + 1) * attempt + 500},
        "rate_limit": {"requests_per_minute": rng.choice((60, 300, 600)), "provider_requests_per_minute": 6_000},
    }
    if rng.random() < 0.3:
        policy["environments"] = [{"environment": "staging", "retry": {"max_retries": 1}}]
    sides = {"consumer": rng.choice(layers[layer]), "provider": rng.choice(providers)}
    return {"name": f"api-{number}", "protocol": "rest", **sides, "policy": policy}


def make_topic(number: int, rng: random.Random) -> dict[str, Any]:
    partitions = 12 if rng.random() < 0.97 else 6
    return {"name": f"topic-{number}", "broker": "kafka", "partitions": partitions, "key": "id", "retention": "P7D"}


def build_rows(key: int, document: dict[str, Any], by: Any) -> Iterator[Any]:
    """Yield the rows of an integration with a superseded version, one in force and often a draft, and their
    index rows.
    """
    from django.utils import timezone

    from registry.design.record import documents
    from registry.models import Integration, Revision
    from registry.services.authoring import indexing

    record, now = documents.parse(document), timezone.now()
    timestamps = {"created_at": now, "updated_at": now}
    states = ("superseded", "approved", "draft") if key % 3 == 0 else ("superseded", "approved")
    integration = Integration(pk=key, slug=f"i-{key}", name=f"I {key}", state="active", created_by=by, **timestamps)
    integration.in_force_id, integration.current_id = 3 * key - 1, 3 * key - 3 + len(states)
    yield integration
    for number, state in enumerate(states, start=1):
        revision = Revision(pk=3 * key - 3 + number, integration=integration, number=number, major=number, minor=0)
        revision.state, revision.created_by, revision.document = state, by, document
        revision.created_at = revision.updated_at = now
        revision.approved_at = None if state == "draft" else now
        revision.content_hash = "0" * 64
        yield revision
        yield from indexing._build_contract_rows(revision, record)
        yield from indexing._build_topic_rows(revision, record)
        yield from indexing._build_event_rows(revision, record)


# --- what it costs ----------------------------------------------------------------------------------------------------


def measure(size: int) -> dict[str, Any]:
    """Return the costs for a sample of integrations, and for a check of all."""
    from django.db import connection
    from django.test.utils import CaptureQueriesContext

    from registry.design.rules import Owner, collect_facts, survey
    from registry.models import Revision
    from registry.services.authoring import across as landscapes

    keys = random.Random(0).sample(range(1, size + 1), min(SAMPLE, size))  # noqa: S311
    sample = list(Revision.objects.select_related("integration").filter(pk__in=[3 * key - 1 for key in keys]))
    took, sql, near, statements = [], [], [], set()
    for revision in sample:
        record = revision.record
        own_facts = collect_facts(record, Owner(revision.integration.slug))
        if not any(call.is_call for call in own_facts.calls):
            continue
        with CaptureQueriesContext(connection) as captured:
            landscapes.load_landscape(own_facts)
        statements.add(len(captured))
        took.append(measure_ms(partial(landscapes.list_findings, revision, record)))
        near.append(len(landscapes.load_nearby_calls(own_facts)[0]))
        sql.append(measure_ms(partial(landscapes.load_nearby_calls, own_facts)))
    started = time.perf_counter()
    survey_findings = survey(landscapes.load_all_facts())
    return {
        "integrations": size,
        "statements": f"{min(statements)}-{max(statements)}",
        "calls near": int(statistics.median(near)),
        "at most": max(near),
        "ms median": statistics.median(took),
        "95 %": statistics.quantiles(took, n=20)[-1],
        "worst": max(took),
        "SQL only": statistics.median(sql),
        "survey s": time.perf_counter() - started,
        "found": len(survey_findings),
    }


def measure_ms(action: Callable[[], object]) -> float:
    """Return the median duration of three calls, in milliseconds."""
    spans = []
    for _ in range(3):
        started = time.perf_counter()
        action()
        spans.append((time.perf_counter() - started) * 1_000)
    return statistics.median(spans)


def run() -> None:
    """Run the benchmark in a temporary PostgreSQL, or in the one of DATABASE_URL."""
    from server.launching.embedded import TEST_OPTIONS, Postgres

    os.environ.update(MODE="test", DJANGO_SETTINGS_MODULE="server.settings")
    for name, value in {"SECRET_KEY": "0" * 64, "SIGNING_KEY": "0" * 64, "REDIS_URL": "redis://127.0.0.1:1"}.items():
        os.environ.setdefault(name, value)
    home = Path(tempfile.mkdtemp(prefix="registry-bench-"))
    home.chmod(0o711)
    postgres = Postgres(home / "postgres", home / "run", home / "postgres.log", options=TEST_OPTIONS)
    try:
        if "DATABASE_URL" not in os.environ:
            postgres.start()
            os.environ["DATABASE_URL"] = postgres.url
        import django

        django.setup()
        main()
    finally:
        postgres.stop()
        shutil.rmtree(home, ignore_errors=True)


if __name__ == "__main__":
    run()
