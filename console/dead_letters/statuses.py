"""The seven states that people see. The database and the API have twelve, which a note tells apart.

PARKED has three meanings: a possible duplicate if the message has a twin, held back by the registry if nobody moved it,
and otherwise set aside by a person.
"""

from collections.abc import Mapping
from functools import reduce
from operator import or_

from django.db.models import Q

from registry.models import DeadLetter
from registry.models.dead_letters.letters import IS_PARKED_BY_REGISTRY, IS_POSSIBLE_DUPLICATE

State = DeadLetter.State
ALL = "all"
UNCLOSED = ("open", "uncertain", "duplicate", "retrying", "set_aside")
RESULT_UNKNOWN = "sent, result unknown"
MARKED_DONE = "marked as processed by hand"
LABELS: Mapping[str, str] = {
    "open": "Open",
    "uncertain": "Result unknown",
    "duplicate": "Possible duplicate",
    "retrying": "Redriving",
    "set_aside": "Set aside",
    "done": "Done",
    "discarded": "Discarded",
}
STATUSES: Mapping[str, tuple[str, str]] = {
    State.OPEN: ("open", ""),
    State.UNCERTAIN: ("uncertain", "delivery uncertain"),
    State.QUEUED: ("retrying", "not sent yet"),
    State.PUBLISHING: ("retrying", ""),
    State.PUBLISHED: ("retrying", "sent"),
    State.PARKED: ("set_aside", ""),
    State.ARCHIVED: ("set_aside", ""),
    State.RESOLVED: ("done", "processed, or skipped as a duplicate"),
    State.PRESUMED_RESOLVED: ("done", "taken, not back; not known to be processed"),
    State.RETURNED: ("earlier_failure", ""),
    State.DISCARDED: ("discarded", ""),
    State.EXPIRED: ("discarded", "expired"),
}
"""The status and the note for each state."""


def describe(letter: DeadLetter) -> tuple[str, str]:
    status, note = describe_state(letter)
    notes = [count_failures(letter), note]
    if letter.twin_id and status != "duplicate":
        notes.append("possible duplicate")
    return status, ", ".join(filter(None, notes))


def count_failures(letter: DeadLetter) -> str:
    """Return how often a message has failed, if it isn't closed and that is more than once."""
    status, _ = describe_state(letter)
    if letter.twin_id or not letter.redrive_count or status not in ("open", "uncertain", "retrying", "set_aside"):
        return ""
    return "failed twice" if letter.redrive_count == 1 else f"failed {letter.redrive_count + 1} times"


def describe_state(letter: DeadLetter) -> tuple[str, str]:
    if letter.state == State.PARKED and letter.twin_id:
        return "duplicate", ""
    if letter.state == State.PARKED and letter.is_undecided:
        return "open", "left out of redrives until you reopen it"
    if letter.state == State.UNCERTAIN and letter.is_result_unknown:
        return "uncertain", "sent"
    if letter.state == State.PRESUMED_RESOLVED and letter.moved_by_id:
        return "done", MARKED_DONE
    return STATUSES[letter.state]


def list_conditions(name: str) -> list[Q]:
    """Split a status, or a state as the API names it, into parts that an index has in order. [] for other names."""
    if name == "open":
        return [Q(state=State.OPEN), IS_PARKED_BY_REGISTRY & Q(twin_id=None)]
    if name == "duplicate":
        return [IS_POSSIBLE_DUPLICATE]
    if name == "set_aside":
        return [Q(state=State.PARKED, moved_by__isnull=False), Q(state=State.ARCHIVED)]
    if name == ALL:
        return [~Q(state=State.RETURNED)]
    return [Q(state=state) for state, (status, _) in STATUSES.items() if name in (status, state)]


def build_condition(name: str) -> Q:
    return reduce(or_, list_conditions(name), Q())
