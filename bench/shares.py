"""Lets Python SDKs share one limit through a real registry: at everyday load, and under overload with restarts."""

import argparse
import os
import time
from bisect import bisect_left
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime
from random import Random

import httpx
from integration_registry import LimitReached, Registry

from bench import machine
from bench.deployment import INTEGRATION, call, deploy, wait_for
from server.launching.ports import find_free_port

INSTANCES, LIMIT, OVERLOAD = 20, 1_200, 3
SETTLED_S, RESTARTS_FROM_S, RESTART_EVERY_S, SECONDS = 70, 30, 5, 170
LIGHT_INSTANCES, BURST, LIGHT_SECONDS = 16, 5, 90


def start_instance(url: str, token: str, provide: Callable[[], None] = lambda: None) -> tuple[Registry, httpx.Client]:
    def respond(request: httpx.Request) -> httpx.Response:
        provide()
        return httpx.Response(200)

    registry = Registry(url, token)
    integration = registry.integration("orders-to-payments", wait_s=10)
    return registry, integration.http("payments-api", transport=httpx.MockTransport(respond))


def run_light_fleet(url: str, token: str) -> tuple[int, int]:
    """Make bursts of calls at half the limit. Return how many calls were made, and how many were rejected."""
    fleet, random = [start_instance(url, token) for _ in range(LIGHT_INSTANCES)], Random(1)  # noqa: S311
    started_at, due_s, calls, rejections = time.monotonic(), 0.0, 0, 0
    while due_s < LIGHT_SECONDS:
        due_s += random.expovariate(LIMIT / 2 / 60 / BURST)
        time.sleep(max(0.0, started_at + due_s - time.monotonic()))
        _, client = random.choice(fleet)
        for _ in range(BURST):
            calls += 1
            try:
                client.get("payments")
            except LimitReached:
                rejections += 1
    for registry, _ in fleet:
        registry.close()
    return calls, rejections


def run_fleet(url: str, token: str) -> list[float]:
    """Return the seconds at which the provider was called. The load moves to other instances every minute."""
    sent_at: list[float] = []

    def provide() -> None:
        sent_at.append(time.monotonic() - started_at)

    fleet = [start_instance(url, token, provide) for _ in range(INSTANCES)]
    random, weights = Random(1), [1 / rank for rank in range(1, INSTANCES + 1)]  # noqa: S311
    started_at, due_s, restarts = time.monotonic(), 0.0, 0
    while due_s < SECONDS:
        due_s += random.expovariate(OVERLOAD * LIMIT / 60)
        time.sleep(max(0.0, started_at + due_s - time.monotonic()))
        if restarts < INSTANCES and due_s > RESTARTS_FROM_S + RESTART_EVERY_S * restarts:
            old_registry, fleet[restarts] = fleet[restarts][0], start_instance(url, token, provide)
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
    parser.parse_args()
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
        url, token = f"http://127.0.0.1:{port}", headers["service"]["Authorization"].removeprefix("Bearer ")
        calls, rejections = run_light_fleet(url, token)
        sent_at = run_fleet(url, token)
    counts = [bisect_left(sent_at, start + 60) - bisect_left(sent_at, start) for start in range(SECONDS - 60)]
    highest, lowest = max(counts) / LIMIT, min(counts[SETTLED_S:]) / LIMIT
    text = f"""## Shared limits

`PYTHONPATH=sdk/python/src python -m bench.shares` on {datetime.now(UTC):%-d %B %Y}:
{machine.describe()}.
The machine's load, including other work, was {os.getloadavg()[1]:.1f}.
Python SDKs in one process share {LIMIT:,} calls a minute through a real registry.

{LIGHT_INSTANCES} new instances use half of the limit for {LIGHT_SECONDS} s, in bursts of {BURST} calls.
**{rejections} of {calls:,}** calls were rejected.

Then {INSTANCES} instances try to make {OVERLOAD} times as many calls as the limit allows.
The busiest tries {INSTANCES} times as often as the quietest, and the load moves every
minute. One is replaced every {RESTART_EVERY_S} s, until all are new.

In any minute, the provider got at most **{highest:.0%}** of the limit. After the first {SETTLED_S} s, it got at least
**{lowest:.0%}**.
"""
    print(text)
    return int(rejections > 0.005 * calls or highest > 1.1 or lowest < 0.8)


if __name__ == "__main__":
    raise SystemExit(main())
