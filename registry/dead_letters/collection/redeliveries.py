"""Recognizes messages without an ID that a queue delivers again.

A batch is committed first and acknowledged afterwards. If the worker dies in between, the queue delivers the batch
again. Equal bytes don't prove that, because two equal messages can both fail. So until its acknowledgement is certain,
a stored message is *unsettled*, and `unsettled_count` is the delivery count with which it would come back.

For example, A and B have the same bytes and no ID:

1. The queue delivers A with the count 0. It is stored with `unsettled_count` 0, and the worker dies.
2. The queue takes A back. B fails, and joins it.
3. Before the next worker reads, `message_store.expect_redelivery` raises A's `unsettled_count` to 1.
4. The queue delivers A with the count 1, and B with the count 0.
5. `match_redelivered` matches the first with the stored A: same bytes, expected count. It is left out. No unsettled
   message is left for the second, so B is stored.
6. The batch is acknowledged, and `message_store.forget_unsettled` settles both. Each is stored once.
"""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from typing import NamedTuple

from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import parsing
from registry.models import DeadLetter, DeadLetterSource
from registry.models.dead_letters.letters import DeadLetterQuerySet

MAX_KEY_DISTANCE = 500
"""The keys of the messages in one batch differ by less than this."""


class UnsettledLetter(NamedTuple):
    pk: int
    expected_count: int | None
    mark: str
    """The hash of its body and headers."""
    batch: datetime
    """The messages of one batch share their time of collection."""


@dataclass(frozen=True, slots=True)
class Redeliveries:
    letter_ids: dict[int, int] = field(default_factory=dict)
    """The stored message for each position that is no new message."""
    delivery_counts: dict[int, int | None] = field(default_factory=dict)
    """The new `unsettled_count` of stored messages. None settles a message."""


def select_unsettled(source: DeadLetterSource) -> DeadLetterQuerySet:
    return DeadLetter.objects.filter(source=source, unsettled_count__isnull=False)


def match_redelivered(source: DeadLetterSource, messages: Sequence[BrokerMessage], *, is_all: bool) -> Redeliveries:
    """Match the messages with the unsettled ones. `is_all` says that the queue holds no others. Writes nothing."""
    if source.mode != DeadLetterSource.Mode.CONSUME:
        return Redeliveries()
    rows = select_unsettled(source).order_by("id").values_list("pk", "unsettled_count", "mark", "harvested_at")
    unsettled = [UnsettledLetter(*row) for row in rows]
    if not unsettled:
        return Redeliveries()
    returned_batches = _find_batches_returned_by_id(source, unsettled, messages)
    matches = _match_twins(unsettled, messages, returned_batches)
    return Redeliveries(
        letter_ids={position: letter.pk for position, letter in matches.items()},
        delivery_counts=_compute_delivery_counts(unsettled, messages, matches, returned_batches, is_all=is_all),
    )


def store_delivery_counts(source: DeadLetterSource, redeliveries: Redeliveries) -> None:
    ids_by_count = defaultdict(list)
    for letter_id, count in redeliveries.delivery_counts.items():
        ids_by_count[count].append(letter_id)
    for count, letter_ids in ids_by_count.items():
        select_unsettled(source).filter(pk__in=letter_ids).update(unsettled_count=count)


def _find_batches_returned_by_id(
    source: DeadLetterSource, unsettled: Sequence[UnsettledLetter], messages: Sequence[BrokerMessage]
) -> dict[datetime, int]:
    """Return the batches that the queue is known to have taken back, with the delivery count that they have now.

    The broker receives the acknowledgement of a whole batch or of none. So if one message of a batch is found again by
    its ID, the whole batch was returned, whatever its delivery count is.
    """
    neighbors = DeadLetter.objects.filter(
        source=source,
        harvested_at__in={letter.batch for letter in unsettled},
        pk__range=(unsettled[0].pk - MAX_KEY_DISTANCE, unsettled[-1].pk + MAX_KEY_DISTANCE),
        id_kind=DeadLetter.IdKind.MESSAGE_ID,
    )
    batch_by_identity = dict(neighbors.values_list("identity", "harvested_at"))
    count_by_identity = {}
    for message in messages:
        if message.message_id and message.delivered:
            _, identity = parsing.identify(source, message, None)
            count_by_identity[identity] = message.delivered
    returned_batches = {}
    for identity, count in count_by_identity.items():
        if identity in batch_by_identity:
            returned_batches[batch_by_identity[identity]] = count
    return returned_batches


def _match_twins(
    unsettled: Sequence[UnsettledLetter], messages: Sequence[BrokerMessage], returned_batches: Mapping[datetime, int]
) -> dict[int, UnsettledLetter]:
    """Map positions to unsettled messages with the same bytes. Each stored message accounts for one delivery only."""
    twins_by_mark = defaultdict(list)
    for letter in unsettled:
        twins_by_mark[letter.mark].append(letter)
    matches = {}
    for position, message in enumerate(messages):
        if message.message_id:
            continue
        twins = twins_by_mark[message.mark]
        if twin := _choose_twin(message, twins, returned_batches):
            matches[position] = twin
            twins.remove(twin)
    return matches


def _choose_twin(
    message: BrokerMessage, twins: Sequence[UnsettledLetter], returned_batches: Mapping[datetime, int]
) -> UnsettledLetter | None:
    """Return the stored message that this one is, by the best evidence, or None if it is a new one."""
    # The twin's batch came back, and this message was delivered before.
    for twin in twins:
        if message.delivered and twin.batch in returned_batches:
            return twin
    # Nothing is known about the twin's batch, but the count is the expected one.
    for twin in twins:
        if twin.batch not in returned_batches and twin.expected_count == message.delivered:
            return twin
    # This broker may restart its count, so any earlier delivery has to do.
    if twins and message.delivered and message.is_recounted:
        return twins[0]
    return None


def _compute_delivery_counts(
    unsettled: Sequence[UnsettledLetter],
    messages: Sequence[BrokerMessage],
    matches: Mapping[int, UnsettledLetter],
    returned_batches: Mapping[datetime, int],
    *,
    is_all: bool,
) -> dict[int, int | None]:
    counts: dict[int, int | None] = {}
    count_by_batch = dict(returned_batches)
    for position, letter in matches.items():
        delivery_count = messages[position].delivered
        counts[letter.pk] = delivery_count
        # A match shows that its batch came back too. A count that an ID has proven is kept.
        if delivery_count and letter.batch not in returned_batches:
            count_by_batch[letter.batch] = delivery_count
    for letter in unsettled:
        if letter.pk in counts:
            continue
        if is_all:
            # It is no longer in the queue, so the broker received its acknowledgement.
            counts[letter.pk] = None
        elif letter.batch in count_by_batch:
            # It came back with its batch, but wasn't delivered this time, so it is one delivery behind the others.
            counts[letter.pk] = count_by_batch[letter.batch] - 1
    return counts
