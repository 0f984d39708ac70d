from django.contrib.postgres.fields import ArrayField
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0125_causes_of_findings")]

    operations = [
        migrations.AddField("release", "override_patch", models.JSONField(null=True)),
        migrations.AddField(
            "rollout", "confirmed_contracts", ArrayField(models.TextField(), db_default=[], default=list)
        ),
        migrations.AddField(
            "scheduledrelease", "confirmed_contracts", ArrayField(models.TextField(), db_default=[], default=list)
        ),
    ]
