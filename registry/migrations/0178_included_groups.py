"""A redrive leaves out more kinds of messages until they are included. Existing redrives send what they did."""

from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models

KEEP_SETTINGS = """
    UPDATE registry_redrivejob SET included = included
        || CASE WHEN override_reason <> '' THEN '{already_done,do_not_retry}'::text[] ELSE '{}' END
        || CASE WHEN sends_envelopes THEN '{envelopes}'::text[] ELSE '{}' END
    WHERE override_reason <> '' OR sends_envelopes
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0177_unchecked_letters")]

    operations = [
        # The default is for existing redrives and those of release 0.11.0. Migration 0189 drops it.
        migrations.SeparateDatabaseAndState(
            database_operations=[
                migrations.AddField(
                    "redrivejob",
                    "included",
                    ArrayField(models.TextField(), db_default=["invalid", "tombstones", "suspected_envelopes"]),
                )
            ],
            state_operations=[
                migrations.AddField("redrivejob", "included", ArrayField(models.TextField(), default=list))
            ],
        ),
        migrations.RunSQL(KEEP_SETTINGS, migrations.RunSQL.noop),
    ]
