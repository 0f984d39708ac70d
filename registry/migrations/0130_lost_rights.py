from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0129_announced_event_writers"),)

    operations = (
        migrations.AddField("delegation", "is_lapse_announced", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("redrivejob", "is_unattended", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("changesetrun", "token_prefix", models.CharField(blank=True, db_default="", max_length=12)),
    )
