"""Defines the sources of dead letters of an integration or a team, and how they are read."""

from collections.abc import Iterable
from typing import Any

from django.db import transaction
from django.db.models import QuerySet
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.dead_letters import causes
from registry.dead_letters.brokers import BROKERS
from registry.dead_letters.collection import refreshing, rereading
from registry.dead_letters.collection.message_ids import EVENT_ID_HEADERS
from registry.dead_letters.collection.reading_modes import describe_risk, list_modes
from registry.dead_letters.content.masking import Mask
from registry.dead_letters.content.remasking import hide_newly_masked
from registry.dead_letters.designs import (
    DesignedTopic,
    find_designed_topic,
    list_designed_masks,
    list_naming_topics,
    to_broker_slug,
)
from registry.design.record.findings import Problem
from registry.models import Broker, DeadLetterSource, IndexedParty, Integration, Person, RedriveJob, Team, locks
from registry.models.dead_letters.sources import CONVENTIONS, DEFAULT_RETENTION_DAYS
from registry.support import sealing
from registry.support.errors import Conflict, Invalid, NotAllowed
from registry.support.validation import Validator
from registry.withholding import guards

ROUTING_SETTINGS = ("origin_aliases", "partitioner")
Mode = DeadLetterSource.Mode
Policy = DeadLetterSource.UnknownPolicy
Partitioner = DeadLetterSource.Partitioner
MAX_FIELDS = 50
MAX_DAYS = 3_650


@transaction.atomic
def define(
    owner: Integration | Team,
    broker: Broker,
    *,
    topic: str = "",
    place: str,
    topic_kind: str = "",
    place_kind: str = "",
    masked: Iterable[str] = (),
    searchable: Iterable[str] = (),
    retention_days: int = DEFAULT_RETENTION_DAYS,
    max_redrives: int = 3,
    unknown_policy: str = "",
    returns_within_seconds: int = 600,
    origin_aliases: Iterable[str] = (),
    partitioner: str = Partitioner.ORIGINAL,
    by: Person,
    **conventions: Any,
) -> DeadLetterSource:
    """Define a source for one topic of the approved design, or for a team. It is only counted until its owner agrees
    to more.

    If a team reads the place already, its source moves to the design, and keeps its messages and settings.
    """
    validator = Validator(verbatim=True)
    if isinstance(owner, Team):
        integration, team = None, locks.lock_team(owner.pk)
        permissions.require_source_adder(by, team)
    else:
        integration, team = locks.lock_integration(owner.pk), None
        # People on call may add any queue. A design that names the queue has already agreed to own it.
        is_named = DesignedTopic(integration, topic) in list_naming_topics(broker, place)
        if not (is_named and permissions.may_add_any_source(by)):
            permissions.require_source_keeper(by, integration)
    topic_fields = _validate_topic(validator, integration, broker, topic, topic_kind)
    fields = topic_fields | _validate_place(validator, broker, topic_fields["topic"], place, place_kind)
    other = DeadLetterSource.objects.filter(broker=broker, place=fields["place"]).with_related().first()
    if other and not (integration and other.team and permissions.may_manage_sources(by, other.team)):
        fix = "Each queue or stream can only be added as a source once."
        if integration and other.team:
            fix = "Ask an administrator or one of that team's leads to add it here."
        validator.add_error("place", f"is read for {other.owner.name} already", fix)
    fields |= _validate_settings(
        validator,
        masked=masked,
        searchable=searchable,
        retention_days=retention_days,
        max_redrives=max_redrives,
        unknown_policy=unknown_policy,
        returns_within_seconds=returns_within_seconds,
    )
    fields |= _validate_routing(validator, origin_aliases, partitioner)
    fields |= _validate_conventions(validator, conventions, fields["masked"])
    validator.raise_if_invalid()
    if other and integration:
        return _move_to_design(other, integration, topic_fields, fields["masked"], by=by)
    guards.refuse_typed(fields)
    source = DeadLetterSource.objects.create(
        integration=integration,
        team=team,
        broker=broker,
        sealed_key=sealing.generate_key(),
        created_at=timezone.now(),
        **fields,
    )
    if any(fields.get(name) for name in CONVENTIONS):
        _require_reader(source, "set its header mapping", by=by)
    record_event("source.defined", source, {"broker": broker.slug, **fields}, by=by)
    return source


