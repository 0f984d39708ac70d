"""Follows each pair of names from one reading to the next, and decides what is known about a contract's pairs."""

from collections.abc import Sequence
from typing import NamedTuple

from .current import MIN_EVIDENCE, WINDOW_S, Doubt, Reading, add_up, is_failing_share
from .readings import Failure, PairReading
from .summary import MAX_UNKNOWN_SHARE

VANISHED_AFTER_S = 150
_NO_FAILURE = Failure("", "", 0)


class PairState(NamedTuple):
    """The latest state of one pair. Most fields are those of `Reading`.

    It is stored as a list, so new fields belong at the end.
    """

    ends_s: float = 0
    calls: int = 0
    failed: int = 0
    good_streak: int = 0
    failing_since_s: float = 0
    cause: str = ""
    status: str = ""
    wait_ms: float = 0
    doubt: str = ""
    called_s: float = 0
    """The time of the last reading that had new calls."""
    usual_calls: int = 0
    """The calls of the window that ended at `called_s`."""
    shares_nameless_method: bool = False
    """Whether one of its gRPC methods is also called without a provider's name."""
    refused: int | None = None
    not_found: int | None = None
    declined: int | None = None

    def to_reading(self) -> Reading:
        # The fields from `ends_s` to `doubt` have the same order in both classes.
        reading = Reading(self.ends_s - WINDOW_S, *self[:9])
        reading.refused, reading.not_found, reading.declined = self.refused, self.not_found, self.declined
        return reading

    def is_current(self, now_s: float) -> bool:
        return self.ends_s >= now_s - VANISHED_AFTER_S

    def has_stopped(self, now_s: float) -> bool:
        """Whether several calls would have come since the last one, at the earlier rate."""
        return self.usual_calls * (now_s - self.called_s) / WINDOW_S >= MIN_EVIDENCE


def advance(before: PairState, pair: PairReading, now_s: float, seconds: float) -> PairState:
    """Return the state after a step of so many seconds."""
    window = pair.window
    step = window if seconds > WINDOW_S else pair.step
    seconds = min(seconds, WINDOW_S)
    calls = round(window.calls * WINDOW_S)
    good_streak = before.good_streak + round(step.calls * seconds)
    failing_since_s = before.failing_since_s
    if is_failing_share(step.failed, step.calls):
        good_streak = 0
        if not failing_since_s or not before.is_current(now_s - seconds) or before.to_reading().has_recovered:
            failing_since_s = now_s - seconds
    failure = max(step.failures or window.failures, key=lambda failure: failure.rate, default=_NO_FAILURE)
    doubt = ""
    if pair.is_unusable:
        doubt = Doubt.UNUSABLE
    elif window.unknown > MAX_UNKNOWN_SHARE * window.calls:
        doubt = Doubt.LABELS
    called_s, usual_calls = before.called_s, before.usual_calls
    if step.calls:
        called_s, usual_calls = now_s, calls
    return PairState(
        min(pair.sampled_s, now_s) or max(before.ends_s, called_s),
        calls,
        round(window.failed * WINDOW_S),
        good_streak,
        failing_since_s,
        failure.outcome,
        failure.status,
        round(failure.wait_ms),
        doubt,
        called_s,
        usual_calls,
        pair.shares_nameless_method,
        round((window.refused + window.denied) * WINDOW_S) if window.has_statuses else None,
        round(window.not_found * WINDOW_S) if window.has_statuses else None,
        round(window.declined * WINDOW_S) or None,
    )


def read_pairs(
    states: Sequence[PairState], nameless: Sequence[PairState], *, has_methods: bool, is_watched: bool, now_s: float
) -> Reading:
    """Return the reading of a contract's pairs in one source.

    `nameless` are the consumer's current calls there that name no provider. `is_watched` says whether the consumer
    still has any series: after a restart, it has none for a provider that it hasn't called yet.

    `has_methods` says whether the source names gRPC methods. A gRPC client that can't reach a provider omits its name,
    so nameless failures may be this contract's. `is_lost` means that its calls seem to have turned into those.
    """
    current = [state for state in states if state.is_current(now_s)]
    latest = max(states, key=lambda state: (state.called_s, state.ends_s))
    if current:
        reading = add_up([state.to_reading() for state in current])
    elif is_watched:
        reading = Reading(now_s - WINDOW_S, now_s)
    else:
        return latest.to_reading().drop_counts(Doubt.VANISHED)
    if not nameless:
        return reading
    unnamed = add_up([state.to_reading() for state in nameless])
    shares_method = any(state.shares_nameless_method for state in current)
    if shares_method:
        is_lost = not reading.calls or latest.has_stopped(now_s)
    elif has_methods and current:
        is_lost = False
    else:
        is_lost = latest.has_stopped(now_s) and abs(latest.called_s - unnamed.failing_since_s) <= 2 * WINDOW_S
    if is_lost and unnamed.is_broken:
        was_failing = latest.failing_since_s and not latest.good_streak
        reading.failing_since_s = latest.failing_since_s if was_failing else unnamed.failing_since_s
        return reading.drop_counts(Doubt.LOST)
    if (shares_method or is_lost) and unnamed.failed > MAX_UNKNOWN_SHARE * reading.calls:
        reading.doubt = Doubt.NAMELESS
    return reading
