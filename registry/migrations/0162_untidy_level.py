from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [
        ("registry", "0161_lost_alerts"),
    ]

    operations = [
        migrations.AlterField(
            model_name="storedcondition",
            name="level",
            field=models.PositiveSmallIntegerField(
                choices=[(0, "Broken"), (1, "Attention"), (2, "Not Known"), (3, "Not Set Up"), (4, "Untidy")]
            ),
        ),
    ]
