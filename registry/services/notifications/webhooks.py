"""Webhooks: URLs that receive events, managed by administrators. `deliveries` sends the events."""

import base64
import secrets
from collections.abc import Iterable
from datetime import timedelta
from urllib.parse import urljoin

from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry import outgoing_http, permissions
from registry.errors import Conflict
from registry.models import Delivery, Person, Team, Webhook
from registry.sealing import WEBHOOKS, box
from registry.services.audit import announcements, events
from registry.services.audit.announcements import KINDS
from registry.services.text import Reading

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
    reading = Reading()
    fields = {
        "name": reading.line("name", name),
        "url": reading.line("url", url, max_length=2_000),
        "kinds": [kind for kind in KINDS if kind in set(kinds)],
        "is_active": is_active,
        "team": team.slug if team else "",
    }
    held = Webhook.objects.select_for_update().get(pk=webhook.pk) if webhook else Webhook(created_by=by, format=format)
    url = str(fields["url"])
    keeps_url = bool(held.sealed_url) and url == held.url
    if held.is_chat and not settings.PUBLIC_URL:
        reading.refuse("format", "needs the address of the registry for links", "Ask the operator to set PUBLIC_URL.")
    if not keeps_url and HIDDEN in url:
        reading.refuse("url", "is shortened", "Paste the whole URL.")
    elif not keeps_url and (fault := outgoing_http.check_url(url, settings.WEBHOOK_NETWORKS)):
        reading.refuse("url", fault, "Enter an https URL that is reachable from the internet.")
    if not fields["kinds"]:
        reading.refuse("kinds", "is empty", "Choose at least one event.")
    reading.done()
    secret = "" if webhook else _new_secret()
    if seals_url := held.is_chat and not keeps_url:
        held.sealed_url, fields["url"] = _sealed(url), urljoin(url, f"/{HIDDEN}")
    before = {} if webhook is None else {field: getattr(held, field) for field in fields}
    for field, value in fields.items():
        setattr(held, field, value)
    if secret:
        held.created_at, held.sealed_secret = timezone.now(), _sealed(secret)
    if before != fields or seals_url:
        held.save()
        kind = "webhook.changed" if before else "webhook.added"
        events.record(kind, by=by, subject=f"webhook/{held.pk}", data={"before": before, "after": fields})
    return held, "" if held.is_chat else secret


@transaction.atomic
def replace_secret(webhook: Webhook, *, by: Person) -> tuple[Webhook, str]:
    """Replace the secret, and return the new one, which can't be retrieved later. For one day, events are signed with
    both secrets.
    """
    permissions.require_webhook_editor(by)
    held, secret = Webhook.objects.select_for_update().get(pk=webhook.pk), _new_secret()
    held.replaced_secret, held.replaced_until = held.sealed_secret, timezone.now() + OVERLAP
    held.sealed_secret = _sealed(secret)
    held.save(update_fields=("sealed_secret", "replaced_secret", "replaced_until"))
    told = {"replaced_until": held.replaced_until.isoformat()}
    events.record("webhook.secret_replaced", by=by, subject=f"webhook/{held.pk}", data=told)
    return held, secret


@transaction.atomic
def redeliver(delivery: Delivery, *, by: Person) -> Delivery:
    """Send a delivery again at once, whatever its state is: the same event with the same id."""
    permissions.require_webhook_editor(by)
    held = Delivery.objects.select_for_update(of=("self",)).select_related("webhook").get(pk=delivery.pk)
    if held.state == Delivery.State.WAITING and held.next_attempt_at <= timezone.now():
        raise Conflict("It is already being delivered.", "Check again in a moment.")
    held.state, held.delivered_at, held.attempts = Delivery.State.WAITING, None, 0
    held.next_attempt_at = timezone.now()
    held.save()
    events.record("webhook.redelivered", by=by, subject=f"webhook/{held.webhook_id}", data={"event": held.event_id})
    transaction.on_commit(announcements.ring)
    return held


def _new_secret() -> str:
    return f"whsec_{base64.b64encode(secrets.token_bytes(32)).decode()}"


def _sealed(secret: str) -> str:
    return box(WEBHOOKS).encrypt(secret.encode()).decode()
