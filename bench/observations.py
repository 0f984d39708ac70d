"""Benchmark of one run of the worker with up to 10,000 observed pairs: python -m bench.observations [SIZE ...]

A real Prometheus has OpenTelemetry's HTTP client metrics for each pair. A tenth of the pairs have an approved design,
and all have a week of summaries. The memory is what the process grows by at its peak.
"""

import os
import resource
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import django

from bench.servers import run_servers
from server.launching.processes import find_free_port, spawn, start_until_ready, stop
from server.supervise import is_responding

METRIC = "http_client_request_duration_seconds"
LIMITS = ("0.005", "0.01", "0.025", "0.05", "0.075", "0.1", "0.25", "0.5", "0.75", "1", "2.5", "5", "7.5", "10", "+Inf")
NOW_S = int(time.time()) - 300


def name_pair(number: int) -> tuple[str, str]:
    return f"client-{number // 10}", f"server-{number % 997}"


def list_samples(size: int) -> Iterator[str]:
    for number in range(size):
        client, server = name_pair(number)
        labels = f'job="{client}",server_address="{server}",http_response_status_code="200"'
        series = [(f"{METRIC}_count{{{labels}}}", 10)]
        series += [(f'{METRIC}_bucket{{{labels},le="{limit}"}}', min(index, 10)) for index, limit in enumerate(LIMITS)]
        for name, per_minute in series:
            yield from (f"{name} {10 * per_minute * minute} {NOW_S + 60 * (minute - 4)}\n" for minute in (0, 2, 4))


@contextmanager
def run_prometheus(size: int) -> Iterator[str]:
    with tempfile.TemporaryDirectory(prefix="registry-bench-") as folder:
        home, address = Path(folder), f"127.0.0.1:{find_free_port()}"
        with (home / "past.txt").open("w") as past:
            past.writelines(list_samples(size))
            past.write("# EOF\n")
        (home / "prometheus.yml").write_text("{}")
        load = [shutil.which("promtool") or "promtool", "tsdb", "create-blocks-from", "openmetrics", "past.txt", "data"]
        subprocess.run(load, cwd=home, check=True, capture_output=True)
        command, log = ["prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=data"], home / "log"
        process = start_until_ready(
            lambda: spawn(
                [*command, f"--web.listen-address={address}"],
                log=log,
                exit_signal=signal.SIGTERM,
                env=os.environ,
                cwd=home,
            ),
            lambda: is_responding(f"http://{address}/-/ready"),
            name="Prometheus",
            log=log,
            seconds=60,
        )
        try:
            yield f"http://{address}"
        finally:
            stop(process, by=signal.SIGTERM)


def add_designs(size: int) -> None:
    from registry.design.record import documents
    from registry.design.skeletons import apply_defaults
    from registry.models import Integration, Person, Revision

    now, author = datetime.now(UTC), Person.objects.create(username="bench")
    contract = apply_defaults({"contracts": [{"name": "api", "protocol": "rest"}]}, "bench")["contracts"][0]
    origin = {"created_by": author, "created_at": now, "updated_at": now}
    for number in range(0, size, 10):
        consumer, provider = name_pair(number)
        document = {"contracts": [contract | {"consumer": consumer, "provider": provider}]}
        integration = Integration.objects.create(slug=f"pair-{number}", name=f"Pair {number}", **origin)
        revision = Revision.objects.create(
            integration=integration, number=1, major=1, minor=0, state="approved", approved_at=now, document=document,
            format=documents.FORMAT, content_hash="0" * 64, **origin,
        )  # fmt: skip
        Integration.objects.filter(pk=integration.pk).update(current=revision, in_force=revision, state="active")


def measure(size: int) -> tuple[float, float, int]:
    """Return the elapsed seconds of one run, those of the processor, and the number of SQL statements."""
    from django.db import connection, transaction

    from registry.models import Environment, ObservedDay, ObservedPair, TelemetryServer
    from registry.services.observations import comparing, reading

    now = datetime.fromtimestamp(NOW_S, UTC)
    with run_prometheus(size) as url, transaction.atomic():
        add_designs(size)
        environment = Environment.objects.create(slug="production", name="Production", is_production=True)
        server = TelemetryServer.objects.create(environment=environment, url=url, changed_at=now)
        reading.read(server, at=now)
        if ObservedPair.objects.count() != size:
            raise SystemExit(f"Not all pairs were read: {server.problem} {server.sources}")
        with connection.cursor() as cursor:
            cursor.execute(
                "INSERT INTO registry_observedday (pair_id, day, summary) "
                "SELECT pair_id, day - age, summary FROM registry_observedday, generate_series(1, 6) age"
            )
            cursor.execute(f"ANALYZE {ObservedDay._meta.db_table}, {ObservedPair._meta.db_table}")
        comparing.compare(at=now)
        statements: list[str] = []

        def count_statement(execute: Any, sql: str, *arguments: Any) -> Any:
            statements.append(sql)
            return execute(sql, *arguments)

        with connection.execute_wrapper(count_statement):
            started_at, processor_s = time.perf_counter(), time.process_time()
            reading.read(server, at=now + timedelta(seconds=20))
            comparing.compare(at=now)
            elapsed_s, processor_s = time.perf_counter() - started_at, time.process_time() - processor_s
        if server.problem or server.sources[0]["remarks"]:
            raise SystemExit(f"The reading is incomplete: {server.problem} {server.sources}")
        transaction.set_rollback(True)
    return elapsed_s, processor_s, len(statements)


def measure_peak_mb() -> float:
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1_024


def main() -> None:
    with run_servers():
        subprocess.run([sys.executable, "-m", "django", "migrate", "--verbosity=0", "--skip-checks"], check=True)
        django.setup()
        measure(10)  # loads the code
        idle_mb, first = measure_peak_mb(), None
        print(
            "| pairs | elapsed, s | worker's processor, s | memory, MB | statements | processor ratio | memory ratio |"
        )
        for size in sorted(map(int, sys.argv[1:] or ("1000", "5000", "10000"))):
            elapsed_s, processor_s, statement_count = measure(size)
            memory_mb = max(measure_peak_mb() - idle_mb, 1)
            first = first or (processor_s, memory_mb)
            ratios = f"{processor_s / first[0]:.1f} | {memory_mb / first[1]:.1f}"
            print(
                f"| {size:,} | {elapsed_s:.1f} | {processor_s:.2f} | {memory_mb:.0f} | {statement_count} | {ratios} |",
                flush=True,
            )


if __name__ == "__main__":
    main()
