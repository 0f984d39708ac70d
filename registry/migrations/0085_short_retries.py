"""A rule for second persons in each environment, and redrives with several and with chosen destinations."""

from django.db import migrations, models

# Redrives that are under way keep sending messages of unknown origin where their plan said. Messages are compared with
# the destinations again where that now has another result, and those of NATS get their place in the stream.
UPDATES = """
UPDATE registry_redrivejob job
    SET choices = jsonb_build_object('*', CASE WHEN job.destination = '' THEN source.topic ELSE job.destination END)
    FROM registry_deadlettersource source
    WHERE source.id = job.source_id AND job.state NOT IN ('finished', 'cancelled') AND (
        job.destination = '' OR source.topic = '' AND (
            SELECT count(*) FROM registry_sourcedestination WHERE source_id = source.id AND confirmed_at IS NOT NULL
        ) = 1
    );
UPDATE registry_deadletter SET is_stale = true
    WHERE NOT is_stale AND state NOT IN ('resolved', 'returned', 'discarded', 'expired') AND source_id IN (
        SELECT source.id FROM registry_deadlettersource source JOIN registry_broker broker ON broker.id = source.broker_id
        WHERE source.topic = '' OR broker.kind = 'nats'
            OR EXISTS (SELECT FROM registry_sourcedestination WHERE source_id = source.id)
    );
"""
RULES = [
    ("never", "Never"),
    ("many", "Above a number of messages, or with edits"),
    ("always", "Always"),
    ("by_design", "Also for critical integrations, and where the design doesn't allow duplicates"),
]


class Migration(migrations.Migration):
    dependencies = [("registry", "0084_undo_mistakes")]

    operations = [
        migrations.AddField(
            "environment",
            "second_person",
            models.CharField(max_length=10, choices=RULES, default="by_design", db_default="by_design"),
        ),
        migrations.AddField(
            "environment", "second_person_above", models.PositiveIntegerField(default=100, db_default=100)
        ),
        migrations.AddConstraint(
            "environment",
            models.CheckConstraint(
                condition=models.Q(second_person__in=["never", "many", "always", "by_design"]),
                name="environment_second_person_known",
            ),
        ),
        migrations.AddField("redrivejob", "further_destinations", models.JSONField(default=dict, db_default={})),
        migrations.AddField("redrivejob", "choices", models.JSONField(default=dict, db_default={})),
        migrations.AddField(
            "deadletter", "stream_position", models.CharField(max_length=300, blank=True, db_default="")
        ),
        migrations.RunSQL(UPDATES, migrations.RunSQL.noop),
    ]
