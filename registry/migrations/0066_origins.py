"""Origins and differences of dead letters, hidden ids, and reopening messages that were presumed resolved."""

from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models

TRANSITIONS = """
CREATE OR REPLACE FUNCTION registry_letter_may_become(was text, became text) RETURNS boolean LANGUAGE sql IMMUTABLE AS $$
    SELECT CASE was
        WHEN 'open' THEN became IN ('queued', 'parked', 'archived', 'discarded', 'expired', 'uncertain')
        WHEN 'queued' THEN became IN ('publishing', 'open', 'uncertain', 'expired')
        WHEN 'publishing' THEN became IN ('published', 'open', 'uncertain')
        WHEN 'published' THEN became IN ('resolved', 'presumed_resolved', 'returned')
        WHEN 'uncertain' THEN became IN
            ('publishing', 'open', 'published', 'resolved', 'returned', 'archived', 'discarded', 'expired')
        WHEN 'presumed_resolved' THEN became IN ('resolved', 'returned'{reopened})
        WHEN 'parked' THEN became IN ('open', 'archived', 'discarded', 'expired')
        WHEN 'archived' THEN became IN ('open', 'discarded', 'expired')
        ELSE false
    END
$$;
"""
PARTITIONERS = [
    ("original", "The original partition, or murmur2 if it is unknown"),
    ("murmur2", "murmur2 (Java, KafkaJS)"),
    ("crc32", "CRC32 (librdkafka: Confluent's Python, Go and .NET clients)"),
    ("fnv1a", "FNV-1a (Sarama)"),
]


class Migration(migrations.Migration):
    dependencies = (("registry", "0065_attempt_totals"),)

    operations = (
        migrations.RunSQL(TRANSITIONS.format(reopened=", 'open'"), TRANSITIONS.format(reopened="")),
        migrations.AddField(
            "deadlettersource",
            "origin_aliases",
            ArrayField(models.CharField(max_length=200), default=list, db_default=[]),
        ),
        migrations.AddField(
            "deadlettersource",
            "partitioner",
            models.CharField(max_length=10, choices=PARTITIONERS, default="original", db_default="original"),
        ),
        migrations.AddConstraint(
            "deadlettersource",
            models.CheckConstraint(
                condition=models.Q(partitioner__in=["original", "murmur2", "crc32", "fnv1a"]),
                name="source_partitioner_known",
            ),
        ),
        migrations.AddField("deadletter", "sealed_wire_id", models.BinaryField(null=True)),
        migrations.AddField("deadletter", "origin_conflict", models.CharField(max_length=300, blank=True, null=True)),
        migrations.AddField("deadletter", "differences", ArrayField(models.TextField(), default=list, db_default=[])),
        # Existing rows get the database's default, so a worker refreshes them.
        migrations.AddField("deadletter", "is_stale", models.BooleanField(default=False, db_default=True)),
    )
