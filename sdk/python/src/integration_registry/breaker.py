"""The circuit breaker, a state machine over a rolling window. It does no I/O, and callers pass the current time."""

from collections import deque
from dataclasses import dataclass
from typing import Literal

from .settings import Breaker as Rules

State = Literal["closed", "open", "half_open", "forced_open", "forced_closed"]
STEPS = 100


@dataclass(frozen=True, slots=True)
class Permit:
    """Permission for one attempt. It is returned to the breaker with the result of that attempt."""

    generation: int
    is_trial: bool


class Breaker:
    """A circuit breaker that can be closed, open or half open. Its counts are kept when the rules change."""

    def __init__(self, now: float) -> None:
        self._state: Literal["closed", "open", "half_open"] = "closed"
        self._changed_at = now
        self._effective_state: State = "closed"
        self._effective_since = now
        self._generation = 0
        self._trials = self._passed = 0
        self._trials_end_at = now
        self._counts: deque[tuple[float, int, int, int]] = deque()
        self._calls = self._failures = self._slow_calls = self._failures_in_row = 0

    def admit(self, rules: Rules | None, now: float, seconds_left: float = 0.0) -> Permit | None:
        """Return a permit, or None if nothing may be sent now. The attempt may take `seconds_left`."""
        self._update(rules, now)
        if rules is None or rules.forced == "closed" or (self._state == "closed" and rules.forced is None):
            return Permit(self._generation, is_trial=False)
        if rules.forced == "open" or self._state == "open" or self._trials >= rules.half_open_calls:
            return None
        self._trials += 1
        self._trials_end_at = max(self._trials_end_at, now + seconds_left)
        return Permit(self._generation, is_trial=True)

    def record(
        self, permit: Permit, failed: bool | None, rules: Rules | None, now: float, seconds: float = 0.0
    ) -> None:
        """Return a permit with the result, and the seconds that the provider took.

        `failed` is None if the result says nothing about the provider, for example because the caller cancelled.
        """
        if rules is None:
            return
        self._update(rules, now)
        if permit.is_trial:
            self._record_trial(permit, failed, _is_slow(seconds, rules), rules, now)
        elif failed is not None and permit.generation == self._generation:
            self._count(failed, _is_slow(seconds, rules), rules, now)
            if self._state == "closed" and rules.forced is None and self._exceeds_threshold(rules, now):
                self._move_to("open", now)
        self._update(rules, now)

    @property
    def last_state(self) -> State:
        """The state at the last call or report, before time or new rules changed it."""
        return self._effective_state

    def state(self, rules: Rules | None, now: float) -> tuple[State, float]:
        """Return the current state, and the time at which it began."""
        self._update(rules, now)
        return self._effective_state, self._effective_since

    def opens_again_in(self, rules: Rules | None, now: float) -> float | None:
        """Return the seconds until the next trial call is allowed, or None if the breaker is forced open."""
        if rules is None or rules.forced == "open":
            return None
        return max(0.0, self._changed_at + rules.open_seconds - now) if self._state == "open" else 0.0

    def _update(self, rules: Rules | None, now: float) -> None:
        """Update the state for the current time and rules."""
        if rules is None:
            if self._state != "closed":
                self._move_to("closed", now)
        elif self._state == "open" and now - self._changed_at >= rules.open_seconds:
            self._move_to("half_open", now)
        elif self._state == "half_open" and self._trials and now - self._trials_end_at >= rules.open_seconds:
            self._move_to("half_open", now)  # trial calls without a result must not block the breaker forever
        effective = self._state if rules is None or rules.forced is None else _FORCED[rules.forced]
        if effective != self._effective_state:
            self._effective_state, self._effective_since = effective, now

    def _record_trial(self, permit: Permit, failed: bool | None, is_slow: bool, rules: Rules, now: float) -> None:
        if self._state != "half_open" or permit.generation != self._generation:
            return
        if failed is None:
            self._trials -= 1
        elif failed or is_slow:
            self._move_to("open", now)
        else:
            self._passed += 1
            if self._passed >= rules.half_open_calls:
                self._move_to("closed", now)

    def _move_to(self, state: Literal["closed", "open", "half_open"], now: float) -> None:
        self._state, self._changed_at = state, now
        self._generation += 1
        self._trials = self._passed = 0
        self._counts.clear()
        self._calls = self._failures = self._slow_calls = self._failures_in_row = 0

    def _count(self, failed: bool, is_slow: bool, rules: Rules, now: float) -> None:
        self._calls += 1
        self._failures += failed
        self._slow_calls += is_slow
        self._failures_in_row = self._failures_in_row + 1 if failed else 0
        step = rules.window_seconds / STEPS
        if self._counts and now - self._counts[-1][0] < step:
            at, calls, failures, slow_calls = self._counts.pop()
            self._counts.append((at, calls + 1, failures + failed, slow_calls + is_slow))
        else:
            self._counts.append((now, 1, int(failed), int(is_slow)))

    def _exceeds_threshold(self, rules: Rules, now: float) -> bool:
        while self._counts and now - self._counts[0][0] >= rules.window_seconds:
            _, calls, failures, slow_calls = self._counts.popleft()
            self._calls -= calls
            self._failures -= failures
            self._slow_calls -= slow_calls
        if rules.consecutive_failures and self._failures_in_row >= rules.consecutive_failures:
            return True
        if self._calls < rules.minimum_calls:
            return False
        thresholds = ((self._failures, rules.failure_percent), (self._slow_calls, rules.slow_calls_percent))
        return any(percent and count * 100 >= percent * self._calls for count, percent in thresholds)


def _is_slow(seconds: float, rules: Rules) -> bool:
    if rules.slow_calls_percent is None or rules.slow_call_threshold_ms is None:
        return False
    return seconds * 1_000 > rules.slow_call_threshold_ms


_FORCED: dict[str, State] = {"open": "forced_open", "closed": "forced_closed"}
