"""The transactional outbox: messages are stored with the change that causes them, and delivered afterwards at least
once.
"""

import json
import re
import smtplib
from collections.abc import Callable
from datetime import datetime, timedelta
from email.errors import HeaderParseError
from email.headerregistry import Address
from email.utils import make_msgid, parseaddr
from functools import partial
from typing import Any

import redis
from django.conf import settings
from django.core.mail import EmailMessage
from django.db import transaction
from django.db.models import Q
from django.utils import timezone

from registry.access import withholding
from registry.background import delivery_loop, queues
from registry.background.delivery_loop import Attempt, Outcome
from registry.delivery.hints import CHANNEL
from registry.models import OutboxMessage
from registry.notifications import mail_batches, recipients
from registry.support import sealing

TASK = "registry.tasks.deliver_outbox"
MAIL = "mail"
HINTS = "hints"
"""The destination of messages that announce a new release over Valkey."""
KINDS_BY_DESTINATION = {MAIL: ("mail", "secret_mail"), HINTS: ("release.published",)}
MAX_WAIT = timedelta(minutes=10)
MAX_AGE = timedelta(days=5)
"""A message that fails at this age is given up, as mail servers do (RFC 5321, 4.5.4.1)."""
RETENTION = timedelta(days=30)
"""How long messages are kept after they were delivered or given up."""
SERVER_CODES = (421, 530)
"""The mail server is shutting down, or wants a login. Neither is about the message."""
FINAL_STATUS = re.compile(r"\b5\.(1\.(1|2|3|6|10)|2\.[1-3]|3\.4|6\.\d+)\b")
"""The status codes that blame the recipient, or the message's size or content (RFC 3463 and 7505).

Any other refusal may be general: servers also answer a recipient with "550 relay not permitted", or with a daily limit.
"""


def put(kind: str, *payloads: dict[str, Any]) -> None:
    """Queue messages for delivery after the transaction commits. Each one is retried separately."""
    if kind not in SENDERS:
        raise ValueError(f"no one carries {kind}")
    now = timezone.now()
    messages = []
    for payload in payloads:
        due_at = mail_batches.compute_due_time(payload.get("batch"), now)
        messages.append(OutboxMessage(kind=kind, payload=payload, created_at=now, next_attempt_at=due_at))
    OutboxMessage.objects.bulk_create(messages)
    if any(message.next_attempt_at == now for message in messages):
        transaction.on_commit(partial(queues.wake_worker, TASK))


def put_secret_mail(*, to: str, subject: str, text: str) -> None:
    """Queue an e-mail with its text encrypted, so that those who can read the outbox can't use the links in it."""
    sealed = sealing.get_cipher(sealing.ACCOUNTS).encrypt(text.encode()).decode()
    put("secret_mail", {"to": to, "subject": subject, "sealed_text": sealed})


def list_due_destinations() -> list[str]:
    due_kinds = set(OutboxMessage.objects.due().order_by().values_list("kind", flat=True).distinct())
    return [destination for destination, kinds in KINDS_BY_DESTINATION.items() if due_kinds.intersection(kinds)]


def deliver(destination: str = MAIL) -> int:
    """Deliver what is due, the oldest first. Return how many messages arrived."""
    return delivery_loop.deliver(OutboxChannel(destination))


class OutboxChannel:
    task = TASK

    def __init__(self, destination: str) -> None:
        self.destination = destination

    def lock_next(self) -> OutboxMessage | None:
        due = OutboxMessage.objects.due().filter(kind__in=KINDS_BY_DESTINATION[self.destination])
        while message := due.order_by("next_attempt_at", "id").select_for_update(skip_locked=True).first():
            if mail_batches.gather(message) and mail_batches.keep_permitted(message):
                return message
        return None

    def send(self, message: OutboxMessage) -> Attempt:
        payload = dict(message.payload)
        if message.kind == MAIL:
            if advice := recipients.explain_invitation(payload.get("notices", ())):
                payload["text"] = f"{advice}\n\n{payload['text']}"
            for withheld in withholding.list_texts():
                for part in ("subject", "text"):
                    payload[part] = withheld.replace(payload[part], withheld.marker)
        return SENDERS[message.kind](payload)

    def record(self, message: OutboxMessage, attempt: Attempt, duration_ms: int) -> None:
        now = timezone.now()
        message.attempts += 1
        message.last_error = attempt.storable_error
        if attempt.outcome is Outcome.DELIVERED:
            message.delivered_at = now
            if self.destination == MAIL:
                # The address works again.
                OutboxMessage.objects.given_up().filter(payload__to=message.payload["to"]).delete()
        elif attempt.outcome is Outcome.REFUSED or now - message.created_at > MAX_AGE:
            message.given_up_at = now
        else:
            message.next_attempt_at = _compute_next_attempt(now, message.attempts)
        message.save()


