"""Lets 20 Python SDKs share one limit through a real registry, with uneven load and a rolling restart."""

import argparse
import os
import time
from bisect import bisect_left
from contextlib import suppress
from datetime import UTC, datetime
from random import Random

import httpx
from integration_registry import LimitReached, Registry

from bench import machine, performance
from bench.deployment import INTEGRATION, call, deploy, wait_for
from server.launching.processes import find_free_port

INSTANCES, LIMIT, OVERLOAD = 20, 1_200, 3
SETTLED_S, RESTARTS_FROM_S, RESTART_EVERY_S, SECONDS = 15, 30, 5, 160


def run_fleet(url: str, token: str) -> list[float]:
    """Return the seconds at which the provider was called. The load moves to other instances every minute."""
    sent_at: list[float] = []

    def provide(request: httpx.Request) -> httpx.Response:
        sent_at.append(time.monotonic() - started_at)
        return httpx.Response(200)

    def start_instance() -> tuple[Registry, httpx.Client]:
        registry = Registry(url, token)
        integration = registry.integration("orders-to-payments", wait_s=10)
        return registry, integration.http("payments-api", transport=httpx.MockTransport(provide))

    fleet = [start_instance() for _ in range(INSTANCES)]
    random, weights = Random(1), [1 / rank for rank in range(1, INSTANCES + 1)]  # noqa: S311
    started_at, due_s, restarts = time.monotonic(), 0.0, 0
    while due_s < SECONDS:
        due_s += random.expovariate(OVERLOAD * LIMIT / 60)
        time.sleep(max(0.0, started_at + due_s - time.monotonic()))
        if restarts < INSTANCES and due_s > RESTARTS_FROM_S + RESTART_EVERY_S * restarts:
            old_registry, fleet[restarts] = fleet[restarts][0], start_instance()
            old_registry.close()
            restarts += 1
        slot = (random.choices(range(INSTANCES), weights)[0] + 7 * int(due_s // 60)) % INSTANCES
        with suppress(LimitReached):
            fleet[slot][1].get("payments")
    for registry, _ in fleet:
        registry.close()
    return sent_at


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--write", action="store_true")
    options = parser.parse_args()
    with deploy() as site:
        headers, port = site.fill(), find_free_port()
        site.start("server.web")
        site.start("server.front", PORT=str(port))
        wait_for(port, "/api/v1/keys")
        limits = {"shared_by_instances": True, "requests_per_minute": LIMIT, "burst_per_second": 200}
        patch = {"contracts": {"payments-api": {"rate_limit": limits}}}
        override = {"environment": "production", "patch": patch, "reason": "A measurement"}
        call(port, f"{INTEGRATION}/overrides", headers["ops"], override)
        time.sleep(1)
        sent_at = run_fleet(f"http://127.0.0.1:{port}", headers["service"]["Authorization"].removeprefix("Bearer "))
    counts = [bisect_left(sent_at, start + 60) - bisect_left(sent_at, start) for start in range(SECONDS - 60)]
    highest, lowest = max(counts) / LIMIT, min(counts[SETTLED_S:]) / LIMIT
    text = f"""## Shared limits

`PYTHONPATH=sdk/python/src python -m bench.shares --write` on {datetime.now(UTC):%-d %B %Y}:
{machine.describe()}.
The machine's load, including other work, was {os.getloadavg()[1]:.1f}.
{INSTANCES} Python SDKs in one process share {LIMIT:,} calls a minute through a real registry, and try to make
{OVERLOAD} times as many. The busiest tries {INSTANCES} times as often as the quietest, and the load moves every
minute. One is replaced every {RESTART_EVERY_S} s, until all are new.

In any minute, the provider got at most **{highest:.0%}** of the limit. After the first {SETTLED_S} s, it got at least
**{lowest:.0%}**.
"""
    print(text)
    if options.write:
        performance.write("bench.shares", text)
    return int(highest > 1.1 or lowest < 0.8)


if __name__ == "__main__":
    raise SystemExit(main())
