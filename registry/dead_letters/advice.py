"""Recommends one action for a group of failures, and gives the reason. Pure functions."""

from dataclasses import dataclass
from typing import Literal

from registry.dead_letters.redrives.route import ACTION_LABELS, Clause
from registry.dead_letters.trends import Trend

Action = Literal["nothing", "wait", "archive", "edit", "fix", "redrive"]


@dataclass(frozen=True, slots=True)
class Advice:
    """One recommended action."""

    action: Action
    title: str
    reason: str


def advise(*, open_count: int, trend: Trend, clause: Clause | None, fails_schema: bool) -> Advice:
    """Recommend an action for the open messages of one cause, by their trend, the design's clause and their schema."""
    if not open_count:
        return Advice("nothing", "Nothing to do", "No message of this cause is open.")
    if clause and clause.action == "skip_as_duplicate":
        return Advice("archive", "Archive them", "The design says that such messages were processed already.")
    if trend.recent:
        count_text = "1 message" if trend.recent == 1 else f"{trend.recent:,} messages"
        return Advice(
            "wait", "Fix the cause first", f"{count_text} failed in the last two hours. A redrive would fail, too."
        )
    if fails_schema:
        return Advice("edit", "Correct the messages", "They don't match the schema in the design and would fail again.")
    if clause and clause.forbids:
        return Advice(
            "fix",
            "Fix the cause first",
            f"The design says: {ACTION_LABELS[clause.action]}. The same message would fail again.",
        )
    return Advice("redrive", "Redrive them", "None failed in the last two hours. One message is sent first, then ten.")
