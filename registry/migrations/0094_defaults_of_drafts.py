from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0093_check_keyless_writes")]

    operations = [
        migrations.AddField(
            model_name="revision", name="defaults", field=models.JSONField(db_default=[], default=list)
        ),
    ]
