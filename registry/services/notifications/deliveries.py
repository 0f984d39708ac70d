"""Delivers events to webhooks: signed, retried and logged. The table is the queue."""

import base64
import hashlib
import hmac
import random
import time
from datetime import UTC, datetime, timedelta
from email.utils import parsedate_to_datetime
from itertools import islice

from cryptography.fernet import InvalidToken
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.models import Delivery, DeliveryAttempt, Webhook
from registry.outgoing import outgoing_http
from registry.services.audit import events
from registry.services.notifications import notices
from registry.support.errors import Conflict
from registry.support.sealing import WEBHOOKS, get_cipher

HEADERS = {"Content-Type": "application/cloudevents+json; charset=utf-8", "User-Agent": "integration-registry"}
MAX_ATTEMPTS = 14
"""With delays that double up to six hours, this covers about a day and a half."""
MAX_WAIT = timedelta(hours=6)
MAX_REQUESTED_DELAY = timedelta(days=1)
"""The maximum delay a receiver can request."""
HTTP_GONE = 410
RETENTION = timedelta(days=30)
MAX_RETRY_AFTER_S = 10**9


def deliver(*, limit: int = 200) -> int:
    """Send what is due, the oldest first. Safe to run concurrently: each worker takes other deliveries."""
    outcomes = iter(_deliver_next, None)
    return sum(islice(outcomes, limit))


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


@transaction.atomic
def _deliver_next() -> bool | None:
    """Send the next delivery. Return whether it succeeded, or None if none is due."""
    now = timezone.now()
    due = Delivery.objects.filter(state=Delivery.State.WAITING, next_attempt_at__lte=now, webhook__is_active=True)
    delivery = due.select_for_update(skip_locked=True, of=("self",)).order_by("next_attempt_at", "id").first()
    if delivery is None:
        return None
    webhook = Webhook.objects.get(pk=delivery.webhook_id)
    started = time.monotonic()
    status, error, requested_delay = _attempt(webhook, delivery)
    spent_ms = round((time.monotonic() - started) * 1_000)
    delivery.attempts += 1
    DeliveryAttempt.objects.create(delivery=delivery, at=now, status=status, duration_ms=spent_ms, error=error)
    if not error:
        delivery.state, delivery.delivered_at = Delivery.State.DELIVERED, timezone.now()
    elif status == HTTP_GONE:
        delivery.state = Delivery.State.GIVEN_UP
        _switch_off(webhook)
    elif delivery.attempts >= MAX_ATTEMPTS:
        delivery.state = Delivery.State.GIVEN_UP
    else:
        delivery.next_attempt_at = timezone.now() + max(_compute_backoff(delivery.attempts), requested_delay)
        _postpone_others(delivery)
    delivery.save()
    return not error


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
    notices.notify_webhook_disabled(webhook)


def _attempt(webhook: Webhook, delivery: Delivery) -> tuple[int | None, str, timedelta]:
    """Send a delivery. Return the response status, the error ("" for none), and the delay the receiver requested."""
    body = delivery.body.encode()
    now = timezone.now()
    no_delay = timedelta()
    try:
        if webhook.is_chat:
            url = _decrypt(webhook.sealed_url)
            headers = {"Content-Type": "application/json; charset=utf-8"}
        else:
            old_secrets = _list_replaced_secrets(webhook, now)
            url = webhook.url
            headers = build_signed_headers(decrypt_secret(webhook), delivery.event_id, body, now, *old_secrets)
        response = outgoing_http.send("POST", url, body, HEADERS | headers, allowed=settings.WEBHOOK_NETWORKS)
    except outgoing_http.BlockedAddressError as error:
        return None, f"Not connected: {error}"[:500], no_delay
    except outgoing_http.RequestError as request_error:
        return None, str(request_error)[:500], no_delay
    except Conflict as secret_error:
        return None, secret_error.message, no_delay
    if 200 <= response.status < 300:
        return response.status, "", no_delay
    excerpt = response.body.decode("utf-8", "replace").replace("\x00", "").strip()[:200]
    requested_delay = min(_parse_retry_after(response.retry_after, now), MAX_REQUESTED_DELAY)
    return response.status, f"Answered {response.status}. {excerpt}".strip(), requested_delay


def _postpone_others(failed_delivery: Delivery) -> None:
    """Postpone all other deliveries to the same address, so that an unresponsive receiver doesn't block the queue."""
    others = list(
        Delivery.objects.filter(
            webhook=failed_delivery.webhook_id,
            state=Delivery.State.WAITING,
            next_attempt_at__lt=failed_delivery.next_attempt_at,
        )
        .exclude(pk=failed_delivery.pk)
        .select_for_update(skip_locked=True)
        .values_list("pk", flat=True)
    )
    Delivery.objects.filter(pk__in=others).update(next_attempt_at=failed_delivery.next_attempt_at)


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
    except (TypeError, ValueError):
        return timedelta()
    return max(timedelta(), (until if until.tzinfo else until.replace(tzinfo=UTC)) - now)
