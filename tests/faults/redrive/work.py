"""The processes of a trial: workers that run the same tasks as Celery, and the consumer of the topic.

This module is imported once, by the process that they are forked from. Each process opens its own connections.
"""

import os
import sys
import time
import traceback
from contextlib import closing
from datetime import timedelta
from functools import partial

import django

os.environ.setdefault("DJANGO_SETTINGS_MODULE", "server.settings")
django.setup()

import psycopg  # noqa: E402
from django.conf import settings  # noqa: E402
from django.db import InterfaceError, OperationalError, connection  # noqa: E402
from integration_registry import Message, OfflineRegistry  # noqa: E402

from registry.dead_letters.brokers import BrokerError  # noqa: E402
from registry.dead_letters.collection import collecting, leases  # noqa: E402
from tests import background  # noqa: E402
from tests.faults.redrive import world  # noqa: E402
from tests.faults.redrive.stand import SURPRISE  # noqa: E402

TABLES = """
CREATE TABLE effects (wire_id text, body bytea, number bigserial);
CREATE TABLE arrivals (wire_id text, attempt text, UNIQUE (wire_id, attempt));
"""
IDLE_S = 0.5
BATCH_SIZE = 300
"""The number of messages collected at once. It is small, so that workers take turns."""


def work(number: int, source: int) -> None:
    """Collect and redrive in a loop. Operations that fail because a server is down are repeated."""
    leases.LEASE = timedelta(seconds=settings.REDRIVE_LEASE_SECONDS)
    while True:
        try:
            if not collecting.collect(source, limit=BATCH_SIZE) + background.drive_redrives():
                time.sleep(IDLE_S)
        except OperationalError, InterfaceError, BrokerError:
            connection.close()
            time.sleep(IDLE_S)
        except Exception:
            print(f"{SURPRISE}worker {number}:\n{traceback.format_exc()}", flush=True)
            connection.close()
            time.sleep(0.5)
        time.sleep(0.01)


def consume(number: int, database: str, kind: str, url: str) -> None:
    """Apply one effect per message ID, and record each attempt that arrived. The process exits if a server is down, and
    is replaced.
    """
    try:
        _consume(number, database, kind, url)
    except BaseException:
        traceback.print_exc()
        sys.stderr.flush()
        # Exit without closing the connection: RabbitMQ's client would return its messages in reverse order.
        os._exit(1)


def _consume(number: int, database: str, kind: str, url: str) -> None:
    consumer = OfflineRegistry({}).integration("shop").consumer("payers", ["orders"], table="processed")
    with closing(psycopg.connect(database)) as effects_db:
        for wire_id, attempt, body, acknowledge in world.iter_arrivals(kind, url, f"consumer-{number}"):
            if not wire_id.startswith(world.PROBE):
                effect = partial(apply_effect, wire_id=wire_id, body=body)
                answer = consumer.receive(
                    effects_db, Message("orders", body, id_from="message_id", message_id=wire_id), effect
                )
                if answer.error:
                    raise answer.error
            effects_db.execute("INSERT INTO arrivals VALUES (%s, %s) ON CONFLICT DO NOTHING", (wire_id, attempt))
            effects_db.commit()
            acknowledge()


def apply_effect(database: psycopg.Connection, *, wire_id: str, body: bytes) -> None:
    database.execute("INSERT INTO effects VALUES (%s, %s)", (wire_id, body))
