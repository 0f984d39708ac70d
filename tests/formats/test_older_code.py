"""Each release can run on today's tables, as it does during an upgrade. `python -m bench.upgrade` runs it."""

import pytest
from django.db import connection
from django.db.migrations.loader import MigrationLoader

LAST_MIGRATIONS = {
    "0.1.0": "0036_what_was_read_through",
    "0.2.0": "0062_page_indexes",
    "0.3.0": "0081_documents_and_custom_fields",
    "0.4.0": "0090_open_enums",
    "0.5.0": "0104_states_as_columns",
    "0.6.0": "0116_redrive_results",
    "0.7.0": "0125_causes_of_findings",
    "0.8.0": "0133_announced_obstacle",
    "0.9.0": "0149_search_seen_fields",
    "0.10.0": "0159_drafts_aside",
}
COLUMNS = """
    SELECT table_name, column_name, is_nullable = 'YES', column_default IS NOT NULL OR is_generated <> 'NEVER'
    FROM information_schema.columns WHERE table_schema = 'public'
"""


@pytest.mark.parametrize("release", LAST_MIGRATIONS)
def test_released_code_works_with_the_current_columns(db, release):
    state = MigrationLoader(None, replace_migrations=False).project_state(("registry", LAST_MIGRATIONS[release]))
    models = state.apps.get_models()
    released_fields = {
        (model._meta.db_table, field.column): field for model in models for field in model._meta.concrete_fields
    }
    tables = {table for table, _ in released_fields if table.startswith("registry_")}
    with connection.cursor() as cursor:
        cursor.execute(COLUMNS)
        today = {(table, column): rest for table, column, *rest in cursor.fetchall() if table in tables}
    assert [key for key in released_fields if key[0] in tables and key not in today] == [], (
        "remove them one release later"
    )
    assert [key for key in today.keys() - released_fields.keys() if not any(today[key])] == [], (
        "add db_default or null=True"
    )
    assert [
        key for key in today.keys() & released_fields.keys() if released_fields[key].null and not today[key][0]
    ] == []
