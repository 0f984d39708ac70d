from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0157_file_runs")]

    operations = [
        migrations.AddField(
            model_name="trafficminute",
            name="credential_failures",
            field=models.PositiveBigIntegerField(db_default=0, default=0),
        ),
    ]
