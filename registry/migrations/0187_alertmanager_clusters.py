"""Why a reading of an Alertmanager may not hold for its whole cluster."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0186_sheet_choices"),)

    operations = (
        migrations.AddField(
            model_name="alertmanager",
            name="cluster_doubt",
            field=models.CharField(blank=True, db_default="", default="", max_length=200),
        ),
    )
