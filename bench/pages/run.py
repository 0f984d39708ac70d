"""Runs the benchmark. Import this module only after the servers have started and Django is configured."""

import copy
import os
import re
import time
from collections.abc import Sequence
from datetime import UTC, datetime

from django.core.management import call_command
from django.db import connection
from django.db.backends.base.base import BaseDatabaseWrapper
from psycopg import sql

from bench import machine
from bench.pages import load, measure, records, report, visits
from registry.authoring import surveys
from registry.models import Integration, Survey
from server.progress import step

SIZES = """
SELECT pg_database_size(current_database()), (SELECT count(*) FROM registry_searchentry),
       (SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = current_database())
"""


def run(sizes: Sequence[int], *, rounds: int, keep: bool, server_note: str, only: str = "") -> int:
    """Fill the databases, measure and report. Return 1 if a page needs more queries in a larger registry."""
    started = time.monotonic()
    with connection.cursor() as cursor:
        cursor.execute("SELECT current_setting('server_version_num')::int / 10000")
        server_note = f"PostgreSQL {cursor.fetchone()[0]} {server_note}"
    databases = {size: _connect(size, keep=keep) for size in sorted(sizes)}
    summaries = [_fill(size, database) for size, database in databases.items()]
    chosen_visits = [visit for visit in visits.list_visits() if re.search(only, visit.name) or not visit.user]
    with step("Opening pages") as report_progress:
        page_lines = report.build_lines(
            measure.measure(chosen_visits, databases, rounds=rounds, report=report_progress)
        )
    lines = list(report.format_table(page_lines))
    print("\n" + "\n".join(_build_section(lines, summaries, server_note, rounds)))
    for database in databases.values():
        database.close()
    if not keep:
        for size in sizes:
            _drop(_name_database(size))
    slower = [line for line in page_lines if line.growth > 2]
    growing = [line for line in page_lines if line.has_more_queries]
    took = time.monotonic() - started
    print(f"\n{len(page_lines)} pages in {took:.0f} s; {len(slower)} at least twice as slow at {max(sizes):,}.")
    for line in growing:
        print(f"More queries where there is more: {line.name}, {line.queries}")
    return 1 if growing else 0


def _name_database(size: int) -> str:
    return f"registry_bench_{size}"


def _connect(size: int, *, keep: bool) -> BaseDatabaseWrapper:
    """Return a connection to the database for this size. Creates the database, unless an existing one is to be kept."""
    name = _name_database(size)
    if not keep:
        _drop(name)
    with connection.cursor() as cursor:
        cursor.execute("SELECT 1 FROM pg_database WHERE datname = %s", [name])
        if not cursor.fetchone():
            cursor.execute(sql.SQL("CREATE DATABASE {} TEMPLATE template0").format(sql.Identifier(name)))
    wrapper = connection.copy()
    wrapper.settings_dict = copy.deepcopy(connection.settings_dict) | {"NAME": name}
    return wrapper


def _drop(name: str) -> None:
    with connection.cursor() as cursor:
        cursor.execute(sql.SQL("DROP DATABASE IF EXISTS {}").format(sql.Identifier(name)))


def _fill(size: int, database: BaseDatabaseWrapper) -> str:
    """Create the tables and integrations if they are missing. Return a summary with the duration and the
    size on disk.
    """
    with measure.use_database(database), step(f"Filling {size:,} integrations") as report_progress:
        call_command("migrate", interactive=False, verbosity=0)
        if not Integration.objects.exists():
            started = time.monotonic()
            load.fill(size, report_progress)
            _store_note(f"filled in {time.monotonic() - started:.0f} s")
        load.add_large()
        if not Survey.objects.exists():
            surveys.run()
        with connection.cursor() as cursor:
            cursor.execute(SIZES)
            on_disk, entries, note = cursor.fetchone()
    return f"{size:,} integrations: {on_disk / 2**20:,.0f} MB, {entries:,} search entries, {note}"


def _store_note(text: str) -> None:
    """Store a note as the database's comment, for later runs that reuse the database."""
    with connection.cursor() as cursor:
        name = sql.Identifier(connection.settings_dict["NAME"])
        cursor.execute(sql.SQL("COMMENT ON DATABASE {} IS {}").format(name, sql.Literal(text)))


def _build_section(lines: list[str], summaries: list[str], server_note: str, rounds: int) -> list[str]:
    return [
        "## Pages",
        "",
        f"`python -m bench.pages` on {datetime.now(UTC):%d %B %Y}: {machine.describe()}; "
        f"{server_note}.{_describe_load()}",
        "Processor time of Django and its PostgreSQL backend together (elapsed time if PostgreSQL runs elsewhere).",
        f"Django's test client opens each page at every size in turns; medians of {rounds - 1} rounds after a first,",
        "in milliseconds. The ratios are between sizes, and to a bare Django view with one query at the largest size.",
        f"One in {records.ONE_IN} has a whole document, the others one contract. Of twenty, eighteen are in",
        "force, two of those with a draft, one is in review, one is a first draft.",
        "",
        *(f"- {summary}" for summary in summaries),
        "",
        *lines,
    ]


def _describe_load() -> str:
    """Return a note about other load on the machine, which slows all sizes alike."""
    average = os.getloadavg()[2]
    return f" The machine was busy with other work: load {average:.0f}." if average > 3 else ""
