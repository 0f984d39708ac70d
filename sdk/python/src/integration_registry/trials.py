"""Decides which calls wait for the trials of a half-open breaker. No I/O and no clock.

Rejecting a call may cancel the calls that run beside it, and with them the trial. If all calls waited, a hanging
provider would hold them all.
"""

import math

from .calls import Ticket, Wait

TOGETHER_S = 0.1
"""Calls that come this soon after a trial may belong to the same request."""
POLL_S = 0.01


class Trials:
    """The trials of one breaker, in rounds. A round ends when a trial has no result."""

    def __init__(self) -> None:
        self._round = 0
        self._started_at = -math.inf
        self._all_calls_wait = False
        self._all_calls_wait_since = -math.inf

    def start(self, now: float) -> None:
        self._started_at = now

    def abandon(self, started_at: float, open_seconds: int, now: float, *, is_cancelled: bool) -> None:
        """After a cancelled trial, all calls wait for the next one. That happens at most once in an open period."""
        self._round += 1
        if self._all_calls_wait:
            self._all_calls_wait = started_at < self._all_calls_wait_since
        elif is_cancelled and now - self._all_calls_wait_since >= open_seconds:
            self._all_calls_wait = True
            self._all_calls_wait_since = now

    def finish(self) -> None:
        self._all_calls_wait = False

    def plan_wait(self, ticket: Ticket, now: float) -> Wait | None:
        """Return when to ask the breaker again, or None if the call is rejected."""
        age_s = now - self._started_at
        if ticket.trial_round is None and (age_s <= TOGETHER_S or self._all_calls_wait):
            ticket.trial_round = self._round
        wait_s = min(TOGETHER_S, max(POLL_S, age_s / 10))
        if ticket.trial_round != self._round or wait_s >= ticket.seconds_left:
            return None
        return Wait(wait_s)