@transaction.atomic
def define_and_copy(owner: Integration | Team, broker: Broker, *, by: Person, **settings: Any) -> DeadLetterSource:
    """Define a new source, and copy its messages if the broker allows that without side effects."""
    require_new_place(broker, settings["place"])
    source = define(owner, broker, **settings, by=by)
    if Mode.CURSOR in list_modes(source):
        _set_mode(source, Mode.CURSOR, by=by)
    return source


def require_new_place(broker: Broker, place: str) -> None:
    """Refuse a place that has a source. Only a request that names the design may move a team's source there."""
    if other := broker.sources.filter(place=place).with_related().first():
        fix = "Each queue or stream can only be added as a source once."
        raise Invalid([Problem("place", f"is read for {other.owner.name} already", fix)])


@transaction.atomic
def link(source: DeadLetterSource, topic: DesignedTopic, *, topic_kind: str = "", by: Person) -> DeadLetterSource:
    """Move a team's source to a design that names it. The team decides, because that changes who may read."""
    permissions.require_source_keeper(by, source.owner)
    integration = locks.lock_integration(topic.integration.pk)
    if topic not in list_naming_topics(source.broker, source.place):
        raise Conflict(f"{integration.name} no longer names {source.place}.", "Reload the page.")
    validator = Validator(verbatim=True)
    topic_fields = _validate_topic(validator, integration, source.broker, topic.name, topic_kind)
    validator.raise_if_invalid()
    return _move_to_design(source, integration, topic_fields, [], by=by)


def _move_to_design(
    source: DeadLetterSource, integration: Integration, topic_fields: dict[str, str], masked: list[str], *, by: Person
) -> DeadLetterSource:
    locked_source = lock_source(source)
    team = locked_source.team
    if team is None:
        raise Conflict(f"{source.place} was just added to another design.", "Reload the page.")
    if locked_source.redrives.under_way().exclude(state=RedriveJob.State.DRAFT).exists():
        raise Conflict(f"A redrive from {source.place} is under way.", "Wait until it ends, or cancel it.")
    _write(locked_source, {"integration": integration, "team": None, **topic_fields})
    new_masks = [*masked, *list_designed_masks(locked_source)]
    before = {name: getattr(locked_source, name) for name in ("masked", "searchable")}
    _write(locked_source, {"masked": list(dict.fromkeys([*locked_source.masked, *new_masks]))})
    hide_newly_masked(locked_source, before)
    refreshing.reread(locked_source)
    event_data = {"broker": locked_source.broker.slug, "from_team": team.slug, "masked": locked_source.masked}
    record_event("source.defined", locked_source, event_data | topic_fields, by=by)
    return locked_source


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
    **conventions: Any,
) -> DeadLetterSource:
    """Change how messages are stored and redriven. The place itself can't be changed: define another source instead."""
    locked_source = lock_source(source)
    permissions.require_source_keeper(by, locked_source.owner)
    validator = Validator(verbatim=True)
    personal_fields = list_designed_masks(locked_source)
    fields = _validate_settings(
        validator,
        masked=[name for name in masked if name not in personal_fields],
        searchable=searchable,
        retention_days=retention_days,
        max_redrives=max_redrives,
        unknown_policy=unknown_policy,
        returns_within_seconds=returns_within_seconds,
    )
    fields["is_active"] = is_active
    fields["masked"] = list(dict.fromkeys([*fields["masked"], *personal_fields]))
    if set(fields["masked"]) == set(locked_source.masked):
        fields["masked"] = locked_source.masked
    aliases = locked_source.origin_aliases if origin_aliases is None else origin_aliases
    fields |= _validate_routing(validator, aliases, partitioner or locked_source.partitioner)
    fields |= _validate_conventions(validator, conventions, fields["masked"])
    validator.raise_if_invalid()
    _require_reader_to_show_more(locked_source, fields, by=by)
    before = {name: getattr(locked_source, name) for name in fields}
    guards.refuse_typed(fields, before)
    if before != fields:
        _write(locked_source, fields)
        if any(fields[name] != before[name] for name in conventions):
            causes.start_regrouping(locked_source)
            rereading.request(locked_source)
        hide_newly_masked(locked_source, before)
        if any(fields[name] != before[name] for name in ROUTING_SETTINGS):
            refreshing.reread(locked_source)
        record_event("source.changed", locked_source, {"before": before, "after": fields}, by=by)
    return locked_source


