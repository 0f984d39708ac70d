"""Unused columns and tables leave the models. They stay in the database, because release 0.11.0 uses them while it runs
during the upgrade. Migration 0189 drops them.
"""

from django.db import migrations

DETACH = """
ALTER TABLE registry_description ALTER COLUMN breaking_changes SET DEFAULT '[]';
ALTER TABLE registry_measurement ALTER COLUMN selectors SET DEFAULT '[]';
ALTER TABLE registry_promisesummary DROP CONSTRAINT registry_promisesumm_integration_id_de0f0bd9_fk_registry_;
DELETE FROM registry_promisesummary;
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0171_without_switches"),)

    operations = (
        migrations.SeparateDatabaseAndState(
            database_operations=[migrations.RunSQL(DETACH)],
            state_operations=[
                migrations.DeleteModel("Compatibility"),
                migrations.DeleteModel("PromiseSummary"),
                migrations.RemoveField("deadlettersource", "readers"),
                migrations.RemoveField("deadlettersource", "readers_at"),
                migrations.RemoveField("deadlettersource", "removes_mapped_fields"),
                migrations.RemoveField("description", "breaking_changes"),
                migrations.RemoveField("measurement", "selectors"),
                migrations.RemoveField("redrivejob", "consumer_note"),
            ],
        ),
    )
