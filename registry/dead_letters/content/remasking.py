"""Removes newly hidden values from messages that were collected before."""

from collections.abc import Mapping
from typing import Any

from django.contrib.postgres.fields import ArrayField
from django.db import connection
from django.db.models import Case, F, Func, Q, TextField, Value, When

from registry.dead_letters import reasons
from registry.dead_letters.collection import parsing, refreshing
from registry.dead_letters.collection.parsing import TopicDesign
from registry.dead_letters.content.masking import HIDDEN, Mask, hash_key
from registry.dead_letters.designs import get_served_design
from registry.models import DeadLetterSource
from registry.support import sealing
from registry.support.errors import Conflict

GROUP_COLUMNS = ("reason", "error_class", "message")
KEY_BATCH_SIZE = 5_000
RENAME_KEYS = """
UPDATE registry_deadletter AS letter SET ordering_key = renamed.became
FROM unnest(%s::text[], %s::text[]) AS renamed(was, became)
WHERE letter.source_id = %s AND letter.ordering_key = renamed.was
"""


def hide_newly_masked(source: DeadLetterSource, before: Mapping[str, Any]) -> None:
    """Remove from the clear-text columns of stored messages the values that the source hides from this change on.

    `before` has the source's `masked` and `searchable` from before the change.
    """
    if removed_names := sorted(set(before["searchable"]) - set(source.searchable)):
        remaining_facts = Func(
            F("facts"), Value(removed_names, ArrayField(TextField())), template="(%(expressions)s)", arg_joiner=" - "
        )
        source.letters.filter(facts__has_any_keys=removed_names).update(facts=remaining_facts)
    if source.masked and not before["masked"]:
        source.letters.filter(schema_problem__gt="").update(schema_problem=parsing.REDACTED_SCHEMA_PROBLEM)
    if set(source.masked) - set(before["masked"]):
        _hide(source, Mask(before["masked"]), Mask(source.masked))
        _hide_errors(source)
        _forget_searches(source)
        reasons.compare_again(source)
    if source.masked != before["masked"]:
        source.searches.all().delete()
    has_new_searchable = set(source.searchable) - set(before["searchable"])
    if has_new_searchable or source.masked != before["masked"]:
        source.letters.filter(is_stale=False).update(is_stale=True)
        refreshing.refresh_batch(source.pk, source.letters.all())


def _hide(source: DeadLetterSource, before: Mask, after: Mask) -> None:
    """Clear the columns of earlier messages that may contain a newly hidden value."""
    columns = sorted(parsing.list_affected_columns(after) - parsing.list_affected_columns(before))
    group_columns = [name for name in columns if name in GROUP_COLUMNS]
    for rows, names in ((source.letters, columns), (source.groups, group_columns)):
        dots = {name: Case(When(**{name: ""}, then=Value("")), default=Value(HIDDEN)) for name in names}
        if dots:
            rows.update(**dots)
    record = get_served_design(source)
    old_design, new_design = (
        TopicDesign.from_record(record, source.topic, masked=mask.names) for mask in (before, after)
    )
    if new_design.hides_key and not old_design.hides_key:
        _hide_keys(source)


def _hide_errors(source: DeadLetterSource) -> None:
    """Hide all free text, until each message has been searched for its masked values: see `refreshing`."""
    for rows in (source.letters, source.groups):
        rows.exclude(message__in=("", HIDDEN)).update(message=HIDDEN)
        rows.exclude(reason__regex=r"^\w*$").update(reason=HIDDEN)
    source.groups.update(root_class="", example="", location="", consumer="")
    source.letters.exclude(facts={}).update(facts={})


def _forget_searches(source: DeadLetterSource) -> None:
    """The title of a redrive quotes its search. One that has chosen its messages no longer needs it."""
    jobs = source.redrives.filter(Q(total__gt=0) | Q(ended_at__isnull=False), selector__has_key="sealed_search")
    jobs.update(selector=Func(F("selector"), template="%(expressions)s - 'sealed_search'"))


def _hide_keys(source: DeadLetterSource) -> None:
    """Replace each ordering key by its digest, so that the messages keep their order."""
    try:
        cipher = sealing.SourceCipher(source.sealed_key)
    except sealing.DecryptionError as error:
        raise Conflict(
            "Its keys cannot be hidden.", f"{error} Set the SECRET_KEY that was used when it was collected."
        ) from None
    letters = source.letters.exclude(ordering_key="").exclude(ordering_key__startswith=HIDDEN)
    keys = list(letters.order_by().values_list("ordering_key", flat=True).distinct())
    with connection.cursor() as cursor:
        for start in range(0, len(keys), KEY_BATCH_SIZE):
            chunk = keys[start : start + KEY_BATCH_SIZE]
            cursor.execute(RENAME_KEYS, [chunk, [hash_key(cipher, clear_key) for clear_key in chunk], source.pk])
    refreshing.forget_example_keys(source)
    for job in source.redrives.filter(selector__has_key="ordering_key").exclude(
        selector__ordering_key__startswith=HIDDEN
    ):
        key = hash_key(cipher, job.selector["ordering_key"])
        source.redrives.filter(pk=job.pk).update(selector=job.selector | {"ordering_key": key})
