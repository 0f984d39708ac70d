"""Computes the columns of stored messages from their payloads again, after an upgrade or a change of settings."""

import time
from collections.abc import Collection, Sequence
from copy import copy
from typing import Any

from django.db import transaction
from django.db.models import Exists, F, Func, OuterRef, Q, QuerySet
from django.utils import timezone

from registry.dead_letters import causes, failure_headers
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import parsing, rereading
from registry.dead_letters.collection.parsing import TopicDesign
from registry.dead_letters.content import conventions, payloads
from registry.dead_letters.content.masking import HIDDEN, Mask
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.decoding import DecodedPayload
from registry.models import Broker, DeadLetter, DeadLetterGroup, DeadLetterSource, LetterSearch, MessageSchema, Payload
from registry.models.dead_letters.letters import GENERATED_ID
from registry.support.sealing import DecryptionError, SourceCipher
from registry.support.validation import truncate

BATCH = 500
FEW = 50
"""So many messages are refreshed while a person waits for a page."""
MAX_BATCH_BYTES = 32_000_000
MAX_RUN_S = 5
GROUP_TEXTS = ("error_class", "reason", "message", "root_class", "example", "location", "consumer")
GROUP_GUESSES = ("is_reason_guessed", "is_origin_guessed")
MAX_MISSING_SCHEMAS = 200
UNSENT_STATES = (DeadLetter.State.OPEN, DeadLetter.State.PARKED, DeadLetter.State.ARCHIVED, DeadLetter.State.QUEUED)
NO_EXAMPLES = "jsonb_set(%(expressions)s, '{overtaken,examples}', '[]')"
"""Removes the example keys from a redrive plan."""


def decode_again(sources: QuerySet[DeadLetterSource]) -> None:
    """Mark messages with unknown fields to be decoded again, because there are new schemas.

    Call it in a transaction. The lock waits for a batch that is being stored without these schemas, which would
    otherwise be missed.
    """
    keys = list(sources.select_for_update(no_key=True, of=("self",)).order_by("pk").values_list("pk", flat=True))
    DeadLetter.objects.filter(source__in=keys, has_unread_fields=True, is_stale=False).update(is_stale=True)
    LetterSearch.objects.filter(source__in=keys).delete()


def reread(source: DeadLetterSource) -> None:
    """Have the worker read the messages again, unless they are few. The caller must have locked `source`."""
    rereading.request(source)
    refresh_if_few(source)


def refresh_if_few(source: DeadLetterSource) -> None:
    if source.letters.order_by()[: FEW + 1].count() <= FEW and rereading.mark_next(source.pk):
        refresh_batch(source.pk, source.letters.all())


def catch_up(source: DeadLetterSource, letters: QuerySet[DeadLetter]) -> bool:
    """Refresh a few stale messages among these. Return whether more are waiting for that."""
    stale = letters.filter(rereading.build_stale_condition(source))
    if not stale.exists() or payloads.find_decryption_problem(source):
        return False
    refresh_batch(source.pk, letters, size=FEW)
    return stale.exists()


def refresh_for_answer(source: DeadLetterSource, letters: Sequence[DeadLetter]) -> None:
    """Bring loaded messages up to date, because a program may read them right after it has set a destination."""
    if not source.is_being_reread:
        return
    rows = source.letters.filter(pk__in=[letter.pk for letter in letters])
    if refresh_batch(source.pk, rows):
        for letter in letters:
            letter.refresh_from_db()


def request_schemas(broker: Broker, schema_ids: Collection[str]) -> None:
    """Queue schemas for fetching. Binary keys can look like IDs by chance, so the queue has a limit."""
    if not schema_ids:
        return
    new_ids = set(schema_ids) - set(broker.schemas.filter(schema_id__in=schema_ids).values_list("schema_id", flat=True))
    if not new_ids:
        return
    now = timezone.now()
    MessageSchema.objects.bulk_create(
        [MessageSchema(broker=broker, schema_id=schema_id, due_at=now) for schema_id in sorted(new_ids)],
        ignore_conflicts=True,
    )
    missing = broker.schemas.filter(due_at__isnull=False)
    missing.filter(pk__in=missing.order_by("attempts", "-pk").values("pk")[MAX_MISSING_SCHEMAS:]).delete()


