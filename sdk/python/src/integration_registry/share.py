"""This process's part of the limits that all instances of a system have together. No I/O and no clock.

ADR 34 draws the states. The SDKs for Java and Node.js have the same ones.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from enum import Enum, auto
from typing import Any

from .pace import MIN_CREDIT, Pace
from .settings import Limit

MILLION = 1_000_000
STARTING_SHARE = 0.05
"""Applies if the registry doesn't answer the first report."""
STARTING_PART = 0.0025
"""The part of a limit that a new process may send without a grant or a share."""
PATIENCE_S = 1.0
"""How long calls wait for the registry to grant more."""
PACED_PART = 0.75
"""A call that has a grant waits for the pace for at most this part of its total time."""
POLL_S = 0.01
RECHECK_S = 1.0
"""A waiting call asks again after this time, because the share may have grown."""


class State(Enum):
    ASKING = auto()
    """There is no grant, but one is expected. Calls wait for it."""
    GRANTED = auto()
    """Calls of the grant are left."""
    REFUSED = auto()
    """The grant is used up, and the registry has no more."""
    STARTING = auto()
    """No grants are to be had, and the process is new. It sends a few calls before others have made room."""
    PACED = auto()
    """No grants are to be had. Calls keep the pace of the last share."""


@dataclass(frozen=True, slots=True)
class Full:
    """A limit that is reached, and the seconds until it allows another call."""

    limit: Limit
    room_in_s: float
    is_share: bool = False
    """Whether only the share of this process is known to be used up."""


@dataclass(frozen=True, slots=True)
class Allowance:
    """The registry's last answer. The defaults apply before the first."""

    share_ppm: int | None = None
    calls_per_second: int = 0
    has_more: bool = True
    # The numbers of sent calls at which the grant ends, more is asked for, and the part of the quota ends.
    grant_end: float = 0
    ask_from: float = 0
    quota_end: float = math.inf
    refuses_until: float = -math.inf
    quota_returns_at: float = -math.inf

    @property
    def part(self) -> float:
        if self.share_ppm is None:
            return STARTING_SHARE
        return self.share_ppm / MILLION


