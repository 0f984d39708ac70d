"""Each failure of a message is a dead letter. The latest one stands for the message.

A failure's `parent` is the dead letter whose redrive failed again as this one, and its `root` is the first of the
chain.
"""

from collections.abc import Collection, Iterable

from django.db.models import Q
from django.db.models.functions import Coalesce

from registry.models import DeadLetter, LetterNote
from registry.models.dead_letters.letters import DeadLetterQuerySet

State = DeadLetter.State


def get_first_id(letter: DeadLetter) -> int:
    return letter.root_id or letter.pk


def select_failures(letters: Iterable[DeadLetter]) -> DeadLetterQuerySet:
    """Select all failures of these messages, the oldest first."""
    first_ids = set(map(get_first_id, letters))
    return DeadLetter.objects.filter(Q(pk__in=first_ids) | Q(root__in=first_ids)).order_by("pk")


def load_latest_notes(letters: Iterable[DeadLetter]) -> dict[int, LetterNote]:
    """Return each message's latest note, by the key of its first failure."""
    notes = LetterNote.objects.filter(letter__in=select_failures(letters)).select_related("letter")
    latest = notes.annotate(first_id=Coalesce("letter__root", "letter")).order_by("first_id", "-pk")
    return {note.first_id: note for note in latest.distinct("first_id")}


def list_abandoned_failures(discarded: Collection[DeadLetter]) -> list[int]:
    """Return the earlier failures of discarded messages, except those that a twin still has as its own."""
    failures = list(select_failures(letter for letter in discarded if letter.root_id).only("state", "root", "parent"))
    parent_ids = {failure.parent_id for failure in failures}
    earlier, living_ids = [], set()
    for failure in failures:
        if failure.pk in parent_ids and failure.state in (State.RETURNED, State.RESOLVED):
            earlier.append(failure)
        elif failure.state not in (State.DISCARDED, State.EXPIRED):
            living_ids.add(get_first_id(failure))
    return [failure.pk for failure in earlier if get_first_id(failure) not in living_ids]
