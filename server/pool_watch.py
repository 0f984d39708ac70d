"""Keeps the pool of a web process usable across outages of PostgreSQL, without a check before each request."""

import threading
import time
from typing import Any

import psycopg
from django.db import connection
from psycopg_pool import PoolTimeout

from server.config.connection_urls import POOL_TIMEOUT_S

INTERVAL_S = 1.0
OUTAGE_TIMEOUT_S = 0.5
"""While PostgreSQL is down, requests fail this fast. Otherwise they would occupy all threads, and delay /metrics."""


def start() -> None:
    if pool := getattr(connection, "pool", None):
        pool.open()
        threading.Thread(target=_run, args=(pool,), name="pool-watch", daemon=True).start()


def _run(pool: Any) -> None:
    error_count = 0
    while True:
        time.sleep(INTERVAL_S)
        is_working = _try_connection(pool)
        previous_error_count, error_count = error_count, pool.get_stats().get("connections_errors", 0)
        # Without new errors, the pool is only busy.
        is_down = not is_working and error_count > previous_error_count
        pool.timeout = OUTAGE_TIMEOUT_S if is_down else POOL_TIMEOUT_S


def _try_connection(pool: Any) -> bool:
    """Asking for a connection also makes an empty pool connect again."""
    try:
        with pool.connection(timeout=OUTAGE_TIMEOUT_S) as pooled_connection:
            pool.check_connection(pooled_connection)
    except PoolTimeout:
        return False
    except psycopg.Error:
        pool.check()  # The server has probably closed the others too.
        return False
    return True
