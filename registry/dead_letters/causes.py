"""Keeps dead letters in the groups of their causes: counts them, merges groups, and regroups stored messages."""

from collections import Counter
from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

from django.db import connection, transaction
from django.db.models.functions import Coalesce
from django.utils import timezone

from registry.access import permissions
from registry.audit import events
from registry.dead_letters.collection import rereading
from registry.dead_letters.subjects import format_subject
from registry.dead_letters.trends import truncate_to_hour
from registry.models import DeadLetter, DeadLetterGroup, DeadLetterSource, GroupHour, Person, RedriveJob, locks
from registry.models.dead_letters.sources import READINGS_KEPT_DAYS
from registry.support.errors import Conflict

ADD_TO_GROUPS = """
UPDATE registry_deadlettergroup AS g SET letters = g.letters + seen.letters,
    open_letters = g.open_letters + seen.open_letters,
    first_at = least(g.first_at, seen.first_at), last_at = greatest(g.last_at, seen.last_at)
FROM unnest(%s::bigint[], %s::bigint[], %s::bigint[], %s::timestamptz[], %s::timestamptz[])
    AS seen(id, letters, open_letters, first_at, last_at)
WHERE g.id = seen.id
"""
ADD_TO_HOURS = """
INSERT INTO registry_grouphour AS h (group_id, hour, letters)
SELECT * FROM unnest(%s::bigint[], %s::timestamptz[], %s::bigint[])
ON CONFLICT (group_id, hour) DO UPDATE SET letters = h.letters + excluded.letters
"""
SUBTRACT_FROM_GROUPS = """
UPDATE registry_deadlettergroup AS g
SET letters = greatest(g.letters - moved.letters, 0), open_letters = greatest(g.open_letters - moved.open_letters, 0)
FROM unnest(%s::bigint[], %s::bigint[], %s::bigint[]) AS moved(id, letters, open_letters) WHERE g.id = moved.id
"""
SUBTRACT_FROM_HOURS = """
UPDATE registry_grouphour AS h SET letters = greatest(h.letters - moved.letters, 0)
FROM unnest(%s::bigint[], %s::timestamptz[], %s::bigint[]) AS moved(group_id, hour, letters)
WHERE (h.group_id, h.hour) = (moved.group_id, moved.hour)
"""
RECOUNT = """
UPDATE registry_deadlettergroup AS g SET open_letters = counted.letters
FROM (
    SELECT cause.id, (
        SELECT count(*) FROM registry_deadletter WHERE group_id = cause.id
            AND state IN ('open', 'uncertain', 'parked') AND (state <> 'parked' OR moved_by_id IS NULL)
    ) AS letters
    FROM registry_deadlettergroup cause WHERE source_id = %s
) AS counted WHERE g.id = counted.id AND g.open_letters <> counted.letters
"""


def assign_groups(source: DeadLetterSource, letters: Sequence[DeadLetter]) -> None:
    """Replace the unsaved group of each message by the stored one, or by the one that this was merged into."""
    groups = [letter.group for letter in letters]
    groups_by_key = {group.key: group for group in groups}
    DeadLetterGroup.objects.bulk_create(groups_by_key.values(), ignore_conflicts=True)
    stored_groups = DeadLetterGroup.objects.filter(source=source, key__in=groups_by_key)
    group_ids = dict(stored_groups.values_list("key", Coalesce("merged_into_id", "pk")))
    for letter, group in zip(letters, groups, strict=True):
        letter.group_id = group_ids[group.key]


def add_to_counts(letters: Sequence[DeadLetter]) -> None:
    """Add messages to the counts of their groups and of the hours in which they failed."""
    _execute_for_rows(ADD_TO_GROUPS, _summarize_groups(letters))
    _execute_for_rows(ADD_TO_HOURS, _summarize_hours(letters))


def move_to_groups(source: DeadLetterSource, letters: Sequence[DeadLetter], groups: Sequence[DeadLetterGroup]) -> None:
    """Move stored messages to these unsaved groups. The source must be locked."""
    # The times of a group's first and last failure, which end each row, stay as they are.
    _execute_for_rows(SUBTRACT_FROM_GROUPS, [row[:3] for row in _summarize_groups(letters)])
    _execute_for_rows(SUBTRACT_FROM_HOURS, _summarize_hours(letters))
    for letter, group in zip(letters, groups, strict=True):
        letter.group = group
    assign_groups(source, letters)
    for group_id in {letter.group_id for letter in letters}:
        keys = [letter.pk for letter in letters if letter.group_id == group_id]
        DeadLetter.objects.filter(pk__in=keys).exclude(group=group_id).update(group=group_id)
    add_to_counts(letters)


def move_in_time(old_letters: Sequence[DeadLetter], letters: Sequence[DeadLetter]) -> None:
    """Count messages in the hours of their corrected times."""
    if _summarize_hours(old_letters) == _summarize_hours(letters):
        return
    _execute_for_rows(SUBTRACT_FROM_HOURS, _summarize_hours(old_letters))
    _execute_for_rows(ADD_TO_HOURS, _summarize_hours(letters))


