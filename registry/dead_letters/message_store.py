"""Stores collected messages, each once, together with the position reached."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from django.db import connection, transaction
from django.db.models import F
from django.utils import timezone

from registry.dead_letters import leases, parsing, payloads, write_retries
from registry.dead_letters.brokers import Found, Taken
from registry.dead_letters.deduplication import (
    copied_before,
    given_back,
    known_identities,
    own_attempts,
    unsettled_letters,
)
from registry.dead_letters.leases import Reader
from registry.dead_letters.redrives import returns
from registry.dead_letters.trends import hour_of
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, RedriveAttempt
from registry.models.sources import READINGS_KEPT_DAYS
from registry.services.text import truncate

State = DeadLetter.State
PATIENCE_S = 30
"""How many seconds to wait for the database while holding a batch; far less than a lease."""
GROW = """
UPDATE registry_deadlettergroup AS g SET letters = g.letters + seen.letters,
    first_at = least(g.first_at, seen.first_at), last_at = greatest(g.last_at, seen.last_at)
FROM unnest(%s::bigint[], %s::bigint[], %s::timestamptz[], %s::timestamptz[]) AS seen(id, letters, first_at, last_at)
WHERE g.id = seen.id
"""
HOURS = """
INSERT INTO registry_grouphour AS h (group_id, hour, letters)
SELECT * FROM unnest(%s::bigint[], %s::timestamptz[], %s::bigint[])
ON CONFLICT (group_id, hour) DO UPDATE SET letters = h.letters + excluded.letters
"""
NUMBERS = "SELECT nextval(pg_get_serial_sequence('registry_deadletter', 'id')) FROM generate_series(1, %s)"


def keep_patiently(reader: Reader, taken: Taken) -> "Kept":
    """Commit a batch, and retry if the database is briefly unavailable: returning the batch to its queue could lose
    messages.

    From RabbitMQ 4.3 on, a queue with a delivery limit drops messages that failed because of such a limit when they are
    returned for the first time.
    """
    return write_retries.written(lambda: keep(reader, taken.messages, is_all=taken.is_all), within_s=PATIENCE_S)


@dataclass(frozen=True, slots=True)
class Kept:
    """The result of storing a batch."""

    letters: int
    """The number of new messages."""
    unsettled: list[int]
    """Messages without an id that the queue may deliver again until it receives their acknowledgement."""


@transaction.atomic
def keep(
    reader: Reader, messages: Sequence[Found], *, cursor: str = "", skipped: bool = False, is_all: bool = False
) -> Kept:
    """Store a batch together with the position reached, or with the fact that the source is empty. Raises LostLease if
    another worker has the lease.
    """
    held, now = reader.held(), timezone.now()
    source = reader.source
    again = given_back(source, messages, is_all=is_all)
    copied = copied_before(reader, messages, now)
    fresh = [each for position, each in enumerate(messages) if position not in again and position not in copied]
    letters = _letters(reader, fresh, now)
    _in_groups(source, [letter for letter, _ in letters])
    inserted = _insert([letter for letter, _ in letters])
    new = [(letter, found) for letter, found in letters if letter.pk in inserted]
    payloads.keep(source, new)
    _grow([letter for letter, _ in new], now)
    held.harvested += len(new)
    held.lease_until = now + leases.LEASE
    held.cursor = cursor or held.cursor
    held.skipped_at = now if skipped else held.skipped_at
    held.save(update_fields=("harvested", "lease_until", "cursor", "skipped_at"))
    unsettled = [letter.pk for letter, _ in new if letter.unsettled_count is not None]
    return Kept(len(new), [*unsettled, *again.values()])


@transaction.atomic
def expect(reader: Reader) -> None:
    """Expect unacknowledged messages with a delivery count one higher. Called when no other consumer reads the queue.

    Commit this before the messages are delivered, so that another message that is taken and lost is never counted as
    one of them.
    """
    reader.held()
    unsettled_letters(reader.source).update(unsettled_count=F("unsettled_count") + 1)


def forget_unsettled(reader: Reader, keys: list[int]) -> None:
    """Record that the queue received the acknowledgement of these messages."""
    if keys:
        unsettled_letters(reader.source).filter(pk__in=keys).update(unsettled_count=None)


def _letters(reader: Reader, messages: Sequence[Found], at: datetime) -> list[tuple[DeadLetter, Found]]:
    """Return unsaved, numbered rows for these messages. Messages that the registry sent are linked to their origin."""
    source, terms = reader.source, reader.terms
    terms.steps = parsing.MAX_STEPS
    attempts = own_attempts(source, messages)
    read = [
        parsing.letter(source, each, terms, at=at, attempt=attempts.get(number)) for number, each in enumerate(messages)
    ]
    for letter, number in zip(read, _numbers(len(read)), strict=True):
        letter.pk = number
    if attempts:
        known = known_identities(source, read)
        for number in attempts:
            letter = read[number]
            if letter.identity not in known:
                known.add(letter.identity)
                _descend(source, letter, messages[number], attempts[number], at)
    return list(zip(read, messages, strict=True))


def _descend(source: DeadLetterSource, letter: DeadLetter, found: Found, attempt: RedriveAttempt, at: datetime) -> None:
    if returns.attempt_number(found.headers) == attempt.pk:
        lineage = returns.came_back(source, found, at, group_key=letter.group.key)
    else:
        lineage = returns.came_back_as_before(attempt, at)
    letter.parent, letter.root, letter.redrive_count = lineage.parent, lineage.root, lineage.redrive_count
    letter.why = truncate(lineage.parked_why or lineage.told, 500)
    if lineage.parked_why:
        letter.state = State.PARKED


def _numbers(count: int) -> list[int]:
    """Reserve primary keys, because the encryption binds each payload to its key before the row is inserted."""
    with connection.cursor() as cursor:
        cursor.execute(NUMBERS, [count])
        return [number for (number,) in cursor.fetchall()]


def _in_groups(source: DeadLetterSource, letters: Sequence[DeadLetter]) -> None:
    """Assign each message to the group of its cause, and create new groups."""
    groups = [each.group for each in letters]
    wanted = {each.key: each for each in groups}
    DeadLetterGroup.objects.bulk_create(wanted.values(), ignore_conflicts=True)
    kept = dict(DeadLetterGroup.objects.filter(source=source, key__in=wanted).values_list("key", "pk"))
    for letter, group in zip(letters, groups, strict=True):
        letter.group_id = kept[group.key]


def _insert(letters: Sequence[DeadLetter]) -> set[int]:
    """Insert the messages, and return the keys of the new ones. Each identity is stored once."""
    DeadLetter.objects.bulk_create(letters, ignore_conflicts=True)
    numbers = [each.pk for each in letters]
    return set(DeadLetter.objects.filter(pk__in=numbers).values_list("pk", flat=True))


def _grow(letters: Sequence[DeadLetter], now: datetime) -> None:
    """Add new messages to the counts of their groups and of the hours in which they failed."""
    seen: dict[int, list[datetime]] = {}
    for each in letters:
        seen.setdefault(each.group_id, []).append(each.died_at)
    rows = [(key, len(moments), min(moments), max(moments)) for key, moments in sorted(seen.items())]
    kept_since = now - timedelta(days=READINGS_KEPT_DAYS)
    hours = Counter((each.group_id, hour_of(each.died_at)) for each in letters if each.died_at >= kept_since)
    with connection.cursor() as cursor:
        if rows:
            cursor.execute(GROW, [list(column) for column in zip(*rows, strict=True)])
        if hours:
            cursor.execute(HOURS, [*map(list, zip(*hours, strict=True)), list(hours.values())])