@transaction.atomic
def change_conventions(source: DeadLetterSource, *, by: Person, **conventions: Any) -> DeadLetterSource:
    locked_source = lock_source(source)
    names = ("masked", "searchable", "retention_days", "max_redrives", "unknown_policy", "returns_within_seconds")
    settings = {name: getattr(locked_source, name) for name in names}
    changed_source = change(locked_source, **settings, **conventions, is_active=locked_source.is_active, by=by)
    refreshing.refresh_if_few(changed_source)
    return changed_source


@transaction.atomic
def add_masks(source: DeadLetterSource, names: Iterable[str]) -> None:
    """Hide the fields that the design marks as personal."""
    locked_source = lock_source(source)
    before = {name: getattr(locked_source, name) for name in ("masked", "searchable")}
    masked = list(dict.fromkeys([*locked_source.masked, *names]))
    if masked == locked_source.masked:
        return
    _write(locked_source, {"masked": masked})
    hide_newly_masked(locked_source, before)
    event_data = {"before": {"masked": before["masked"]}, "after": {"masked": masked}, "why": "Marked x-pii."}
    record_event("source.changed", locked_source, event_data, by=None)


@transaction.atomic
def change_mode(source: DeadLetterSource, mode: str, *, agreed: bool = False, by: Person) -> DeadLetterSource:
    """Change how the source is read. `agreed` confirms that the user accepts the side effects in `describe_risk`."""
    locked_source = lock_source(source)
    permissions.require_source_keeper(by, locked_source.owner)
    validator = Validator(verbatim=True)
    if mode not in list_modes(locked_source):
        broker = locked_source.broker.get_kind_display()
        validator.add_error("mode", f"is not possible at {broker}", f"Choose {' or '.join(list_modes(locked_source))}.")
    elif mode != Mode.COUNTS and not agreed:
        validator.add_error("agreed", "is missing", f"Confirm this: {describe_risk(locked_source, mode)}")
    validator.raise_if_invalid()
    if mode != locked_source.mode:
        _set_mode(locked_source, mode, by=by)
    return locked_source


def _set_mode(locked_source: DeadLetterSource, mode: str, *, by: Person) -> None:
    before = locked_source.mode
    now = timezone.now()
    consent = {"consented_by": by, "consented_at": now} if mode != Mode.COUNTS else {}
    # The new fence prevents a worker that still reads in the old mode from storing messages.
    _write(locked_source, {"mode": mode, "fence": locked_source.fence + 1, "lease_until": None, **consent})
    record_event(
        "source.mode_changed",
        locked_source,
        {"before": before, "after": mode, "risk": describe_risk(locked_source, mode)},
        by=by,
    )


@transaction.atomic
def change_with_mode(
    source: DeadLetterSource, mode: str, *, agreed: bool = False, by: Person, **storage_settings: Any
) -> DeadLetterSource:
    """Change the storage settings and the reading mode together, so that no message is collected before its values are
    hidden.
    """
    change(source, **storage_settings, by=by)
    return change_mode(source, mode, agreed=agreed, by=by)


def restart_log(source: DeadLetterSource) -> None:
    """Read the current log from its beginning, as a different one than before. `source` must be locked."""
    now = timezone.now()
    before = source.cursor
    _write(source, {"cursor": "", "generation": source.generation + 1, "made_anew_at": now})
    record_event("source.made_anew", source, {"cursor": before, "generation": source.generation}, by=None)


