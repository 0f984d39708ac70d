"""Messages are only sent after the transaction is committed, and at least once."""

import json
from collections.abc import Callable
from datetime import timedelta
from typing import Any

import pytest
import redis
from django.conf import settings
from django.core import mail
from django.db import transaction
from django.utils import timezone

from registry.background import queues
from registry.delivery.hints import CHANNEL
from registry.models import OutboxMessage
from registry.notifications import outbox
from registry.tasks import prune_outbox

LETTER = {"to": "ann@example.com", "subject": "Hello", "text": "Text"}


@pytest.mark.django_db
def test_mail_is_delivered_once_per_recipient() -> None:
    outbox.put("mail", LETTER, {**LETTER, "to": "zoe@example.com"})
    assert outbox.deliver() == 2
    assert [message.to for message in mail.outbox] == [["ann@example.com"], ["zoe@example.com"]]
    headers = mail.outbox[0].message()
    assert (headers["Auto-Submitted"], headers["Message-ID"].partition("@")[2]) == ("auto-generated", "localhost>")
    assert outbox.deliver() == 0
    assert OutboxMessage.objects.filter(delivered_at=None).count() == 0


@pytest.mark.django_db
def test_release_hint_is_published_to_subscribers() -> None:
    with redis.Redis.from_url(settings.REDIS_URL) as client, client.pubsub() as listening:
        listening.subscribe(CHANNEL)
        listening.get_message(timeout=5)
        outbox.put("release.published", {"environment": "staging", "integration": "orders", "number": 7})
        outbox.deliver(outbox.HINTS)
        message = listening.get_message(timeout=5)
    assert message is not None
    assert json.loads(message["data"]) == {"environment": "staging", "integration": "orders", "number": 7}


@pytest.mark.django_db
def test_failed_delivery_is_retried_with_backoff(settings: Any) -> None:
    settings.REDIS_URL = "unix:///nowhere.sock"
    outbox.put("release.published", {"number": 1})
    outbox.put("mail", LETTER)
    waits = []
    for _ in range(3):
        before = timezone.now()
        for destination in outbox.list_due_destinations():
            outbox.deliver(destination)
        message = OutboxMessage.objects.get(kind="release.published")
        waits.append(round((message.next_attempt_at - before).total_seconds()))
        OutboxMessage.objects.filter(pk=message.pk).update(next_attempt_at=before)
    assert waits == [2, 4, 8]
    message = OutboxMessage.objects.get(kind="release.published")
    assert (message.attempts, message.delivered_at) == (3, None)
    assert message.last_error.startswith("ConnectionError")
    assert len(mail.outbox) == 1


@pytest.mark.django_db
def test_backoff_is_capped() -> None:
    now = timezone.now()
    assert outbox._compute_next_attempt(now, 10_000) == now + timedelta(minutes=10)


@pytest.mark.django_db
def test_message_of_a_rolled_back_transaction_is_not_sent() -> None:
    with pytest.raises(ZeroDivisionError):
        _decide_and_fail()
    assert not OutboxMessage.objects.exists()


@pytest.mark.django_db
def test_unknown_kind_is_refused() -> None:
    with pytest.raises(ValueError, match="no one carries pigeon"):
        outbox.put("pigeon", {})


@pytest.mark.django_db
def test_unreachable_task_broker_does_not_block_a_commit(
    settings: Any, django_capture_on_commit_callbacks: Callable[..., Any]
) -> None:
    settings.CELERY_BROKER_URL = "redis+socket:///nowhere.sock"
    queues._get_sender_app.cache_clear()
    try:
        with django_capture_on_commit_callbacks(execute=True):
            outbox.put("mail", LETTER)
    finally:
        queues._get_sender_app.cache_clear()
    assert OutboxMessage.objects.count() == 1


@transaction.atomic
def _decide_and_fail() -> None:
    outbox.put("mail", LETTER)
    raise ZeroDivisionError


@pytest.mark.django_db
def test_only_old_delivered_messages_are_pruned() -> None:
    outbox.put("mail", *[LETTER] * 5)
    old = timezone.now() - timedelta(days=31)
    keys = list(OutboxMessage.objects.order_by("id").values_list("pk", flat=True))
    OutboxMessage.objects.update(created_at=old)
    OutboxMessage.objects.filter(pk__in=keys[:3]).update(delivered_at=old)
    OutboxMessage.objects.filter(pk=keys[3]).update(delivered_at=timezone.now())
    assert outbox.prune(limit=2) == 2
    prune_outbox()
    assert list(OutboxMessage.objects.values_list("pk", flat=True)) == keys[3:]
