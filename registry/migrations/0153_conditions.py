"""The stored answers of the judges."""

import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0152_inherited_designs"),
    ]

    operations = [
        migrations.CreateModel(
            name="Judgement",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("judged_at", models.DateTimeField(db_index=True)),
                ("fingerprint", models.BigIntegerField()),
                ("due_at", models.DateTimeField(null=True)),
                (
                    "environment",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="registry.environment",
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="registry.integration",
                    ),
                ),
            ],
            options={
                "constraints": [models.UniqueConstraint(fields=("integration", "environment"), name="judgement_once")],
            },
        ),
        migrations.CreateModel(
            name="StoredCondition",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=30)),
                (
                    "level",
                    models.PositiveSmallIntegerField(
                        choices=[(0, "Broken"), (1, "Attention"), (2, "Not Known"), (3, "Not Set Up")]
                    ),
                ),
                ("label", models.TextField(blank=True)),
                ("title", models.TextField()),
                ("detail", models.TextField(blank=True)),
                ("step", models.JSONField()),
                ("subject", models.TextField(blank=True)),
                ("since", models.DateTimeField()),
                ("is_internal", models.BooleanField()),
                ("is_installation_wide", models.BooleanField()),
                (
                    "environment",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="+",
                        to="registry.environment",
                    ),
                ),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.integration"
                    ),
                ),
            ],
            options={
                "indexes": [
                    models.Index(fields=["environment", "level", "kind", "id"], name="condition_by_level"),
                    models.Index(
                        condition=models.Q(("is_installation_wide", False), ("level__lt", 3)),
                        fields=["environment", "level"],
                        name="condition_is_problem",
                    ),
                    models.Index(
                        condition=models.Q(("is_installation_wide", True)),
                        fields=["environment", "level"],
                        name="condition_is_shared",
                    ),
                ],
            },
        ),
    ]
