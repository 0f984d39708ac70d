from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0148_former_identities")]

    operations = [
        migrations.AddField("lettersearch", "seen_fields", models.JSONField(db_default=[], default=list)),
    ]
