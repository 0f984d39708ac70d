"""Has the worker read the stored messages again, with the masks, causes and schema checks of this release."""

from django.db import migrations, models

SQL = """
ALTER TABLE registry_deadlettersource ADD reading_version smallint NOT NULL DEFAULT 0 CHECK (reading_version >= 0);
"""
FIELD = models.PositiveSmallIntegerField(db_default=0, default=1)


class Migration(migrations.Migration):
    dependencies = (("registry", "0196_letter_reasons"),)

    operations = (
        migrations.RunSQL(SQL, state_operations=[migrations.AddField("deadlettersource", "reading_version", FIELD)]),
    )