class Share:
    """What the registry last allowed for one contract, and the totals from which it decides again."""

    def __init__(self) -> None:
        self._allowance = Allowance()
        self._pace = Pace()
        self._demand = self._sent = self._reported_sent = 0
        self._asked_at = math.inf
        self._is_call_waiting = False
        """Whether the next check is for a call that already counts as demand."""

    def should_ask(self, now: float) -> bool:
        """Whether to send a report now, to get another grant. True once for each answer."""
        is_running_low = self._allowance.has_more and self._sent >= self._allowance.ask_from
        if not is_running_low or self._asked_at != math.inf:
            return False
        self._asked_at = now
        return True

    def check(
        self, limits: Sequence[Limit], calls_in_second: int, now: float, total_s: float, waited_s: float
    ) -> Full | None:
        """Return what prevents a call now, if anything. It has used `waited_s` of its time limit `total_s`."""
        if not self._is_call_waiting:
            self._demand += 1
        limit = self._find_tightest(limits)
        part = self._allowance.part
        self._pace.refill(limit.calls / limit.seconds, part, self._allowance.calls_per_second, now)
        state = self._find_state(limits, now, total_s)
        full: Full | None
        match state:
            case State.ASKING:
                full = Full(replace(limit, action="wait"), POLL_S)
            case State.GRANTED:
                full = self._check_granted(limit, total_s, waited_s)
            case State.REFUSED:
                full = self._refuse(limits, limit, now)
            case State.STARTING:
                full = None
                part = max(part, STARTING_SHARE)
            case State.PACED:
                full = self._check_paced(limits, limit, now)
        full = full or self._check_second(limits, part, calls_in_second)
        if full and state is not State.REFUSED and now >= self._allowance.quota_returns_at:
            full = replace(full, is_share=True)
        # A paced call counts each time that it asks, so that its share grows.
        self._is_call_waiting = full is not None and full.limit.action == "wait" and state is not State.PACED
        return full

    def _find_state(self, limits: Sequence[Limit], now: float, total_s: float) -> State:
        if self._sent < self._allowance.grant_end:
            return State.GRANTED
        is_answer_late = now >= self._asked_at + min(PATIENCE_S, total_s / 2)
        if self._allowance.has_more and not is_answer_late:
            return State.ASKING
        if now < self._allowance.refuses_until and not is_answer_late:
            return State.REFUSED
        starting_calls = max(MIN_CREDIT, int(STARTING_PART * min(limit.calls for limit in limits)))
        if self._sent < starting_calls and now >= self._allowance.quota_returns_at:
            return State.STARTING
        return State.PACED

    def _check_granted(self, limit: Limit, total_s: float, waited_s: float) -> Full | None:
        """Slow down a long run of calls that can wait, or it would use up the minute and then wait too long."""
        wait_s = self._pace.compute_wait_s()
        if limit.action != "wait" or not self._has_pace(limit) or not wait_s:
            return None
        may_advance = self._allowance.has_more and self._pace.allows_advance
        spare_s = PACED_PART * total_s - waited_s
        if may_advance or self._pace.is_too_slow(total_s) or spare_s <= POLL_S:
            self._pace.borrow()
            return None
        return Full(limit, min(wait_s, spare_s, RECHECK_S))

    def _refuse(self, limits: Sequence[Limit], limit: Limit, now: float) -> Full:
        quota = _find(limits, "daily_quota")
        if quota and now < self._allowance.quota_returns_at:
            return self._refuse_by_quota(quota, now)
        return Full(limit, RECHECK_S)

    def _check_paced(self, limits: Sequence[Limit], limit: Limit, now: float) -> Full | None:
        quota = _find(limits, "daily_quota")
        if quota and self._sent >= self._allowance.quota_end:
            return self._refuse_by_quota(quota, now)
        wait_s = self._pace.compute_wait_s()
        if self._has_pace(limit) and wait_s:
            return Full(limit, min(wait_s, RECHECK_S))
        return None

    def _refuse_by_quota(self, quota: Limit, now: float) -> Full:
        return Full(quota, max(RECHECK_S, self._allowance.quota_returns_at - now))

    def _check_second(self, limits: Sequence[Limit], part: float, calls_in_second: int) -> Full | None:
        burst = _find(limits, "burst_per_second")
        if burst is None:
            return None
        allowed_calls = max(1, self._allowance.calls_per_second, burst.calls * part)
        if calls_in_second < allowed_calls:
            return None
        # While the fleet has room, a small share is about to grow.
        if self._allowance.calls_per_second > 0 and allowed_calls < burst.calls / 2:
            burst = replace(burst, action="wait")
        return Full(burst, 1 / allowed_calls)

    def _has_pace(self, limit: Limit) -> bool:
        """A quota is only spread over the day until the registry has divided it."""
        return limit.name != "daily_quota" or self._allowance.share_ppm is None

    def _find_tightest(self, limits: Sequence[Limit]) -> Limit:
        paced_limits = [limit for limit in limits if self._has_pace(limit)]
        return min(paced_limits or limits, key=lambda limit: limit.calls / limit.seconds)

    def take(self) -> None:
        self._sent += 1
        self._pace.take()

    def report(self, limits: Sequence[Limit]) -> dict[str, Any]:
        """Return the contract's entry in `shares`."""
        self._reported_sent = self._sent
        quota = _find(limits, "daily_quota")
        rates = [limit.calls * 60 // limit.seconds for limit in limits if limit is not quota]
        entry: dict[str, Any] = {
            "calls_per_minute": min(rates, default=None),
            "daily_quota": quota and quota.calls,
            "demand": self._demand,
            "sent": self._sent,
            "share_ppm": self._allowance.share_ppm,
        }
        if quota and quota.time_zone:
            entry["quota_time_zone"] = quota.time_zone
        return entry

    def accept(self, answer: Mapping[str, Any], now: float) -> None:
        """Use the answer to the last report. An invalid one is ignored."""
        numbers = {name: number for name, number in answer.items() if type(number) is int and number >= 0}
        if numbers.get("share_ppm", math.inf) > MILLION:
            return
        calls = numbers.get("calls", 0)
        refuses_until = now
        if "calls" in numbers:
            refuses_until += 3 * numbers.get("report_within_s", 0)
        self._allowance = Allowance(
            share_ppm=numbers["share_ppm"],
            calls_per_second=numbers.get("calls_per_second", 0),
            has_more=answer.get("has_more") is True,
            grant_end=self._reported_sent + calls,
            ask_from=self._reported_sent + calls / 2,
            quota_end=self._reported_sent + numbers.get("daily_calls", math.inf),
            refuses_until=refuses_until,
            quota_returns_at=now + numbers.get("quota_returns_in_s", 0),
        )
        self._asked_at = math.inf
        if calls == 0:
            self._is_call_waiting = False  # it must count again, or it would never get a grant


def _find(limits: Sequence[Limit], name: str) -> Limit | None:
    return next((limit for limit in limits if limit.name == name), None)
