"""Defines the sources of dead letters of an integration, and how they are read. By default, messages are counted."""

from collections.abc import Iterable, Mapping
from typing import Any

from django.db import transaction
from django.utils import timezone

from registry import permissions, sealing
from registry.dead_letters.designs import broker_slug, designed_topic
from registry.dead_letters.hiding import hide_from_now_on
from registry.dead_letters.masking import Mask
from registry.dead_letters.parsing import ID
from registry.dead_letters.reading_modes import modes, risk
from registry.models import Broker, DeadLetterSource, Integration, Person
from registry.services import locks
from registry.services.audit import events
from registry.services.text import Validator

Mode = DeadLetterSource.Mode
Policy = DeadLetterSource.UnknownPolicy
Partitioner = DeadLetterSource.Partitioner
PLACE_KINDS = {Broker.Kind.RABBITMQ: ("quorum", "classic", "stream")}
TOPIC_KINDS = {Broker.Kind.RABBITMQ: ("quorum", "classic", "stream", "exchange")}
"""The kinds of place for brokers that have several. For Redis, the kind is the name of the field with the body."""
MAX_FIELDS = 50
MAX_DAYS = 3_650


@transaction.atomic
def define(
    integration: Integration,
    broker: Broker,
    *,
    topic: str,
    place: str,
    topic_kind: str = "",
    place_kind: str = "",
    masked: Iterable[str] = (),
    searchable: Iterable[str] = (),
    retention_days: int = 30,
    max_redrives: int = 3,
    unknown_policy: str = "",
    returns_within_seconds: int = 600,
    origin_aliases: Iterable[str] = (),
    partitioner: str = Partitioner.ORIGINAL,
    by: Person,
) -> DeadLetterSource:
    """Define a source for one topic of the approved design. It is only counted until its owner agrees to more."""
    held = locks.lock_integration(integration.pk)
    permissions.require_source_keeper(by, held)
    reading = Validator()
    named = _place(reading, held, broker, topic=topic, topic_kind=topic_kind, place=place, place_kind=place_kind)
    fields = named | _fields(
        reading,
        masked=masked,
        searchable=searchable,
        retention_days=retention_days,
        max_redrives=max_redrives,
        unknown_policy=unknown_policy,
        returns_within_seconds=returns_within_seconds,
    )
    fields |= _read_routing(reading, origin_aliases, partitioner)
    reading.done()
    made = DeadLetterSource.objects.create(
        integration=held, broker=broker, sealed_key=sealing.new_key(), created_at=timezone.now(), **fields
    )
    _tell("source.defined", made, {"broker": broker.slug, **fields}, by=by)
    return made


@transaction.atomic
def change(
    source: DeadLetterSource,
    *,
    masked: Iterable[str],
    searchable: Iterable[str],
    retention_days: int,
    max_redrives: int,
    unknown_policy: str,
    returns_within_seconds: int,
    origin_aliases: Iterable[str] | None = None,
    partitioner: str = "",
    is_active: bool = True,
    by: Person,
) -> DeadLetterSource:
    """Change how messages are stored and redriven. The place itself can't be changed: define another source instead."""
    held = _held(source)
    permissions.require_source_keeper(by, held.integration)
    reading = Validator()
    fields = _fields(
        reading,
        masked=masked,
        searchable=searchable,
        retention_days=retention_days,
        max_redrives=max_redrives,
        unknown_policy=unknown_policy,
        returns_within_seconds=returns_within_seconds,
    ) | {"is_active": is_active}
    aliases = held.origin_aliases if origin_aliases is None else origin_aliases
    fields |= _read_routing(reading, aliases, partitioner or held.partitioner)
    reading.done()
    before = {name: getattr(held, name) for name in fields}
    if before != fields:
        _write(held, fields)
        hide_from_now_on(held, before)
        _tell("source.changed", held, {"before": before, "after": fields}, by=by)
    return held


@transaction.atomic
def change_mode(source: DeadLetterSource, mode: str, *, agreed: bool = False, by: Person) -> DeadLetterSource:
    """Change how the source is read. `agreed` confirms that the user accepts the side effects described by `risk`."""
    held = _held(source)
    permissions.require_source_keeper(by, held.integration)
    reading = Validator()
    if mode not in modes(held):
        broker = held.broker.get_kind_display()
        reading.add_error("mode", f"is not possible at {broker}", f"Choose {' or '.join(modes(held))}.")
    elif mode != Mode.COUNTS and not agreed:
        reading.add_error("agreed", "is missing", f"Confirm this: {risk(held, mode)}")
    reading.done()
    if mode == held.mode:
        return held
    before, now = held.mode, timezone.now()
    consent = {"consented_by": by, "consented_at": now} if mode != Mode.COUNTS else {}
    # The new fence prevents a worker that still reads in the old mode from storing messages.
    _write(held, {"mode": mode, "fence": held.fence + 1, "lease_until": None, **consent})
    _tell("source.mode_changed", held, {"before": before, "after": mode, "risk": risk(held, mode)}, by=by)
    return held


@transaction.atomic
def change_with_mode(
    source: DeadLetterSource, mode: str, *, agreed: bool = False, by: Person, **kept: Any
) -> DeadLetterSource:
    """Change the storage settings and the reading mode together, so that no message is collected before its values are
    hidden.
    """
    change(source, **kept, by=by)
    return change_mode(source, mode, agreed=agreed, by=by)


def begin_anew(held: DeadLetterSource) -> None:
    """Read the current log from its beginning, as a different one than before. `held` must be locked."""
    now = timezone.now()
    before = held.cursor
    _write(held, {"cursor": "", "generation": held.generation + 1, "made_anew_at": now})
    _tell("source.made_anew", held, {"cursor": before, "generation": held.generation}, by=None)


