"""The last release can run on today's tables, as it does during an upgrade. `python -m bench.upgrade` runs it."""

from django.db import connection
from django.db.migrations.loader import MigrationLoader

from tests.released.running import LAST_MIGRATION

COLUMNS = """
    SELECT table_name, column_name, is_nullable = 'YES', column_default IS NOT NULL OR is_generated <> 'NEVER'
    FROM information_schema.columns WHERE table_schema = 'public'
"""


def test_released_code_works_with_the_current_columns(db):
    state = MigrationLoader(None, replace_migrations=False).project_state(("registry", LAST_MIGRATION))
    models = state.apps.get_models()
    released_fields = {
        (model._meta.db_table, field.column): field for model in models for field in model._meta.concrete_fields
    }
    tables = {table for table, _ in released_fields if table.startswith("registry_")}
    with connection.cursor() as cursor:
        cursor.execute(COLUMNS)
        today = {(table, column): rest for table, column, *rest in cursor.fetchall() if table in tables}
    assert [key for key in released_fields if key[0] in tables and key not in today] == [], (
        "keep each column while the last release has it"
    )
    assert [key for key in today.keys() - released_fields.keys() if not any(today[key])] == [], (
        "add db_default or null=True"
    )
    assert [
        key for key in today.keys() & released_fields.keys() if released_fields[key].null and not today[key][0]
    ] == []
