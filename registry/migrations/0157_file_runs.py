"""The stored outcome of each deadline, and excuses."""

import django.contrib.postgres.fields
import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0156_alert_evidence"),
    ]

    operations = [
        migrations.AddField(
            model_name="filedelivery",
            name="former_pattern",
            field=models.TextField(blank=True, db_default="", default=""),
        ),
        migrations.CreateModel(
            name="FileExcuse",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("starts_at", models.DateTimeField()),
                ("ends_at", models.DateTimeField()),
                ("reason", models.CharField(max_length=500)),
            ],
        ),
        migrations.CreateModel(
            name="FileRun",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("contract", models.CharField(max_length=100)),
                ("timing_hash", models.CharField(max_length=16)),
                ("file_pattern", models.TextField(blank=True)),
                ("name_time", models.CharField(blank=True, max_length=16)),
                ("scheduled_at", models.DateTimeField()),
                ("opens_at", models.DateTimeField()),
                ("due_at", models.DateTimeField()),
                ("closes_at", models.DateTimeField()),
                ("is_watched", models.BooleanField(default=False)),
                (
                    "outcome",
                    models.CharField(
                        choices=[
                            ("in_time", "In time"),
                            ("late", "Late"),
                            ("missing", "Missing"),
                            ("excused", "Excused"),
                            ("not_watched", "Not known"),
                            ("awaited", "Next"),
                        ],
                        max_length=12,
                    ),
                ),
                ("excuse", models.TextField(blank=True)),
                ("arrived_at", models.DateTimeField(null=True)),
                ("file_name", models.CharField(blank=True, max_length=300)),
                ("source", models.CharField(blank=True, max_length=100)),
            ],
        ),
        migrations.AddField(
            model_name="filefeed",
            name="due_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="filefeed",
            name="former_names",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.TextField(), db_default=[], default=list, size=None
            ),
        ),
        migrations.AddField(
            model_name="filefeed",
            name="resumed_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="filefeed",
            name="settled_at",
            field=models.DateTimeField(null=True),
        ),
        migrations.AddField(
            model_name="judgement",
            name="punctual_contracts",
            field=django.contrib.postgres.fields.ArrayField(
                base_field=models.TextField(), db_default=[], default=list, size=None
            ),
        ),
        migrations.AddIndex(
            model_name="filedelivery",
            index=models.Index(
                models.F("feed"),
                models.Func(models.F("name"), models.Value(".*[/\\\\]"), models.Value(""), function="regexp_replace"),
                models.F("arrived_at"),
                name="file_delivery_by_name",
            ),
        ),
        migrations.AddField(
            model_name="fileexcuse",
            name="feed",
            field=models.ForeignKey(
                db_index=False,
                on_delete=django.db.models.deletion.CASCADE,
                related_name="excuses",
                to="registry.filefeed",
            ),
        ),
        migrations.AddField(
            model_name="filerun",
            name="feed",
            field=models.ForeignKey(
                db_index=False, on_delete=django.db.models.deletion.CASCADE, related_name="runs", to="registry.filefeed"
            ),
        ),
        migrations.AddConstraint(
            model_name="fileexcuse",
            constraint=models.UniqueConstraint(fields=("feed", "ends_at", "starts_at"), name="file_excuse_once"),
        ),
        migrations.AddConstraint(
            model_name="fileexcuse",
            constraint=models.CheckConstraint(
                condition=models.Q(("starts_at__lte", models.F("ends_at")), models.Q(("reason", ""), _negated=True)),
                name="file_excuse_valid",
            ),
        ),
        migrations.AddIndex(
            model_name="filerun",
            index=models.Index(fields=["feed", "closes_at"], name="file_run_by_closing"),
        ),
        migrations.AddIndex(
            model_name="filerun",
            index=models.Index(fields=["feed", "arrived_at"], name="file_run_by_arrival"),
        ),
        migrations.AddConstraint(
            model_name="filerun",
            constraint=models.UniqueConstraint(fields=("feed", "scheduled_at"), name="file_run_once"),
        ),
        migrations.AddConstraint(
            model_name="filerun",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(
                        ("arrived_at__isnull", False), ("arrived_at__lte", models.F("due_at")), ("outcome", "in_time")
                    ),
                    models.Q(
                        ("arrived_at__gt", models.F("due_at")), ("arrived_at__isnull", False), ("outcome", "late")
                    ),
                    models.Q(("arrived_at", None), ("outcome", "awaited")),
                    models.Q(("arrived_at", None), ("is_watched", True), ("outcome", "missing")),
                    models.Q(("arrived_at", None), ("is_watched", False), ("outcome", "not_watched")),
                    models.Q(("outcome", "excused"), models.Q(("excuse", ""), _negated=True)),
                    _connector="OR",
                ),
                name="file_run_outcome_has_proof",
            ),
        ),
    ]
