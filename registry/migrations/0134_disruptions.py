from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0133_announced_obstacle"),)

    operations = (
        migrations.CreateModel(
            "DisruptionWatch",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=30, unique=True)),
                ("looked_at", models.DateTimeField()),
                ("counts", models.JSONField(default=dict)),
            ],
        ),
        migrations.CreateModel(
            "Disruption",
            [
                ("id", models.BigAutoField(auto_created=True, primary_key=True, serialize=False, verbose_name="ID")),
                ("kind", models.CharField(max_length=30)),
                ("key", models.TextField()),
                ("group", models.TextField()),
                ("outage_started_at", models.DateTimeField()),
                ("failed_at", models.DateTimeField()),
                ("calm_since", models.DateTimeField(null=True)),
                ("has_recovered", models.BooleanField(default=False)),
                ("is_backlog", models.BooleanField(default=False)),
                ("notified_ids", ArrayField(models.BigIntegerField(), default=list)),
            ],
            options={"constraints": [models.UniqueConstraint(fields=("kind", "key"), name="disruption_once")]},
        ),
    )
