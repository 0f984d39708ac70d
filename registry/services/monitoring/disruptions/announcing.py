"""Compares what fails now with what was announced. Without anything to announce, the number of queries is fixed."""

import logging
from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta

from django.db import transaction
from django.utils import timezone

from registry.models import Disruption, DisruptionWatch, Person, sql
from registry.services.audit import events
from registry.services.monitoring.disruptions import (
    calls,
    checks,
    credentials,
    files,
    messages,
    owners,
    planned_work,
    queues,
)
from registry.services.monitoring.disruptions.courses import Course
from registry.services.monitoring.disruptions.messages import Message
from registry.services.monitoring.disruptions.signs import Kind, State
from registry.services.notifications.notices import notify
from registry.telemetry.current import WINDOW_S

logger = logging.getLogger(__name__)
KINDS = (calls.KIND, checks.KIND, credentials.KIND, queues.KIND, files.KIND)
LOCK = "SELECT pg_try_advisory_xact_lock(hashtext('announce disruptions')) AS is_locked"


@transaction.atomic
def announce() -> None:
    """Safe to run twice, and at the same time."""
    if not sql.select(LOCK)[0].is_locked:
        return
    now = timezone.now()
    courses, read_kinds = [], []
    for kind in KINDS:
        try:
            with transaction.atomic():
                courses += _load_courses(kind, now)
            read_kinds.append(kind.name)
        except Exception:
            logger.exception("The disruptions of %s couldn't be read", kind.name)
    for course in courses:
        course.advance(now)
    readers_by_message = _address_messages(_group_into_outages(courses, now), now)
    _store([course.row for course in courses if not course.is_over(now)], read_kinds)
    _record_events(courses)
    for message, readers in readers_by_message.items():
        notify(readers, message.kind, message.title, message.text, message.page)


def _load_courses(kind: Kind, now: datetime) -> list[Course]:
    watch, is_first_look = DisruptionWatch.objects.get_or_create(kind=kind.name, defaults={"looked_at": now})
    rows = {row.key: row for row in Disruption.objects.filter(kind=kind.name)}
    may_have_missed_failures = watch.looked_at < now - timedelta(seconds=WINDOW_S)
    courses = []
    for sign in sorted(kind.read(rows.keys(), watch), key=lambda sign: sign.name):
        row = rows.get(sign.key)
        if row is None:
            group = sign.stored_group
            row = Disruption(kind=kind.name, key=sign.key, group=group, outage_started_at=now, is_backlog=is_first_look)
        if may_have_missed_failures:
            row.calm_since = None
        courses.append(Course(kind, sign, row))
    watch.looked_at = now
    watch.save()
    return courses


def _group_into_outages(courses: list[Course], now: datetime) -> list[list[Course]]:
    lasting = [course.row for course in courses if course.row.pk and course.can_be_joined(now)]
    starts = {row.group: row.outage_started_at for row in lasting}
    outages = defaultdict(list)
    for course in courses:
        row = course.row
        # A new failure can have another cause than the last one.
        if course.is_news and (not row.notified_ids or row.group != course.sign.stored_group):
            row.group = course.sign.stored_group
            row.outage_started_at = starts.get(row.group, now)
        outages[row.group, row.outage_started_at].append(course)
    return list(outages.values())


def _address_messages(outages: list[list[Course]], now: datetime) -> dict[Message, list[Person]]:
    eventful, courses = [], []
    for outage in outages:
        if any(course.is_news for course in outage) or _find_relieved_ids(outage, now):
            eventful.append(outage)
            courses += outage
    if not eventful:
        return {}
    for course, people in zip(courses, owners.list_owners([course.sign for course in courses]), strict=True):
        course.owners = people
    planned_work.add_explanations([course for course in courses if course.is_news])
    readers_by_message = defaultdict(list)
    for outage in eventful:
        for reader, message in (*_tell_failures(outage), *_tell_recoveries(outage, now)):
            readers_by_message[message].append(reader)
    return readers_by_message


def _tell_failures(outage: list[Course]) -> Iterator[tuple[Person, Message]]:
    informed_ids = set().union(*(course.row.notified_ids for course in outage))
    news_by_reader = defaultdict(list)
    for course in outage:
        if course.is_news:
            course.row.notified_ids = sorted(owner.pk for owner in course.owners)
            for owner in course.owners:
                news_by_reader[owner].append(course)
    for reader, news in news_by_reader.items():
        if reader.pk not in informed_ids:
            yield reader, messages.describe_failure(news, reader)


def _find_relieved_ids(outage: list[Course], now: datetime) -> set[int]:
    """Return the people whose part of the outage is over."""
    recovered_ids, waiting_ids = set(), set()
    for course in outage:
        if course.row.has_recovered:
            recovered_ids.update(course.row.notified_ids)
        elif not course.is_settled(now):
            waiting_ids.update(course.row.notified_ids)
    return recovered_ids - waiting_ids


def _tell_recoveries(outage: list[Course], now: datetime) -> Iterator[tuple[Person, Message]]:
    relieved_ids = _find_relieved_ids(outage, now)
    courses_by_reader = defaultdict(list)
    for course in outage:
        for owner in course.owners:
            if owner.pk in relieved_ids and owner.pk in course.row.notified_ids:
                courses_by_reader[owner].append(course)
        course.row.notified_ids = [key for key in course.row.notified_ids if key not in relieved_ids]
    for reader, courses in courses_by_reader.items():
        if message := messages.describe_recovery(courses, reader):
            yield reader, message


def _store(rows: list[Disruption], read_kinds: list[str]) -> None:
    # During an upgrade, a newer worker may know further kinds.
    own_rows = Disruption.objects.filter(kind__in=read_kinds)
    own_rows.exclude(pk__in=[row.pk for row in rows if row.pk]).delete()
    times = ("outage_started_at", "failed_at", "calm_since")
    changing_fields = ("group", *times, "has_recovered", "is_backlog", "notified_ids")
    Disruption.objects.bulk_create(rows, update_conflicts=True, unique_fields=("id",), update_fields=changing_fields)


def _record_events(courses: list[Course]) -> None:
    for course in sorted(courses, key=lambda course: course.sign.event_subject):
        if not course.event_kind or not course.kind.records_events or course.row.is_backlog:
            continue
        sign = course.sign
        summary = f"{sign.name}: {sign.problem}" if sign.state is State.FAILING else sign.name
        details = {"environment": sign.environment.slug, **sign.event_data, "summary": summary}
        events.record(
            course.event_kind, by=None, integration=sign.integration, subject=sign.event_subject, data=details
        )
