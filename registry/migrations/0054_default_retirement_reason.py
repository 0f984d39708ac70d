"""Lets version 0.1.0, which does not know this column, create integrations during an upgrade."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0053_archives"),
    ]

    operations = [
        migrations.AlterField(
            model_name="integration",
            name="retirement_reason",
            field=models.TextField(blank=True, db_default=""),
        ),
    ]
