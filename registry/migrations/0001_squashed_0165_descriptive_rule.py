"""Creates the tables of release 0.11.0 in one step, for a new database. Older ones use the migrations it replaces.

The SQL beside this file is the output of pg_dump. A test compares both ways.
"""

from importlib import import_module
from pathlib import Path
from typing import Any

from django.db import migrations

SCHEMA = Path(__file__).with_name("0165_schema.sql")
LAST_NUMBER = 165
REPLACED_NAMES = sorted(
    path.stem
    for path in SCHEMA.parent.glob("0*.py")
    if int(path.name[:4]) <= LAST_NUMBER and "squashed" not in path.name
)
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
        for name in REPLACED_NAMES:
            for operation in import_module(f"{__package__}.{name}").Migration.operations:
                operation.state_forwards(app_label, state)


class Migration(migrations.Migration):
    initial = True
    replaces = [("registry", name) for name in REPLACED_NAMES]
    dependencies = [
        ("auth", "0012_alter_user_first_name_max_length"),
        ("contenttypes", "0002_remove_content_type_name"),
    ]
    operations = [
        CreateTables(SCHEMA.read_text(encoding="utf-8")),
        migrations.RunPython(create_groups, migrations.RunPython.noop),
    ]
