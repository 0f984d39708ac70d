"""The run of the broker in which a message was sent."""

from django.db import migrations, models

SQL = "ALTER TABLE registry_redriveattempt ADD COLUMN broker_run varchar(200) DEFAULT '' NOT NULL"


class Migration(migrations.Migration):
    dependencies = (("registry", "0197_reading_version"),)

    operations = (
        migrations.RunSQL(
            SQL,
            state_operations=[
                migrations.AddField(
                    "redriveattempt", "broker_run", models.CharField(blank=True, db_default="", max_length=200)
                )
            ],
        ),
    )
