"""Shared test data for dead letters: a source of the usual integration, and messages in its ledger."""

import hashlib
import itertools
import json
from datetime import timedelta
from typing import Any

from django.db.models import F
from django.utils import timezone

from registry.authoring import integrations
from registry.dead_letters import ledger
from registry.dead_letters.brokers import BrokerMessage
from registry.dead_letters.collection import leases, message_store
from registry.dead_letters.content import payloads
from registry.dead_letters.trends import truncate_to_hour
from registry.models import (
    Broker,
    DeadLetter,
    DeadLetterGroup,
    DeadLetterSource,
    Environment,
    Event,
    GroupHour,
    Integration,
    LetterReason,
    Person,
    RedriveAttempt,
    RedriveItem,
    RedriveJob,
)
from registry.support import sealing
from tests import sample_data

_numbers = itertools.count(1)

TYPE = "com.example.orders.order.placed.v1"
SCHEMA = {"type": "object", "required": ["order"], "properties": {"order": {"type": "integer"}}}
_TOPIC = {"kind": "topic", "broker": "Kafka main", "producer": "payment-service"}
EVENT = {
    "name": "order.PLACED",
    "type": TYPE,
    "source": "https://orders.example.com/orders",
    "published_by": "payment-service",
    "consumed_by": ["order-service"],
    "data_schema": json.dumps(SCHEMA),
}
SECTIONS: dict[str, Any] = {
    # With two events on the topic, a test can use any body as long as it names no type.
    "events": [EVENT, EVENT | {"name": "order.REPEATED", "type": "com.example.orders.order.repeated.v1"}],
    "topics": [
        {**_TOPIC, "name": "orders.events", "key": "tenant", "retention": "P7D", "dead_letter": "orders.dlq"},
        {**_TOPIC, "name": "orders.dlq", "retention": "P30D"},
    ],
    "ordering": [{"topic": "orders.events", "guarantee": "strict", "scope": "tenant"}],
    "deduplication": {"strategy": "processed_events", "store": "processed_events", "window": "P60D"},
}


def build_document(**sections: Any) -> dict[str, Any]:
    """Return the usual document with a topic that has a dead-letter topic."""
    return sample_data.build_document(**SECTIONS | sections)


def create_integration(*, by: Person) -> Integration:
    """Create the integration "Orders to payments" with this module's document."""
    return integrations.create(name="Orders to payments", slug="orders-to-payments", document=build_document(), by=by)


def create_broker(environment: Environment, *, kind: str = "redis-streams", slug: str = "", **overrides: Any) -> Broker:
    """Create a broker that doesn't exist on the network."""
    defaults = {
        "slug": slug or f"broker-{next(_numbers)}",
        "url": "redis://127.0.0.1:1/0",
        "created_at": timezone.now(),
    }
    return Broker.objects.create(environment=environment, kind=kind, **defaults | overrides)


def create_source(
    integration: Integration | None, at: Broker, *, by: Person | None = None, **more: Any
) -> DeadLetterSource:
    """Create a source for the topic orders.events. With `by`, this user has agreed that messages are copied, and it was
    read all the time.
    """
    now = timezone.now()
    agreed: dict[str, Any] = {"consented_by": by, "consented_at": now, "read_through_at": now + timedelta(days=2)}
    read = agreed | {"mode": DeadLetterSource.Mode.CURSOR} if by else {}
    defaults = {"topic": "orders.events", "place": f"orders.events.dead.{next(_numbers)}", "created_at": now}
    return DeadLetterSource.objects.create(
        integration=integration, broker=at, sealed_key=sealing.generate_key(), **defaults | read | more
    )


def get_integration(source: DeadLetterSource) -> Integration:
    assert source.integration is not None
    return source.integration


