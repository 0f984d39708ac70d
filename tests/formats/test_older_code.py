"""Each release can run on today's tables, as it does during an upgrade. `python -m bench.upgrade` runs it."""

import pytest
from django.db import connection
from django.db.migrations.loader import MigrationLoader

LAST_MIGRATIONS = {"0.1.0": "0036_what_was_read_through", "0.2.0": "0062_page_indexes"}
COLUMNS = """
    SELECT table_name, column_name, is_nullable = 'YES', column_default IS NOT NULL OR is_generated <> 'NEVER'
    FROM information_schema.columns WHERE table_schema = 'public'
"""


@pytest.mark.parametrize("release", LAST_MIGRATIONS)
def test_released_code_finds_its_columns_and_need_not_know_new_ones(db, release):
    state = MigrationLoader(None, replace_migrations=False).project_state(("registry", LAST_MIGRATIONS[release]))
    models = state.apps.get_models()
    known = {(each._meta.db_table, field.column): field for each in models for field in each._meta.concrete_fields}
    tables = {table for table, _ in known if table.startswith("registry_")}
    with connection.cursor() as cursor:
        cursor.execute(COLUMNS)
        today = {(table, column): rest for table, column, *rest in cursor.fetchall() if table in tables}
    assert [each for each in known if each[0] in tables and each not in today] == [], "remove them one release later"
    assert [each for each in today.keys() - known.keys() if not any(today[each])] == [], "add db_default or null=True"
    assert [each for each in today.keys() & known.keys() if known[each].null and not today[each][0]] == []
