"""Removes newly hidden values from messages that were collected before."""

from collections.abc import Mapping
from typing import Any

from django.contrib.postgres.fields import ArrayField
from django.db import connection
from django.db.models import Case, F, Func, TextField, Value, When

from registry import sealing
from registry.dead_letters import parsing, refreshing
from registry.dead_letters.designs import served_design
from registry.dead_letters.masking import HIDDEN, Mask, hidden_key
from registry.dead_letters.parsing import Terms
from registry.errors import Conflict
from registry.models import DeadLetterSource

SAID_OF_GROUPS = ("reason", "error_class", "message")
UNQUOTED = "It does not fit; in what is not kept where something is hidden."
"""Replaces a schema problem, which quotes the body."""
KEYS_AT_ONCE = 5_000
RENAME_KEYS = """
UPDATE registry_deadletter AS letter SET ordering_key = told.became
FROM unnest(%s::text[], %s::text[]) AS told(was, became)
WHERE letter.source_id = %s AND letter.ordering_key = told.was
"""


def hide_from_now_on(held: DeadLetterSource, before: Mapping[str, Any]) -> None:
    """Remove values from the stored clear-text columns of earlier messages, if the source hides them from this change
    on.
    """
    if gone := sorted(set(before["searchable"]) - set(held.searchable)):
        without = Func(F("facts"), Value(gone, ArrayField(TextField())), template="(%(expressions)s)", arg_joiner=" - ")
        held.letters.filter(facts__has_any_keys=gone).update(facts=without)
    if held.masked and not before["masked"]:
        held.letters.filter(schema_problem__gt="").update(schema_problem=UNQUOTED)
    if set(held.masked) - set(before["masked"]):
        _hide(held, Mask(before["masked"]), Mask(held.masked))
        _hide_errors(held)
    if any(getattr(held, name) != before[name] for name in ("masked", "origin_aliases", "partitioner")):
        held.letters.filter(is_stale=False).update(is_stale=True)
        refreshing.refresh_batch(held.pk, held.letters.all())


def _hide(held: DeadLetterSource, before: Mask, after: Mask) -> None:
    """Clear the columns of earlier messages that may contain a newly hidden value."""
    columns = sorted(parsing.told_by(after) - parsing.told_by(before))
    of_groups = [name for name in columns if name in SAID_OF_GROUPS]
    for rows, names in ((held.letters, columns), (held.groups, of_groups)):
        dots = {name: Case(When(**{name: ""}, then=Value("")), default=Value(HIDDEN)) for name in names}
        if dots:
            rows.update(**dots)
    record = served_design(held)
    was, now = (Terms.of(record, held.topic, masked=each.names) for each in (before, after))
    if now.hides_key and not was.hides_key:
        _hide_keys(held)


def _hide_errors(source: DeadLetterSource) -> None:
    """Hide all free text, until each message has been searched for its masked values: see `refreshing`."""
    for rows in (source.letters, source.groups):
        rows.exclude(message__in=("", HIDDEN)).update(message=HIDDEN)
        rows.exclude(reason__regex=r"^\w*$").update(reason=HIDDEN)
    source.letters.exclude(facts={}).update(facts={})


def _hide_keys(held: DeadLetterSource) -> None:
    """Replace each ordering key by its digest, so that the messages keep their order."""
    try:
        seal = sealing.Seal(held.sealed_key)
    except sealing.Unsealed as why:
        raise Conflict(
            "Its keys cannot be hidden.", f"{why} Set the SECRET_KEY that was used when it was collected."
        ) from None
    of_keys = held.letters.exclude(ordering_key="").exclude(ordering_key__startswith=HIDDEN)
    keys = list(of_keys.order_by().values_list("ordering_key", flat=True).distinct())
    with connection.cursor() as cursor:
        for start in range(0, len(keys), KEYS_AT_ONCE):
            chunk = keys[start : start + KEYS_AT_ONCE]
            cursor.execute(RENAME_KEYS, [chunk, [hidden_key(seal, each) for each in chunk], held.pk])
    refreshing.forget_example_keys(held)
    for job in held.redrives.filter(selector__has_key="ordering_key").exclude(
        selector__ordering_key__startswith=HIDDEN
    ):
        key = hidden_key(seal, job.selector["ordering_key"])
        held.redrives.filter(pk=job.pk).update(selector=job.selector | {"ordering_key": key})
