"""Rate limits with sliding windows. No window ever exceeds its limit; it may allow slightly fewer calls. No I/O."""

import math
from collections import deque
from collections.abc import Iterable

from .settings import Limit, RetryBudget
from .share import Full, Share

__all__ = ["Full", "Limiter", "RetryAccount"]

STEPS = 100
BUDGET_WINDOW_S = 10


class Window:
    """The calls in the last `seconds`, counted in 100 steps."""

    def __init__(self, seconds: int) -> None:
        self.seconds = seconds
        self._step = seconds / STEPS
        self._counts: deque[list[int]] = deque()
        self._total = 0

    def count_calls(self, now: float) -> int:
        """Return the number of calls in the window that ends now."""
        oldest = math.floor(now / self._step) - STEPS
        while self._counts and self._counts[0][0] < oldest:
            self._total -= self._counts.popleft()[1]
        return self._total

    def take(self, now: float) -> None:
        step = math.floor(now / self._step)
        if self._counts and self._counts[-1][0] >= step:
            self._counts[-1][1] += 1
        else:
            self._counts.append([step, 1])
        self._total += 1

    def room_in(self, calls: int, now: float) -> float:
        """Return the seconds until another call is allowed under a limit of `calls`."""
        too_many = self.count_calls(now) - calls + 1
        for step, count in self._counts:
            if too_many <= 0:
                break
            too_many -= count
            if too_many <= 0:
                return max(0.0, (step + STEPS + 1) * self._step - now)
        return 0.0


class Limiter:
    """All rate limits of one contract. The counts are kept when the limits change."""

    def __init__(self) -> None:
        self._windows: dict[str, Window] = {}
        self.share = Share()

    def count_calls(self, name: str, now: float) -> int:
        return self._windows[name].count_calls(now) if name in self._windows else 0

    def take(
        self, limits: Iterable[Limit], now: float, total_s: float = math.inf, waited_s: float = 0.0
    ) -> Full | None:
        """Count a call under every limit. If a limit is reached, return that limit and count nothing."""
        limits = tuple(limits)
        is_shared = bool(limits) and limits[0].is_shared
        if is_shared:
            calls_in_second = self.count_calls("burst_per_second", now)
            if full := self.share.check(limits, calls_in_second, now, total_s, waited_s):
                return full
        for limit in limits:
            if limit.name not in self._windows:
                self._windows[limit.name] = Window(limit.seconds)
            window = self._windows[limit.name]
            # Only the registry knows when a calendar day ends.
            if window.count_calls(now) >= limit.calls and not limit.time_zone:
                return Full(limit, window.room_in(limit.calls, now))
        if is_shared:
            self.share.take()
        for limit in limits:
            self._windows[limit.name].take(now)
        return None


class RetryAccount:
    """The calls and retries of one contract that count against its retry budget."""

    def __init__(self) -> None:
        self._calls, self._retries = Window(BUDGET_WINDOW_S), Window(BUDGET_WINDOW_S)

    def count_call(self, now: float) -> None:
        self._calls.count_calls(now)  # drops expired steps, even if nothing is ever retried
        self._calls.take(now)

    def take_retry(self, budget: RetryBudget, now: float) -> bool:
        allowed = max(budget.minimum_retries, self._calls.count_calls(now) * budget.share_percent // 100)
        if self._retries.count_calls(now) >= allowed:
            return False
        self._retries.take(now)
        return True
