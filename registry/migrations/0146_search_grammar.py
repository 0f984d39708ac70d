from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0145_override_extensions"),
    ]

    operations = [
        migrations.AddField(
            model_name="lettersearch",
            name="excluded",
            field=models.JSONField(db_default={}, default=dict),
        ),
        migrations.AddField(
            model_name="lettersearch",
            name="grammar",
            field=models.PositiveSmallIntegerField(db_default=1, default=1),
        ),
    ]
