from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0192_calls_of_versions"),)

    operations = (migrations.AddField("instancereport", "own_urls", models.JSONField(db_default={}, default=dict)),)
