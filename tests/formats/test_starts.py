"""A start spends no time on the history of the tables, and still completes what an interrupted one left."""

import os
import re
from unittest.mock import Mock

from django.contrib.auth.models import Permission
from django.core.management import call_command
from django.db import migrations
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.state import ProjectState

from registry.models import IndexedSystem
from tests import database
from tests.formats.restoring import create_database, manage
from tests.released.running import LAST_MIGRATION
from tests.support.template_database import APP_ROLE

COUNT_BUILDS = """
from django.core.management import call_command
from django.db.models.signals import class_prepared
names = []
class_prepared.connect(lambda sender, **_: names.append(sender.__name__), weak=False)
call_command("upgrade_database")
print("builds:", names.count("Integration"))
"""


def test_an_empty_database_gets_the_last_release_in_one_step():
    with create_database(f"empty_{os.getpid()}") as url:
        output = manage(url, "shell", "--no-imports", "-c", COUNT_BUILDS)

    on_disk = MigrationLoader(None).disk_migrations
    newer = sorted(key for key in on_disk if key[0] == "registry" and key[1] > LAST_MIGRATION)
    applied = re.findall(r"Applying (\w+)\.(\w+)", output)
    assert [key for key in applied if key[0] not in ("auth", "contenttypes")] == [
        ("registry", f"0001_squashed_{LAST_MIGRATION}"),
        *newer,
    ]
    operations = [operation for key in newer for operation in on_disk[key].operations]
    # Django builds the models once, and up to twice more for each later operation that changes or uses them.
    allowed_builds = 1
    for operation in operations:
        allowed_builds += 2 * (len(operation.state_operations) if isinstance(operation, migrations.RunSQL) else 1)
    assert 1 <= int(output.rpartition("builds:")[2]) <= allowed_builds


def test_a_start_with_nothing_to_migrate_builds_no_migration_state(db, monkeypatch):
    monkeypatch.setattr(ProjectState, "__init__", Mock(side_effect=AssertionError("built the migration state")))
    with database.as_owner():
        call_command("upgrade_database", verbosity=0)


def test_a_start_completes_one_that_stopped_after_its_last_migration(approved, settings):
    settings.APP_DATABASE_URL = f"postgresql://{APP_ROLE}@/registry"
    indexed_count = IndexedSystem.objects.count()
    with database.as_owner() as cursor:
        IndexedSystem.objects.all().delete()
        Permission.objects.get(codename="view_team").delete()
        cursor.execute(f"REVOKE ALL ON registry_indexedsystem FROM {APP_ROLE}")

        call_command("upgrade_database", verbosity=0)

    assert IndexedSystem.objects.count() == indexed_count > 0
    assert Permission.objects.filter(codename="view_team").exists()
