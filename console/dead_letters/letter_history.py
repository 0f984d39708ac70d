"""The history of a dead letter in words: its state changes, its redrives, and the dead letters it returned as."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from registry.models import DeadLetter, LetterMove, RedriveAttempt

State = DeadLetter.State
Tried = RedriveAttempt.State
BECAME: Mapping[str, str] = {
    State.QUEUED: "added to a redrive",
    State.PUBLISHING: "being sent",
    State.PUBLISHED: "confirmed by the broker",
    State.UNCERTAIN: "delivery uncertain",
    State.RESOLVED: "processed, as reported by its consumer",
    State.PRESUMED_RESOLVED: "presumed processed: did not fail again in time",
    State.RETURNED: "failed again",
    State.PARKED: "set aside",
    State.ARCHIVED: "closed",
    State.DISCARDED: "content deleted",
    State.EXPIRED: "content deleted after its retention period",
}
OPENED: Mapping[str, str] = {
    "": "collected",
    State.QUEUED: "removed from its redrive",
    State.PUBLISHING: "not sent",
    State.UNCERTAIN: "not delivered",
    State.PARKED: "reopened",
    State.ARCHIVED: "reopened",
    State.PRESUMED_RESOLVED: "reopened",
}
OUTCOMES: Mapping[str, str] = {
    Tried.CLAIMED: "being sent",
    Tried.CONFIRMED: "its broker confirmed it",
    Tried.REFUSED: "refused",
    Tried.UNKNOWN: "delivery uncertain",
    Tried.RETURNED: "sent",
}


@dataclass(frozen=True, slots=True)
class Step:
    """A change of state, with its details."""

    move: LetterMove
    label: str
    words: str


def steps(moves: Iterable[LetterMove]) -> list[Step]:
    return [Step(each, _label(each.became), _words(each)) for each in moves]


def outcome(attempt: RedriveAttempt) -> str:
    return OUTCOMES.get(attempt.state, attempt.get_state_display().lower())


def _label(state: str) -> str:
    return str(State(state).label) if state in State.values else state


def _words(move: LetterMove) -> str:
    if move.was == "" and move.became != State.OPEN:
        return f"collected, and {BECAME.get(move.became, move.became)}"
    return OPENED.get(move.was, "open") if move.became == State.OPEN else BECAME.get(move.became, "")
