"""The destinations that a source allows. The approved design names one, or a lead sets it and a second person confirms
it.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

from django.db import transaction
from django.db.models import Count
from django.utils import timezone

from registry.access import permissions
from registry.dead_letters import sources
from registry.dead_letters.collection import refreshing
from registry.dead_letters.designs import find_designed_topic, to_broker_slug
from registry.models import DeadLetter, DeadLetterSource, Person, SourceDestination
from registry.services.validation import Validator
from registry.support.errors import Conflict

FIELDS = ("origin", "consumer", "topic", "topic_kind")
MAX_DESTINATIONS = 100
MAX_EXAMINED = 10_000
MAX_ORIGINS = 20


@dataclass(frozen=True, slots=True)
class UnroutedOrigin:
    """Open messages for which no destination is allowed."""

    origin: str
    consumer: str
    letters: int


@transaction.atomic
def add(
    source: DeadLetterSource, *, topic: str, topic_kind: str = "", origin: str = "", consumer: str = "", by: Person
) -> SourceDestination:
    """Set where the failures of an origin are sent. Without `origin`, they are those of the topic itself."""
    source = sources.lock_source(source)
    permissions.require_source_keeper(by, source.owner)
    fields = _validate(source, topic, topic_kind, origin, consumer)
    is_designed = _is_designed(source, fields["topic"])
    destination = source.destinations.create(
        **fields, is_designed=is_designed, proposed_by=by, proposed_at=timezone.now()
    )
    _finish("source.destination_added", source, destination, by=by)
    return destination


@transaction.atomic
def confirm(destination: SourceDestination, *, by: Person) -> None:
    source, destination = _lock(destination)
    permissions.require_destination_confirmer(by, destination)
    if destination.is_allowed:
        return
    destination.confirmed_by, destination.confirmed_at = by, timezone.now()
    destination.save(update_fields=("confirmed_by", "confirmed_at"))
    _finish("source.destination_confirmed", source, destination, by=by)


@transaction.atomic
def remove(destination: SourceDestination, *, by: Person) -> None:
    """A redrive to a topic that is no longer allowed pauses within seconds."""
    source, destination = _lock(destination)
    permissions.require_source_keeper(by, source.owner)
    destination.delete()
    _finish("source.destination_removed", source, destination, by=by)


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


def list_unrouted(source: DeadLetterSource) -> list[UnroutedOrigin]:
    """Return the most frequent origins without a destination, among the latest MAX_EXAMINED open messages."""
    latest = source.letters.of_state(DeadLetter.State.OPEN).order_by("-died_at", "-pk").values("pk")[:MAX_EXAMINED]
    letters = DeadLetter.objects.filter(pk__in=latest, origin_conflict__gt="")
    rows = letters.values_list("origin", "consumer").annotate(count=Count("pk"))
    return [UnroutedOrigin(*row) for row in rows.order_by("-count", "origin", "consumer")[:MAX_ORIGINS]]


def _validate(source: DeadLetterSource, topic: str, topic_kind: str, origin: str, consumer: str) -> dict[str, str]:
    validator = Validator()
    topic = validator.clean_line("topic", topic, max_length=300)
    topic_kind = sources.validate_topic_kind(validator, topic_kind, source.broker)
    origin = validator.clean_line("origin", origin, max_length=300, required=False) or topic
    consumer = validator.clean_line("consumer", consumer, max_length=300, required=False)
    others = list(source.destinations.all())
    kinds = {other.topic: other.topic_kind for other in others} | {source.topic: source.topic_kind}
    if topic == source.place:
        validator.add_error("topic", "is the dead-letter queue itself", "Enter what the consumer reads.")
    elif topic and kinds.get(topic, topic_kind) != topic_kind:
        validator.add_error(
            "topic_kind", f"differs from what {topic} has elsewhere in this source", "Use the same kind."
        )
    if any((other.origin, other.consumer) == (origin, consumer) for other in others):
        validator.add_error("origin", "has a destination already", "Remove that one first, or name a consumer group.")
    if len(others) >= MAX_DESTINATIONS:
        validator.add_error("topic", f"would be one more than {MAX_DESTINATIONS} destinations", "Remove one first.")
    validator.raise_if_invalid()
    return {"origin": origin, "consumer": consumer, "topic": topic, "topic_kind": topic_kind}


def _is_designed(source: DeadLetterSource, name: str) -> bool:
    topic = find_designed_topic(source.integration, name) if source.integration else None
    return topic is not None and to_broker_slug(topic.broker) in ("", source.broker.slug)


def _lock(destination: SourceDestination) -> tuple[DeadLetterSource, SourceDestination]:
    source = sources.lock_source(destination.source)
    current = source.destinations.filter(pk=destination.pk).first()
    if current is None:
        raise Conflict("This destination was removed.", "Reload the page.")
    return source, current


def _finish(kind: str, source: DeadLetterSource, destination: SourceDestination, *, by: Person) -> None:
    DeadLetterSource.objects.filter(pk=source.pk).update(readers_at=None)
    if destination.is_allowed:
        refreshing.compare_origins_again(source)
    sources.record_event(kind, source, to_entry(destination) | {"is_designed": destination.is_designed}, by=by)