def create_letter(
    of: DeadLetterSource, *, body: bytes = b'{"order": 1}', headers: Any = (), key: bytes | None = None, **more: Any
) -> DeadLetter:
    """Create a message with its payload, as if it had been collected."""
    number, now = next(_numbers), timezone.now()
    error = more.pop("error_class", "TimeoutError")
    group, _ = DeadLetterGroup.objects.get_or_create(
        source=of,
        key=hashlib.sha256(error.encode()).hexdigest()[:32],
        defaults={"error_class": error, "first_at": now, "last_at": now},
    )
    DeadLetterGroup.objects.filter(pk=group.pk).update(letters=F("letters") + 1, open_letters=F("open_letters") + 1)
    defaults = {
        "id_kind": DeadLetter.IdKind.OFFSET,
        "identity": str(number),
        "position": str(number),
        "wire_id": f"evt-{number}",
        "moved_at": now,
        "died_at": now,
        "harvested_at": now,
        "error_class": error,
        "size": len(body),
        "ordering_key": key.decode() if key else "",
    }
    dead_letter = DeadLetter.objects.create(source=of, group=group, **defaults | more)
    payloads.store(of, [(dead_letter, BrokerMessage("", body, tuple((name, value) for name, value in headers), key))])
    DeadLetterSource.objects.filter(pk=of.pk).update(harvested=F("harvested") + 1)
    hour, _ = GroupHour.objects.get_or_create(
        group=group, hour=truncate_to_hour(dead_letter.died_at), defaults={"letters": 0}
    )
    GroupHour.objects.filter(pk=hour.pk).update(letters=F("letters") + 1)
    return dead_letter


def create_redrive_attempt(letter: DeadLetter, *, by: Person, state: str = "confirmed") -> RedriveAttempt:
    """Create a redrive attempt for this message with this result."""
    now = timezone.now()
    job = RedriveJob.objects.create(
        source=letter.source,
        idempotency_key=f"k-{letter.pk}",
        selector={},
        reason="r",
        rate_per_minute=1,
        requested_by=by,
        requested_at=now,
    )
    is_refused = state == RedriveAttempt.State.REFUSED
    item_state = RedriveItem.State.REFUSED if is_refused else RedriveItem.State.SENT
    item = RedriveItem.objects.create(job=job, letter=letter, position=1, state=item_state, settled_at=now)
    last = DeadLetter.State.OPEN if is_refused else DeadLetter.State.PUBLISHED
    for next_state in (DeadLetter.State.QUEUED, DeadLetter.State.PUBLISHING, last):
        assert ledger.move(letter, next_state)
    attempt_fields: dict[str, Any] = {"state": state, "settled_at": now, "claimed_at": now, "lease_until": now}
    return RedriveAttempt.objects.create(
        item=item, letter=letter, number=1, fence=1, wire_id=letter.wire_id, **attempt_fields
    )


def create_paused_redrive(source: DeadLetterSource, *, by: Person) -> RedriveJob:
    request = {"idempotency_key": f"k-{next(_numbers)}", "selector": {}, "reason": "Fixed", "rate_per_minute": 1}
    paused = {"state": RedriveJob.State.PAUSED, "question": RedriveJob.Question.PAUSED, "is_report_due": True}
    return RedriveJob.objects.create(source=source, requested_by=by, requested_at=timezone.now(), **request, **paused)


def collect(source: DeadLetterSource, *messages: BrokerMessage) -> list[DeadLetter]:
    """Collect these messages in one batch. Return the new dead letters."""
    DeadLetterSource.objects.filter(pk=source.pk).update(lease_until=None)
    reader = leases.claim(source.pk)
    assert reader is not None
    seen = set(DeadLetter.objects.values_list("pk", flat=True))
    message_store.store(reader, messages)
    return list(DeadLetter.objects.exclude(pk__in=seen).order_by("id"))


def count_imbalance() -> int:
    """Return the number of inconsistencies in all sources; 0 means that nothing was lost or duplicated."""
    return sum(balance.imbalance for balance in ledger.list_balances())


def set_second_person_limit(source: DeadLetterSource, count: int) -> None:
    Environment.objects.update(second_person_above=count)
    source.broker.environment.refresh_from_db()


def park(*letters: DeadLetter, by: Person) -> None:
    """Store what a person's parking left in older databases. Today only the registry parks messages."""
    keys = [letter.pk for letter in letters]
    ledger.move_all(keys, DeadLetter.State.OPEN, DeadLetter.State.PARKED, by=by, reason="Later", at=timezone.now())


def read_details(event: Event) -> dict[str, Any]:
    """Return the event's data with the texts of its reasons in place of their hashes."""
    details = event.details
    for name in ("reason", "override_reason"):
        if digest := details.pop(f"{name}_sha256", None):
            details[name] = LetterReason.objects.get(pk=digest).text
    return details
