"""Stores the reasons that people give, and compares each with the masked values that it may quote (ADR 83).

In a source with masks, these are the values of all stored messages. Otherwise, they are the credentials of its own.
`registry.audit.letter_reasons` decides who reads them.

Comparing a reason with a message records the spans of its text that quote a masked value. It goes through the messages
by key, and `compared_up_to` is the last one done.
"""

import secrets
import time
from collections.abc import Collection, Mapping
from itertools import batched

from django.db import transaction
from django.db.models import Exists, OuterRef, Q, QuerySet
from django.utils import timezone

from registry.audit import letter_reasons
from registry.dead_letters.content import hidden_values, payloads
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.models import DeadLetter, DeadLetterSource, LetterReason, Payload, RedriveJob
from registry.support.sealing import SourceCipher
from registry.support.validation import clean_remark

BATCH = 500
MAX_BATCH_BYTES = 16_000_000
FEW = 50
FEW_BYTES = 1_000_000
"""So many messages, of this size in all, are compared while a person waits. The worker compares the others."""
MAX_RUN_S = 5
MAX_COMPANIONS = 20
"""So many other reasons are compared with the messages that the worker has decrypted for one."""
State = LetterReason.State


def clean(path: str, text: str, *, required: bool = False) -> str:
    """Validate a reason, and hide its card numbers. Raises Invalid."""
    return letter_reasons.hide_card_numbers(clean_remark(path, text, required=required))


@transaction.atomic
def store(source: DeadLetterSource, text: str, letter_ids: Collection[int]) -> str:
    """Store a cleaned reason about these messages, and return its hash for the audit log.

    The batches of one action share the reason that was stored for all of its messages.
    """
    keys = sorted(letter_ids)
    same_reasons = source.reasons.filter(text=text, letter_ids__contains=keys).order_by("-at")
    return same_reasons.values_list("pk", flat=True).first() or _create(source, text, letter_ids=keys)


@transaction.atomic
def store_for_redrive(job: RedriveJob, text: str) -> str:
    """Like `store`, for the messages of a redrive, also if it hasn't selected them yet."""
    same_reasons = LetterReason.objects.filter(redrive_id=job.pk, text=text)
    return same_reasons.values_list("pk", flat=True).first() or _create(job.source, text, redrive_id=job.pk)


def _create(
    source: DeadLetterSource, text: str, *, letter_ids: Collection[int] = (), redrive_id: int | None = None
) -> str:
    salt = secrets.token_hex(16)
    reason = LetterReason.objects.create(
        sha256=letter_reasons.compute_hash(salt, text),
        salt=salt,
        text=text,
        at=timezone.now(),
        source=source,
        letter_ids=list(letter_ids),
        redrive_id=redrive_id,
    )
    _compare_next(_select_due().filter(pk=reason.pk), is_waited_for=True)
    return reason.sha256


def compare_first(job: RedriveJob) -> None:
    """Begin with the reasons of a redrive that has just selected its messages. Those of a small one are done then."""
    due = _select_due().filter(redrive_id=job.pk)
    for key in due.values_list("pk", flat=True):
        _compare_next(due.filter(pk=key), is_waited_for=True)


def compare_all() -> None:
    """Work for a few seconds. Reasons come in random order, so that a large action doesn't hold up the others."""
    deadline = time.monotonic() + MAX_RUN_S
    sources = DeadLetterSource.objects.filter(pk__in=_select_due().values("source"))
    readable_sources = [source for source in sources if not payloads.find_decryption_problem(source)]
    due = _select_due().filter(source__in=readable_sources).order_by("?")
    while readable_sources and time.monotonic() < deadline:
        if not _compare_next(due, is_waited_for=False):
            return


def compare_again(source: DeadLetterSource) -> None:
    """Hide the reasons until the messages that are still stored have been searched for newly masked values."""
    source.reasons.exclude(state=State.INCOMPARABLE).update(state=State.WAITING, compared_up_to=0)


def compare_before_deletion(source: DeadLetterSource, letter_ids: Collection[int]) -> None:
    """Compare the waiting reasons with messages whose content is about to be deleted. Call it in that transaction."""
    keys = list(letter_ids)
    waiting = source.reasons.filter(state=State.WAITING)
    if not source.masked:
        waiting = waiting.filter(Q(letter_ids__overlap=keys) | Q(redrive_id__isnull=False))
    keys_by_reason = {}
    for reason in waiting.select_for_update(of=("self",)).order_by("pk"):
        keys_by_reason[reason] = set(_select_remaining(reason).filter(pk__in=keys).values_list("pk", flat=True))
    _compare(source, keys_by_reason)
    for reason in keys_by_reason:
        reason.save(update_fields=("state", "masked_spans"))


