"""A possible duplicate equals a stored message, its twin. It may be the broker's copy, or a real second message."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.db.models import Exists, OuterRef, Q

from registry.dead_letters import lineages
from registry.models import DeadLetter, RedriveAttempt
from registry.models.dead_letters.letters import IS_POSSIBLE_DUPLICATE, IS_UNDECIDED

State = DeadLetter.State
AttemptState = RedriveAttempt.State


@dataclass(frozen=True, slots=True)
class Twin:
    letter: DeadLetter
    latest: DeadLetter
    """The twin's latest failure, whose state is the current state of the message."""
    was_sent: bool
    may_have_been_sent: bool


def load_twins(letters: Iterable[DeadLetter]) -> dict[int, Twin]:
    """Return the twins of the possible duplicates among these messages, by the twins' keys."""
    attempts = RedriveAttempt.objects.filter(letter=OuterRef("pk")).exclude(state=AttemptState.REFUSED)
    deliveries = attempts.filter(state__in=(AttemptState.CONFIRMED, AttemptState.RETURNED))
    rows = DeadLetter.objects.filter(pk__in=[letter.twin_id for letter in letters if letter.twin_id])
    twins: list[Any] = list(rows.annotate(was_sent=Exists(deliveries), was_tried=Exists(attempts)))
    failures = lineages.select_failures(twins).filter(twin_id=None)
    latest = {lineages.get_first_id(failure): failure for failure in failures}
    return {
        twin.pk: Twin(twin, latest.get(lineages.get_first_id(twin), twin), twin.was_sent, twin.was_tried)
        for twin in twins
    }


def build_discardable_condition() -> Q:
    """Select the messages that may be discarded.

    A possible duplicate may be the last copy, unless its twin is open or done.
    """
    is_twin = Q(pk=OuterRef("twin_id")) | Q(root=OuterRef("twin_id")) | Q(root=OuterRef("root"))
    is_safe = IS_UNDECIDED | Q(state__in=(State.RESOLVED, State.PRESUMED_RESOLVED))
    return ~IS_POSSIBLE_DUPLICATE | Q(Exists(DeadLetter.objects.filter(is_twin, is_safe, twin_id=None)))
