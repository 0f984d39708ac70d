from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0132_duplicate_index"),)

    operations = (
        migrations.AddField(
            "delegation", "announced_obstacle", models.TextField(blank=True, db_default="", default="")
        ),
        # No release has this column.
        migrations.RemoveField("delegation", "is_lapse_announced"),
    )
