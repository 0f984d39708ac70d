"""Spreads calls evenly over time. No I/O and no clock."""

import math

SAVED_S = 6
"""A process can save up the calls of this time."""
MIN_CREDIT = 2
ADVANCE_S = 5
"""A burst may be ahead of the pace by the calls of this time."""
SMALL_BURST = 15
"""Up to this many calls, the advance follows the whole limit instead of the process's part."""
REPAID_PART = 0.4
SETTLING_S = 5


class Pace:
    """A bucket of credit. A call without credit is a debt, which a part of the new credit repays."""

    def __init__(self) -> None:
        self._calls_per_second = 0.0
        self._credit = float(MIN_CREDIT)
        self._debt = self._max_debt = 0.0
        self._started_at = self._refilled_at = math.inf
        self.allows_advance = True
        """False from the end of a large burst until the process calls more slowly than its pace."""

    def refill(self, limit_per_second: float, part: float, min_capacity: int, now: float) -> None:
        calls_per_second = limit_per_second * part
        self._max_debt = max(calls_per_second * ADVANCE_S, min(SMALL_BURST, limit_per_second * ADVANCE_S))
        new_credit = max(0.0, now - self._refilled_at) * calls_per_second
        self._calls_per_second = calls_per_second
        self._refilled_at = now
        self._started_at = min(self._started_at, now)
        repayment = min(self._debt, new_credit * REPAID_PART)
        self._debt -= repayment
        capacity = max(MIN_CREDIT, min_capacity, calls_per_second * SAVED_S)
        self._credit = min(capacity, self._credit + new_credit - repayment)
        if self._debt == 0 and self._credit >= max(MIN_CREDIT, calls_per_second):
            self.allows_advance = True

    def is_too_slow(self, total_s: float) -> bool:
        """Whether it allows less than one call in this time. The share of a new process is still growing."""
        return self._calls_per_second * total_s < 1 and self._refilled_at - self._started_at >= SETTLING_S

    def compute_wait_s(self) -> float:
        if self._credit >= 1:
            return 0.0
        if self._calls_per_second == 0:
            return math.inf
        return max(0.001, (1 - self._credit) / self._calls_per_second)

    def take(self) -> None:
        self._credit = max(0.0, self._credit - 1)

    def borrow(self) -> None:
        """Get the credit for one call in advance."""
        if self._debt == 0:
            self._debt = MIN_CREDIT  # a burst also repays the credit that it began with
        self._debt = min(self._max_debt, self._debt + 1 - self._credit)
        self._credit = 1.0
        if self._debt == self._max_debt:
            self.allows_advance = False
