"""Stores collected messages, each once, together with the position reached."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from django.db import connection, transaction
from django.db.models import F
from django.utils import timezone

from registry.dead_letters import causes, write_retries
from registry.dead_letters.brokers import BrokerMessage, MessageBatch
from registry.dead_letters.collection import leases, parsing, refreshing, second_failures
from registry.dead_letters.collection.deduplication import (
    find_already_copied,
    find_known_identities,
    find_possible_repeats,
)
from registry.dead_letters.collection.leases import SourceLease
from registry.dead_letters.collection.message_ids import keep_id_property
from registry.dead_letters.collection.own_messages import lock_own_attempts
from registry.dead_letters.collection.redeliveries import match_redelivered, select_unsettled, store_delivery_counts
from registry.dead_letters.content import conventions, payloads
from registry.dead_letters.redrives import addressees, returns
from registry.dead_letters.redrives.messages import find_addressee
from registry.models import DeadLetter, DeadLetterSource, RedriveAttempt
from registry.support.validation import truncate

State = DeadLetter.State
RETRY_WITHIN_S = 30
"""How many seconds to wait for the database while holding a batch; far less than a lease."""
POSSIBLE_REPEAT = "The broker delivered it again, and it equals a stored message. It may be a duplicate."
RESERVE_IDS = "SELECT nextval(pg_get_serial_sequence('registry_deadletter', 'id')) FROM generate_series(1, %s)"
INSERT = """
INSERT INTO registry_deadletter ({columns})
SELECT {columns} FROM json_populate_recordset(NULL::registry_deadletter, %s::json)
ON CONFLICT DO NOTHING RETURNING id
"""


def store_with_retries(lease: SourceLease, batch: MessageBatch) -> StoredBatch:
    """Commit a batch, and retry if the database is briefly unavailable: returning the batch to its queue could lose
    messages.

    From RabbitMQ 4.3 on, a queue with a delivery limit drops messages that failed because of such a limit when they are
    returned for the first time.
    """
    return write_retries.write_with_retries(
        lambda: store(lease, batch.messages, is_all=batch.is_all), within_s=RETRY_WITHIN_S
    )


@dataclass(frozen=True, slots=True)
class StoredBatch:
    letters: int
    """The number of new messages."""
    unsettled: list[int]
    """Messages without an ID that the queue may deliver again until it receives their acknowledgement."""


@transaction.atomic
def store(
    lease: SourceLease,
    messages: Sequence[BrokerMessage],
    *,
    cursor: str = "",
    skipped: bool = False,
    is_all: bool = False,
) -> StoredBatch:
    """Store a batch together with the position reached, or with the fact that the source is empty. Raises LostLease if
    another worker has the lease.
    """
    locked_source = lease.lock_source()
    now = timezone.now()
    source = lease.source
    redeliveries = match_redelivered(source, messages, is_all=is_all)
    store_delivery_counts(source, redeliveries)
    copied_positions = find_already_copied(source, messages)
    fresh_messages = [
        message
        for position, message in enumerate(messages)
        if position not in redeliveries.letter_ids and position not in copied_positions
    ]
    letters = _build_letters(lease, fresh_messages, now)
    refreshing.request_named_schemas(lease.design)
    causes.assign_groups(source, [letter for letter, _ in letters])
    inserted_ids = _insert([letter for letter, _ in letters])
    new_pairs = [(letter, message) for letter, message in letters if letter.pk in inserted_ids]
    payloads.store(source, [(letter, keep_id_property(letter, message)) for letter, message in new_pairs])
    causes.add_to_counts([letter for letter, _ in new_pairs])
    locked_source.harvested += len(new_pairs)
    locked_source.lease_until = now + leases.LEASE
    locked_source.cursor = cursor or locked_source.cursor
    locked_source.skipped_at = now if skipped else locked_source.skipped_at
    if uncollected_count := locked_source.uncollected_count:
        locked_source.depth = max(0, uncollected_count - len(messages))
    locked_source.save(update_fields=("harvested", "depth", "lease_until", "cursor", "skipped_at"))
    unsettled = [letter.pk for letter, _ in new_pairs if letter.unsettled_count is not None]
    return StoredBatch(len(new_pairs), [*unsettled, *redeliveries.letter_ids.values()])


@transaction.atomic
def expect_redelivery(lease: SourceLease) -> None:
    """Expect unacknowledged messages with a delivery count one higher. Called when no other consumer reads the queue.

    Commit this before the messages are delivered, so that another message that is taken and lost is never counted as
    one of them.
    """
    lease.lock_source()
    select_unsettled(lease.source).update(unsettled_count=F("unsettled_count") + 1)


def forget_unsettled(lease: SourceLease, keys: list[int]) -> None:
    """Record that the queue received the acknowledgement of these messages."""
    if keys:
        select_unsettled(lease.source).filter(pk__in=keys).update(unsettled_count=None)


def _build_letters(
    lease: SourceLease, messages: Sequence[BrokerMessage], at: datetime
) -> list[tuple[DeadLetter, BrokerMessage]]:
    """Return unsaved, numbered rows for these messages. Messages that the registry sent are linked to their origin."""
    source = lease.source
    design = lease.design
    design.steps = parsing.MAX_STEPS
    attempts = lock_own_attempts(source, messages)
    letters = [
        parsing.build_dead_letter(source, message, design, at=at, attempt=attempts.get(number))
        for number, message in enumerate(messages)
    ]
    for letter, number in zip(letters, _reserve_ids(len(letters)), strict=True):
        letter.pk = number
    collected = list(zip(letters, messages, strict=True))
    if attempts or source.redrives.exists():
        _link_second_failures(lease, collected, attempts, at)
    for position, twin_id in find_possible_repeats(source, messages).items():
        letters[position].twin_id = twin_id
        letters[position].state = State.PARKED
        letters[position].why = POSSIBLE_REPEAT
    return collected


def _link_second_failures(
    lease: SourceLease, collected: list[second_failures.Collected], attempts: Mapping[int, RedriveAttempt], at: datetime
) -> None:
    source = lease.source
    identities = find_known_identities(source, [letter for letter, _ in collected])
    unlinked = []
    for number, (letter, message) in enumerate(collected):
        if letter.identity and letter.identity in identities:
            continue
        identities.add(letter.identity)
        if number in attempts:
            failed = find_addressee(source, payloads.PlainPayload(message.body, message.headers, message.key))
            attempt = returns.choose_failed_attempt(attempts[number], failed.group or letter.consumer)
            if addressees.is_other_group(failed, attempt):
                _set_lineage(letter, returns.OTHER_GROUP)
                continue
            _set_lineage(letter, _record_return(source, message, attempt, at))
        if letter.parent is None:
            unlinked.append((letter, message))
    for (letter, _), attempt in second_failures.match_attempts(source, lease.design, unlinked):
        if letter.mark and letter.mark == attempt.letter.mark:
            _set_lineage(letter, returns.record_unchanged_return(attempt, at))
        else:
            _set_lineage(letter, returns.record_return_of(source, attempt, at))
    second_failures.record_unrecognized(source, unlinked, at)


def _record_return(
    source: DeadLetterSource, message: BrokerMessage, attempt: RedriveAttempt, at: datetime
) -> returns.Lineage:
    if returns.parse_attempt_number(message.headers) == attempt.sent_number:
        return returns.record_return(source, message, at, attempt)
    if conventions.parse_dramatiq_task(message.body):
        return returns.record_return_of(source, attempt, at)
    return returns.record_unchanged_return(attempt, at)


def _set_lineage(letter: DeadLetter, lineage: returns.Lineage) -> None:
    letter.parent = lineage.parent
    letter.root = lineage.root
    letter.twin_id = lineage.twin_id
    letter.assignee_id = lineage.parent.assignee_id if lineage.parent else None
    letter.redrive_count = lineage.redrive_count
    letter.why = truncate(lineage.parked_reason or lineage.ignored_reason, 500)
    if lineage.parked_reason:
        letter.state = State.PARKED


def _reserve_ids(count: int) -> list[int]:
    """Reserve primary keys, because the encryption binds each payload to its key before the row is inserted."""
    with connection.cursor() as cursor:
        cursor.execute(RESERVE_IDS, [count])
        return [number for (number,) in cursor.fetchall()]


def _insert(letters: Sequence[DeadLetter]) -> set[int]:
    """Insert the messages, and return the keys of the new ones. Each identity is stored once."""
    # `bulk_create` prepares each of some 25,000 parameters, which took a quarter of the time of collecting.
    names = [field.attname for field in DeadLetter._meta.concrete_fields]
    rows = [{name: getattr(letter, name) for name in names} for letter in letters]
    columns = ", ".join(map(connection.ops.quote_name, names))
    with connection.cursor() as cursor:
        cursor.execute(INSERT.format(columns=columns), [json.dumps(rows, ensure_ascii=False, default=_format_column)])
        return {number for (number,) in cursor.fetchall()}


def _format_column(value: datetime | bytes) -> str:
    return value.isoformat() if isinstance(value, datetime) else f"\\x{value.hex()}"
