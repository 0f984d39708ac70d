"""The history of a dead letter in words: its state changes, its redrives, and the dead letters it returned as."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from console.dead_letters.statuses import MARKED_DONE, RESULT_UNKNOWN, STATUSES
from registry.dead_letters.content.masking import Mask
from registry.models import DeadLetter, LetterMove, RedriveAttempt

State = DeadLetter.State
AttemptState = RedriveAttempt.State
STATE_TEXTS: Mapping[str, str] = {
    State.QUEUED: "added to a redrive",
    State.PUBLISHING: "being sent",
    State.PUBLISHED: "confirmed by the broker",
    State.UNCERTAIN: "delivery uncertain",
    State.RESOLVED: "processed, as reported by its consumer",
    State.PRESUMED_RESOLVED: "taken, not back",
    State.RETURNED: "failed again",
    State.PARKED: "held back",
    State.ARCHIVED: "no redrive is planned",
    State.DISCARDED: "content deleted",
    State.EXPIRED: "content deleted after its retention period",
}
OPENING_TEXTS: Mapping[str, str] = {
    "": "collected",
    State.QUEUED: "removed from its redrive",
    State.PUBLISHING: "not sent",
    State.UNCERTAIN: "open again",
    State.PARKED: "reopened",
    State.ARCHIVED: "reopened",
    State.PRESUMED_RESOLVED: "reopened",
}
"""The words for a change to OPEN, by the state before it."""
OUTCOMES: Mapping[str, str] = {
    AttemptState.CLAIMED: "being sent",
    AttemptState.CONFIRMED: "its broker confirmed it",
    AttemptState.REFUSED: "refused",
    AttemptState.UNKNOWN: "delivery uncertain",
    AttemptState.RETURNED: "sent",
}


@dataclass(frozen=True, slots=True)
class Step:
    """A change of state, with its details."""

    move: LetterMove
    status: str
    words: str
    reason: str
    """Without the masked values that it quotes."""


def build_steps(moves: Iterable[LetterMove], mask: Mask) -> list[Step]:
    steps = []
    for move in moves:
        status = STATUSES[move.became][0]
        if move.became == State.PARKED and not move.by_id:
            status = "duplicate" if move.letter.twin_id else "open"
        steps.append(Step(move, status, _describe_move(move), mask.redact(move.why)))
    return steps


def describe_outcome(attempt: RedriveAttempt) -> str:
    return OUTCOMES.get(attempt.state, attempt.get_state_display().lower())


def _describe_move(move: LetterMove) -> str:
    if (move.was, move.became) == (State.PUBLISHED, State.UNCERTAIN):
        return RESULT_UNKNOWN
    if move.became == State.PRESUMED_RESOLVED and move.by_id:
        return MARKED_DONE
    if move.was == "" and move.became != State.OPEN:
        return f"collected, and {STATE_TEXTS.get(move.became, move.became)}"
    return OPENING_TEXTS.get(move.was, "open") if move.became == State.OPEN else STATE_TEXTS.get(move.became, "")
