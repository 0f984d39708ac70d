"""Queues audit events for webhooks, as CloudEvents or chat messages."""

import json
from datetime import UTC
from typing import Any

from django.conf import settings
from django.db import transaction
from django.utils import timezone

from registry.audit import chat_messages, event_names
from registry.background import queues
from registry.models import Delivery, Event, IndexedParty, Integration, Webhook
from registry.models.audit import WITH_TOKEN

TASK = "registry.tasks.deliver_webhooks"
SOURCE = "/registry"
TYPE_PREFIX = "registry."
"""The prefix that makes an event kind such as `review.signed` a CloudEvents type."""
REDRIVE_REPORTS = ("redrive.needs_person", "redrive.concluded")
KINDS: dict[str, str] = {
    kind: event_names.LABELS[kind]
    for kind in (
        "revision.submitted",
        "review.signed",
        "review.signature_withdrawn",
        "review.changes_requested",
        "review.withdrawn",
        "review.restarted",
        "review.reminded",
        "review.escalated",
        "revision.approved",
        "release.published",
        "release.promoted",
        "release.rolled_back",
        "release.restored",
        "release.scheduled",
        "release.schedule_cancelled",
        "release.schedule_refused",
        "rollout.started",
        "rollout.replaced",
        "override.begun",
        "override.ended",
        "override.reviewed",
        "thread.opened",
        "thread.answered",
        "thread.resolved",
        "integration.created",
        "integration.renamed",
        "integration.deleted",
        "integration.deprecated",
        "integration.retired",
        "integration.retirement_requested",
        "integration.retirement_declined",
        "scenario.reported",
        "check.failed",
        "check.recovered",
        *chat_messages.DISRUPTIONS,
        "redrive.requested",
        "redrive.approved",
        "redrive.paused",
        "redrive.resumed",
        "redrive.cancelled",
        "redrive.finished",
        *REDRIVE_REPORTS,
        "source.defined",
        "source.changed",
        "source.deleted",
        "source.mode_changed",
        "source.made_anew",
        "source.looked",
        "source.destination_added",
        "source.destination_confirmed",
        "source.destination_removed",
        "letter.parked",
        "letter.reopened",
        "letter.archived",
        "letter.discarded",
        "letter.assigned",
        "letter.marked_done",
        "letter.settled",
        "letter.noted",
        "letter.edited",
        "letter.revealed",
        "letter.deleted",
        "redrive.deleted",
        "letter.downloaded",
        "letter.exported",
        "redrive.rate_changed",
        "redrive.wait_skipped",
    )
}
"""The events a webhook can subscribe to, with their descriptions."""
OFFERED_KINDS = {kind: label for kind, label in KINDS.items() if kind != "letter.parked"}
"""Nothing sends that kind any more, but files and stored webhooks may still name it."""


def queue_deliveries(event: Event, integration: Integration | None) -> None:
    """Queue an event for each webhook that subscribes to its kind, in the transaction of the event."""
    if event.kind not in KINDS:
        return
    webhooks = list(Webhook.objects.filter(is_active=True, kinds__contains=[event.kind]))
    if any(webhook.team for webhook in webhooks):
        teams = _find_teams(integration)
        is_about_source = event.kind in (*REDRIVE_REPORTS, *chat_messages.DISRUPTIONS)
        if integration is None and (is_about_source or chat_messages.asks_for_approval(event)):
            # The subject of a source without an integration begins with team/SLUG.
            teams = {event.subject.split("/")[1]}
        webhooks = [webhook for webhook in webhooks if not webhook.team or webhook.team in teams]
    if not webhooks:
        return
    now = timezone.now()
    Delivery.objects.bulk_create(
        Delivery(
            webhook=webhook,
            event_id=event.hash,
            kind=event.kind,
            body=json.dumps(_build_body(webhook, event, integration), ensure_ascii=False, separators=(",", ":")),
            created_at=now,
            next_attempt_at=now,
        )
        for webhook in webhooks
    )
    transaction.on_commit(wake_worker)


def wake_worker() -> None:
    """Wake a worker at once, instead of at its next regular run."""
    queues.wake_worker(TASK)


def _find_teams(integration: Integration | None) -> set[str]:
    if integration is None:
        return set()
    return set(IndexedParty.objects.concerned_with(integration).values_list("team_slug", flat=True))


def _build_body(webhook: Webhook, event: Event, integration: Integration | None) -> dict[str, Any]:
    if not webhook.is_chat:
        return _build_cloud_event(event)
    message = chat_messages.build_message(event, integration)
    return message.to_slack() if webhook.format == Webhook.Format.SLACK else message.to_teams()


def _build_cloud_event(event: Event) -> dict[str, Any]:
    details = event.details
    details.pop(WITH_TOKEN, None)
    return {
        "specversion": "1.0",
        "id": event.hash,
        "source": f"{settings.PUBLIC_URL.rstrip('/')}{SOURCE}",
        "type": f"{TYPE_PREFIX}{event.kind}",
        "subject": event.subject,
        "time": event.at.astimezone(UTC).isoformat(timespec="microseconds"),
        "datacontenttype": "application/json",
        "data": {"by": event.actor_name, "chain": event.chain, "sequence": event.sequence, **details},
    }
