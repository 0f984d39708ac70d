"""Delivers events to webhooks: signed, retried and logged. The table is the queue."""

import base64
import hashlib
import hmac
import random
import time
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from http import HTTPStatus

from cryptography.fernet import InvalidToken
from django.conf import settings
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import withholding
from registry.audit import events, webhook_queue
from registry.background import delivery_loop
from registry.background.delivery_loop import Attempt, Outcome
from registry.models import Delivery, DeliveryAttempt, Webhook
from registry.notifications import administration_notices
from registry.outgoing import outgoing_http
from registry.support.errors import Conflict
from registry.support.sealing import WEBHOOKS, get_cipher

HEADERS = {"Content-Type": "application/cloudevents+json; charset=utf-8", "User-Agent": "integration-registry"}
MAX_ATTEMPTS = 14
"""With delays that double up to six hours, this covers about a day and a half."""
MAX_WAIT = timedelta(hours=6)
MAX_REQUESTED_DELAY = timedelta(days=1)
"""The maximum delay a receiver can request."""
TEMPORARY_STATUSES = (HTTPStatus.REQUEST_TIMEOUT, HTTPStatus.TOO_EARLY, HTTPStatus.TOO_MANY_REQUESTS)
MAX_RESPONSE_S = 30
RETENTION = timedelta(days=30)
MAX_RETRY_AFTER_S = 10**9


def list_due_webhooks() -> list[int]:
    return list(_select_due().order_by().values_list("webhook", flat=True).distinct())


def deliver(webhook_id: int) -> int:
    """Send what is due to one webhook, the oldest first. Return how many events arrived."""
    return delivery_loop.deliver(WebhookChannel(webhook_id))


def name_destination(webhook_id: int) -> str:
    return f"webhook/{webhook_id}"


class WebhookChannel:
    task = webhook_queue.TASK

    def __init__(self, webhook_id: int) -> None:
        self.webhook_id = webhook_id
        self.destination = name_destination(webhook_id)

    def lock_next(self) -> Delivery | None:
        due = _select_due().filter(webhook=self.webhook_id).select_related("webhook")
        return due.select_for_update(skip_locked=True, of=("self",)).order_by("next_attempt_at", "id").first()

    def send(self, message: Delivery) -> Attempt:
        try:
            response = _post(message)
        except outgoing_http.BlockedAddressError as error:
            return Attempt(Outcome.UNAVAILABLE, f"Not connected: {error}")
        except outgoing_http.RequestError as error:
            return Attempt(Outcome.UNAVAILABLE, str(error))
        except Conflict as error:
            return Attempt(Outcome.UNAVAILABLE, error.message)
        return _judge_response(response)

    def record(self, message: Delivery, attempt: Attempt, duration_ms: int) -> None:
        now = timezone.now()
        message.attempts += 1
        DeliveryAttempt.objects.create(
            delivery=message, at=now, status=attempt.status, duration_ms=duration_ms, error=attempt.storable_error
        )
        if attempt.outcome is Outcome.DELIVERED:
            message.state = Delivery.State.DELIVERED
            message.delivered_at = now
        elif attempt.outcome is Outcome.REFUSED or message.attempts >= MAX_ATTEMPTS:
            message.state = Delivery.State.GIVEN_UP
            message.next_attempt_at = now
        else:
            message.next_attempt_at = now + max(_compute_backoff(message.attempts), attempt.requested_delay)
        message.save()
        if attempt.status == HTTPStatus.GONE:
            _switch_off(message.webhook)


def _select_due() -> QuerySet[Delivery]:
    waiting = Delivery.objects.filter(state=Delivery.State.WAITING, webhook__is_active=True)
    return waiting.filter(next_attempt_at__lte=timezone.now())


def prune(*, limit: int = 10_000) -> int:
    """Delete deliveries that ended long ago, the oldest first."""
    ended = Delivery.objects.exclude(state=Delivery.State.WAITING).filter(created_at__lt=timezone.now() - RETENTION)
    keys = list(ended.order_by("id").values_list("pk", flat=True)[:limit])
    Delivery.objects.filter(pk__in=keys).delete()
    return len(keys)


