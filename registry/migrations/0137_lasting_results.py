from django.db import migrations, models

# Marks the results that came from a broker, so that its next answer replaces them and their date.
MARK_BROKER_RESULTS = """
    UPDATE registry_scenarioresult SET verified_at = reported_at WHERE detail LIKE 'The Pact broker has the result of %'
"""


class Migration(migrations.Migration):
    dependencies = [("registry", "0136_refused_calls")]

    operations = [
        migrations.AddField("scenarioresult", "verified_at", models.DateTimeField(null=True)),
        migrations.AddField(
            "scenarioresult", "tested_hash", models.CharField(max_length=64, blank=True, default="", db_default="")
        ),
        migrations.AddField("scenarioresult", "removed_in", models.PositiveIntegerField(null=True)),
        migrations.AddField("scenarioresult", "is_withdrawn", models.BooleanField(default=False, db_default=False)),
        migrations.AddField("syntheticcheck", "stale_at", models.DateTimeField(null=True)),
        migrations.AddField("syntheticcheck", "is_paused", models.BooleanField(default=False, db_default=False)),
        migrations.AddField(
            "syntheticcheck", "target_hash", models.CharField(max_length=64, blank=True, default="", db_default="")
        ),
        migrations.RunSQL(MARK_BROKER_RESULTS, migrations.RunSQL.noop),
    ]
