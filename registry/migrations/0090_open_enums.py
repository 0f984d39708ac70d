from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0089_checked_observations"),)

    operations = (
        migrations.AddField("organisation", "has_open_enums", models.BooleanField(db_default=False, default=False)),
        migrations.AddField("review", "has_open_enums", models.BooleanField(db_default=False, default=False)),
    )
