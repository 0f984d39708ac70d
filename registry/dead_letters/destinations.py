"""The destinations that a source allows: the topic of its design, and those that a lead sets."""

from collections.abc import Iterable, Mapping

from django.db import transaction
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import sources
from registry.dead_letters.brokers import BROKERS, Mode
from registry.dead_letters.collection import refreshing
from registry.dead_letters.connecting.own_places import DRAMATIQ_DELAY_SUFFIX, QueueFinder
from registry.dead_letters.designs import find_designed_topic, to_broker_slug
from registry.models import DeadLetterSource, Person, RedriveJob, SourceDestination
from registry.models.dead_letters.letters import EXPIRED
from registry.support.errors import Conflict
from registry.support.shortening import shorten
from registry.support.validation import Validator
from registry.withholding import guards

FIELDS = ("origin", "consumer", "topic", "topic_kind")
MAX_DESTINATIONS = 100
MAX_PROPOSALS = 20


@transaction.atomic
def add(
    source: DeadLetterSource, *, topic: str, topic_kind: str = "", origin: str = "", consumer: str = "", by: Person
) -> SourceDestination:
    """Set where the failures of an origin are sent. Without `origin`, they are those of the topic itself."""
    source = sources.lock_source(source)
    permissions.require_source_keeper(by, source.owner)
    fields = _validate(source, topic, topic_kind, origin, consumer)
    guards.refuse_typed(fields)
    is_designed = _is_designed(source, fields["topic"])
    destination = source.destinations.create(
        **fields, is_designed=is_designed, proposed_by=by, proposed_at=timezone.now()
    )
    refreshing.reread(source)
    _record_event("source.destination_added", source, destination, by=by)
    return destination


def propose(source: DeadLetterSource) -> list[str]:
    """Ask the broker which queues dead-letter to a team's source, and return those without a destination."""
    has_queues = BROKERS[source.broker.kind].reading_mode == Mode.CONSUME
    if source.topic or not source.broker.is_active or not has_queues:
        return []
    covered = {source.place, *(destination.origin for destination in source.allowed_destinations)}
    queues = QueueFinder(source).failure_origins
    covered.update(queue + DRAMATIQ_DELAY_SUFFIX for queue in queues)
    groups = source.groups.filter(consumer__in=queues, reason=EXPIRED).exclude(is_origin_guessed=False)
    # A wait queue can share its dead-letter exchange with the consumer's queue.
    covered.update(groups.values_list("consumer", flat=True))
    return shorten([queue for queue in queues if queue not in covered], MAX_PROPOSALS, "proposed queues")


def confirm_used(job: RedriveJob, *, approver: Person) -> None:
    """Record that two people have seen the destinations of a redrive. Call it in the transaction that approves it."""
    for destination in job.source.destinations.filter(topic__in=job.topics):
        if not destination.is_unconfirmed:
            continue
        by = job.requested_by if approver.pk == destination.proposed_by_id else approver
        permissions.require_destination_confirmer(by, destination)
        job.source.destinations.filter(pk=destination.pk).update(confirmed_by=by, confirmed_at=timezone.now())
        _record_event("source.destination_confirmed", job.source, destination, by=by)


@transaction.atomic
def remove(destination: SourceDestination, *, by: Person) -> None:
    """Remove a destination. A redrive to a topic that is no longer allowed pauses within seconds."""
    source = sources.lock_source(destination.source)
    permissions.require_source_keeper(by, source.owner)
    deleted_count, _ = source.destinations.filter(pk=destination.pk).delete()
    if not deleted_count:
        raise Conflict("This destination was removed.", "Reload the page.")
    refreshing.reread(source)
    _record_event("source.destination_removed", source, destination, by=by)


