"""Decides whether a message that a broker delivers is new. Taking a new message for a stored one loses it, and the
opposite doubles it.

`message_store.store` takes these steps for each batch:

1. `redeliveries.match_redelivered` leaves out messages without an ID that a queue delivers again.
2. `find_already_copied` leaves out messages that were copied from an earlier log of the same name.
3. `own_messages.lock_own_attempts` recognizes redriven messages that failed again. They get a new identity, because
   step 5 would otherwise take them for their originals.
4. `find_possible_repeats` marks the doubtful rest. These are stored as possible duplicates, and a person decides.
5. The table's constraint leaves out each message whose identity is already stored.

`redeliveries` has a worked example. In all these modules, a position is a message's index in its batch.
"""

from collections.abc import Iterable, Sequence
from datetime import datetime

from django.db.models import Min
from django.db.models.functions import Coalesce

from registry.dead_letters import failure_headers
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import parsing
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, DeadLetterSource


def find_already_copied(source: DeadLetterSource, messages: Sequence[BrokerMessage]) -> set[int]:
    """Return the positions of messages that were copied from an earlier log: same place, time and bytes.

    This avoids duplicates when a log was reset a little, as after a failover, or moved to another cluster.
    """
    if not source.generation or source.mode != DeadLetterSource.Mode.CURSOR:
        return set()
    position_by_identity = {}
    for position, message in enumerate(messages):
        for identity in parsing.list_earlier_identities(source, message):
            position_by_identity[identity] = position
    letters = DeadLetter.objects.filter(source=source, identity__in=position_by_identity)
    # Earlier versions only stored the time of the failure.
    rows = letters.values_list("identity", Coalesce("placed_at", "died_at"), "size", "payload__sha256")
    copied_positions = set()
    for identity, stored_at, size, sha256 in rows:
        position = position_by_identity[identity]
        if _has_body(messages[position], size, sha256) and _has_time(messages[position], stored_at):
            copied_positions.add(position)
    return copied_positions


def _has_body(message: BrokerMessage, size: int, sha256: str | None) -> bool:
    if sha256:
        return compute_digest(message.body) == sha256
    # The stored payload was discarded or has expired.
    return len(message.body) == size


def _has_time(message: BrokerMessage, stored_at: datetime) -> bool:
    return stored_at in (message.placed_at, failure_headers.parse(message.headers).died_at)


def find_possible_repeats(source: DeadLetterSource, messages: Sequence[BrokerMessage]) -> dict[int, int]:
    """Map the positions of redelivered messages without an ID to the first stored message that they equal.

    A broker that restarts can forget even an acknowledgement that it has received, so all stored messages count.
    """
    mark_by_position = {}
    for position, message in enumerate(messages):
        if message.is_redelivered and not message.message_id:
            mark_by_position[position] = message.mark
    twins = DeadLetter.objects.filter(source=source, mark__in=mark_by_position.values()).exclude(mark="")
    twin_by_mark = dict(twins.order_by().values_list("mark").annotate(Min("pk")))
    return {position: twin_by_mark[mark] for position, mark in mark_by_position.items() if mark in twin_by_mark}


def find_known_identities(source: DeadLetterSource, letters: Iterable[DeadLetter]) -> set[str]:
    """Return the identities that are already stored."""
    identities = {letter.identity for letter in letters if letter.identity}
    stored_letters = DeadLetter.objects.filter(source=source, identity__in=identities)
    return set(stored_letters.values_list("identity", flat=True))
