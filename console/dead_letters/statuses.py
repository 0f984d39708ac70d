"""The six states that people see. The database and the API have twelve, which a note tells apart."""

from collections import Counter
from collections.abc import Mapping

from django.db.models import Q

from registry.models import DeadLetter
from registry.models.dead_letters.letters import IS_UNDECIDED

State = DeadLetter.State
RESULT_UNKNOWN = "sent, result unknown"
MARKED_DONE = "marked as processed by hand"
LABELS: Mapping[str, str] = {
    "open": "Open",
    "retrying": "Redriving",
    "set_aside": "Set aside",
    "done": "Done",
    "failed_again": "Failed again",
    "discarded": "Discarded",
}
STATUSES: Mapping[str, tuple[str, str]] = {
    State.OPEN: ("open", ""),
    State.UNCERTAIN: ("open", "delivery uncertain"),
    State.QUEUED: ("retrying", "not sent yet"),
    State.PUBLISHING: ("retrying", ""),
    State.PUBLISHED: ("retrying", "sent"),
    State.PARKED: ("set_aside", ""),
    State.ARCHIVED: ("set_aside", ""),
    State.RESOLVED: ("done", "processed"),
    State.PRESUMED_RESOLVED: ("done", "taken, not come back"),
    State.RETURNED: ("failed_again", "a new message continues it"),
    State.DISCARDED: ("discarded", ""),
    State.EXPIRED: ("discarded", "expired"),
}
"""The status and the note for each state."""


def describe(letter: DeadLetter) -> tuple[str, str]:
    if letter.state == State.PARKED and letter.is_undecided:
        return "open", "held: reopen it to redrive"
    if letter.state == State.UNCERTAIN and letter.is_result_unknown:
        return "open", RESULT_UNKNOWN
    if letter.state == State.PRESUMED_RESOLVED and letter.moved_by_id:
        return "done", MARKED_DONE
    return STATUSES[letter.state]


def add_up(counts_by_state: Mapping[str, int]) -> Counter[str]:
    held_count = counts_by_state.get("parked_by_registry", 0)
    counts = Counter(open=held_count, set_aside=-held_count)
    for state, (status, _) in STATUSES.items():
        counts[status] += counts_by_state.get(state, 0)
    return counts


def build_condition(name: str) -> Q | None:
    """Return the condition for a status, or for a state as the API names it. None if there is no such name."""
    if name == "open":
        return IS_UNDECIDED
    states = [state for state, (status, _) in STATUSES.items() if name in (status, state)]
    if name == "set_aside":
        return Q(state__in=states, moved_by__isnull=False) | Q(state=State.ARCHIVED)
    return Q(state__in=states) if states else None