def recount_open() -> None:
    """Correct the numbers by which causes are sorted. Changes of state don't update them."""
    for key in DeadLetterSource.objects.filter(harvested__gt=0).values_list("pk", flat=True):
        with transaction.atomic(), connection.cursor() as cursor:
            if DeadLetterSource.objects.select_for_update(no_key=True, skip_locked=True).filter(pk=key).values("pk"):
                cursor.execute(RECOUNT, [key])


@transaction.atomic
def merge(group: DeadLetterGroup, target: DeadLetterGroup, *, by: Person) -> None:
    """Make `group` a part of `target`, also for future messages."""
    source = _lock_for_change(group.source, by)
    unmerged_groups = source.groups.filter(merged_into=None).in_bulk([group.pk, target.pk])
    if len(unmerged_groups) != 2:
        raise Conflict("These are not two separate causes of this source.", "Reload the page.")
    group = unmerged_groups[group.pk]
    DeadLetter.objects.filter(group=group).update(group=target)
    _execute_for_rows(ADD_TO_GROUPS, [(target.pk, group.letters, group.open_letters, group.first_at, group.last_at)])
    _execute_for_rows(ADD_TO_HOURS, [(target.pk, *row) for row in group.hours.values_list("hour", "letters")])
    GroupHour.objects.filter(group=group).delete()
    (source.groups.filter(pk=group.pk) | group.merged_groups.all()).update(
        merged_into=target, letters=0, open_letters=0
    )
    _record_event("cause.merged", source, {"group": group.pk, "into": target.pk}, by)


@transaction.atomic
def separate(group: DeadLetterGroup, *, by: Person) -> None:
    """Undo the merges into a group."""
    source = _lock_for_change(group.source, by)
    group.merged_groups.update(merged_into=None)
    if group.dead_letters.update(is_stale=True):
        start_regrouping(source)
    _record_event("cause.separated", source, {"group": group.pk}, by)


@transaction.atomic
def regroup(source: DeadLetterSource, *, by: Person) -> None:
    """Have the worker find the cause of each stored message again. Merges stay."""
    locked_source = _lock_for_change(source, by)
    start_regrouping(locked_source)
    rereading.request(locked_source)
    _record_event("cause.regrouped", locked_source, {}, by)


def start_regrouping(source: DeadLetterSource) -> None:
    """Give stale messages their cause anew from now on. The source must be locked.

    Raises Conflict if a redrive would get other messages than its plan says.
    """
    _refuse_during_selection(source)
    source.is_regrouping = source.letters.exists()
    source.save(update_fields=("is_regrouping",))


def _lock_for_change(source: DeadLetterSource, by: Person) -> DeadLetterSource:
    if not permissions.may_manage_sources(by, source.owner):
        permissions.require_letter_editor(by)
    locks.lock_owner(source)
    locked_source = DeadLetterSource.objects.select_for_update(no_key=True).get(pk=source.pk)
    _refuse_during_selection(locked_source)
    return locked_source


def _refuse_during_selection(source: DeadLetterSource) -> None:
    states = (RedriveJob.State.DRAFT, RedriveJob.State.SELECTING)
    if job := source.redrives.filter(state__in=states, selector__has_key="group").first():
        raise Conflict(f"Redrive {job.pk} has not selected its messages yet.", "Start or cancel it first.")


def _summarize_groups(letters: Sequence[DeadLetter]) -> list[tuple[int, int, int, datetime, datetime]]:
    letters_by_group: dict[int, list[DeadLetter]] = {}
    for letter in letters:
        letters_by_group.setdefault(letter.group_id, []).append(letter)
    rows = []
    for key, members in sorted(letters_by_group.items()):
        times = [letter.died_at for letter in members]
        open_count = sum(letter.is_undecided for letter in members)
        rows.append((key, len(members), open_count, min(times), max(times)))
    return rows


def _summarize_hours(letters: Sequence[DeadLetter]) -> list[tuple[int, datetime, int]]:
    cutoff = timezone.now() - timedelta(days=READINGS_KEPT_DAYS)
    recent_letters = (letter for letter in letters if letter.died_at >= cutoff)
    counts = Counter((letter.group_id, truncate_to_hour(letter.died_at)) for letter in recent_letters)
    return [(group_id, hour, count) for (group_id, hour), count in counts.items()]


def _execute_for_rows(statement: str, rows: Sequence[tuple[Any, ...]]) -> None:
    """The statement takes one array for each column."""
    if rows:
        with connection.cursor() as cursor:
            cursor.execute(statement, [list(column) for column in zip(*rows, strict=True)])


def _record_event(kind: str, source: DeadLetterSource, data: dict[str, Any], by: Person) -> None:
    events.record(kind, by=by, integration=source.integration, subject=format_subject(source), data=data)
