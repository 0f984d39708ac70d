import django.contrib.postgres.fields
import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0127_defaults_of_0_6"),
    ]

    operations = [
        migrations.AddField(
            model_name="trafficday",
            name="cancelled",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="failure_latency",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.BigIntegerField(), db_default=[], default=list, size=None
            ),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="longest_open_ms",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="own_timeout_ms",
            field=models.PositiveBigIntegerField(null=True),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="rescued",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="slowest_success_ms",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="success_latency",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.BigIntegerField(), db_default=[], default=list, size=None
            ),
        ),
        migrations.AddField(
            model_name="trafficday",
            name="whole_calls",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
        migrations.CreateModel(
            name="UnservedTotal",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("instance_id", models.BigIntegerField()),
                ("started_at", models.DateTimeField()),
                ("reported_at", models.DateTimeField()),
                ("counters", models.JSONField()),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(fields=("instance_id", "started_at"), name="unserved_once_per_process")
                ],
            },
        ),
        migrations.CreateModel(
            name="ReviewedCalls",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("system_slug", models.CharField(blank=True, max_length=100)),
                ("counts", models.JSONField()),
                (
                    "review",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.review"
                    ),
                ),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("review", "system_slug"), name="reviewed_calls_once")],
            },
        ),
        migrations.CreateModel(
            name="UnservedDay",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("contract", models.CharField(max_length=300)),
                ("day", models.DateField()),
                ("calls", models.PositiveBigIntegerField(default=0)),
                ("failures", models.PositiveBigIntegerField(default=0)),
                ("retries", models.PositiveBigIntegerField(default=0)),
                ("timeouts", models.PositiveBigIntegerField(default=0)),
                (
                    "latency",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.BigIntegerField(), default=list, size=None
                    ),
                ),
                ("whole_calls", models.PositiveBigIntegerField(db_default=0, default=0)),
                (
                    "success_latency",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.BigIntegerField(), db_default=[], default=list, size=None
                    ),
                ),
                (
                    "failure_latency",
                    django.contrib.postgres.fields.ArrayField(
                        base_field=models.BigIntegerField(), db_default=[], default=list, size=None
                    ),
                ),
                ("slowest_success_ms", models.PositiveBigIntegerField(db_default=0, default=0)),
                ("longest_open_ms", models.PositiveBigIntegerField(db_default=0, default=0)),
                ("rescued", models.PositiveBigIntegerField(db_default=0, default=0)),
                ("cancelled", models.PositiveBigIntegerField(db_default=0, default=0)),
                ("own_timeout_ms", models.PositiveBigIntegerField(null=True)),
                ("first_minute", models.DateTimeField()),
                ("last_minute", models.DateTimeField()),
                ("active_minutes", models.PositiveIntegerField(default=1)),
                ("last_minute_attempts", models.PositiveBigIntegerField(default=0)),
                ("busiest_minute_attempts", models.PositiveBigIntegerField(default=0)),
                ("integration_name", models.CharField(db_index=True, max_length=100)),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.environment"
                    ),
                ),
                (
                    "system",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="registry.system",
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("system", "integration_name", "environment", "contract", "day"),
                        name="unserved_once_per_day",
                    )
                ],
            },
        ),
    ]
