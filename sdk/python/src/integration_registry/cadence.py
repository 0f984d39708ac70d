"""Decides when to poll the registry: at a constant rate, and after failures at increasing intervals. No I/O."""

from random import Random

POLL_S = 30.0
POLL_SPREAD = 0.2
SHORTEST_BACKOFF_S, FIRST_CEILING_S, GROWTH, LONGEST_BACKOFF_S = 1.0, 2.0, 4.0, 60.0
LONGEST_RETRY_AFTER_S = 3_600.0
RETRY_AFTER_SPREAD = 0.1
UNAUTHORIZED_S = 300.0
# Thousands of clients receive a hint at the same time, so their requests are spread over this many seconds.
HINT_SPREAD_S = 0.1
CLOSEST_S = 0.5
FIRST_RECONNECT_S = 0.5


class Backoff:
    """Waiting times after consecutive failures, with full jitter. The maximum grows from 2 to 8, 32 and 60 seconds."""

    def __init__(self, random: Random, *, shortest_s: float = SHORTEST_BACKOFF_S) -> None:
        self._random, self._shortest_s = random, shortest_s
        self._failures = 0

    @property
    def ceiling_s(self) -> float:
        """The maximum waiting time at the moment, or 0 after a success."""
        if not self._failures:
            return 0.0
        return min(LONGEST_BACKOFF_S, FIRST_CEILING_S * GROWTH ** min(self._failures - 1, 10))

    def record_failure(self, retry_after_s: float | None = None) -> float:
        """Return the seconds to wait, which are never fewer than the registry asks for."""
        self._failures += 1
        wait_s = max(self._random.uniform(0, self.ceiling_s), self._shortest_s)
        asked_for_s = min(retry_after_s or 0.0, LONGEST_RETRY_AFTER_S)
        return max(wait_s, asked_for_s * self._random.uniform(1, 1 + RETRY_AFTER_SPREAD))

    def record_success(self) -> None:
        self._failures = 0


class Cadence:
    """Schedules the requests for settings."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._backoff = Backoff(random)
        self._requested_at = self._not_before = float("-inf")
        self._needs_request = True
        """Whether a request is needed, because there was no response yet or new settings were announced."""
        self.due_at = float("-inf")

    def hint(self, now: float, spread_s: float = HINT_SPREAD_S) -> None:
        """Schedule a request soon after a hint, but not too soon for the registry or after the last request."""
        soon = max(now + self._random.uniform(0, spread_s), self._requested_at + CLOSEST_S, self._not_before)
        self.due_at, self._needs_request = min(self.due_at, soon), True

    def record_request(self, now: float) -> None:
        """Note that a request was sent. Its response does not cover hints that arrive after this moment."""
        self._requested_at, self._not_before = now, float("-inf")
        self.due_at, self._needs_request = float("inf"), False

    def answered(self, now: float) -> None:
        """Schedule the next request after a response. After an outage, an extra random delay spreads the clients."""
        spread_s = self._random.uniform(0, self._backoff.ceiling_s)
        self._backoff.record_success()
        self._wait_until(now + self._spread(POLL_S) + spread_s)

    def record_confirmation(self, now: float) -> None:
        """Schedule the next request as if the registry had answered that nothing is new."""
        self.postpone(now + self._spread(POLL_S))

    def postpone(self, until: float) -> None:
        """Postpone the next request, unless new settings were announced or the last request failed."""
        if not self._needs_request and not self._backoff.ceiling_s:
            self.due_at = max(self.due_at, until)

    def record_failure(self, now: float, retry_after_s: float | None = None) -> None:
        due_at = now + self._backoff.record_failure(retry_after_s)
        if retry_after_s:
            self._not_before = due_at
        self._wait_until(due_at)

    def record_unauthorized(self, now: float) -> None:
        """Wait after the token was refused. A hint does not shorten this wait, but a new token does."""
        self._not_before = now + self._spread(UNAUTHORIZED_S)
        self._wait_until(self._not_before)

    def now(self) -> None:
        """Schedule a request immediately, ending any wait."""
        self._not_before = self.due_at = float("-inf")
        self._needs_request = True

    def _wait_until(self, at: float) -> None:
        self.due_at = max(min(self.due_at, at), self._not_before)

    def _spread(self, seconds: float) -> float:
        return seconds * self._random.uniform(1 - POLL_SPREAD, 1 + POLL_SPREAD)


class Reconnection:
    """Schedules connections to the stream of hints. During an outage, the requests for settings detect when it ends."""

    def __init__(self, random: Random) -> None:
        self._random = random
        self._backoff = Backoff(random, shortest_s=FIRST_RECONNECT_S)
        self._unavailable_since: float | None = None
        self._requested_delay_s = 0.0
        self.is_connected = False
        self.spread_s = HINT_SPREAD_S
        """The seconds over which to spread requests for changes that were missed."""
        self.due_at = float("-inf")

    def record_outage(self, now: float) -> None:
        """Note that the registry does not respond, and stop connecting."""
        if self._unavailable_since is None:
            self._unavailable_since, self.due_at = now, float("inf")

    def record_recovery(self, now: float) -> None:
        """Connect again after an outage, with a random delay, because all other clients do the same."""
        if self._unavailable_since is not None:
            self.spread_s = min(LONGEST_BACKOFF_S, max(HINT_SPREAD_S, now - self._unavailable_since))
            self.due_at = now + max(self._random.uniform(0, self.spread_s), self._requested_delay_s)
            self._unavailable_since = None

    def connected(self) -> None:
        """Note that the stream is open, and reset the delay for missed changes."""
        self.spread_s, self.is_connected = HINT_SPREAD_S, True

    def now(self) -> None:
        self.due_at = float("-inf")

    def broke(
        self, now: float, *, was_healthy: bool, retry_after_s: float | None = None, reconnect_after_s: float = 0.0
    ) -> float:
        """Schedule the next connection after the stream ended or failed to open.

        Returns when the next stream is expected to report changes, at most a minute from now. No jitter is added,
        because the registry assigns each client its own delay.
        """
        if was_healthy:
            self._backoff.record_success()
        self._requested_delay_s = min(reconnect_after_s, LONGEST_RETRY_AFTER_S)
        wait_s = max(self._backoff.record_failure(retry_after_s), self._requested_delay_s)
        if not self.is_connected:
            self.spread_s = max(self.spread_s, self._backoff.ceiling_s)
        self.is_connected = False
        self._wait(now, wait_s)
        return now + min(wait_s, LONGEST_BACKOFF_S) if was_healthy else now

    def record_unauthorized(self, now: float) -> None:
        self._wait(now, UNAUTHORIZED_S * self._random.uniform(1 - POLL_SPREAD, 1 + POLL_SPREAD))

    def _wait(self, now: float, seconds: float) -> None:
        if self._unavailable_since is None:
            self.due_at = now + seconds
