"""A draft says whether it is still as a sheet left it."""

from django.db import migrations, models

SQL = """
ALTER TABLE registry_revision ADD COLUMN sheet_hash varchar(64) DEFAULT '' NOT NULL;
UPDATE registry_revision SET sheet_hash = content_hash
WHERE state = 'draft' AND number = 1 AND integration_id IN (
    SELECT integration.id
    FROM registry_integration integration JOIN registry_event event ON event.chain = integration.slug
    WHERE event.kind IN ('integration.created', 'revision.imported', 'revision.saved')
    GROUP BY integration.id
    HAVING bool_or(event.kind = 'integration.created') AND bool_and(event.data ~ '"format": ?"landscape"')
);
"""
FIELD = migrations.AddField("revision", "sheet_hash", models.CharField(db_default="", default="", max_length=64))


class Migration(migrations.Migration):
    dependencies = (("registry", "0202_readers"),)

    operations = (migrations.RunSQL(SQL, state_operations=[FIELD]),)