def _select_due() -> QuerySet[LetterReason]:
    """Select the reasons that can be compared now. That of a redrive waits until the redrive has its messages."""
    selecting = RedriveJob.objects.under_way().filter(pk=OuterRef("redrive_id"), total=0)
    return LetterReason.objects.filter(~Exists(selecting), state=State.WAITING)


def _select_remaining(reason: LetterReason) -> QuerySet[DeadLetter]:
    """Select the messages that are left to compare. One without content was compared before that was deleted."""
    letters = DeadLetter.objects.filter(pk__gt=reason.compared_up_to, payload__isnull=False).order_by("pk")
    if reason.source.masked:
        return letters.filter(source=reason.source_id)
    return _filter_own(reason, letters)


def _filter_own(reason: LetterReason, letters: QuerySet[DeadLetter]) -> QuerySet[DeadLetter]:
    """Keep the messages of the reason's action."""
    if reason.redrive_id is None:
        return letters.filter(pk__in=reason.letter_ids)
    if RedriveJob.objects.filter(pk=reason.redrive_id, state=RedriveJob.State.CANCELLED, total=0).exists():
        # It was cancelled before it had selected its messages, which may be any.
        return letters.filter(source=reason.source_id)
    return letters.filter(items__job=reason.redrive_id)


@transaction.atomic
def _compare_next(reasons: QuerySet[LetterReason], *, is_waited_for: bool) -> bool:
    """Compare the first of these reasons with its next messages. Return whether there was one."""
    reason = reasons.select_for_update(skip_locked=True, of=("self",)).select_related("source__broker").first()
    if reason is None or payloads.find_decryption_problem(reason.source):
        return False
    max_count, max_bytes = (FEW, FEW_BYTES) if is_waited_for else (BATCH, MAX_BATCH_BYTES)
    remaining = list(_select_remaining(reason).values_list("pk", "size")[: max_count + 1])
    keys: list[int] = []
    total_size = 0
    for key, size in remaining[:max_count]:
        total_size += size
        # The worker takes a message of any size, but a person doesn't wait for a large one.
        if total_size > max_bytes and (keys or is_waited_for):
            break
        keys.append(key)
    sharing_reasons = [reason]
    if keys and reason.source.masked and not is_waited_for:
        sharing_reasons += _lock_companions(reason, keys[-1])
    _compare(reason.source, {sharing_reason: set(keys) for sharing_reason in sharing_reasons})
    for compared_reason in sharing_reasons:
        compared_reason.compared_up_to = max(keys, default=reason.compared_up_to)
        if len(keys) == len(remaining) and compared_reason.state == State.WAITING:
            compared_reason.state = State.COMPARED
        compared_reason.save(update_fields=("state", "compared_up_to", "masked_spans"))
    return True


def _lock_companions(reason: LetterReason, last_key: int) -> list[LetterReason]:
    """Return other reasons that need the same messages next. From then on, they advance together."""
    others = _select_due().filter(source=reason.source_id).exclude(pk=reason.pk)
    companions = others.filter(compared_up_to__range=(reason.compared_up_to, last_key))
    return list(companions.select_for_update(skip_locked=True, of=("self",))[:MAX_COMPANIONS])


def _compare(source: DeadLetterSource, keys_by_reason: Mapping[LetterReason, set[int]]) -> None:
    """Add the masked values of these messages to the spans of each reason, without saving it."""
    all_keys = sorted(set().union(*keys_by_reason.values()))
    if not all_keys:
        return
    cipher = None if payloads.find_decryption_problem(source) else SourceCipher(source.sealed_key)
    schemas, source_mask = SourceSchemas(source), Mask(source.masked)
    unreadable_keys = set()
    for batch in batched(all_keys, FEW, strict=False):
        for stored_payload in Payload.objects.filter(pk__in=batch):
            payload = payloads.try_decrypt(stored_payload, cipher) if cipher else None
            mask = source_mask.bind(schemas.decode(payload)) if payload else None
            if mask is None or mask.hides_sentences:
                unreadable_keys.add(stored_payload.pk)
            for reason, keys in keys_by_reason.items():
                if mask is not None and stored_payload.pk in keys:
                    _add_spans(reason, mask)
    # One damaged message must not hide all reasons of its queue for good, so only a reason's own messages count.
    for reason, keys in keys_by_reason.items():
        unreadable_letters = DeadLetter.objects.filter(pk__in=keys & unreadable_keys)
        if keys & unreadable_keys and _filter_own(reason, unreadable_letters).exists():
            reason.state = State.INCOMPARABLE


def _add_spans(reason: LetterReason, mask: Mask) -> None:
    spans = [*map(tuple, reason.masked_spans), *mask.find_spans(reason.text)]
    reason.masked_spans = hidden_values.merge_spans(spans)
