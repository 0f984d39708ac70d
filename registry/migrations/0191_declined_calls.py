"""Counts the calls that neither failed nor succeeded."""

from django.db import migrations, models

ADD_COLUMNS = """
ALTER TABLE registry_trafficminute ADD declined bigint CHECK (declined >= 0);
ALTER TABLE registry_rollout
    ADD new_declined bigint DEFAULT 0 NOT NULL CHECK (new_declined >= 0),
    ADD old_declined bigint DEFAULT 0 NOT NULL CHECK (old_declined >= 0);
"""


class Migration(migrations.Migration):
    dependencies = (("registry", "0190_end_replaced_rollouts"),)

    operations = (
        migrations.RunSQL(
            ADD_COLUMNS,
            state_operations=[
                migrations.AddField("trafficminute", "declined", models.PositiveBigIntegerField(null=True)),
                migrations.AddField("rollout", "new_declined", models.PositiveBigIntegerField(db_default=0, default=0)),
                migrations.AddField("rollout", "old_declined", models.PositiveBigIntegerField(db_default=0, default=0)),
            ],
        ),
    )
