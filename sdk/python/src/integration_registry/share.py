"""This process's part of the limits that all instances of a system have together. No I/O and no clock.

The registry grants calls that may be sent at once. Without a grant, calls are paced by the last share.
"""

import math
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from .settings import Limit

MILLION = 1_000_000
STARTING_SHARE = 0.05
"""Applies if the registry doesn't answer the first report."""
SAVED_S = 6
"""A paced process can save up the calls of this time."""
MIN_CREDIT = 2
PATIENCE_S = 1.0
"""How long calls wait for the registry to grant more."""
POLL_S = 0.01
RECHECK_S = 1.0
"""A waiting call asks again after this time, because the share may have grown."""


@dataclass(frozen=True, slots=True)
class Full:
    """A limit that is reached, and the seconds until it allows another call."""

    limit: Limit
    room_in_s: float


class Share:
    """What the registry last allowed for one contract, and the totals from which it decides again."""

    def __init__(self) -> None:
        self._share_ppm: int | None = None
        self._calls_per_second = self._demand = self._sent = self._reported_sent = 0
        # The values of `_sent` at which the grant ends, more is asked for, and the part of the quota ends.
        self._grant_end, self._ask_from, self._quota_end = 0.0, 0.0, math.inf
        self._valid_until = self._quota_returns_at = -math.inf
        self._asked_at, self._is_asking = math.inf, False
        self._credit, self._credit_at = float(MIN_CREDIT), math.inf

    def should_ask(self, now: float) -> bool:
        """Whether to send a report now, to get another grant. True once for each answer."""
        if self._sent < self._ask_from or self._asked_at != math.inf:
            return False
        self._asked_at = now
        return True

    def check(self, limits: Sequence[Limit], calls_in_second: int, now: float, total_s: float) -> Full | None:
        """Return what prevents a call now, if anything. `total_s` is the time limit of calls."""
        self._demand += not self._is_asking
        quota = _find(limits, "daily_quota")
        rates = [limit for limit in limits if limit is not quota or self._share_ppm is None]
        limit = min(rates or limits, key=lambda rate: rate.calls / rate.seconds)
        is_granted = self._sent < self._grant_end
        is_unanswered = now >= self._asked_at + min(PATIENCE_S, total_s / 2)
        self._is_asking = not is_granted and self._ask_from != math.inf and not is_unanswered
        if self._is_asking:
            return Full(replace(limit, action="wait"), POLL_S)
        is_refused = not is_granted and now < self._valid_until and not is_unanswered
        is_spent = now < self._quota_returns_at if is_refused else not is_granted and self._sent >= self._quota_end
        if quota and is_spent:
            return Full(quota, max(RECHECK_S, self._quota_returns_at - now))
        if is_refused:
            return Full(limit, RECHECK_S)
        if not rates:
            return None
        # Calls that can wait keep the pace, or they would use up the minute at once and then wait too long.
        wait_s = self._compute_pace_s(limit, now)
        if wait_s and (not is_granted or limit.action == "wait"):
            return Full(limit, wait_s)
        burst = _find(limits, "burst_per_second")
        return self._check_second(burst, calls_in_second) if burst else None

    def _check_second(self, burst: Limit, calls_in_second: int) -> Full | None:
        allowed_calls = max(1, self._calls_per_second, burst.calls * self._get_part())
        if calls_in_second < allowed_calls:
            return None
        # While the fleet has room, a small share is about to grow.
        self._is_asking = self._calls_per_second > 0 and allowed_calls < burst.calls / 2
        return Full(replace(burst, action="wait") if self._is_asking else burst, 1 / allowed_calls)

    def take(self) -> None:
        self._sent += 1
        self._credit = max(0.0, self._credit - 1)

    def report(self, limits: Sequence[Limit]) -> dict[str, Any]:
        """Return the contract's entry in `shares`."""
        self._reported_sent = self._sent
        quota = _find(limits, "daily_quota")
        rates = [limit.calls * 60 // limit.seconds for limit in limits if limit is not quota]
        return {
            "calls_per_minute": min(rates, default=None),
            "daily_quota": quota and quota.calls,
            **({"quota_time_zone": quota.time_zone} if quota and quota.time_zone else {}),
            "demand": self._demand,
            "sent": self._sent,
            "share_ppm": self._share_ppm,
        }

    def accept(self, answer: Mapping[str, Any], now: float) -> None:
        """Use the answer to the last report. An invalid one is ignored."""
        numbers = {name: number for name, number in answer.items() if type(number) is int and number >= 0}
        if numbers.get("share_ppm", math.inf) > MILLION:
            return
        calls = numbers.get("calls", 0)
        self._share_ppm, self._calls_per_second = numbers["share_ppm"], numbers.get("calls_per_second", 0)
        self._grant_end = self._reported_sent + calls
        self._ask_from = self._reported_sent + calls / 2 if answer.get("has_more") is True else math.inf
        self._quota_end = self._reported_sent + numbers.get("daily_calls", math.inf)
        self._valid_until = now + 3 * numbers.get("report_within_s", 0) if "calls" in numbers else now
        self._quota_returns_at = now + numbers.get("quota_returns_in_s", 0)
        self._asked_at = math.inf

    def _get_part(self) -> float:
        return STARTING_SHARE if self._share_ppm is None else self._share_ppm / MILLION

    def _compute_pace_s(self, limit: Limit, now: float) -> float:
        """Return 0 if the pace allows a call now, or else the seconds after which to ask again."""
        pace = limit.calls * self._get_part() / limit.seconds
        capacity = max(MIN_CREDIT, self._calls_per_second, pace * SAVED_S)
        self._credit = min(capacity, self._credit + max(0.0, now - self._credit_at) * pace)
        self._credit_at = now
        if self._credit >= 1:
            return 0.0
        return min(RECHECK_S, (1 - self._credit) / pace) if pace else RECHECK_S


def _find(limits: Sequence[Limit], name: str) -> Limit | None:
    return next((limit for limit in limits if limit.name == name), None)
