"""Webhooks: URLs that receive events, managed by administrators. `deliveries` sends the events."""

import base64
import secrets
from collections.abc import Iterable
from datetime import timedelta
from functools import partial
from urllib.parse import urljoin

from cryptography.fernet import InvalidToken
from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.audit import events, webhook_queue
from registry.audit.webhook_queue import KINDS
from registry.background import back_off
from registry.models import Delivery, Person, Team, Webhook
from registry.notifications import deliveries
from registry.outgoing import outgoing_http
from registry.support.errors import Conflict
from registry.support.sealing import WEBHOOKS, get_cipher
from registry.support.validation import Validator
from registry.withholding import guards

OVERLAP = timedelta(days=1)
HIDDEN = "…"


@transaction.atomic
def save(
    *,
    name: str,
    url: str,
    kinds: Iterable[str],
    is_active: bool = True,
    format: str = Webhook.Format.CLOUDEVENTS,  # noqa: A002
    team: Team | None = None,
    by: Person,
    webhook: Webhook | None = None,
) -> tuple[Webhook, str]:
    """Create or update a webhook. Its format can't change. Also return the secret of a new one for CloudEvents."""
    permissions.require_webhook_editor(by)
    validator = Validator()
    fields = {
        "name": validator.clean_line("name", name),
        "url": validator.clean_line("url", url, max_length=2_000, verbatim=True),
        "kinds": [kind for kind in KINDS if kind in set(kinds)],
        "is_active": is_active,
        "team": team.slug if team else "",
    }
    row = Webhook.objects.select_for_update().get(pk=webhook.pk) if webhook else Webhook(created_by=by, format=format)
    url = str(fields["url"])
    keeps_url = bool(row.sealed_url) and url == row.url
    if row.is_chat and not settings.PUBLIC_URL:
        validator.add_error("format", "needs the URL of the registry for links", "Ask the operator to set PUBLIC_URL.")
    if not keeps_url and HIDDEN in url:
        validator.add_error("url", "is shortened", "Paste the whole URL.")
    elif not keeps_url and (url_problem := outgoing_http.check_url(url, settings.WEBHOOK_NETWORKS)):
        fix = "Enter a public https URL, or ask the operator to add the receiver's network to WEBHOOK_NETWORKS."
        validator.add_error("url", url_problem, fix)
    if not fields["kinds"]:
        validator.add_error("kinds", "is empty", "Choose at least one event.")
    validator.raise_if_invalid()
    secret = "" if webhook else _generate_secret()
    if seals_url := row.is_chat and not keeps_url:
        row.sealed_url = _encrypt(url)
        fields["url"] = urljoin(url, f"/{HIDDEN}")
    before = {} if webhook is None else {field: getattr(row, field) for field in fields}
    guards.refuse_typed(fields, before)
    for field, value in fields.items():
        setattr(row, field, value)
    if secret:
        row.created_at = timezone.now()
        row.sealed_secret = _encrypt(secret)
    if before != fields or seals_url:
        row.save()
        transaction.on_commit(partial(_try_again, row.pk))
        kind = "webhook.changed" if before else "webhook.added"
        events.record(kind, by=by, subject=f"webhook/{row.pk}", data={"before": before, "after": fields})
    return row, "" if row.is_chat else secret


@transaction.atomic
def delete(webhook: Webhook, *, by: Person) -> None:
    """Delete a webhook with its deliveries, including those that still wait."""
    permissions.require_webhook_editor(by)
    Webhook.objects.filter(pk=webhook.pk).delete()
    before = {"name": webhook.name, "url": webhook.url}
    events.record("webhook.deleted", by=by, subject=f"webhook/{webhook.pk}", data={"before": before})


def posts_to(webhook: Webhook, url: str) -> bool:
    """Whether this is the webhook's URL, in full or as it is displayed."""
    if url == webhook.url or not webhook.sealed_url:
        return url == webhook.url
    try:
        return get_cipher(WEBHOOKS).decrypt(webhook.sealed_url.encode()).decode() == url
    except InvalidToken:
        return False


@transaction.atomic
def replace_secret(webhook: Webhook, *, by: Person) -> tuple[Webhook, str]:
    """Replace the secret, and return the new one, which can't be retrieved later. For one day, events are signed with
    both secrets.
    """
    permissions.require_webhook_editor(by)
    locked_webhook = Webhook.objects.select_for_update().get(pk=webhook.pk)
    secret = _generate_secret()
    locked_webhook.replaced_secret, locked_webhook.replaced_until = (
        locked_webhook.sealed_secret,
        timezone.now() + OVERLAP,
    )
    locked_webhook.sealed_secret = _encrypt(secret)
    locked_webhook.save(update_fields=("sealed_secret", "replaced_secret", "replaced_until"))
    event_data = {"replaced_until": locked_webhook.replaced_until.isoformat()}
    events.record("webhook.secret_replaced", by=by, subject=f"webhook/{locked_webhook.pk}", data=event_data)
    return locked_webhook, secret


@transaction.atomic
def redeliver(delivery: Delivery, *, by: Person) -> Delivery:
    """Send a delivery again at once, whatever its state is: the same event with the same ID."""
    permissions.require_webhook_editor(by)
    locked_delivery = Delivery.objects.select_for_update(of=("self",)).select_related("webhook").get(pk=delivery.pk)
    is_due = locked_delivery.state == Delivery.State.WAITING and locked_delivery.next_attempt_at <= timezone.now()
    if is_due and not back_off.is_paused(deliveries.name_destination(locked_delivery.webhook_id)):
        raise Conflict("It is already being delivered.", "Check again in a moment.")
    locked_delivery.state = Delivery.State.WAITING
    locked_delivery.delivered_at = None
    locked_delivery.attempts = 0
    locked_delivery.next_attempt_at = timezone.now()
    locked_delivery.save()
    events.record(
        "webhook.redelivered",
        by=by,
        subject=f"webhook/{locked_delivery.webhook_id}",
        data={"event": locked_delivery.event_id},
    )
    transaction.on_commit(partial(_try_again, locked_delivery.webhook_id))
    return locked_delivery


def _try_again(webhook_id: int) -> None:
    back_off.forget(deliveries.name_destination(webhook_id))
    webhook_queue.wake_worker()


def _generate_secret() -> str:
    return f"whsec_{base64.b64encode(secrets.token_bytes(32)).decode()}"


def _encrypt(secret: str) -> str:
    return get_cipher(WEBHOOKS).encrypt(secret.encode()).decode()
