"""The processor time of this process and of its PostgreSQL backend."""

import time
from collections.abc import Callable
from pathlib import Path

from django.db.backends.base.base import BaseDatabaseWrapper


def make_clock(database: BaseDatabaseWrapper) -> Callable[[], float]:
    """Return a clock in seconds. It shows elapsed time if the backend isn't a process on this Linux machine."""
    database.ensure_connection()
    process = Path("/proc", str(database.connection.info.backend_pid))
    counter = process / "schedstat"
    if not counter.exists() or database.settings_dict["NAME"] not in (process / "cmdline").read_text():
        return time.perf_counter
    return lambda: time.process_time() + int(counter.read_text().split()[0]) / 1e9
