"""Shared states are identical whether they were created by the services or restored."""

import json
import re
from typing import Any

import pytest
from django.db import connection

from registry.audit import integrity
from registry.dead_letters.content import payloads
from registry.models import DeadLetter, DeadLetterSource, Environment, Integration, Person
from tests import database, letters, sample_data, states

pytestmark = pytest.mark.slow

ALWAYS_NEW = re.compile(
    r"""(?<="people":)\[[\d,]+\]|(?<="team_id":)\d+"""
    r"""|(?<='notices': )\[[\d, ]+\]"""
    r"""|md5\$\w+\$\w+|[0-9a-f]{40,}|[A-Za-z0-9+/]{80,}={0,2}"""
    r"""|\d{4}-\d\d-\d\d[ T][\d:.]+(\+00(:00)?|Z)?"""
)
"""IDs of users and notices, hashes, times, signatures and salts, which always differ."""


def dump_tables() -> dict[str, list[str]]:
    """Return all rows by table, without keys and other values that always differ."""
    with connection.cursor() as cursor:
        rows_by_table = {}
        for table in database.list_filled_tables(cursor, database.list_tables()):
            cursor.execute(f'SELECT to_jsonb(t) FROM "{table}" t')
            rows_by_table[table] = sorted(ALWAYS_NEW.sub("…", str(drop_keys(row))) for (row,) in cursor.fetchall())
        return rows_by_table


def drop_keys(row: str) -> dict[str, Any]:
    return {name: value for name, value in json.loads(row).items() if name != "id" and not name.endswith("_id")}


def source(approved: Integration, ann: Person) -> DeadLetterSource:
    broker = letters.create_broker(Environment.objects.get(slug="production"), slug="main")
    return letters.create_source(approved, broker, by=ann, place="orders.dead")


def letter(source: DeadLetterSource) -> DeadLetter:
    return letters.create_letter(source, identity="1", position="1", wire_id="evt-1")


@pytest.mark.long("authoring")
@pytest.mark.parametrize(
    ("farthest", "extensions"), [*((step, []) for step in states.STEPS), ("approved", [letter, source])]
)
def test_a_restored_state_equals_a_newly_built_one(db: None, farthest: str, extensions: list[states.Extension]) -> None:
    document = sample_data.build_document()
    built = states.extend(states.build(farthest, document), extensions)
    expected = dump_tables()
    database.empty()
    states.restore(farthest, document, extensions)
    database.empty()
    restored = states.restore(farthest, document, extensions)
    assert dump_tables() == expected
    assert integrity.verify().is_intact
    assert describe(restored) == describe(built)
    assert [payloads.decrypt(dead_letter).body for dead_letter in DeadLetter.objects.all()] == [b'{"order": 1}'] * bool(
        extensions
    )


def test_a_state_is_only_built_again_for_another_batch(db: None) -> None:
    keys = []
    for batch in ("first", "first", "second"):
        keys.append(states.restore("catalog", sample_data.build_document(), batch=batch)["ada"].pk)
        database.empty()
    assert keys[0] == keys[1] != keys[2]


def describe(fixtures: states.Fixtures) -> dict[str, str]:
    return {name: value.wire_id if isinstance(value, DeadLetter) else str(value) for name, value in fixtures.items()}
