"""A simulated fleet of the Python SDK's limiters, with shares from the registry's ledger."""

import heapq
import itertools
from bisect import bisect_left
from dataclasses import dataclass, field
from random import Random

import pytest
from integration_registry.limits import Limiter
from integration_registry.settings import Limit

from registry.delivery.reports import ShareRequest
from registry.delivery.shares import Claim, Ledger

INSTANCES = 20
UNEVEN = [1 / rank for rank in range(1, INSTANCES + 1)]


@dataclass
class Process:
    name: str
    limiter: Limiter = field(default_factory=Limiter)
    previous: ShareRequest = field(default_factory=ShareRequest)
    reported_at: float | None = None


@dataclass
class Fleet:
    limit: Limit
    calls_per_s: float
    restart_at: float = float("inf")
    returns_shares: bool = True
    outage: tuple[float, float] = (0, 0)
    ledger: Ledger = field(default_factory=Ledger)

    def run(self, seconds: float) -> list[float]:
        """Return when the provider was called. The load moves to other instances every 100 seconds."""
        random, sent_at = Random(1), []
        processes = [Process(f"old-{slot}") for slot in range(INSTANCES)]
        events = [(0.0, "call", 0), *((0.2 + slot / 10, "report", slot) for slot in range(INSTANCES))]
        events += [(self.restart_at + 6 * slot, "restart", slot) for slot in range(INSTANCES)]
        heapq.heapify(events)
        weights = list(itertools.accumulate(UNEVEN))
        while (event := heapq.heappop(events))[0] < seconds:
            now, kind, slot = event
            if kind == "call":
                slot = (random.choices(range(INSTANCES), cum_weights=weights)[0] + 7 * int(now // 100)) % INSTANCES
                if processes[slot].limiter.take([self.limit], now) is None:
                    sent_at.append(now)
                heapq.heappush(events, (now + random.expovariate(self.calls_per_s), "call", 0))
            elif kind == "restart":
                if self.returns_shares:
                    self.report(processes[slot], now, is_last=True)
                processes[slot] = Process(f"new-{slot}")
                events = [other for other in events if other[1:] != ("report", slot)] + [(now + 0.3, "report", slot)]
                heapq.heapify(events)
            else:
                wait_s = self.report(processes[slot], now) or random.uniform(1, 60)
                heapq.heappush(events, (now + 0.2 + wait_s * random.uniform(0.8, 1), "report", slot))
        return sent_at

    def report(self, process: Process, now: float, *, is_last: bool = False) -> int | None:
        if self.outage[0] <= now < self.outage[1]:
            return None
        daily_calls = process.limiter.count_calls("daily_quota", now)
        request = ShareRequest(**process.limiter.share.report([self.limit], daily_calls), is_last=is_last)
        elapsed_s = None if process.reported_at is None else now - process.reported_at
        claim = Claim(
            request, request.demand - process.previous.demand, request.sent - process.previous.sent, elapsed_s
        )
        process.previous, process.reported_at = request, now
        allotment = self.ledger.divide({process.name: claim}, now, 30).get(process.name)
        if allotment is None:
            return None
        process.limiter.share.accept({"share_ppm": allotment.share_ppm, "daily_calls": allotment.daily_calls})
        return allotment.report_within_s


def share(name: str, calls: int, seconds: int) -> Limit:
    return Limit(name, calls, seconds, "reject_immediately", is_shared=True)


def count_per_minute(sent_at: list[float], first: int, last: int) -> list[int]:
    return [bisect_left(sent_at, start + 60) - bisect_left(sent_at, start) for start in range(first, last - 60)]


@pytest.mark.parametrize(
    ("limit", "overload"),
    [
        (share("requests_per_minute", 600, 60), 5),
        (share("requests_per_minute", 6_000, 60), 2),
        (share("burst_per_second", 100, 1), 5),
    ],
    ids=["600 a minute", "6,000 a minute", "100 a second"],
)
@pytest.mark.parametrize("returns_shares", [True, False], ids=["closed", "killed"])
def test_fleet_uses_its_limit_under_uneven_load_and_a_rolling_restart(
    limit: Limit, overload: int, returns_shares: bool
) -> None:
    per_minute = limit.calls * 60 // limit.seconds
    sent_at = Fleet(limit, overload * per_minute / 60, restart_at=60, returns_shares=returns_shares).run(260)
    assert max(count_per_minute(sent_at, 0, 260)) <= 1.1 * per_minute
    assert min(count_per_minute(sent_at, 15, 260)) >= 0.8 * per_minute


def test_fleet_below_its_limit_is_hardly_held_back() -> None:
    limited = Fleet(share("requests_per_minute", 6_000, 60), 50, restart_at=60).run(260)
    unlimited = Fleet(share("requests_per_minute", 6_000_000, 60), 50, restart_at=60).run(260)
    assert len(limited) >= 0.95 * len(unlimited)


def test_shares_last_through_an_outage_and_are_not_given_out_twice_after_it() -> None:
    sent_at = Fleet(share("requests_per_minute", 1_200, 60), 200, outage=(40, 140)).run(260)
    counts = count_per_minute(sent_at, 15, 260)
    assert 0.8 * 1_200 <= min(counts) <= max(counts) <= 1.1 * 1_200


def test_daily_quota_is_used_up_but_hardly_exceeded() -> None:
    sent_at = Fleet(share("daily_quota", 5_000, 86_400), 40, restart_at=30).run(200)
    assert 0.99 * 5_000 <= len(sent_at) <= 1.02 * 5_000
