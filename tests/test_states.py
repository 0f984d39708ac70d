"""Shared states are identical whether they were created by the services or restored."""

import json
import re
from typing import Any

import pytest
from django.db import connection

from registry.models import Integration, Person, Revision
from registry.services.audit import events
from registry.services.authoring import revisions
from tests import database, landscape, states

ALWAYS_NEW = re.compile(
    r"""(?<="people":)\[[\d,]+\]|(?<="team_id":)\d+"""
    r"""|md5\$\w+\$\w+|[0-9a-f]{40,}|[A-Za-z0-9+/]{80,}={0,2}"""
    r"""|\d{4}-\d\d-\d\d[ T][\d:.]+(\+00(:00)?|Z)?"""
)
"""IDs of users, hashes, times, signatures and salts, which always differ."""


def told() -> dict[str, list[str]]:
    """Return all rows by table, without keys and other values that always differ."""
    with connection.cursor() as cursor:
        found = {}
        for table in database.filled(cursor, database.tables()):
            cursor.execute(f'SELECT to_jsonb(t) FROM "{table}" t')
            found[table] = sorted(ALWAYS_NEW.sub("…", str(without_keys(row))) for (row,) in cursor.fetchall())
        return found


def without_keys(row: str) -> dict[str, Any]:
    return {name: value for name, value in json.loads(row).items() if name != "id" and not name.endswith("_id")}


def next_draft(approved: Integration, ann: Person) -> Revision:
    return revisions.start_draft(approved, by=ann)


@pytest.mark.parametrize(("farthest", "further"), [*((each, None) for each in states.STEPS), ("approved", next_draft)])
def test_a_restored_state_equals_a_newly_built_one(db: None, farthest: str, further: Any) -> None:
    document = landscape.document()
    built = states.build(farthest, document, further)
    assert ("next_draft" in built) == bool(further)
    expected = told()
    database.empty()
    states.restore(farthest, document, further=further)
    database.empty()
    restored = states.restore(farthest, document, further=further)
    assert told() == expected
    assert events.verify().is_whole
    assert {name: str(value) for name, value in restored.items()} == {name: str(value) for name, value in built.items()}
