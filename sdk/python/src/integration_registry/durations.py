"""The durations in reports: `latency` until the caller has its response, and `whole_calls` until the body's end."""

import math
import threading
import time
from bisect import bisect_left
from collections import Counter
from dataclasses import dataclass
from functools import partial
from typing import Any

from .body_progress import BodyProgress
from .call_state import CallState
from .settings import NO_LIMIT_MS
from .stats import BUCKETS_MS

MAX_OPEN_BODIES = 10_000
OWN_TIMEOUT_REPORTED_S = 300


@dataclass(slots=True)
class _CountedCall:
    started_at: float
    has_failed: bool
    has_succeeded: bool
    was_retried: bool
    was_open_at_report: bool = False


class Durations:
    """The totals of one contract. Add a call after it is among `calls`, so that they never exceed those."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # the garbage collector may end a body in a thread that holds it
        self._latency, self._successes, self._failures = ([0] * (len(BUCKETS_MS) + 1) for _ in range(3))
        self._sum_ms = 0.0
        self._slowest_success_ms = self._rescued = self._cancelled = self._own_timeouts = 0
        self._body_problems: Counter[str] = Counter()
        self._open_bodies: dict[BodyProgress, _CountedCall] = {}
        self._latest_timeout_s: float | None = None
        self._expired_timeout_s, self._expired_at = 0.0, -math.inf

    def add_call(self, call: CallState, now: float, *, failed: bool, succeeded: bool = False) -> None:
        counted = _CountedCall(min(call.started_at, call.chain_started_at), failed, succeeded, call.was_retried)
        latency_ms = 1_000 * (now - call.started_at)
        with self._lock:
            self._latency[bisect_left(BUCKETS_MS, latency_ms)] += 1
            self._sum_ms += latency_ms
            self._latest_timeout_s = call.own_timeout_s
            self._count_own_timeout(call.expired_timeout_s)
            if call.body is None:
                self._count_whole_call(counted, now)
                return
            if len(self._open_bodies) >= MAX_OPEN_BODIES:
                self._make_room()
            self._open_bodies[call.body] = counted
            call.body.on_end = partial(self._end_body, counted)
            if call.body.has_ended:
                call.body.end()

    def add_unfinished_call(self, call: CallState) -> None:
        """Note a call that is left out of `calls`."""
        with self._lock:
            self._cancelled += call.is_cancelled
            self._count_own_timeout(call.expired_timeout_s)

    def report_latency(self) -> dict[str, Any]:
        with self._lock:
            return {"buckets": list(self._latency), "sum_ms": round(self._sum_ms)}

    def report_body_problems(self) -> dict[str, int]:
        """Return what bodies add to the report's `failures` and `timeouts`, and take from its `succeeded`."""
        with self._lock:
            return dict(self._body_problems)

    def report_whole_calls(self, *, is_last: bool) -> dict[str, Any]:
        with self._lock:
            now = oldest_start = time.monotonic()
            for body, call in self._open_bodies.copy().items():
                is_unread = call.was_open_at_report and not body.has_begun
                if is_unread or body.is_abandoned(now) or (is_last and not body.is_waiting):
                    self._settle(body)
                elif body.has_begun:
                    oldest_start = min(oldest_start, call.started_at)
                call.was_open_at_report = True
            has_expired = now - self._expired_at < OWN_TIMEOUT_REPORTED_S
            timeout_ms = 1_000 * ((self._expired_timeout_s if has_expired else self._latest_timeout_s) or 0)
            return {
                "successes": list(self._successes),
                "failures": list(self._failures),
                "slowest_success_ms": self._slowest_success_ms,
                "longest_open_ms": math.ceil(1_000 * (now - oldest_start)),
                "rescued": self._rescued,
                "cancelled": self._cancelled,
                "own_timeouts": self._own_timeouts,
                "own_timeout_ms": round(timeout_ms) if 0 < timeout_ms < NO_LIMIT_MS else None,
            }

    def _make_room(self) -> None:
        """Stop following half of the bodies, and those that are being read last."""
        bodies = sorted(self._open_bodies.copy(), key=lambda body: (body.is_waiting, body.active_at))
        for body in bodies[: MAX_OPEN_BODIES // 2]:
            self._settle(body)

    def _end_body(self, call: _CountedCall, body: BodyProgress) -> None:
        with self._lock:
            if body.has_failed and not call.has_failed:
                call.has_failed = True
                self._body_problems.update(failures=1, timeouts=int(body.has_timed_out), succeeded=-call.has_succeeded)
                self._count_own_timeout(body.own_timeout_s)
            self._settle(body)

    def _settle(self, body: BodyProgress) -> None:
        if call := self._open_bodies.pop(body, None):
            self._count_whole_call(call, body.active_at)

    def _count_whole_call(self, call: _CountedCall, ended_at: float) -> None:
        duration_ms = math.ceil(1_000 * (ended_at - call.started_at))
        bucket = bisect_left(BUCKETS_MS, duration_ms)
        if call.has_failed:
            self._failures[bucket] += 1
            return
        self._successes[bucket] += 1
        self._slowest_success_ms = max(self._slowest_success_ms, duration_ms)
        self._rescued += call.was_retried

    def _count_own_timeout(self, timeout_s: float | None) -> None:
        if timeout_s is not None:
            self._own_timeouts += 1
            self._expired_timeout_s, self._expired_at = timeout_s, time.monotonic()
