"""Records the deliveries of files."""

import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0141_flow_indexes"),)

    operations = (
        migrations.CreateModel(
            name="FileFeed",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("contract", models.CharField(max_length=100)),
                ("reported_since", models.DateTimeField(null=True)),
                ("listed_since", models.DateTimeField(null=True)),
                ("listed_at", models.DateTimeField(null=True)),
                ("folder_hash", models.CharField(blank=True, max_length=64)),
                (
                    "environment",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.environment"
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
        ),
        migrations.CreateModel(
            name="FileDelivery",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("name", models.CharField(blank=True, max_length=300)),
                ("stated_at", models.DateTimeField()),
                ("arrived_at", models.DateTimeField()),
                ("source", models.CharField(max_length=100)),
                (
                    "feed",
                    models.ForeignKey(
                        db_index=False,
                        on_delete=django.db.models.deletion.CASCADE,
                        related_name="deliveries",
                        to="registry.filefeed",
                    ),
                ),
            ],
        ),
        migrations.AddConstraint(
            model_name="filefeed",
            constraint=models.UniqueConstraint(
                fields=("integration", "environment", "contract"), name="file_feed_once"
            ),
        ),
        migrations.AddConstraint(
            model_name="filefeed",
            constraint=models.CheckConstraint(
                condition=models.Q(
                    models.Q(("listed_at__isnull", True), ("listed_since__isnull", True)),
                    models.Q(("listed_at__isnull", False), ("listed_since__isnull", False)),
                    _connector="OR",
                ),
                name="file_feed_listing",
            ),
        ),
        migrations.AddIndex(
            model_name="filedelivery",
            index=models.Index(fields=["feed", "arrived_at"], name="file_delivery_by_time"),
        ),
        migrations.AddConstraint(
            model_name="filedelivery",
            constraint=models.UniqueConstraint(fields=("feed", "stated_at", "name"), name="file_delivery_once"),
        ),
    )
