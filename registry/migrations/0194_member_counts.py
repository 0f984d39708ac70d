"""The counters of each Alertmanager of a cluster."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0193_own_urls"),)

    operations = (
        migrations.AddField(
            model_name="alertmanager",
            name="member_counts",
            field=models.JSONField(db_default=[], default=list),
        ),
    )
