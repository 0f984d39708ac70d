from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0093_check_keyless_writes")]

    operations = [
        migrations.AddField("organisation", "requires_details", models.BooleanField(db_default=True, default=True)),
        migrations.RunSQL(
            "UPDATE registry_organisation SET requires_details = requires_completeness", migrations.RunSQL.noop
        ),
    ]
