"""Keeps drafts that are put aside."""

import django.contrib.postgres.fields
import django.db.models.deletion
from django.conf import settings
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0143_released_versions"),)

    operations = (
        migrations.AddField(
            model_name="revision",
            name="first_number",
            field=models.PositiveIntegerField(null=True),
        ),
        migrations.CreateModel(
            name="ShelvedDraft",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                (
                    "editor_ids",
                    django.contrib.postgres.fields.ArrayField(base_field=models.BigIntegerField(), size=None),
                ),
                ("shelved_at", models.DateTimeField()),
                (
                    "revision",
                    models.OneToOneField(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to="registry.revision"
                    ),
                ),
                (
                    "shelved_by",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.PROTECT, related_name="+", to=settings.AUTH_USER_MODEL
                    ),
                ),
            ],
            options={
                "ordering": ("id",),
            },
        ),
        migrations.CreateModel(
            name="ShelvedDescription",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(max_length=100)),
                ("is_removed", models.BooleanField()),
                ("sha256", models.CharField(max_length=64)),
                ("content", models.BinaryField()),
                ("saved_at", models.DateTimeField()),
                ("other_columns", models.JSONField()),
                ("entries", models.JSONField()),
                (
                    "draft",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="descriptions",
                        to="registry.shelveddraft",
                    ),
                ),
            ],
        ),
    )
