import django.contrib.postgres.fields
from django.db import migrations, models

UNMASK_ORIGINS = """
UPDATE registry_deadletter SET is_stale = true
WHERE NOT is_stale AND origin LIKE '%•••••%' AND origin <> '•••••'
    AND source_id IN (SELECT id FROM registry_deadlettersource WHERE cardinality(masked) > 0)
"""
"""An origin no longer loses a few digits that it shares with a masked value."""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0163_topic_cause"),
    ]

    operations = [
        migrations.AddField(
            model_name="deadletter",
            name="is_origin_guessed",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="deadletter",
            name="is_reason_guessed",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="deadletter",
            name="settings_version",
            field=models.PositiveIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="deadlettergroup",
            name="is_origin_guessed",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="deadlettergroup",
            name="is_reason_guessed",
            field=models.BooleanField(null=True),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="expiries_checked_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="expiring_queues",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.CharField(max_length=300), db_default=[], default=list, size=None
            ),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="reread_below",
            field=models.BigIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="deadlettersource",
            name="settings_version",
            field=models.PositiveIntegerField(db_default=0, default=0),
        ),
        migrations.RunSQL(UNMASK_ORIGINS, migrations.RunSQL.noop),
    ]
