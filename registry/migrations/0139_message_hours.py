import django.db.models.deletion
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0138_promise_summaries"),
    ]

    operations = [
        migrations.AddField(
            model_name="processtotal",
            name="messages",
            field=models.JSONField(db_default=[], default=list),
        ),
        migrations.CreateModel(
            name="MessageHour",
            fields=[
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("topic", models.CharField(max_length=300)),
                ("consumer_group", models.CharField(blank=True, max_length=300)),
                ("hour", models.DateTimeField(db_index=True)),
                ("reported_at", models.DateTimeField()),
                ("processed", models.PositiveBigIntegerField()),
                ("duplicates", models.PositiveBigIntegerField()),
                ("retried", models.PositiveBigIntegerField()),
                ("dead", models.PositiveBigIntegerField()),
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
            options={
                "constraints": [
                    models.UniqueConstraint(
                        fields=("integration", "environment", "topic", "consumer_group", "hour"),
                        name="messages_once_per_hour",
                    )
                ],
            },
        ),
    ]