def build_signed_headers(secret: str, event_id: str, body: bytes, at: datetime, *more_secrets: str) -> dict[str, str]:
    """Return the headers of the Standard Webhooks specification: the ID, the time in seconds since 1970, and for each
    secret an HMAC-SHA256 of "id.time.body".
    """
    seconds = str(int(at.timestamp()))
    signed = b".".join((event_id.encode(), seconds.encode(), body))
    return {
        "Webhook-Id": event_id,
        "Webhook-Timestamp": seconds,
        "Webhook-Signature": " ".join(
            f"v1,{_compute_mac(signing_secret, signed)}" for signing_secret in (secret, *more_secrets)
        ),
    }


def _compute_mac(secret: str, content: bytes) -> str:
    key = base64.b64decode(secret.removeprefix("whsec_"))
    return base64.b64encode(hmac.new(key, content, hashlib.sha256).digest()).decode()


def decrypt_secret(webhook: Webhook) -> str:
    """Decrypt the secret. Raises Conflict if SECRET_KEY has changed."""
    return _decrypt(webhook.sealed_secret)


def _list_replaced_secrets(webhook: Webhook, at: datetime) -> list[str]:
    """Return the previous secret while receivers may still use it."""
    is_valid = webhook.replaced_secret and webhook.replaced_until and at < webhook.replaced_until
    return [_decrypt(webhook.replaced_secret)] if is_valid else []


def _decrypt(sealed: str) -> str:
    try:
        return get_cipher(WEBHOOKS).decrypt(sealed.encode()).decode()
    except InvalidToken:
        raise Conflict("Its secret was encrypted with a different SECRET_KEY.", "Create a new webhook.") from None


def _switch_off(webhook: Webhook) -> None:
    """Disable a webhook whose receiver answered that it is permanently gone."""
    webhook.is_active = False
    webhook.save(update_fields=("is_active",))
    event_data = {
        "before": {"is_active": True},
        "after": {"is_active": False},
        "why": "Its receiver answered 410 Gone.",
    }
    events.record("webhook.changed", by=None, subject=f"webhook/{webhook.pk}", data=event_data)
    administration_notices.notify_webhook_disabled(webhook)


def _post(delivery: Delivery) -> outgoing_http.Response:
    webhook = delivery.webhook
    text = delivery.body
    for withheld in withholding.list_texts():
        text = withholding.mask_column("data", text, withheld)
    body = text.encode()
    if webhook.is_chat:
        url = _decrypt(webhook.sealed_url)
        headers = {"Content-Type": "application/json; charset=utf-8"}
    else:
        now = timezone.now()
        old_secrets = _list_replaced_secrets(webhook, now)
        url = webhook.url
        headers = build_signed_headers(decrypt_secret(webhook), delivery.event_id, body, now, *old_secrets)
    ends_at = time.monotonic() + MAX_RESPONSE_S
    return outgoing_http.send("POST", url, body, HEADERS | headers, allowed=settings.WEBHOOK_NETWORKS, ends_at=ends_at)


def _judge_response(response: outgoing_http.Response) -> Attempt:
    status = response.status
    if 200 <= status < 300:
        return Attempt(Outcome.DELIVERED, status=status)
    excerpt = response.body.decode("utf-8", "replace").strip()[:200]
    error = f"Answered {status}. {excerpt}".strip()
    if status < 500 and status not in TEMPORARY_STATUSES:
        return Attempt(Outcome.REFUSED, error, status)
    requested_delay = min(_parse_retry_after(response.retry_after, timezone.now()), MAX_REQUESTED_DELAY)
    return Attempt(Outcome.UNAVAILABLE, error, status, requested_delay)


def _compute_backoff(attempts: int) -> timedelta:
    """Return the delay before the next attempt. It doubles each time, with up to 10% random jitter."""
    base_delay = min(timedelta(seconds=5 * 2 ** min(attempts, 16)), MAX_WAIT)
    return base_delay * random.uniform(1, 1.1)  # noqa: S311 - no secret


def _parse_retry_after(value: str, now: datetime) -> timedelta:
    """Return how long to wait, from seconds or a date. Zero if the value is missing or invalid."""
    text = value.strip()
    if text.isascii() and text.isdigit():
        return timedelta(seconds=min(int(text[:10]), MAX_RETRY_AFTER_S))
    try:
        until = parsedate_to_datetime(text)
    except TypeError, ValueError:
        return timedelta()
    return max(timedelta(), (until if until.tzinfo else until.replace(tzinfo=UTC)) - now)
