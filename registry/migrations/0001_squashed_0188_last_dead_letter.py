"""Creates the tables of release 0.12.0 in one step, for a new database. Older ones use the migrations it replaces.

The SQL beside this file is the output of pg_dump. A test compares both ways.
"""

import pkgutil
from importlib import import_module
from pathlib import Path
from typing import Any

from django.db import migrations
from django.db.migrations.loader import MigrationLoader

SCHEMA = Path(__file__).with_name("0188_schema.sql")
LAST_NUMBERS = {"registry": 188, "account": 9, "admin": 3, "sessions": 1, "socialaccount": 6}
"""The libraries' migrations would run after the registry's, and most would make Django build all its models again."""
GROUPS = {
    "architects": ("write_record",),
    "approvers": ("approve_revision",),
    "administrators": ("manage_catalog",),
    "on-call": ("override_settings", "redrive_letters", "reveal_letters"),
    "lead-architects": ("write_any_record", "write_record"),
    "auditors": ("audit",),
}
PERMISSIONS = {
    "write_record": ("integration", "Can write design records"),
    "approve_revision": ("revision", "Can sign as approver and publish releases"),
    "manage_catalog": ("system", "Can keep teams, systems, environments and service tokens"),
    "override_settings": ("override", "Can override live settings for a while"),
    "redrive_letters": ("deadlettersource", "Can redrive, edit and discard dead letters"),
    "reveal_letters": ("deadlettersource", "Can see masked values of dead letters, with a reason"),
    "write_any_record": ("accesspolicy", "Can write the design records of all teams"),
    "audit": ("accesspolicy", "Can read everything and change nothing"),
}


def load_replaced_migrations() -> list[migrations.Migration]:
    replaced_migrations = []
    for app_label, last_number in LAST_NUMBERS.items():
        package, _ = MigrationLoader.migrations_module(app_label)
        for module in pkgutil.iter_modules(import_module(str(package)).__path__):
            number = module.name[:4]
            if number.isdigit() and int(number) <= last_number and "squashed" not in module.name:
                replaced_migrations.append(import_module(f"{package}.{module.name}").Migration(module.name, app_label))
    return replaced_migrations


def create_groups(apps: Any, schema_editor: Any) -> None:
    """Django creates permissions after the last migration, too late for groups."""
    types, permissions = apps.get_model("contenttypes", "ContentType"), apps.get_model("auth", "Permission")
    for name, codenames in GROUPS.items():
        group = apps.get_model("auth", "Group").objects.create(name=name)
        for codename in codenames:
            model, title = PERMISSIONS[codename]
            content_type, _ = types.objects.get_or_create(app_label="registry", model=model)
            permission, _ = permissions.objects.get_or_create(content_type=content_type, codename=codename, name=title)
            group.permissions.add(permission)


class CreateTables(migrations.RunSQL):
    """Runs the SQL, and tells Django about the tables with the operations of the replaced migrations."""

    def state_forwards(self, app_label: str, state: Any) -> None:
        # Without its model classes, Django builds them once at the end, and not after each of hundreds of operations.
        state.__dict__.pop("apps", None)
        state.is_delayed = False  # Otherwise it takes them for outdated, and builds them twice.
        for migration in load_replaced_migrations():
            migration.mutate_state(state, preserve=False)


class Migration(migrations.Migration):
    initial = True
    replaces = [(migration.app_label, migration.name) for migration in load_replaced_migrations()]
    dependencies = [
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
    ]
    operations = [
        # First, because Python code makes Django build all models that exist by then.
        migrations.RunPython(create_groups, migrations.RunPython.noop),
        CreateTables(SCHEMA.read_text(encoding="utf-8")),
    ]
