"""Applies today's rules to the columns of messages that an earlier release collected.

Lists, causes and exports show these columns. A payload needs nothing, because it is masked whenever it is read.
"""

import time
from contextlib import suppress

from django.db import transaction
from django.db.models import Exists, OuterRef, QuerySet

from registry.dead_letters import causes, retention
from registry.dead_letters.collection import parsing, refreshing
from registry.dead_letters.content import credentials, payloads
from registry.dead_letters.content.masking import Mask, hash_key
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, Payload
from registry.models.dead_letters.sources import READING_VERSION
from registry.support.errors import Conflict
from registry.support.sealing import SourceCipher
from registry.support.validation import truncate

LETTER_TEXTS = (*parsing.FAILURE_COLUMNS, "event_type", "origin_conflict", "schema_problem")
LETTER_IDS = ("wire_id", "ordering_key")


def mask_all() -> None:
    """Mask credentials in the columns of earlier messages, for a few seconds.

    Sources come in random order, so that a large one doesn't hold up the others.
    """
    deadline = time.monotonic() + refreshing.MAX_RUN_S
    if source_id := _select_outdated().values_list("pk", flat=True).first():
        _mark_outdated(source_id)
    has_unchecked = Exists(DeadLetter.objects.filter(source=OuterRef("pk"), may_show_credentials=True))
    for source_id in DeadLetterSource.objects.filter(has_unchecked).order_by("?").values_list("pk", flat=True):
        while _mask_batch(source_id):
            if time.monotonic() > deadline:
                return


def _select_outdated() -> QuerySet[DeadLetterSource]:
    return DeadLetterSource.objects.filter(reading_version__lt=READING_VERSION)


@transaction.atomic
def _mark_outdated(source_id: int) -> None:
    """Mark the messages of a source with an older READING_VERSION to be checked and refreshed.

    A migration can't mark the messages, because the earlier release's worker would read them by its own rules.
    """
    source = _select_outdated().select_for_update(no_key=True).filter(pk=source_id).first()
    if source is None:
        return
    source.letters.filter(may_show_credentials=False).update(may_show_credentials=True)
    if source.letters.filter(payload__isnull=False).exclude(state__in=retention.ENDED).update(is_stale=True):
        with suppress(Conflict):  # A redrive is about to select a cause's messages.
            causes.start_regrouping(source)
    DeadLetterSource.objects.filter(pk=source_id).update(reading_version=READING_VERSION)


@transaction.atomic
def _mask_batch(source_id: int) -> bool:
    """Check the newest of the unchecked messages. Return whether there were any."""
    source = DeadLetterSource.objects.select_for_update(no_key=True).filter(pk=source_id).first()
    if source is None or payloads.find_decryption_problem(source):
        return False
    unchecked = source.letters.filter(may_show_credentials=True).order_by("-pk")
    locked_letters = unchecked.select_for_update(no_key=True, skip_locked=True)[: refreshing.BATCH]
    batch = refreshing.limit_size(list(locked_letters))
    cipher, schemas, source_mask = SourceCipher(source.sealed_key), SourceSchemas(source), Mask(source.masked)
    stored_payloads = Payload.objects.in_bulk([letter.pk for letter in batch])
    affected_ids = []
    for letter in batch:
        payload = payloads.try_decrypt(stored_payloads.get(letter.pk), cipher)
        if payload is None:
            _mask_without_payload(letter, cipher)
            continue
        mask = source_mask.bind(schemas.decode(payload))
        if mask.credentials or mask.occurs_in_id(letter.wire_id) or mask.credentials.occur_in(letter.ordering_key):
            affected_ids.append(letter.pk)
    for group in source.groups.filter(pk__in={letter.group_id for letter in batch}):
        _redact_columns(group, refreshing.GROUP_TEXTS)
    affected_letters = source.letters.filter(pk__in=affected_ids)
    if affected_letters.update(is_stale=True):
        refreshing.refresh_batch(source.pk, affected_letters)
    source.letters.filter(pk__in=[letter.pk for letter in batch]).update(may_show_credentials=False)
    if batch and not unchecked.exists():
        # A stored search may have found a message by its credential.
        source.searches.all().delete()
    return bool(batch)


def _mask_without_payload(letter: DeadLetter, cipher: SourceCipher) -> None:
    """Only what a text itself shows to be a credential is still known."""
    _redact_columns(letter, LETTER_TEXTS)
    for name in LETTER_IDS:
        text = getattr(letter, name)
        if credentials.NONE.occur_in(text):
            DeadLetter.objects.filter(pk=letter.pk).update(**{name: hash_key(cipher, text)})


def _redact_columns(row: DeadLetter | DeadLetterGroup, names: tuple[str, ...]) -> None:
    changed_names = []
    for name in names:
        text = getattr(row, name)
        if text and credentials.NONE.occur_in(text):
            # Five dots can be longer than what they replace.
            max_length = getattr(row._meta.get_field(name), "max_length", None) or 2 * len(text)
            setattr(row, name, truncate(credentials.NONE.redact(text), max_length))
            changed_names.append(name)
    row.save(update_fields=changed_names)
