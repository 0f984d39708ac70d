"""Divides the chosen messages of a redrive into groups, each of which is sent or left out as a whole.

These groups are neither causes nor consumer groups. Each is named after a hold, or by one of the constants below.
"""

from collections import Counter
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass

from django.db.models import Count, QuerySet

from registry.dead_letters.redrives import holds
from registry.dead_letters.redrives.destination_plans import MAX_LETTERS, DestinationPlan
from registry.dead_letters.redrives.holds import Hold
from registry.design.phrases import join_words, keep_first
from registry.models import DeadLetter
from registry.models.dead_letters.letters import IS_PARKED_BY_REGISTRY, IS_POSSIBLE_DUPLICATE

READY = "ready"
NO_DESTINATION = "no_destination"
OTHER_DESTINATION = "other_destination"
DUPLICATES = "possible_duplicates"
NOT_OPEN = "not_open"
MAX_NAMED = 2
LABELS: Mapping[str, tuple[str, str]] = {
    READY: ("can be sent", "can be sent"),
    **{str(hold): labels for hold, labels in holds.LABELS.items()},
    NO_DESTINATION: ("has no destination", "have no destination"),
    OTHER_DESTINATION: ("has a destination that is left out", "have a destination that is left out"),
    DUPLICATES: ("is a possible duplicate", "are possible duplicates"),
    NOT_OPEN: ("is not open", "are not open"),
}
"""The groups in their order."""
NOTES: Mapping[str, str] = {
    Hold.TOMBSTONES: "a tombstone deletes its key",
    Hold.SUSPECTED_ENVELOPES: "would be sent whole",
    Hold.ENVELOPES: "would be sent whole",
    Hold.KEYED: "the destination may be compacted",
    NOT_OPEN: "redriven, set aside, closed, or held for a decision",
}


@dataclass(frozen=True, slots=True)
class Group:
    name: str
    letters: int
    is_sent: bool
    may_be_included: bool
    needs_reason: bool
    label: str
    note: str


def list_groups(
    parts: Sequence[DestinationPlan], unopen_counts: Mapping[str, int], included: Collection[str]
) -> list[Group]:
    """Each chosen message counts in exactly one group."""
    counts = Counter[str](unopen_counts)
    notes: dict[str, set[str]] = {}
    for part in parts:
        if part.is_blocked:
            continue
        for tally in part.tallies:
            counts[tally.group or READY] += tally.letters
            # An included group stays listed although its messages all count in another one, so that it stays included.
            for hold in tally.holds:
                if hold in included:
                    counts[hold] += 0
            if tally.clause and tally.group in holds.BY_DESIGN:
                notes.setdefault(tally.group, set()).add(f"{tally.clause.status} {tally.clause.code}".strip())
    total, unrouted_count = parts[0].total, parts[0].from_elsewhere
    elsewhere_count = total - unrouted_count - (counts.total() - sum(unopen_counts.values()))
    if unrouted_count:
        counts[NO_DESTINATION] = unrouted_count
    if elsewhere_count and total <= MAX_LETTERS:
        counts[OTHER_DESTINATION] = elsewhere_count
    return [_build_group(name, counts[name], notes.get(name, set()), included) for name in LABELS if name in counts]


def count_unopen(selection: QuerySet[DeadLetter], *, is_named: bool) -> dict[str, int]:
    """Count the chosen messages that no redrive takes. A filter doesn't choose messages that someone has dealt with.

    `is_named` says that the messages were chosen one by one, and not by a filter.
    """
    unopen = selection.exclude(state=DeadLetter.State.OPEN)
    if not is_named:
        unopen = selection.filter(IS_PARKED_BY_REGISTRY | IS_POSSIBLE_DUPLICATE)
    capped = DeadLetter.objects.filter(pk__in=unopen.order_by().values("pk")[:MAX_LETTERS])
    counts = capped.aggregate(all=Count("pk"), duplicates=Count("pk", filter=IS_POSSIBLE_DUPLICATE))
    counts_by_group = {DUPLICATES: counts["duplicates"], NOT_OPEN: counts["all"] - counts["duplicates"]}
    return {name: count for name, count in counts_by_group.items() if count}


def name_some(names: Sequence[str], count: int) -> str:
    """Return a text such as "A, B and 2 more" for `count` names, of which `names` are the first."""
    return join_words(dict.fromkeys(keep_first(names, MAX_NAMED, total=count)))


def _build_group(name: str, count: int, errors: set[str], included: Collection[str]) -> Group:
    singular, plural = LABELS[name]
    return Group(
        name=str(name),
        letters=count,
        is_sent=name == READY or name in included,
        may_be_included=name in holds.INCLUDABLE,
        needs_reason=name in holds.BY_DESIGN,
        label=singular if count == 1 else plural,
        note=name_some(sorted(errors), len(errors)) or NOTES.get(name, ""),
    )
