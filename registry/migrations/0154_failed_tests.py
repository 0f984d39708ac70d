"""Tests that stay failed until they pass."""

import django.db.models.deletion
from django.conf import settings
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0153_conditions"),
    ]

    operations = [
        migrations.CreateModel(
            name="FailedTest",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("scenario", models.CharField(blank=True, max_length=300)),
                ("key", models.CharField(max_length=64)),
                ("detail", models.CharField(max_length=300)),
                ("url", models.CharField(blank=True, max_length=2000)),
                ("reported_at", models.DateTimeField()),
                ("removed_in", models.PositiveIntegerField(null=True)),
                (
                    "passed_in",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.SET_NULL,
                        related_name="+",
                        to="registry.revision",
                    ),
                ),
                (
                    "person",
                    models.ForeignKey(
                        null=True,
                        on_delete=django.db.models.deletion.PROTECT,
                        related_name="+",
                        to=settings.AUTH_USER_MODEL,
                    ),
                ),
                (
                    "revision",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.revision"
                    ),
                ),
                (
                    "system",
                    models.ForeignKey(
                        null=True, on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.system"
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("revision", "scenario", "key", "system"), name="failed_test_of_system"
                    ),
                    models.UniqueConstraint(
                        fields=("revision", "scenario", "key", "person"), name="failed_test_of_person"
                    ),
                    models.CheckConstraint(
                        condition=models.Q(
                            models.Q(("person__isnull", True), ("system__isnull", False)),
                            models.Q(("person__isnull", False), ("system__isnull", True)),
                            _connector="OR",
                        ),
                        name="failed_test_has_reporter",
                    ),
                ],
            },
        ),
    ]
