from django.contrib.postgres.fields import ArrayField
from django.contrib.postgres.indexes import GinIndex
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("registry", "0124_open_details")]

    operations = [
        migrations.AddField("surveyfinding", "cause", models.TextField(db_default="", default="")),
        migrations.AddField("surveyfinding", "involved_slugs", ArrayField(models.TextField(), null=True)),
        migrations.AddIndex("surveyfinding", GinIndex(fields=["involved_slugs"], name="survey_finding_by_involved")),
    ]
