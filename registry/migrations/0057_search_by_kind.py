"""An index for each kind of search entry. They are built without blocking saves, and an interrupted run can be repeated."""

from typing import Any

from django.contrib.postgres.indexes import GinIndex
from django.db import migrations
from django.db.models import Q

KINDS = (
    "alert",
    "contract",
    "environment",
    "error",
    "event",
    "integration",
    "operation",
    "scenario",
    "section",
    "system",
    "team",
    "topic",
)
INDEXES = [GinIndex(fields=("vector",), condition=Q(kind=each), name=f"search_{each}_by_words") for each in KINDS]


def drop(apps: Any, schema_editor: Any) -> None:
    for each in INDEXES:
        schema_editor.remove_index(apps.get_model("registry", "SearchEntry"), each, concurrently=True)


def build(apps: Any, schema_editor: Any) -> None:
    with schema_editor.connection.cursor() as cursor:
        cursor.execute("SHOW lock_timeout")
        before = cursor.fetchone()
        # Each build waits for older transactions. No request waits for it in turn, so it needn't give way.
        cursor.execute("SET lock_timeout = 0")
        try:
            drop(apps, schema_editor)
            for each in INDEXES:
                schema_editor.add_index(apps.get_model("registry", "SearchEntry"), each, concurrently=True)
        finally:
            cursor.execute("SELECT set_config('lock_timeout', %s, false)", before)


class Migration(migrations.Migration):
    atomic = False
    dependencies = (("registry", "0056_sign_in"),)

    operations = (
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.RunPython(build, drop)],
            state_operations=[migrations.AddIndex("searchentry", each) for each in INDEXES],
        ),
    )
