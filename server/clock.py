"""Ends overrides and rollouts, and makes scheduled releases. Runs in the web processes, so that it needs no worker."""

import logging
import threading
import time

from django.db import DatabaseError, close_old_connections

from registry.releases import overrides, rollouts, schedules

log = logging.getLogger(__name__)

INTERVAL_S = 5.0


def start() -> threading.Thread:
    """Start the clock's thread in this process."""
    thread = threading.Thread(target=_run, name="clock", daemon=True)
    thread.start()
    return thread


def _run() -> None:
    while True:
        time.sleep(INTERVAL_S)
        tick()


def tick() -> None:
    """Do what is due. Several processes can do this at the same time."""
    try:
        close_old_connections()
        overrides.expire_due()
        schedules.release_due()
        rollouts.watch()
        overrides.remind_due()
    except DatabaseError as error:
        log.warning("overrides and scheduled releases wait for the database: %s", error)
    finally:
        close_old_connections()
