from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0094_required_details")]

    operations = [
        migrations.AddField(
            model_name="revision", name="defaults", field=models.JSONField(db_default=[], default=list)
        ),
    ]
