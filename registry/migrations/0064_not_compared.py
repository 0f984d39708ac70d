"""Stores which changes of a description or a review were not compared."""

from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = (("registry", "0063_reviews_with_other_teams"),)

    operations = (
        migrations.AddField("description", "not_compared", models.JSONField(null=True)),
        migrations.AddField("review", "is_fully_compared", models.BooleanField(null=True)),
    )
