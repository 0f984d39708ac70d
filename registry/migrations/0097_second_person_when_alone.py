from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0096_overrides_reviewed_alone")]

    operations = [
        migrations.AddField(
            "organisation", "requires_second_person", models.BooleanField(db_default=False, default=False)
        ),
        migrations.RunSQL(
            "UPDATE registry_organisation SET requires_second_person = (review_mode = 'alone')", migrations.RunSQL.noop
        ),
    ]