def list_searchable_names(source: DeadLetterSource) -> list[str]:
    """Return the fields and headers by which messages can be searched, without hidden ones."""
    mask = Mask(source.masked)
    return [name for name in source.searchable if not mask.covers(name)]


def _validate_topic(
    validator: Validator, integration: Integration | None, broker: Broker, topic: str, topic_kind: str
) -> dict[str, Any]:
    """Validate the topic against the approved design, because messages are redriven there without a confirmation."""
    if integration is None:
        if topic or topic_kind:
            validator.add_error("topic", "is only for sources of an integration", "Add a destination instead.")
        return {"topic": "", "topic_kind": ""}
    topic = validator.clean_line("topic", topic, max_length=300)
    record_topic = find_designed_topic(integration, topic)
    if topic and record_topic is None:
        validator.add_error(
            "topic", "is not a topic of the approved design", "Choose one of its topics, or have the design approved."
        )
    elif record_topic and record_topic.broker and to_broker_slug(record_topic.broker) != broker.slug:
        validator.add_error(
            "broker", f"is not {record_topic.broker}, where the design has this topic", "Choose that broker."
        )
    return {"topic": topic, "topic_kind": validate_topic_kind(validator, topic_kind, broker)}


def validate_topic_kind(validator: Validator, kind: str, broker: Broker) -> str:
    return _validate_kind(validator, "topic_kind", kind, broker, BROKERS[broker.kind].topic_kinds)


def _validate_place(validator: Validator, broker: Broker, topic: str, place: str, place_kind: str) -> dict[str, Any]:
    place = validator.clean_line("place", place, max_length=300)
    if place and place == topic:
        validator.add_error(
            "place", "is the source topic itself", "Enter the queue or stream that receives failed messages."
        )
    return {
        "place": place,
        "place_kind": _validate_kind(validator, "place_kind", place_kind, broker, BROKERS[broker.kind].place_kinds),
    }


def _validate_kind(validator: Validator, path: str, value: str, broker: Broker, allowed: tuple[str, ...]) -> str:
    kind = validator.clean_line(path, value, max_length=20, required=False)
    if allowed and kind not in allowed:
        validator.add_error(path, "is missing", f"Choose one of {', '.join(allowed)}.")
    elif kind and not allowed and not BROKERS[broker.kind].has_free_kinds:
        validator.add_error(path, f"is not supported by {broker.get_kind_display()}", "Leave it empty.")
    return kind


def _validate_settings(
    validator: Validator,
    *,
    masked: Iterable[str],
    searchable: Iterable[str],
    retention_days: int,
    max_redrives: int,
    unknown_policy: str,
    returns_within_seconds: int,
) -> dict[str, Any]:
    masked_names = _validate_names(validator, "masked", masked)
    searchable_names = _validate_names(validator, "searchable", searchable)
    if overlap := [name for name in searchable_names if Mask(masked_names).covers(name)]:
        validator.add_error(
            "searchable",
            f"names {overlap[0]}, which is masked",
            "Searchable values are stored unencrypted. Remove it from one of the lists.",
        )
    if ids := [name for name in masked_names if any(map(Mask([name]).hides_header, EVENT_ID_HEADERS))]:
        validator.add_error(
            "masked", f"names {ids[0]}, which is the ID", "The ID identifies the message, so it can't be hidden."
        )
    if unknown_policy and unknown_policy not in Policy.values:
        validator.add_error(
            "unknown_policy",
            "is not known",
            f"Choose {' or '.join(Policy.values)}, or leave it empty to use the design's.",
        )
    _check_range(validator, "retention_days", retention_days, 1, MAX_DAYS)
    _check_range(validator, "max_redrives", max_redrives, 1, 100)
    _check_range(validator, "returns_within_seconds", returns_within_seconds, 1, 7 * 86_400)
    return {
        "masked": masked_names,
        "searchable": searchable_names,
        "retention_days": retention_days,
        "max_redrives": max_redrives,
        "unknown_policy": unknown_policy,
        "returns_within_seconds": returns_within_seconds,
    }


