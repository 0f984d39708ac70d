"""The transactional outbox: messages are stored with the change that causes them, and delivered afterwards at least
once.
"""

import functools
import json
import logging
from collections.abc import Callable
from datetime import datetime, timedelta
from itertools import islice
from typing import Any

import redis
from celery import Celery
from django.conf import settings
from django.core.mail import send_mail
from django.db import transaction
from django.utils import timezone

from registry.delivery.hints import CHANNEL
from registry.models import OutboxMessage
from registry.support import sealing

log = logging.getLogger(__name__)

TASK = "registry.tasks.deliver_outbox"
MAX_WAIT = timedelta(hours=1)
RETENTION = timedelta(days=30)
"""How long delivered messages are kept."""


def put(kind: str, *payloads: dict[str, Any]) -> None:
    """Queue messages for delivery after the transaction commits. Each one is retried separately."""
    if kind not in SENDERS:
        raise ValueError(f"no one carries {kind}")
    now = timezone.now()
    OutboxMessage.objects.bulk_create(
        OutboxMessage(kind=kind, payload=payload, created_at=now, next_attempt_at=now) for payload in payloads
    )
    transaction.on_commit(wake_worker)


def put_secret_mail(*, to: str, subject: str, text: str) -> None:
    """Queue an e-mail with its text encrypted, so that those who can read the outbox can't use the links in it."""
    sealed = sealing.get_cipher(sealing.ACCOUNTS).encrypt(text.encode()).decode()
    put("secret_mail", {"to": to, "subject": subject, "sealed_text": sealed})


def wake_worker(task: str = TASK) -> None:
    """Wake a worker. If this fails, the message is only delayed, because a periodic task runs every ten seconds."""
    try:
        _get_sender_app().send_task(task, retry=False, ignore_result=True)
    except Exception:
        log.warning("could not wake a worker; the outbox is delivered at the next beat", exc_info=True)


@functools.cache
def _get_sender_app() -> Celery:
    """Return a Celery app that only sends, and fails fast so that saving isn't delayed."""
    app = Celery("doorbell", set_as_current=False)
    app.config_from_object("django.conf:settings", namespace="CELERY")
    fail_fast_options = {
        "max_retries": 1,
        "interval_start": 0,
        "interval_step": 0,
        "socket_connect_timeout": 1,
        "socket_timeout": 1,
    }
    app.conf.broker_transport_options = {**app.conf.broker_transport_options, **fail_fast_options}
    app.conf.broker_connection_timeout = 1
    return app


def deliver(*, limit: int = 1_000) -> int:
    """Deliver what is due, the oldest first. Safe to run concurrently: each worker takes other messages."""
    outcomes = iter(_deliver_next, None)
    return sum(islice(outcomes, limit))


@transaction.atomic
def _deliver_next() -> bool | None:
    """Deliver the next message. Return whether it succeeded, or None if none is due."""
    now = timezone.now()
    due = OutboxMessage.objects.filter(delivered_at__isnull=True, next_attempt_at__lte=now).order_by(
        "next_attempt_at", "id"
    )
    message = due.select_for_update(skip_locked=True).first()
    if message is None:
        return None
    message.attempts += 1
    try:
        SENDERS[message.kind](message.payload)
    except Exception as error:
        message.last_error = f"{type(error).__name__}: {error}"[:1_000].replace("\x00", "")
        message.next_attempt_at = _compute_next_attempt(now, message.attempts)
        log.warning("outbox message %s (%s) was not delivered: %s", message.pk, message.kind, message.last_error)
    else:
        message.delivered_at = now
        message.last_error = ""
    message.save()
    return message.delivered_at is not None


def prune(*, limit: int = 10_000) -> int:
    """Delete up to `limit` messages that were delivered long ago, the oldest first. Undelivered messages are always
    kept.
    """
    old_messages = OutboxMessage.objects.filter(delivered_at__lt=timezone.now() - RETENTION).order_by("id")
    deleted, _ = OutboxMessage.objects.filter(pk__in=list(old_messages.values_list("pk", flat=True)[:limit])).delete()
    return deleted


def _compute_next_attempt(now: datetime, attempts: int) -> datetime:
    return now + min(timedelta(seconds=2 ** min(attempts, 16)), MAX_WAIT)


def _publish_hint(payload: dict[str, Any]) -> None:
    with redis.Redis.from_url(settings.REDIS_URL, socket_timeout=5, socket_connect_timeout=5) as client:
        client.publish(CHANNEL, json.dumps(payload))


def _send_mail(payload: dict[str, Any]) -> None:
    send_mail(payload["subject"], payload["text"], None, [payload["to"]])


def _send_secret_mail(payload: dict[str, Any]) -> None:
    _send_mail(payload | {"text": sealing.get_cipher(sealing.ACCOUNTS).decrypt(payload["sealed_text"]).decode()})


SENDERS: dict[str, Callable[[dict[str, Any]], None]] = {
    "release.published": _publish_hint,
    "mail": _send_mail,
    "secret_mail": _send_secret_mail,
}
