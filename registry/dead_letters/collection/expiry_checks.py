"""Asks the broker whether the queues in which messages expired dead-letter to their source.

In RabbitMQ's headers, an expiry that made the dead letter looks like the wait before a retry. It only counts as the
reason and the origin once its queue is *confirmed*: known to dead-letter to the source.
"""

from collections.abc import Iterable
from datetime import timedelta

from django.db import transaction
from django.utils import timezone

from registry.dead_letters import sources
from registry.dead_letters.brokers import Broker, BrokerError, Headers
from registry.dead_letters.collection import rereading
from registry.dead_letters.content import conventions, expiries, payloads
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import bind_mask
from registry.dead_letters.failure_headers.hops import Hop, find_last_expiry
from registry.models import DeadLetter, DeadLetterSource
from registry.models.dead_letters.letters import EXPIRED
from registry.support.sealing import SourceCipher

CHECK_EVERY = timedelta(minutes=10)
MAX_CAUSES = 50
MAX_REMEMBERED_QUEUES = 1_000


def check_messages(source: DeadLetterSource, client: Broker, headers_of_messages: Iterable[Headers]) -> None:
    """Remember the queues that the broker confirms, so that their expiries stay known when a queue is deleted."""
    answers: dict[str, bool] = {}
    for expiry in set(map(find_last_expiry, headers_of_messages)):
        if expiry and not expiries.is_confirmed(source, expiry.name):
            answers[expiry.name] = answers.get(expiry.name, True) and _leads_to(source, client, expiry)
    confirmed_queues = [queue for queue, leads_here in answers.items() if leads_here]
    if confirmed_queues:
        source.expiring_queues = [*source.expiring_queues, *confirmed_queues][-MAX_REMEMBERED_QUEUES:]
        DeadLetterSource.objects.filter(pk=source.pk).update(expiring_queues=source.expiring_queues)


def _leads_to(source: DeadLetterSource, client: Broker, expiry: Hop) -> bool:
    try:
        return source.place in client.list_next_queues(expiry.name, expiry.routing_keys)
    except BrokerError:
        return False


def check_stored(source: DeadLetterSource, client: Broker) -> None:
    """Ask about messages that an earlier release collected, or that arrived while the broker gave no answer."""
    now = timezone.now()
    if source.expiries_checked_at and now - source.expiries_checked_at < CHECK_EVERY:
        return
    examples = _load_examples(source)
    check_messages(source, client, [payload.headers for payload in examples.values()])
    with transaction.atomic():
        if any(_is_outdated(source, letter, payload) for letter, payload in examples.items()):
            rereading.request(sources.lock_source(source))
        DeadLetterSource.objects.filter(pk=source.pk).update(expiries_checked_at=now)


def _load_examples(source: DeadLetterSource) -> dict[DeadLetter, PlainPayload]:
    """Return one message of each cause with an unconfirmed expiry. Causes without an error come first."""
    if payloads.find_decryption_problem(source):
        return {}
    cipher = SourceCipher(source.sealed_key)
    groups = source.groups.filter(reason=EXPIRED).exclude(is_reason_guessed=False)
    examples = {}
    for group in groups.order_by("error_class", "message", "-last_at")[:MAX_CAUSES]:
        stored_letters = group.dead_letters.filter(payload__isnull=False).select_related("payload")
        # In the order of the group's index.
        letter = stored_letters.order_by("state", "-died_at", "-pk").first()
        if letter and (payload := payloads.try_decrypt(letter.payload, cipher)):
            examples[letter] = payload
    return examples


def _is_outdated(source: DeadLetterSource, letter: DeadLetter, payload: PlainPayload) -> bool:
    failure = conventions.read_failure(source, payload, bind_mask(source, payload))
    if not letter.is_reason_known and not expiries.is_reason_guessed(source, failure):
        return True
    return not letter.is_origin_known and not expiries.is_origin_guessed(source, failure)
