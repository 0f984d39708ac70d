"""Recognizes messages that a redrive sent, and that failed again.

A message *claims* an attempt if it has that attempt's number in its headers, or the ID of its Dramatiq task.
"""

from collections.abc import Collection, Sequence

from django.db.models import Q
from django.db.models.functions import Coalesce

from registry.dead_letters.brokers import ATTEMPT, BROKERS, BrokerMessage, get_header
from registry.dead_letters.collection import message_ids, parsing
from registry.dead_letters.content import conventions
from registry.dead_letters.content.masking import hash_key
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.failure_headers.base import clean_text
from registry.dead_letters.redrives import returns
from registry.design.attached_files import compute_digest
from registry.models import DeadLetter, DeadLetterSource, RedriveAttempt
from registry.models.dead_letters.redrives import filter_by_sent_number
from registry.support.sealing import SourceCipher

REFUSED = RedriveAttempt.State.REFUSED


def lock_own_attempts(source: DeadLetterSource, messages: Sequence[BrokerMessage]) -> dict[int, RedriveAttempt]:
    """Map positions to the redrive attempts that sent these messages, and lock the attempts and their redrives."""
    claimed_ids = _read_claimed_attempts(messages) | _match_retried_tasks(source, messages)
    unchanged_ids = _match_unchanged(source, messages)
    attempts = _lock_attempts(source, {*claimed_ids.values(), *unchanged_ids.values()})
    own_attempts = {}
    for position, attempt_id in unchanged_ids.items():
        # The refusal may have been recorded while the lock was awaited.
        if attempt_id in attempts and attempts[attempt_id].state != REFUSED:
            own_attempts[position] = attempts[attempt_id]
    # A verified claim is the better evidence, so it replaces the above.
    for position, attempt_id in claimed_ids.items():
        if attempt_id in attempts and _is_what_was_sent(source, messages[position], attempts[attempt_id]):
            own_attempts[position] = attempts[attempt_id]
    return own_attempts


def _read_claimed_attempts(messages: Sequence[BrokerMessage]) -> dict[int, int]:
    attempt_ids = {}
    for position, message in enumerate(messages):
        attempt_id = returns.parse_attempt_number(message.headers)
        if attempt_id is not None:
            attempt_ids[position] = attempt_id
    return attempt_ids


def _match_retried_tasks(source: DeadLetterSource, messages: Sequence[BrokerMessage]) -> dict[int, int]:
    """Map positions to the last attempt at the same Dramatiq task. Its retries are new messages without headers."""
    task_ids = {}
    for position, message in enumerate(messages):
        if get_header(message.headers, ATTEMPT):
            continue
        if task := conventions.parse_dramatiq_task(message.body):
            task_ids[position] = clean_text(task["message_id"])
    stored_ids = set(task_ids.values())
    if task_ids and source.masked:
        # An ID that has a part of a masked value is stored as its digest.
        cipher = SourceCipher(source.sealed_key)
        stored_ids |= {hash_key(cipher, task_id) for task_id in task_ids.values()}
    attempts = RedriveAttempt.objects.filter(letter__source=source, letter__wire_id__in=stored_ids)
    last_attempts = dict(attempts.exclude(state=REFUSED).order_by("claimed_at").values_list("wire_id", "pk"))
    return {position: last_attempts[task_id] for position, task_id in task_ids.items() if task_id in last_attempts}


def _match_unchanged(source: DeadLetterSource, messages: Sequence[BrokerMessage]) -> dict[int, int]:
    """Map positions to the last attempt at a message that is identical to this one as it was before the redrive.

    Without this, the message would be taken for the one already stored, and be lost. If nothing was sent since, it is
    the stored one: a classic queue may return acknowledged messages. The same applies to SQS, which gives each message
    its own ID.
    """
    if source.mode != DeadLetterSource.Mode.CONSUME or BROKERS[source.broker.kind].assigns_message_ids:
        return {}
    identity_by_position = {}
    for position, message in enumerate(messages):
        kind, identity = parsing.identify(source, message, None)
        if kind != DeadLetter.IdKind.WEAK:
            identity_by_position[position] = identity
    attempt_by_identity = _find_later_attempts(source, set(identity_by_position.values()))
    attempt_ids = {}
    for position, identity in identity_by_position.items():
        if identity in attempt_by_identity:
            attempt_ids[position] = attempt_by_identity[identity]
    return attempt_ids


def _find_later_attempts(source: DeadLetterSource, identities: Collection[str]) -> dict[str, int]:
    """Map the identities of stored messages to the last attempt at them, or at a later failure of the same message."""
    letters = DeadLetter.objects.filter(source=source, identity__in=identities)
    rows = list(letters.values_list("identity", "pk", Coalesce("root", "pk")))
    last_attempts = _find_last_attempts({root_id for _, _, root_id in rows})
    attempt_by_identity = {}
    for identity, letter_id, root_id in rows:
        if root_id not in last_attempts:
            continue
        sent_letter_id, attempt_id = last_attempts[root_id]
        if sent_letter_id >= letter_id:
            attempt_by_identity[identity] = attempt_id
    return attempt_by_identity


def _find_last_attempts(root_ids: Collection[int]) -> dict[int, tuple[int, int]]:
    """Map the first message of each chain of redrives to the IDs of the last one that was sent, and of that attempt."""
    lineage = DeadLetter.objects.filter(Q(pk__in=root_ids) | Q(root__in=root_ids)).order_by()
    root_by_letter = dict(lineage.values_list("pk", Coalesce("root", "pk")))
    attempts = RedriveAttempt.objects.filter(letter__in=root_by_letter).exclude(state=REFUSED)
    last_attempts = {}
    for letter_id, attempt_id in attempts.order_by("letter", "number").values_list("letter", "pk"):
        last_attempts[root_by_letter[letter_id]] = (letter_id, attempt_id)
    return last_attempts


def _lock_attempts(source: DeadLetterSource, attempt_ids: Collection[int]) -> dict[int, RedriveAttempt]:
    """Return those that belong to the source's owner, each with the hash of what it sent."""
    if not attempt_ids:
        return {}
    attempts = RedriveAttempt.objects.filter(
        filter_by_sent_number(attempt_ids),
        letter__source__integration=source.integration_id,
        letter__source__team=source.team_id,
    )
    # Lock in the same order as the code that records results and reports.
    returns.lock_redrives(attempts.values_list("letter", flat=True))
    sha256 = Coalesce("item__edit__sha256", "letter__payload__sha256")
    locked_attempts = attempts.annotate(sent_sha256=sha256).select_for_update(of=("self",)).order_by("pk")
    return {attempt.pk: attempt for attempt in locked_attempts}


def _is_what_was_sent(source: DeadLetterSource, message: BrokerMessage, attempt: RedriveAttempt) -> bool:
    """The header alone is no proof, because many programs copy headers to other messages: the ID must match too, or the
    body if there is no ID.
    """
    if not attempt.wire_id:
        # It was sent without an ID, and the consumer's library may have added one.
        return True
    payload = PlainPayload(message.body, message.headers)
    if own_ids := message_ids.list_ids(source, message, payload, parsing.parse_body(message.body).value):
        return attempt.wire_id in own_ids
    sha256: str | None = attempt.sent_sha256  # type: ignore[attr-defined]
    return sha256 == compute_digest(message.body)
