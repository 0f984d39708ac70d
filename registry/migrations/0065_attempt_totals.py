"""Totals of attempts, beside those of calls."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0064_not_compared"),)

    operations = (
        migrations.AddField("traffictotal", "attempts", models.PositiveBigIntegerField(db_default=0, default=0)),
        migrations.AddField("traffictotal", "failed_attempts", models.PositiveBigIntegerField(db_default=0, default=0)),
    )
