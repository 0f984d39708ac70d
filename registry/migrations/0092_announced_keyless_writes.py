from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0091_earlier_round_of_visit"),)

    operations = (
        migrations.AddField(
            "integration", "are_keyless_writes_announced", models.BooleanField(db_default=False, default=False)
        ),
    )