def _validate_routing(validator: Validator, origin_aliases: Iterable[str], partitioner: str) -> dict[str, Any]:
    if partitioner not in Partitioner.values:
        validator.add_error("partitioner", "is not known", f"Choose {' or '.join(Partitioner.values)}.")
    return {
        "origin_aliases": _validate_names(validator, "origin_aliases", origin_aliases),
        "partitioner": str(partitioner),
    }


def _validate_conventions(validator: Validator, conventions: dict[str, Any], masked: list[str]) -> dict[str, Any]:
    """A convention that isn't named stays as it is."""
    paths = [path for path in CONVENTIONS if path in conventions]
    fields: dict[str, Any] = {path: validator.clean_line(path, conventions[path], required=False) for path in paths}
    if fields.get("id_header") and Mask(masked).covers(fields["id_header"]):
        validator.add_error("id_header", "is masked", "The ID identifies the message, so it can't be hidden.")
    if "is_original_base64" in conventions:
        fields["is_original_base64"] = bool(conventions["is_original_base64"])
    if "removed_headers" in conventions:
        fields["removed_headers"] = _validate_names(validator, "removed_headers", conventions["removed_headers"])
    return fields


def _require_reader_to_show_more(source: DeadLetterSource, fields: dict[str, Any], *, by: Person) -> None:
    """Require the right to read messages for a change that could expose their content.

    A mapped error class is shown without that right, and the sizes of causes tell how often a mapped value occurs.
    """
    paths = {name: fields.get(name, getattr(source, name)) for name in CONVENTIONS}
    if any(path not in ("", getattr(source, name)) for name, path in paths.items()):
        _require_reader(source, "set its header mapping", by=by)
    if any(paths.values()) and set(source.masked) - set(fields["masked"]):
        _require_reader(source, "remove a mask while it has a header mapping", by=by)


def _require_reader(source: DeadLetterSource, action: str, *, by: Person) -> None:
    if not permissions.may_read_messages(by, source.pk):
        raise NotAllowed(
            f"Only people who can read this source's messages can {action}.",
            "Ask a lead of one of its teams.",
        )


def _validate_names(validator: Validator, path: str, values: Iterable[str]) -> list[str]:
    names = list(dict.fromkeys(name.strip() for name in values if name.strip()))
    if len(names) > MAX_FIELDS:
        validator.add_error(path, f"are more than {MAX_FIELDS}", "Name fewer.")
    return [validator.clean_line(path, name) for name in names[:MAX_FIELDS]]


def _check_range(validator: Validator, path: str, value: int, minimum: int, maximum: int) -> None:
    if not minimum <= value <= maximum:
        validator.add_error(path, "is out of range", f"Write a number from {minimum:,} to {maximum:,}.")


def lock_source(source: DeadLetterSource) -> DeadLetterSource:
    """Lock the source's owner and then the source. Keeping to this order avoids deadlocks."""
    locks.lock_owner(source)
    rows = DeadLetterSource.objects.select_for_update(no_key=True, of=("self",)).select_related("broker__environment")
    locked_source = rows.get(pk=source.pk)
    if locked_source.integration_id == source.integration_id:
        locked_source.integration = source.integration
    return locked_source


def _write(source: DeadLetterSource, fields: dict[str, Any]) -> None:
    for name, value in fields.items():
        setattr(source, name, value)
    source.save(update_fields=list(fields))


def record_event(kind: str, source: DeadLetterSource, data: dict[str, Any], *, by: Person | None) -> None:
    subject = f"{source.owner_subject}/{source.broker.environment.slug}/source/{source.pk}"
    events.record(kind, by=by, integration=source.integration, subject=subject, data={"place": source.place, **data})


def select_leads(source: DeadLetterSource) -> QuerySet[Person]:
    """Select the leads who may change a source."""
    if source.integration:
        slugs = IndexedParty.objects.filter(revision=source.integration.in_force_id).values("team_slug")
        leads = Person.objects.filter(memberships__is_lead=True, memberships__team__slug__in=slugs)
    else:
        leads = Person.objects.filter(memberships__is_lead=True, memberships__team=source.team)
    return leads.filter(is_active=True, is_external=False).distinct()
