"""Adds a queue, and shows its first messages. Logs are copied; the messages of queues are put back."""

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from django.db import transaction

from registry.access import permissions
from registry.catalog import entries
from registry.dead_letters import design_sync, sources
from registry.dead_letters.brokers import BrokerError, BrokerMessage
from registry.dead_letters.collection import collecting, expiry_checks, schema_fetching
from registry.dead_letters.collection.reading_modes import list_modes
from registry.dead_letters.connecting import connections, places
from registry.dead_letters.content import conventions, mask_check
from registry.dead_letters.content.masking import MaskedPayload
from registry.dead_letters.content.payloads import PlainPayload
from registry.dead_letters.content.source_schemas import SourceSchemas
from registry.dead_letters.designs import DesignedTopic
from registry.dead_letters.failure_headers import Failure
from registry.models import Broker, DeadLetterSource, Person, Team
from registry.support import names
from registry.support.errors import Conflict, NotAllowed

MAX_MESSAGES = 10
Mode = DeadLetterSource.Mode


@dataclass(frozen=True, slots=True)
class SampleMessage:
    """A message that was put back, without its masked values."""

    content: MaskedPayload
    failure: Failure
    earlier_deliveries: int | None
    unmatched_masks: list[str]


def add_source(
    owner: DesignedTopic | Team | str,
    broker: Broker,
    *,
    place: str,
    place_kind: str = "",
    topic_kind: str = "",
    masked: Iterable[str] = (),
    by: Person,
) -> DeadLetterSource:
    """Add a source if the broker has the place, and copy its first messages if it is a log. A name is a new team."""
    settings: dict[str, Any] = {"place": place, "place_kind": place_kind, "masked": list(masked)}
    if isinstance(owner, DesignedTopic):
        settings["topic_kind"] = topic_kind or places.fetch_topic_kind(broker, owner.name, place_kind)
    # Validated first, so that the broker is only asked about a valid name, and outside a transaction.
    with transaction.atomic():
        place = _define(owner, broker, settings, by).place
        transaction.set_rollback(True)
    try:
        with connections.open(broker, place, place_kind) as client:
            depth = client.measure_depth()
    except BrokerError as error:
        raise Conflict(str(error), "Nothing was added.") from None
    source = _define(owner, broker, settings, by)
    DeadLetterSource.objects.filter(pk=source.pk).update(depth=depth.messages, oldest_at=depth.oldest_at)
    if source.reads:
        collecting.collect(source.pk, limit=1)
    return source


@transaction.atomic
def _define(
    owner: DesignedTopic | Team | str, broker: Broker, settings: dict[str, Any], by: Person
) -> DeadLetterSource:
    if isinstance(owner, DesignedTopic):
        return sources.define_and_copy(owner.integration, broker, topic=owner.name, **settings, by=by)
    if isinstance(owner, str):
        owner = entries.save_team(slug=names.slugify(owner) or "team", name=owner, leads=[by], by=by)
    return sources.define_and_copy(owner, broker, **settings, by=by)


def take_over(source: DeadLetterSource, *, by: Person) -> None:
    """Take the messages out of a queue from now on, and store the first ones at once. The user has seen the risk."""
    sources.change_mode(source, Mode.CONSUME, agreed=True, by=by)
    collecting.collect(source.pk, limit=collecting.BATCH)


def can_look(source: DeadLetterSource) -> bool:
    """Whether it is a queue that is only counted. While one is taken over, its delivery counts identify messages."""
    return not source.reads and Mode.CONSUME in list_modes(source)


def look(source: DeadLetterSource, *, by: Person) -> list[SampleMessage]:
    """Return the first messages of a queue, and put them back. They aren't stored. The look is logged first.

    It is refused if the broker might drop or move a message because of it.
    """
    permissions.require_looker(by, source.owner)
    if not permissions.may_read_messages(by, source.pk):
        raise NotAllowed("Only this source's teams and people on call can read its messages.", "Ask one of them.")
    design_sync.sync(source)
    source = _lock_counted_queue(source)
    try:
        with connections.open(source.broker, source.place, source.place_kind) as client:
            if hazard := client.find_look_hazard():
                raise Conflict(
                    hazard, "No message was touched. Fix this in the broker, or let the registry take over the queue."
                )
            with transaction.atomic():
                sources.record_event("source.looked", _lock_counted_queue(source), {"at_most": MAX_MESSAGES}, by=by)
            messages = client.look(MAX_MESSAGES)
            expiry_checks.check_messages(source, client, [message.headers for message in messages])
    except BrokerError as error:
        raise Conflict(str(error), "Nothing was removed from the queue.") from None
    schema_fetching.fetch_for(source.broker, messages)
    schemas = SourceSchemas(source)
    return [_mask(source, message, schemas) for message in messages]


def list_unmatched_masks(samples: list[SampleMessage]) -> list[str]:
    names = samples[0].unmatched_masks if samples else []
    return [name for name in names if all(name in sample.unmatched_masks for sample in samples)]


@transaction.atomic
def _lock_counted_queue(source: DeadLetterSource) -> DeadLetterSource:
    source = sources.lock_source(source)
    if not can_look(source):
        raise Conflict(
            "You can only look into a queue that the registry doesn't read.", "Open the source's messages instead."
        )
    if not (source.is_active and source.broker.is_active):
        raise Conflict("This source, or its broker, is switched off.", "Switch it on first.")
    return source


def _mask(source: DeadLetterSource, message: BrokerMessage, schemas: SourceSchemas) -> SampleMessage:
    payload = schemas.decode(PlainPayload(message.body, message.headers, message.key))
    content = conventions.mask_with_failure(source, payload)
    return SampleMessage(
        content, content.failure, message.delivered, mask_check.list_unmatched(source.masked, [payload])
    )
