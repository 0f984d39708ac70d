"""Removes a sum of durations that nothing reads."""

from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0051_consumer_lags"),
    ]

    operations = [
        migrations.RemoveField(
            model_name="syntheticcheckhour",
            name="total_ms",
        ),
    ]