def searched_by(source: DeadLetterSource) -> list[str]:
    """Return the fields and headers by which messages can be searched, without hidden ones."""
    mask = Mask(source.masked)
    return [each for each in source.searchable if not mask.covers(each)]


def _place(
    reading: Validator,
    integration: Integration,
    broker: Broker,
    *,
    topic: str,
    topic_kind: str,
    place: str,
    place_kind: str,
) -> dict[str, Any]:
    """Validate topic and place against the approved design, because messages are only redriven to the topic."""
    fields = {
        "topic": reading.line("topic", topic, max_length=300),
        "place": reading.line("place", place, max_length=300),
        "topic_kind": _kind(reading, "topic_kind", topic_kind, broker, TOPIC_KINDS),
        "place_kind": _kind(reading, "place_kind", place_kind, broker, PLACE_KINDS),
    }
    designed = designed_topic(integration, fields["topic"])
    if fields["topic"] and designed is None:
        reading.add_error(
            "topic", "is not a topic of the approved design", "Choose one of its topics, or have the design approved."
        )
    elif designed and designed.broker and broker_slug(designed.broker) != broker.slug:
        reading.add_error("broker", f"is not {designed.broker}, where the design has this topic", "Choose that broker.")
    if fields["place"] and fields["place"] == fields["topic"]:
        reading.add_error(
            "place", "is the source topic itself", "Enter the queue or stream that receives failed messages."
        )
    other = DeadLetterSource.objects.filter(broker=broker, place=fields["place"]).select_related("integration").first()
    if other:
        reading.add_error(
            "place",
            f"is read for {other.integration.name} already",
            "Each queue or stream can only be added as a source once.",
        )
    return fields


def _kind(
    reading: Validator, path: str, value: str, broker: Broker, known: Mapping[Broker.Kind, tuple[str, ...]]
) -> str:
    kind = reading.line(path, value, max_length=20, required=False)
    allowed = known.get(Broker.Kind(broker.kind), ())
    if allowed and kind not in allowed:
        reading.add_error(path, "is missing", f"Choose one of {', '.join(allowed)}.")
    elif kind and not allowed and broker.kind != Broker.Kind.REDIS_STREAMS:
        reading.add_error(path, f"is not supported by {broker.get_kind_display()}", "Leave it empty.")
    return kind


def _fields(
    reading: Validator,
    *,
    masked: Iterable[str],
    searchable: Iterable[str],
    retention_days: int,
    max_redrives: int,
    unknown_policy: str,
    returns_within_seconds: int,
) -> dict[str, Any]:
    hidden, shown = _names(reading, "masked", masked), _names(reading, "searchable", searchable)
    if both := [each for each in shown if Mask(hidden).covers(each)]:
        reading.add_error(
            "searchable",
            f"names {both[0]}, which is masked",
            "Searchable values are stored unencrypted. Remove it from one of the lists.",
        )
    if ids := [each for each in hidden if any(map(Mask([each]).hides_header, ID))]:
        reading.add_error(
            "masked", f"names {ids[0]}, which is the id", "The id identifies the message, so it can't be hidden."
        )
    if unknown_policy and unknown_policy not in Policy.values:
        reading.add_error(
            "unknown_policy",
            "is not known",
            f"Choose {' or '.join(Policy.values)}, or leave it empty to use the design's.",
        )
    _within(reading, "retention_days", retention_days, 1, MAX_DAYS)
    _within(reading, "max_redrives", max_redrives, 1, 100)
    _within(reading, "returns_within_seconds", returns_within_seconds, 1, 7 * 86_400)
    return {
        "masked": hidden,
        "searchable": shown,
        "retention_days": retention_days,
        "max_redrives": max_redrives,
        "unknown_policy": unknown_policy,
        "returns_within_seconds": returns_within_seconds,
    }


def _read_routing(reading: Validator, origin_aliases: Iterable[str], partitioner: str) -> dict[str, Any]:
    if partitioner not in Partitioner.values:
        reading.add_error("partitioner", "is not known", f"Choose {' or '.join(Partitioner.values)}.")
    return {"origin_aliases": _names(reading, "origin_aliases", origin_aliases), "partitioner": str(partitioner)}


def _names(reading: Validator, path: str, values: Iterable[str]) -> list[str]:
    names = list(dict.fromkeys(each.strip() for each in values if each.strip()))
    if len(names) > MAX_FIELDS:
        reading.add_error(path, f"are more than {MAX_FIELDS}", "Name fewer.")
    return [reading.line(path, each) for each in names[:MAX_FIELDS]]


def _within(reading: Validator, path: str, value: int, minimum: int, maximum: int) -> None:
    if not minimum <= value <= maximum:
        reading.add_error(path, "is out of range", f"Write a number from {minimum:,} to {maximum:,}.")


def _held(source: DeadLetterSource) -> DeadLetterSource:
    """Return the source, locked after its integration."""
    owner = locks.lock_integration(source.integration_id)
    found = DeadLetterSource.objects.select_for_update(no_key=True, of=("self",)).select_related("broker__environment")
    held = found.get(pk=source.pk)
    held.integration = owner
    return held


def _write(held: DeadLetterSource, fields: dict[str, Any]) -> None:
    for name, value in fields.items():
        setattr(held, name, value)
    held.save(update_fields=list(fields))


def _tell(kind: str, source: DeadLetterSource, data: dict[str, Any], *, by: Person | None) -> None:
    subject = f"integration/{source.integration.slug}/{source.broker.environment.slug}/source/{source.pk}"
    events.record(kind, by=by, integration=source.integration, subject=subject, data={"place": source.place, **data})
