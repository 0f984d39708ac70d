"""Writes the audit log, and defines how its events are serialized and hashed."""

import hashlib
from collections.abc import Iterable, Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from datetime import UTC, datetime
from typing import Any

from registry.audit import webhook_queue
from registry.design import secret_text
from registry.design.record.documents import to_canonical_bytes
from registry.models import Event, Integration, Person, System
from registry.models.audit import WITH_TOKEN
from registry.support import origin

REGISTRY = "registry"
"""The chain of events that belong to no integration."""
_postponed_events: ContextVar[list[Event] | None] = ContextVar("postponed_events", default=None)


def record(
    kind: str,
    *,
    by: Person | System | None,
    integration: Integration | None = None,
    subject: str,
    data: dict[str, Any] | None = None,
) -> Event:
    """Record one event, in the transaction of the change. `by` is None for what the registry does by itself.

    Call this late, because the event locks its chain until the commit.
    """
    event = _build_event(kind, by=by, integration=integration, subject=subject, data=data)
    if integration is None and (postponed_events := _postponed_events.get()) is not None:
        postponed_events.append(event)
    else:
        _save(event, integration)
    return event


def record_change(kind: str, integration: Integration, data: dict[str, Any], *, by: Person) -> None:
    record(kind, by=by, integration=integration, subject=f"integration/{integration.slug}", data=data)


@contextmanager
def postpone() -> Iterator[list[Event]]:
    """Write the events of the registry's chain at the end of the block, and yield their list.

    For long transactions: the first event locks the chain, which every sign-in writes to.
    """
    postponed_events: list[Event] = []
    previous = _postponed_events.set(postponed_events)
    try:
        yield postponed_events
    finally:
        _postponed_events.reset(previous)
    for event in postponed_events:
        _save(event, None)


def _save(event: Event, integration: Integration | None) -> None:
    event.save(force_insert=True)
    webhook_queue.queue_deliveries(event, integration)


def record_many(kind: str, changes: Iterable[tuple[Integration, dict[str, Any]]], *, by: Person) -> None:
    """Record the same change to many integrations: one event in the chain of each, with a common request.

    These events aren't queued for webhooks.
    """
    events = [
        _build_event(kind, by=by, integration=integration, subject=f"integration/{integration.slug}", data=data)
        for integration, data in changes
    ]
    Event.objects.bulk_create(events, batch_size=500)


def _build_event(
    kind: str, *, by: Person | System | None, integration: Integration | None, subject: str, data: dict[str, Any] | None
) -> Event:
    request_origin = origin.current.get()
    if by and request_origin.token_prefix:
        # In the data, the hash covers it.
        data = {**(data or {}), WITH_TOKEN: request_origin.token_prefix}
    return Event(
        chain=integration.slug if integration else REGISTRY,
        actor=by if isinstance(by, Person) else None,
        actor_name=(by.name if by else "the registry")[:310],
        origin_ip=request_origin.ip[:45],
        request_id=request_origin.request_id[:100],
        kind=kind,
        subject=secret_text.mask(subject)[:300],
        data=to_canonical_bytes(secret_text.change_texts(data or {}, secret_text.mask)).decode(),
    )


def serialize(event: Event) -> bytes:
    """Serialize an event with exactly the texts from which its hash was computed."""
    return to_canonical_bytes(_get_hashed_fields(event) | {"hash": event.hash}) + b"\n"


def compute_event_hash(event: Event) -> str:
    """Compute the hash of an event from its fields. `hash_fields` does the same without Django."""
    return hash_fields(*_get_hashed_fields(event).values())


def _get_hashed_fields(event: Event) -> dict[str, str]:
    """Return the texts in the order in which they are hashed."""
    return {
        "previous_hash": event.previous_hash,
        "chain": event.chain,
        "sequence": str(event.sequence),
        "at": format_time(event.at),
        "actor": "" if event.actor_id is None else str(event.actor_id),
        "actor_name": event.actor_name,
        "origin_ip": event.origin_ip,
        "request_id": event.request_id,
        "kind": event.kind,
        "subject": event.subject,
        "data": event.data,
    }


def hash_fields(*fields: str) -> str:
    """Return the SHA-256 of the fields, each encoded as "<bytes>:<text>". The database computes the same (migration
    0002).
    """
    contents = (text.encode() for text in fields)
    return hashlib.sha256(b"".join(b"%d:%b" % (len(content), content) for content in contents)).hexdigest()


def format_time(at: datetime) -> str:
    """Format a time for the hash: in UTC, with microseconds."""
    return at.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
