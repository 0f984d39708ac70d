"""python -m bench.outages: how soon the registry is back after PostgreSQL's outage, and after a restart."""

import argparse
import signal
import statistics
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from typing import Any

from bench.servers import run_servers
from server.launching.processes import stop

ROUNDS = 3
OUTAGE_S = 40
"""Long enough for a pool that backs off to wait many seconds."""
PAGE, SETTINGS = "/sign-in/", "/healthz/settings"


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m bench.outages", description=__doc__)
    parser.parse_args()
    with run_servers():
        import django

        django.setup()
        with import_module("tests.faults.site").run_site() as site:
            return_s = measure_return(site)
            serve_s = measure_restarts(site, "server.serve")
            stop(site.process, by=signal.SIGTERM)
            site.serve("server.front")
            front_s = measure_restarts(site, "server.front")
    text = (
        f"After PostgreSQL was down for {OUTAGE_S} s, 16 pages at once worked {return_s:.1f} s after its return.\n"
        f"Restarting `serve` stopped live settings for {serve_s:.1f} s, and restarting `front` alone for "
        f"{front_s:.1f} s (medians of {ROUNDS}; ratio {serve_s / front_s:.1f})."
    )
    print(text)
    return 0


def measure_return(site: Any) -> float:
    site.postgres.stop()
    deadline = time.monotonic() + OUTAGE_S
    while time.monotonic() < deadline:
        site.get_statuses(PAGE, count=4)
        time.sleep(1)
    site.postgres.start()
    started_at = time.monotonic()
    while site.get_statuses(PAGE) != {200}:
        time.sleep(0.05)
    return time.monotonic() - started_at


def measure_restarts(site: Any, module: str) -> float:
    """Return the median time between the last answer of one process and the first answer of the next."""

    def restart() -> None:
        stop(site.process, by=signal.SIGTERM)
        site.serve(module)

    gaps_s = []
    # One thread starts every process, because a child ends with the thread that started it.
    with ThreadPoolExecutor(1) as pool:
        for _ in range(ROUNDS):
            _wait_for_settings(site)
            time.sleep(10)  # The web processes start.
            restarting = pool.submit(restart)
            while site.get_status(SETTINGS) == 200:
                time.sleep(0.01)
            stopped_at = time.monotonic()
            restarting.result()
            _wait_for_settings(site)
            gaps_s.append(time.monotonic() - stopped_at)
    return statistics.median(gaps_s)


def _wait_for_settings(site: Any) -> None:
    while site.get_status(SETTINGS) != 200:
        time.sleep(0.02)


if __name__ == "__main__":
    sys.exit(main())