@transaction.atomic
def use_source_field(source: DeadLetterSource, topic: str, *, by: Person) -> None:
    """Send bodies to this stream in the field that they are read from. It then counts as a new destination."""
    source = sources.lock_source(source)
    permissions.require_source_keeper(by, source.owner)
    rules = list(source.destinations.filter(topic=topic))
    is_own_topic = bool(topic) and topic == source.topic
    if not BROKERS[source.broker.kind].has_free_kinds or not (rules or is_own_topic):
        raise Conflict("This source has no such stream as a destination.", "Reload the page.")
    for job in source.redrives.under_way():
        if topic in job.topics:
            raise Conflict(f"Redrive {job.pk} still uses this destination.", "Cancel it first.")
    for rule in rules:
        remove(rule, by=by)
    if is_own_topic:
        event_data = {"before": {"topic_kind": source.topic_kind}, "after": {"topic_kind": source.place_kind}}
        source.topic_kind = source.place_kind
        source.save(update_fields=("topic_kind",))
        refreshing.reread(source)
        sources.record_event("source.changed", source, event_data, by=by)
    for rule in rules:
        add(source, **to_entry(rule) | {"topic_kind": source.place_kind}, by=by)


@transaction.atomic
def remove_alias(source: DeadLetterSource, origin: str, *, by: Person) -> None:
    """Stop sending the failures of this origin to the design's topic."""
    source = sources.lock_source(source)
    permissions.require_source_keeper(by, source.owner)
    before = source.origin_aliases
    source.origin_aliases = [alias for alias in before if alias != origin]
    source.save(update_fields=("origin_aliases",))
    refreshing.reread(source)
    event_data = {"before": {"origin_aliases": before}, "after": {"origin_aliases": source.origin_aliases}}
    sources.record_event("source.changed", source, event_data, by=by)


@transaction.atomic
def replace_all(source: DeadLetterSource, entries: Iterable[Mapping[str, str]], *, by: Person) -> None:
    """Add and remove destinations until the source has these. Those that stay the same stay confirmed."""
    new_entries = [dict(entry) for entry in entries]
    for destination in source.destinations.all():
        if to_entry(destination) in new_entries:
            new_entries.remove(to_entry(destination))
        else:
            remove(destination, by=by)
    for entry in new_entries:
        add(source, **entry, by=by)


def to_entry(destination: SourceDestination) -> dict[str, str]:
    return {name: getattr(destination, name) for name in FIELDS}


def _validate(source: DeadLetterSource, topic: str, topic_kind: str, origin: str, consumer: str) -> dict[str, str]:
    validator = Validator(verbatim=True)
    topic = validator.clean_line("topic", topic, max_length=300)
    topic_kind = sources.validate_topic_kind(validator, topic_kind, source.broker)
    origin = validator.clean_line("origin", origin, max_length=300, required=False) or topic
    consumer = validator.clean_line("consumer", consumer, max_length=300, required=False)
    others = list(source.destinations.all())
    kinds = {other.topic: other.topic_kind for other in others} | {source.topic: source.topic_kind}
    if topic == source.place:
        validator.add_error("topic", "is the dead-letter queue itself", "Enter the consumer's queue or topic.")
    elif topic and kinds.get(topic, topic_kind) != topic_kind:
        validator.add_error(
            "topic_kind", f"differs from the kind that {topic} has elsewhere in this source", "Use the same kind."
        )
    if any((other.origin, other.consumer) == (origin, consumer) for other in others):
        validator.add_error("origin", "has a destination already", "Remove that one first, or name a consumer group.")
    if len(others) >= MAX_DESTINATIONS:
        validator.add_error("topic", f"would exceed the limit of {MAX_DESTINATIONS} destinations", "Remove one first.")
    validator.raise_if_invalid()
    return {"origin": origin, "consumer": consumer, "topic": topic, "topic_kind": topic_kind}


def _is_designed(source: DeadLetterSource, name: str) -> bool:
    topic = find_designed_topic(source.integration, name) if source.integration else None
    return topic is not None and to_broker_slug(topic.broker) in ("", source.broker.slug)


def _record_event(kind: str, source: DeadLetterSource, destination: SourceDestination, *, by: Person) -> None:
    sources.record_event(kind, source, to_entry(destination) | {"is_designed": destination.is_designed}, by=by)
