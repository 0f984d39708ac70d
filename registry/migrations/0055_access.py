"""External users, auditors, lead architects, the access mode, and read-only and rotated tokens."""

from typing import Any

from django.db import migrations, models

GROUPS = {
    "lead-architects": ("write_any_record", "Can write the design records of all teams"),
    "auditors": ("audit", "Can read everything and change nothing"),
}


def make_groups(apps: Any, schema_editor: Any) -> None:
    groups, permissions = apps.get_model("auth", "Group").objects, apps.get_model("auth", "Permission").objects
    types = apps.get_model("contenttypes", "ContentType").objects
    about, _ = types.get_or_create(app_label="registry", model="accesspolicy")
    for name, (codename, title) in GROUPS.items():
        permission, _ = permissions.get_or_create(content_type=about, codename=codename, defaults={"name": title})
        # Members of an existing group with this name keep the rights they have.
        groups.filter(name=name).exclude(permissions=permission).update(name=f"{name} (custom)")
        groups.get_or_create(name=name)[0].permissions.add(permission)
    writing = permissions.get(content_type__app_label="registry", codename="write_record")
    groups.get(name="lead-architects").permissions.add(writing)


def keep_existing_installation_open(apps: Any, schema_editor: Any) -> None:
    if apps.get_model("registry", "Person").objects.exists():
        apps.get_model("registry", "AccessPolicy").objects.create(pk=1, is_strict=False)


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0054_default_retirement_reason"),
    ]

    operations = [
        migrations.AddField(
            model_name="person",
            name="is_external",
            field=models.BooleanField(
                db_default=False,
                default=False,
                help_text="Sees only the integrations of their own teams.",
                verbose_name="external",
            ),
        ),
        migrations.AddField(
            model_name="token",
            name="is_read_only",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="token",
            name="rotated_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.CreateModel(
            name="AccessPolicy",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("is_strict", models.BooleanField()),
            ],
            options={
                "permissions": (
                    ("write_any_record", "Can write the design records of all teams"),
                    ("audit", "Can read everything and change nothing"),
                ),
                "constraints": [models.CheckConstraint(condition=models.Q(("id", 1)), name="access_policy_once")],
            },
        ),
        migrations.RunPython(make_groups, migrations.RunPython.noop),
        migrations.RunPython(keep_existing_installation_open, migrations.RunPython.noop),
    ]
