"""Notices a caller whose own timeout hides a hanging provider from the breaker."""

import logging
import math

WARNING_COUNT = 5
SHORTEST_TIMEOUT_S = 0.02
REPORTED_S = 3_600
WARNING = (
    "%s: the caller ended %d attempts in a row early, the last after %d ms. They don't count as failures, so a "
    "hanging provider opens no breaker: remove the caller's timeout, or sign a shorter one"
)

log = logging.getLogger("integration_registry")


class ShortAttempts:
    """The attempts of one contract that the caller has ended early since the last result."""

    def __init__(self, contract: str) -> None:
        self._contract = contract
        self._count_in_row = 0
        self._counted_at = self._noticed_at = -math.inf
        self._timeout_ms = 0
        self._has_warned = False

    def count(self, seconds: float, now: float, *, is_cancelled: bool) -> bool:
        """Return whether there is something new to report. Attempts that are cancelled together count once."""
        is_together = now - self._counted_at < seconds / 2
        if is_cancelled and (is_together or seconds < SHORTEST_TIMEOUT_S):
            return False
        self._counted_at = now
        self._count_in_row += 1
        if self._count_in_row < WARNING_COUNT:
            return False
        is_new = self.report(now) is None
        self._noticed_at = now
        self._timeout_ms = round(seconds * 1_000)
        return is_new

    def reset(self) -> None:
        self._count_in_row = 0

    def warn_once(self) -> None:
        if not self._has_warned:
            self._has_warned = True
            log.warning(WARNING, self._contract, WARNING_COUNT, self._timeout_ms)

    def report(self, now: float) -> int | None:
        """Return the caller's timeout in milliseconds, if it was noticed in the last hour."""
        if now - self._noticed_at >= REPORTED_S:
            return None
        return self._timeout_ms
