"""Compares what fails now with what was announced. Without anything to announce, the number of queries is fixed."""

import logging
from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.audit import events
from registry.models import Disruption, DisruptionWatch, Person, sql
from registry.monitoring.disruptions import (
    calls,
    checks,
    consumers,
    credentials,
    files,
    messages,
    owners,
    planned_work,
    queues,
)
from registry.monitoring.disruptions.messages import Message
from registry.monitoring.disruptions.symptoms import Kind, State
from registry.monitoring.disruptions.tracking import TrackedDisruption
from registry.notifications.notices import notify
from registry.telemetry.current import WINDOW_S

logger = logging.getLogger(__name__)
KINDS = (calls.KIND, checks.KIND, credentials.KIND, queues.KIND, files.KIND, consumers.KIND)
LOCK = "SELECT pg_try_advisory_xact_lock(hashtext('announce disruptions')) AS is_locked"


@transaction.atomic
def announce() -> None:
    """Tell owners what has begun to fail or has recovered. Safe to run twice, and at the same time."""
    if not sql.select(LOCK)[0].is_locked:
        return
    now = timezone.now()
    disruptions, read_kinds = [], []
    for kind in KINDS:
        try:
            with transaction.atomic():
                disruptions += _load_disruptions(kind, now)
            read_kinds.append(kind.name)
        except Exception:
            logger.exception("The disruptions of %s couldn't be read", kind.name)
    for disruption in disruptions:
        disruption.advance(now)
    readers_by_message = _address_messages(_group_into_outages(disruptions, now), now)
    _store([disruption.row for disruption in disruptions if not disruption.is_over(now)], read_kinds)
    _record_events(disruptions)
    for message, readers in readers_by_message.items():
        notify(readers, message.kind, message.title, message.text, message.page, about=message.about)


def _load_disruptions(kind: Kind, now: datetime) -> list[TrackedDisruption]:
    watch, is_first_look = DisruptionWatch.objects.get_or_create(kind=kind.name, defaults={"looked_at": now})
    rows = {row.key: row for row in Disruption.objects.filter(kind=kind.name)}
    may_have_missed_failures = watch.looked_at < now - timedelta(seconds=WINDOW_S)
    disruptions = []
    for symptom in sorted(kind.read(rows.keys(), watch), key=lambda symptom: symptom.name):
        row = rows.get(symptom.key)
        if row is None:
            group = symptom.stored_group
            row = Disruption(
                kind=kind.name, key=symptom.key, group=group, outage_started_at=now, is_backlog=is_first_look
            )
        disruption = TrackedDisruption(kind, symptom, row)
        if may_have_missed_failures:
            disruption.resume(now)
        disruptions.append(disruption)
    watch.looked_at = now
    watch.save()
    return disruptions


def _group_into_outages(disruptions: list[TrackedDisruption], now: datetime) -> list[list[TrackedDisruption]]:
    """Return the disruptions that share a notice: those of one group whose outage has the same start."""
    lasting = [disruption.row for disruption in disruptions if disruption.row.pk and disruption.can_be_joined(now)]
    starts = {row.group: row.outage_started_at for row in lasting}
    outages = defaultdict(list)
    for disruption in disruptions:
        row = disruption.row
        # A new failure can have another cause than the last one.
        if disruption.is_news and (not row.notified_ids or row.group != disruption.symptom.stored_group):
            row.group = disruption.symptom.stored_group
            row.outage_started_at = starts.get(row.group, now)
        outages[row.group, row.outage_started_at].append(disruption)
    return list(outages.values())


def _address_messages(outages: list[list[TrackedDisruption]], now: datetime) -> dict[Message, list[Person]]:
    """Return the notices to send, each with its readers. This also updates `notified_ids` in the rows."""
    eventful, disruptions = [], []
    for outage in outages:
        if any(disruption.is_news for disruption in outage) or _find_relieved_ids(outage, now):
            eventful.append(outage)
            disruptions += outage
    if not eventful:
        return {}
    for disruption, people in zip(
        disruptions, owners.list_owners([disruption.symptom for disruption in disruptions]), strict=True
    ):
        disruption.owners = people
    planned_work.add_explanations([disruption for disruption in disruptions if disruption.is_news])
    readers_by_message = defaultdict(list)
    for outage in eventful:
        for reader, message in (*_tell_failures(outage), *_tell_recoveries(outage, now)):
            readers_by_message[message].append(reader)
    return readers_by_message


def _tell_failures(outage: list[TrackedDisruption]) -> Iterator[tuple[Person, Message]]:
    informed_ids = set().union(*(disruption.row.notified_ids for disruption in outage))
    news_by_reader = defaultdict(list)
    for disruption in outage:
        if disruption.is_news:
            disruption.row.notified_ids = sorted(owner.pk for owner in disruption.owners)
            for owner in disruption.owners:
                news_by_reader[owner].append(disruption)
    for reader, news in news_by_reader.items():
        if reader.pk not in informed_ids:
            yield reader, messages.describe_failure(news, reader)


def _find_relieved_ids(outage: list[TrackedDisruption], now: datetime) -> set[int]:
    """Return the people whose part of the outage is over."""
    recovered_ids, waiting_ids = set(), set()
    for disruption in outage:
        if disruption.row.has_recovered:
            recovered_ids.update(disruption.row.notified_ids)
        elif disruption.is_awaited(now):
            waiting_ids.update(disruption.row.notified_ids)
    return recovered_ids - waiting_ids


def _tell_recoveries(outage: list[TrackedDisruption], now: datetime) -> Iterator[tuple[Person, Message]]:
    relieved_ids = _find_relieved_ids(outage, now)
    disruptions_by_reader = defaultdict(list)
    for disruption in outage:
        for owner in disruption.owners:
            if owner.pk in relieved_ids and owner.pk in disruption.row.notified_ids:
                disruptions_by_reader[owner].append(disruption)
        disruption.row.notified_ids = [key for key in disruption.row.notified_ids if key not in relieved_ids]
    for reader, disruptions in disruptions_by_reader.items():
        if message := messages.describe_recovery(disruptions, reader):
            yield reader, message


def _store(rows: list[Disruption], read_kinds: list[str]) -> None:
    # During an upgrade, a newer worker may know further kinds.
    own_rows = Disruption.objects.filter(kind__in=read_kinds)
    own_rows.exclude(pk__in=[row.pk for row in rows if row.pk]).delete()
    times = ("outage_started_at", "failed_at", "calm_since")
    changing_fields = ("group", *times, "has_recovered", "is_backlog", "notified_ids")
    Disruption.objects.bulk_create(rows, update_conflicts=True, unique_fields=("id",), update_fields=changing_fields)


def _record_events(disruptions: list[TrackedDisruption]) -> None:
    for disruption in sorted(disruptions, key=lambda disruption: disruption.symptom.event_subject):
        if not disruption.event_kind or not disruption.kind.records_events or disruption.row.is_backlog:
            continue
        symptom = disruption.symptom
        summary = f"{symptom.name}: {symptom.problem}" if symptom.state is State.FAILING else symptom.name
        details = {"environment": symptom.environment.slug, **symptom.event_data, "summary": summary}
        events.record(
            disruption.event_kind.name,
            by=None,
            integration=symptom.integration,
            subject=symptom.event_subject,
            data=details,
        )
