"""Recommends one action for a group of failures, and gives the reason. Pure functions."""

from dataclasses import dataclass
from datetime import timedelta
from typing import Literal

from registry.dead_letters.redrives.route import ACTION_LABELS, Clause

STILL_FAILING = timedelta(minutes=10)
"""A cause counts as still failing for this long after its last failure."""
Action = Literal["nothing", "wait", "archive", "edit", "fix", "redrive"]


@dataclass(frozen=True, slots=True)
class Advice:
    """One recommended action."""

    action: Action
    title: str
    reason: str


def advise(
    *, open_count: int, quiet_for: timedelta, clause: Clause | None, fails_schema: bool, is_time_known: bool = True
) -> Advice:
    """Recommend an action for the open messages of one cause, by its last failure, the design and their schema.

    `quiet_for` is the time since the last failure. `clause` is the row of the design's error table for this error.
    """
    if not open_count:
        return Advice("nothing", "Nothing to do", "No message of this cause is open.")
    if clause and clause.action == "skip_as_duplicate":
        return Advice("archive", "Set them aside", "The design says that such messages were processed already.")
    if quiet_for < STILL_FAILING:
        verb = "failed" if is_time_known else "were collected"
        return Advice(
            "wait",
            "Fix the cause first",
            f"Messages {verb} in the last ten minutes. If you have fixed the cause since, you can redrive them.",
        )
    if fails_schema:
        return Advice("edit", "Correct the messages", "They don't match the schema in the design and would fail again.")
    if clause and clause.forbids:
        return Advice(
            "fix",
            "Fix the cause first",
            f"The design says: {ACTION_LABELS[clause.action]}. The same message would fail again.",
        )
    return Advice(
        "redrive",
        "Redrive them if the cause is fixed",
        "None failed in the last ten minutes. One message is sent first, then ten, then the rest.",
    )
