"""Compares a message through the Python SDK with the template's steps: look for the ID, act, store the ID.

It also compares `receive` with `handle`.
"""

import argparse
import asyncio
import json
import os
import statistics
import sys
import time
from collections.abc import Awaitable, Callable
from contextlib import AbstractContextManager
from datetime import UTC, datetime
from functools import partial
from typing import Any
from uuid import uuid4

import django
import psycopg
from django.conf import settings
from django.db import connection, transaction
from psycopg.conninfo import conninfo_to_dict
from sqlalchemy import create_engine, text
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session

from bench import goals, machine
from bench.servers import run_servers
from server.places import PROJECT

sys.path.insert(0, str(PROJECT / "sdk/python/src"))
from integration_registry import Message, OfflineRegistry, schema

GOAL, RECEIVE_GOAL, MESSAGES = 1.2, 1.1, 50
LOOKUP = "SELECT 1 FROM bench_events WHERE event_id = :id AND consumer_group = 'billing'"
EFFECT = "INSERT INTO bench_invoices VALUES (:id)"
STORE = "INSERT INTO bench_events VALUES (:id, 'billing', now())"
SETTINGS = {"shop": {"topics": {"orders": {"retry": {"max_retries": 3}}}}}
CONSUMER = OfflineRegistry(SETTINGS).integration("shop").consumer("billing", ["orders"], table="bench_events")


class Service:
    def __init__(self, database: Any, begin: Callable[[], AbstractContextManager[Any]]) -> None:
        self.database, self.begin = database, begin

    def execute(self, sql: str, event_id: str) -> Any:
        if isinstance(self.database, Session):
            return self.database.execute(text(sql), {"id": event_id})
        return self.database.cursor().execute(sql.replace(":id", "%s"), [event_id])

    async def handle_by_hand(self, event_id: str) -> None:
        with self.begin():
            if not self.execute(LOOKUP, event_id).fetchone():
                self.execute(EFFECT, event_id)
                self.execute(STORE, event_id)

    async def handle_step_by_step(self, event_id: str) -> None:
        for sql in (LOOKUP, EFFECT, STORE):
            with self.begin():
                self.execute(sql, event_id)

    async def handle(self, source: str | None, event_id: str) -> None:
        outcome = CONSUMER.handle(
            self.database, "orders", event_id, lambda _: self.execute(EFFECT, event_id), try_number=1, source=source
        )
        assert outcome.action == "done"

    async def parse_and_handle(self, body: bytes) -> None:
        event = json.loads(body)
        await self.handle(event.get("source"), event["id"])

    async def receive(self, body: bytes) -> None:
        message = build_message(body)
        answer = CONSUMER.receive(self.database, message, lambda _: self.execute(EFFECT, message.json()["id"]))
        assert answer.reason == "done"


class AsyncService:
    def __init__(self, session: AsyncSession) -> None:
        self.session = session

    async def execute(self, sql: str, event_id: str) -> Any:
        return await self.session.execute(text(sql), {"id": event_id})

    async def handle_by_hand(self, event_id: str) -> None:
        async with self.session.begin():
            if not (await self.execute(LOOKUP, event_id)).fetchone():
                await self.execute(EFFECT, event_id)
                await self.execute(STORE, event_id)

    async def handle_step_by_step(self, event_id: str) -> None:
        for sql in (LOOKUP, EFFECT, STORE):
            async with self.session.begin():
                await self.execute(sql, event_id)

    async def handle(self, source: str | None, event_id: str) -> None:
        outcome = await CONSUMER.handle_async(
            self.session, "orders", event_id, lambda _: self.execute(EFFECT, event_id), try_number=1, source=source
        )
        assert outcome.action == "done"

    async def parse_and_handle(self, body: bytes) -> None:
        event = json.loads(body)
        await self.handle(event.get("source"), event["id"])

    async def receive(self, body: bytes) -> None:
        message = build_message(body)
        answer = await CONSUMER.receive_async(
            self.session, message, lambda _: self.execute(EFFECT, message.json()["id"])
        )
        assert answer.reason == "done"


def build_message(body: bytes) -> Message:
    return Message("orders", body, {"tenant": "nordic"}, queue="billing", routing_key="order.placed")