def request_named_schemas(design: TopicDesign) -> None:
    """Queue for fetching the schemas that decoding needed, and that haven't been requested yet."""
    if isinstance(design.writer_schemas, SourceSchemas):
        request_schemas(design.writer_schemas.source.broker, design.writer_schemas.unrequested_ids)


def refresh_all() -> int:
    """Refresh the stale messages of all sources for a few seconds. Return how many were refreshed."""
    deadline = time.monotonic() + MAX_RUN_S
    total = 0
    stale = DeadLetter.objects.filter(is_stale=True)
    for source_id in _list_due_sources():
        while (count := refresh_batch(source_id, stale)) or rereading.mark_next(source_id):
            total += count
            if time.monotonic() > deadline:
                return total
        rereading.finish(source_id)
    return total


def _list_due_sources() -> list[int]:
    """They come in random order, so that a large source doesn't hold up the others until it is done."""
    has_stale = Exists(DeadLetter.objects.filter(source=OuterRef("pk"), is_stale=True))
    due = DeadLetterSource.objects.filter(Q(reread_below__isnull=False) | Q(is_regrouping=True) | has_stale)
    return list(due.order_by("?").values_list("pk", flat=True))


@transaction.atomic
def refresh_batch(source_id: int, letters: QuerySet[DeadLetter], *, size: int | None = None) -> int:
    """Refresh a batch of stale messages of the source among these, the newest first. Return how many."""
    source_rows = DeadLetterSource.objects.select_for_update(no_key=True, of=("self",))
    source = source_rows.select_related("broker__environment", "integration").get(pk=source_id)
    stale = letters.filter(rereading.build_stale_condition(source), source=source).order_by("-pk")
    batch = limit_size(list(stale.select_for_update(no_key=True, skip_locked=True, of=("self",))[: size or BATCH]))
    if not batch:
        return 0
    try:
        cipher = SourceCipher(source.sealed_key)
    except DecryptionError:
        return 0
    design = TopicDesign.load(source)
    stored_payloads = Payload.objects.in_bulk([letter.pk for letter in batch])
    ids_to_replace = _list_replaceable_ids(source.letters.filter(pk__in=stored_payloads))
    new_groups: dict[DeadLetter, DeadLetterGroup] = {}
    has_new_keys = False
    old_letters = [copy(letter) for letter in batch]
    for letter in batch:
        letter.source = source
        original = payloads.try_decrypt(stored_payloads.get(letter.pk), cipher)
        payload = design.decode(original) if original else None
        mask = design.mask.bind(payload) if payload else design.mask
        if original and payload:
            cause = parsing.read_cause(source, payload, mask)
            columns = _compute_columns(letter, original, payload, design, mask, cause)
            wire_id = payloads.decrypt_wire_id(letter, cipher=cipher)
            if letter.pk in ids_to_replace:
                message = BrokerMessage("", original.body, original.headers)
                wire_id = parsing.find_id(source, message, payload, parsing.parse_decoded_body(payload)) or wire_id
            columns |= parsing.hide_id(source, wire_id, mask)
        else:
            columns = _hide_error(letter, mask)
        changes = {name: value for name, value in columns.items() if getattr(letter, name) != value}
        if changes:
            DeadLetter.objects.filter(pk=letter.pk).update(**changes)
        for name, value in changes.items():
            setattr(letter, name, value)
        if payload:
            new_groups[letter] = parsing.build_group(letter, payload, mask, cause)
        has_new_keys |= "ordering_key" in changes
    causes.move_in_time(old_letters, batch)
    request_named_schemas(design)
    if has_new_keys:
        forget_example_keys(source)
    refreshed = DeadLetter.objects.filter(pk__in=[letter.pk for letter in batch])
    refreshed.update(is_stale=False, settings_version=source.settings_version)
    _update_groups(source, batch, new_groups)
    if source.is_being_reread:
        rereading.finish(source_id)
    return len(batch)


def _list_replaceable_ids(letters: QuerySet[DeadLetter]) -> set[int]:
    """Return the messages with a generated ID that no consumer has seen.

    After a restore, only its state shows that a message was sent. An edit with another ID counts as a new event.
    """
    unsent = letters.filter(state__in=UNSENT_STATES, redrive_attempts=None, parent=None)
    return set(unsent.filter(wire_id__startswith=GENERATED_ID, edits=None).values_list("pk", flat=True))


