from django.db import migrations, models

# Until the next reading, the rules keep their sources. Istio's stored days include gRPC, which is now a source of its own.
UPDATES = """
UPDATE registry_measurement SET parts = jsonb_build_object(source, selectors),
    counted_parts = CASE WHEN source = 'service_graph' THEN '{}' ELSE jsonb_build_object(source, selectors) END;
UPDATE registry_telemetryserver SET metrics = '["http_client_request_duration_seconds_count",
    "http_client_requests_seconds_count", "http_client_duration_milliseconds_count", "istio_requests_total"]';
DELETE FROM registry_observedday WHERE pair_id IN (SELECT id FROM registry_observedpair WHERE source = 'istio');
"""


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0088_process_totals"),
    ]

    operations = [
        migrations.AddField(
            model_name="measurement",
            name="counted_parts",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.AddField(
            model_name="measurement",
            name="parts",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.AddField(
            model_name="measurement",
            name="protocol",
            field=models.CharField(blank=True, db_default="", max_length=20),
        ),
        migrations.AddField(
            model_name="namerule",
            name="is_separate",
            field=models.BooleanField(db_default=False, default=False),
        ),
        migrations.AddField(
            model_name="observation",
            name="accepted_because",
            field=models.TextField(blank=True, db_default=""),
        ),
        migrations.AddField(
            model_name="observation",
            name="accepted_until",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="observation",
            name="draft_slug",
            field=models.CharField(blank=True, db_default="", max_length=100),
        ),
        migrations.AddField(
            model_name="telemetryserver",
            name="metrics",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.AddField(
            model_name="telemetryserver",
            name="past",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.RunSQL(UPDATES, migrations.RunSQL.noop),
    ]
