"""A simulated fleet of the Python SDK's limiters, with the registry's ledger and a fake clock."""

import heapq
import itertools
import math
from bisect import bisect_left
from collections.abc import Callable, Sequence
from dataclasses import asdict, dataclass, field
from random import Random

from integration_registry.limits import Full, Limiter
from integration_registry.registry import GATHER_S
from integration_registry.settings import Limit
from integration_registry.share import POLL_S

from registry.delivery.reports import ShareRequest
from registry.delivery.shares import Claim, Ledger

ANSWER_S = 0.2
"""The front gathers reports for this long."""


@dataclass
class Process:
    name: str
    limiter: Limiter = field(default_factory=Limiter)
    previous: ShareRequest = field(default_factory=ShareRequest)
    reported_at: float | None = None
    report_due_at: float = math.inf
    is_reporting: bool = False
    has_ended: bool = False
    obeys_grants: bool = True


class Fleet:
    def __init__(self, *limits: Limit, seed: int = 1, now: float = 0.0) -> None:
        self.limits, self.random, self.now = limits, Random(seed), now
        self.ledger = Ledger()
        self.outage = (0.0, 0.0)
        self.has_old_registry = False
        self.total_s = 3_600.0
        self.longest_wait_s = 0.0
        self.sent_at: list[float] = []
        self.rejections: list[Full] = []
        self._events: list[tuple[float, int, Callable[[], object]]] = []
        self._numbers = itertools.count()

    @property
    def rejected_part(self) -> float:
        return len(self.rejections) / (len(self.rejections) + len(self.sent_at))

    def count_calls(self, first: int, last: int, seconds: int = 60) -> list[int]:
        """Return what the provider got in each window between these seconds."""
        starts = (half / 2 for half in range(2 * first, 2 * (last - seconds)))
        return [bisect_left(self.sent_at, start + seconds) - bisect_left(self.sent_at, start) for start in starts]

    def after(self, seconds: float, action: Callable[[], object]) -> None:
        heapq.heappush(self._events, (self.now + seconds, next(self._numbers), action))

    def repeat(self, per_second: float, action: Callable[[], object]) -> None:
        """Do something at random times."""
        seconds = self.random.expovariate(per_second)
        self.after(seconds, action)
        self.after(seconds, lambda: self.repeat(per_second, action))

    def run(self, seconds: float) -> None:
        ends_at = self.now + seconds
        while self._events and self._events[0][0] < ends_at:
            self.now, _, action = heapq.heappop(self._events)
            action()
        self.now = ends_at

    def start(self) -> Process:
        return Process(f"worker {next(self._numbers)}")

    def end(self, process: Process, *, is_killed: bool = False) -> None:
        if not is_killed and not process.has_ended:
            self._store(process, self._build_request(process, is_last=True))
        process.has_ended = True

    def run_job(self, calls: int, gap_s: float = 0.02, *, is_killed: bool = False) -> None:
        process = self.start()
        self.call(process, calls, gap_s, lambda: self.end(process, is_killed=is_killed))

    def call(
        self,
        process: Process,
        calls: int = 1,
        gap_s: float = 0.02,
        then: Callable[[], object] = str,
        waited_s: float = 0.0,
    ) -> None:
        """Make calls one after another, as `Line` does."""
        if process.has_ended:
            return
        full = process.limiter.take(self.limits, self.now, self.total_s, waited_s)
        if process.limiter.share.should_ask(self.now):
            self._report_within(process, GATHER_S)
        if full and full.limit.action == "wait" and waited_s + full.room_in_s < self.total_s:
            wait_s = max(full.room_in_s, 5 * POLL_S)
            self.after(wait_s, lambda: self.call(process, calls, gap_s, then, waited_s + wait_s))
            return
        self.longest_wait_s = max(self.longest_wait_s, waited_s)
        if full:
            self.rejections.append(full)
        else:
            self.sent_at.append(self.now)
        if calls > 1:
            self.after(gap_s, lambda: self.call(process, calls - 1, gap_s, then))
        else:
            then()

    def choose(self, processes: Sequence[Process]) -> Process:
        """Choose unevenly. The load moves to other processes every 100 seconds."""
        weights = [1 / rank for rank in range(1, len(processes) + 1)]
        [slot] = self.random.choices(range(len(processes)), weights)
        return processes[(slot + 7 * int(self.now // 100)) % len(processes)]

    def _report_within(self, process: Process, seconds: float) -> None:
        process.report_due_at = min(process.report_due_at, self.now + seconds)
        self.after(seconds, lambda: self._report(process))

    def _report(self, process: Process) -> None:
        if process.has_ended or process.is_reporting or self.now < process.report_due_at:
            return
        process.report_due_at = math.inf
        if self.outage[0] <= self.now < self.outage[1]:
            self._report_within(process, self.random.uniform(1, 60))
            return
        request = self._build_request(process)
        process.is_reporting = True
        self.after(self.random.uniform(0.01, ANSWER_S), lambda: self._store(process, request))

    def _build_request(self, process: Process, *, is_last: bool = False) -> ShareRequest:
        return ShareRequest(**process.limiter.share.report(self.limits), is_last=is_last)

    def _store(self, process: Process, request: ShareRequest) -> None:
        if process.has_ended:
            return
        elapsed_s = 0 if process.reported_at is None else self.now - process.reported_at
        new_demand, new_calls = request.demand - process.previous.demand, request.sent - process.previous.sent
        claim = Claim(request, new_demand, new_calls, elapsed_s, process.obeys_grants)
        process.previous, process.reported_at, process.is_reporting = request, self.now, False
        if allotment := self.ledger.divide({process.name: claim}, self.now, 30).get(process.name):
            answer = asdict(allotment)
            if self.has_old_registry:
                answer = {name: answer[name] for name in ("share_ppm", "daily_calls")}
            process.limiter.share.accept(answer, self.now)
            self.after(0, lambda: self._report(process))
            self._report_within(process, allotment.report_within_s * self.random.uniform(0.8, 1))
