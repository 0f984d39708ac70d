"""Alerts are no longer moved to another environment. The columns stay in the database, because release 0.11.0 uses them
while it runs during the upgrade. Migration 0189 drops them.
"""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = (("registry", "0180_import_runs"),)

    operations = (
        migrations.SeparateDatabaseAndState(
            state_operations=[
                migrations.RemoveField("alert", "labeled_environment"),
                migrations.RemoveField("alert", "returns_at"),
                migrations.RemoveField("rulereading", "overwritten_label"),
                migrations.RemoveField("rulereading", "overwritten_at"),
            ],
        ),
    )