def limit_size(letters: list[DeadLetter]) -> list[DeadLetter]:
    """Return the first messages, up to the one with which their sizes reach MAX_BATCH_BYTES."""
    size = 0
    for index, letter in enumerate(letters):
        size += letter.size
        if size >= MAX_BATCH_BYTES:
            return letters[: index + 1]
    return letters


def _compute_columns(
    letter: DeadLetter,
    original: PlainPayload,
    payload: DecodedPayload,
    design: TopicDesign,
    mask: Mask,
    cause: parsing.Cause,
) -> dict[str, Any]:
    body = parsing.parse_decoded_body(payload)
    source = letter.source
    columns = parsing.describe_payload(source, original, payload, body, mask, cause.masked)
    topic = parsing.get_topic(source, columns["destination"], columns["origin_conflict"])
    key = letter.ordering_key
    is_newly_read = letter.has_unread_fields and body.has_fields and payload.layers
    if is_newly_read and not key and letter.state != DeadLetter.State.PUBLISHING:
        key = parsing.build_key_from_body(source, payload, body, design)
    schema_problem = parsing.describe_schema_problem(source, topic, payload, body, design, mask)
    if schema_problem is None and not is_newly_read:
        # The batch may have used up its steps. The earlier problem may quote the body.
        is_quoting = letter.schema_problem and mask.credentials
        schema_problem = parsing.REDACTED_SCHEMA_PROBLEM if is_quoting else letter.schema_problem
    if source.original_key_field and letter.state != DeadLetter.State.PUBLISHING:
        message = BrokerMessage("", original.body, original.headers, original.key)
        key = parsing.build_ordering_key(source, message, payload, body, design)
    failure = conventions.read_failure(source, payload, mask)
    died_at = letter.died_at
    if source.failed_at_header and failure.died_at and letter.state == DeadLetter.State.OPEN:
        died_at = min(failure.died_at, letter.harvested_at)
    return {
        "attempts": failure.attempts or letter.attempts,
        "died_at": died_at,
        **columns,
        "ordering_key": parsing.hide_key(letter.source, key, mask),
        "schema_problem": schema_problem and truncate(mask.redact(schema_problem), 500),
    }


def _hide_error(letter: DeadLetter, mask: Mask) -> dict[str, Any]:
    """Hide the free text of an error. Without the payload, it is unknown which masked values the text may quote."""
    if not mask:
        return {}
    is_keyword = not letter.reason or letter.reason.isidentifier()
    names = ("error_class", "origin", "consumer", "event_type", "content_type")
    documents = {name: HIDDEN for name in names if mask.is_opaque(getattr(letter, name))}
    return documents | {"message": letter.message and HIDDEN, "reason": letter.reason if is_keyword else HIDDEN}


def _update_groups(
    source: DeadLetterSource, batch: list[DeadLetter], new_groups: dict[DeadLetter, DeadLetterGroup]
) -> None:
    """Regroup the messages if that was asked for, and describe each of their groups by one of them."""
    if source.is_regrouping:
        causes.move_to_groups(source, list(new_groups), [copy(group) for group in new_groups.values()])
    groups_by_id = {letter.group_id: group for letter, group in new_groups.items()}
    without_error = source.groups.filter(pk__in=groups_by_id, error_class="", message="")
    for group_id, key in without_error.values_list("pk", "key"):
        group = groups_by_id[group_id]
        if group.key != key:
            # Its messages were grouped before their errors could be read, so one error doesn't describe them all.
            guesses = {name: getattr(group, name) for name in GROUP_GUESSES}
            groups_by_id[group_id] = DeadLetterGroup(reason=group.reason, consumer=group.consumer, **guesses)
    for group_id, letter in {letter.group_id: letter for letter in batch}.items():
        if group_id in groups_by_id:
            texts = {name: getattr(groups_by_id[group_id], name) for name in (*GROUP_TEXTS, *GROUP_GUESSES)}
        elif not Payload.objects.filter(letter__group=group_id).exists():
            message = truncate(failure_headers.normalize(letter.message), 300)
            texts = {"error_class": letter.error_class, "reason": letter.reason, "message": message}
        else:
            continue
        DeadLetterGroup.objects.filter(pk=group_id).update(**texts)


def forget_example_keys(source: DeadLetterSource) -> None:
    with_examples = source.redrives.filter(plan__overtaken__examples__0__isnull=False)
    with_examples.update(plan=Func(F("plan"), template=NO_EXAMPLES))
