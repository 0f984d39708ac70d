"""Computes the columns of stored messages from their payloads again, after an upgrade or a change of settings."""

import time
from typing import Any

from django.db import transaction
from django.db.models import F, Func, QuerySet

from registry.dead_letters import failure_headers, parsing, payloads
from registry.dead_letters.designs import get_served_design
from registry.dead_letters.masking import HIDDEN, Mask
from registry.dead_letters.parsing import TopicDesign
from registry.errors import Conflict
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Payload
from registry.sealing import DecryptionError, SourceCipher
from registry.services.validation import truncate

BATCH = 500
MAX_BATCH_BYTES = 32_000_000
MAX_RUN_S = 5
NO_EXAMPLES = "jsonb_set(%(expressions)s, '{overtaken,examples}', '[]')"
"""Removes the example keys from a redrive plan."""


def refresh_all() -> int:
    """Refresh the stale messages of all sources for a few seconds. Return how many were refreshed."""
    deadline, total = time.monotonic() + MAX_RUN_S, 0
    stale = DeadLetter.objects.filter(is_stale=True).order_by("source_id")
    source_id = 0
    while source_id := stale.filter(source__gt=source_id).values_list("source", flat=True).first() or 0:
        while count := refresh_batch(source_id, DeadLetter.objects.all()):
            total += count
            if time.monotonic() > deadline:
                return total
    return total


@transaction.atomic
def refresh_batch(source_id: int, letters: QuerySet[DeadLetter]) -> int:
    """Refresh up to BATCH stale messages of the source among these, the newest first. Return how many."""
    source_rows = DeadLetterSource.objects.select_for_update(no_key=True, of=("self",))
    source = source_rows.select_related("broker__environment", "integration").get(pk=source_id)
    stale = letters.filter(source=source, is_stale=True).order_by("-pk")
    batch = _limit_size(list(stale.select_for_update(no_key=True, skip_locked=True, of=("self",))[:BATCH]))
    if not batch:
        return 0
    try:
        cipher = SourceCipher(source.sealed_key)
    except DecryptionError:
        return 0
    design = TopicDesign.from_record(get_served_design(source), source.topic, masked=source.masked)
    stored_payloads = Payload.objects.in_bulk([letter.pk for letter in batch])
    groups: dict[int, DeadLetter] = {}
    has_new_keys = False
    for letter in batch:
        letter.source = source
        if letter.pk in stored_payloads:
            letter.payload = stored_payloads[letter.pk]
        columns = _compute_columns(letter, cipher, design)
        changes = {name: value for name, value in columns.items() if getattr(letter, name) != value}
        if changes:
            DeadLetter.objects.filter(pk=letter.pk).update(**changes)
        for name, value in changes.items():
            setattr(letter, name, value)
        if letter.pk in stored_payloads or letter.group_id not in groups:
            groups[letter.group_id] = letter
        has_new_keys |= "ordering_key" in changes
    if has_new_keys:
        forget_example_keys(source)
    DeadLetter.objects.filter(pk__in=[letter.pk for letter in batch]).update(is_stale=False)
    for letter in groups.values():
        _rename_group(letter, has_payload=letter.pk in stored_payloads)
    return len(batch)


def _limit_size(letters: list[DeadLetter]) -> list[DeadLetter]:
    size = 0
    for index, letter in enumerate(letters):
        size += letter.size
        if size >= MAX_BATCH_BYTES:
            return letters[: index + 1]
    return letters


def _compute_columns(letter: DeadLetter, cipher: SourceCipher, design: TopicDesign) -> dict[str, Any]:
    try:
        payload = payloads.decrypt(letter, cipher=cipher)
    except Conflict:
        return _hide_error(letter, design.mask)
    mask = design.mask.bind(payload)
    return {
        **parsing.describe_payload(letter.source, payload, parsing.parse_body(payload.body), mask),
        **parsing.hide_id(letter.source, payloads.decrypt_wire_id(letter, cipher=cipher), mask),
        "ordering_key": parsing.hide_key(letter.source, letter.ordering_key, mask),
        "schema_problem": letter.schema_problem and truncate(mask.redact(letter.schema_problem), 500),
    }


def _hide_error(letter: DeadLetter, mask: Mask) -> dict[str, Any]:
    """Without the payload, nobody knows which values were masked, so only keywords stay."""
    if not mask:
        return {}
    is_keyword = not letter.reason or letter.reason.isidentifier()
    names = ("error_class", "origin", "event_type", "content_type")
    documents = {name: HIDDEN for name in names if mask.is_opaque(getattr(letter, name))}
    return documents | {"message": letter.message and HIDDEN, "reason": letter.reason if is_keyword else HIDDEN}


def _rename_group(letter: DeadLetter, *, has_payload: bool) -> None:
    if not has_payload and Payload.objects.filter(letter__group=letter.group_id).exists():
        return
    DeadLetterGroup.objects.filter(pk=letter.group_id).update(
        error_class=letter.error_class,
        reason=letter.reason,
        message=truncate(failure_headers.normalize(letter.message), 300),
    )


def forget_example_keys(source: DeadLetterSource) -> None:
    with_examples = source.redrives.filter(plan__overtaken__examples__0__isnull=False)
    with_examples.update(plan=Func(F("plan"), template=NO_EXAMPLES))
