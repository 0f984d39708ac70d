"""Rate limits with sliding windows. No window ever exceeds its limit; it may allow slightly fewer calls. No I/O."""

import math
from collections import deque
from collections.abc import Iterable
from dataclasses import dataclass

from .settings import Limit

STEPS = 100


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


@dataclass(frozen=True, slots=True)
class Full:
    """A limit that is reached, and the seconds until it allows another call."""

    limit: Limit
    room_in_s: float


class Limiter:
    """All rate limits of one contract. The counts are kept when the limits change."""

    def __init__(self) -> None:
        self._windows: dict[str, Window] = {}

    def take(self, limits: Iterable[Limit], now: float) -> Full | None:
        """Count a call under every limit. If a limit is reached, return that limit and count nothing."""
        limits = tuple(limits)
        for limit in limits:
            if limit.name not in self._windows:
                self._windows[limit.name] = Window(limit.seconds)
            window = self._windows[limit.name]
            if window.count_calls(now) >= limit.calls:
                return Full(limit, window.room_in(limit.calls, now))
        for limit in limits:
            self._windows[limit.name].take(now)
        return None