def prune(*, limit: int = 10_000) -> int:
    """Delete up to `limit` messages that ended long ago, the oldest first. Waiting messages are always kept."""
    cutoff = timezone.now() - RETENTION
    old_messages = OutboxMessage.objects.filter(Q(delivered_at__lt=cutoff) | Q(given_up_at__lt=cutoff)).order_by("id")
    deleted, _ = OutboxMessage.objects.filter(pk__in=list(old_messages.values_list("pk", flat=True)[:limit])).delete()
    return deleted


def _compute_next_attempt(now: datetime, attempts: int) -> datetime:
    return now + min(timedelta(seconds=2 ** min(attempts, 16)), MAX_WAIT)


def _publish_hint(payload: dict[str, Any]) -> Attempt:
    try:
        with redis.Redis.from_url(settings.REDIS_URL, socket_timeout=5, socket_connect_timeout=5) as client:
            client.publish(CHANNEL, json.dumps(payload))
    except redis.RedisError as error:
        return Attempt(Outcome.UNAVAILABLE, f"{type(error).__name__}: {error}")
    return Attempt(Outcome.DELIVERED)


def _is_mail_address(text: str) -> bool:
    """SMTP has an encoding for other letters in the domain, but none for the part before it."""
    try:
        return Address(addr_spec=text).username.isascii()
    except ValueError, HeaderParseError, IndexError:
        return False


def _send_mail(payload: dict[str, Any]) -> Attempt:
    if not _is_mail_address(payload["to"]):
        return Attempt(Outcome.REFUSED, "This is not an e-mail address.")
    # A header is one line, whatever a title contains.
    subject = " ".join(payload["subject"].split())
    domain = parseaddr(settings.DEFAULT_FROM_EMAIL)[1].rpartition("@")[2].encode("idna").decode()
    # The first keeps absence notes from answering (RFC 3834). Django's own ID would name this machine.
    headers = {"Auto-Submitted": "auto-generated", "Message-ID": make_msgid(domain=domain)}
    try:
        EmailMessage(subject, payload["text"], to=[payload["to"]], headers=headers).send()
    except smtplib.SMTPRecipientsRefused as error:
        return _judge_smtp_answer(*next(iter(error.recipients.values())))
    except smtplib.SMTPDataError as error:
        return _judge_smtp_answer(error.smtp_code, error.smtp_error)
    except smtplib.SMTPResponseException as error:
        # The greeting, the login and the sender are the same for every message.
        return Attempt(Outcome.UNAVAILABLE, _describe_smtp_answer(error.smtp_code, error.smtp_error))
    except OSError as error:
        return Attempt(Outcome.UNAVAILABLE, f"The mail server can't be used: {error}")
    return Attempt(Outcome.DELIVERED)


def _judge_smtp_answer(code: int, text: bytes | str) -> Attempt:
    error = _describe_smtp_answer(code, text)
    if code in SERVER_CODES:
        return Attempt(Outcome.UNAVAILABLE, error)
    if code >= 500 and FINAL_STATUS.search(error):
        return Attempt(Outcome.REFUSED, error)
    return Attempt(Outcome.FAILED, error)


def _describe_smtp_answer(code: int, text: bytes | str) -> str:
    if code < 0:
        return "The mail server's answer is not SMTP. Check the port and the scheme in EMAIL_URL."
    if isinstance(text, bytes):
        text = text.decode(errors="replace")
    return f"The mail server answered {code} {text}"


def _send_secret_mail(payload: dict[str, Any]) -> Attempt:
    text = sealing.get_cipher(sealing.ACCOUNTS).decrypt(payload["sealed_text"]).decode()
    return _send_mail(payload | {"text": text})


SENDERS: dict[str, Callable[[dict[str, Any]], Attempt]] = {
    "release.published": _publish_hint,
    "mail": _send_mail,
    "secret_mail": _send_secret_mail,
}