async def compare_receive(service: Service | AsyncService, source: str | None, pairs: int) -> float:
    """Return the time of `receive` as a multiple of that of `handle`. They take turns after each message."""
    durations: dict[Callable[[bytes], Awaitable[None]], list[float]] = {
        service.receive: [],
        service.parse_and_handle: [],
    }
    for _ in range(pairs):
        for consume, samples in durations.items():
            body = json.dumps({"id": str(uuid4()), "source": source, "data": {"order": 1042}}).encode()
            started_at = time.perf_counter()
            await consume(body)
            samples.append(time.perf_counter() - started_at)
    receiving_s, handling_s = map(statistics.median, durations.values())
    return receiving_s / handling_s


async def measure(handle: Callable[[str], Awaitable[None]]) -> float:
    durations = []
    for _ in range(MESSAGES):
        event_id = str(uuid4())
        started_at = time.perf_counter()
        await handle(event_id)
        durations.append(time.perf_counter() - started_at)
    return statistics.median(durations)


async def compare(url: str, database: psycopg.Connection, rounds: int) -> dict[str, list[float]]:
    options = conninfo_to_dict(url)
    django_database = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
    settings.configure(DATABASES={"default": django_database})
    django.setup()
    os.environ["DJANGO_ALLOW_ASYNC_UNSAFE"] = "1"  # the loop has a single task
    address = url.partition(":")[2]
    session = Session(create_engine(f"postgresql+psycopg:{address}"))
    services: dict[str, Service | AsyncService] = {
        "Django": Service(connection, transaction.atomic),
        "SQLAlchemy": Service(session, session.begin),
        "SQLAlchemy with asyncpg": AsyncService(AsyncSession(create_async_engine(f"postgresql+asyncpg:{address}"))),
        "psycopg": Service(database, database.transaction),
    }
    ratios: dict[str, list[float]] = {}
    for name, service in services.items():
        for label, source in ((name, None), (f"{name}, with a source", "/shop")):
            handle = partial(service.handle, source)
            for by_hand in (service.handle_by_hand, service.handle_step_by_step):
                samples = [await measure(handle) / await measure(by_hand) for _ in range(rounds)]
                ratios.setdefault(label, []).append(statistics.median(samples))
            ratios[label].append(await compare_receive(service, source, rounds * MESSAGES))
    return ratios


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=31)
    options = parser.parse_args()
    with run_servers() as server, psycopg.connect(os.environ["DATABASE_URL"]) as database:
        with database.transaction():
            database.execute(f"{schema('bench_events')}; CREATE TABLE bench_invoices (id text PRIMARY KEY)")
        try:
            ratios = asyncio.run(compare(os.environ["DATABASE_URL"], database, options.rounds))
        finally:
            with database.transaction():
                database.execute("DROP TABLE bench_events, bench_invoices")
    rows = "\n".join(f"| {name} | {row[0]:.2f} | {row[1]:.2f} |" for name, row in ratios.items())
    receive_ratios = {name: row[2] for name, row in ratios.items()}
    receive_rows = "\n".join(f"| {name} | {ratio:.2f} |" for name, ratio in receive_ratios.items())
    report = f"""## Messages through the Python SDK

`python -m bench.messages`, {datetime.now(UTC):%F}, on {machine.describe()}.
PostgreSQL {server}.
The time of `handle` for a new message whose effect is one row, as a multiple of the template's steps in plain SQL.
Those ignore the source. Medians of {options.rounds} rounds in turns.
The load was {os.getloadavg()[0]:.1f}.

| library | steps in one transaction | a transaction for each step |
|---|---:|---:|
{rows}

The first column counts. {goals.name_misses({name: row[0] for name, row in ratios.items()}, GOAL)}
A source costs a second row. Except in Django, a query checks that the handler has left the transaction intact.

The next table compares `receive` with parsing the body and calling `handle`.
Medians of {options.rounds * MESSAGES:,} pairs.

| library | `receive` as a multiple of `handle` |
|---|---:|
{receive_rows}

{goals.name_misses(receive_ratios, RECEIVE_GOAL)}
"""
    print(report)


if __name__ == "__main__":
    main()
