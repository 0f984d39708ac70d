"""Totals are kept for each process, and the ledger of a shared limit knows its grants and the last minute."""

import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0087_index_stream_positions")]

    operations = [
        migrations.AddField("sharedlimit", "recent", models.JSONField(db_default={}, default=dict)),
        migrations.CreateModel(
            name="ProcessTotal",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("instance_id", models.BigIntegerField()),
                ("started_at", models.DateTimeField()),
                ("reported_at", models.DateTimeField()),
                ("release_number", models.PositiveBigIntegerField(null=True)),
                ("counters", models.JSONField()),
                ("shares", models.JSONField()),
                (
                    "integration",
                    models.ForeignKey(
                        on_delete=django.db.models.deletion.CASCADE, related_name="+", to="registry.integration"
                    ),
                ),
            ],
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("instance_id", "started_at", "integration"), name="total_once_per_process"
                    )
                ]
            },
        ),
    ]
